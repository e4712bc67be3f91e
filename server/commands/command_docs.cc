#include "server/commands/command_docs.h"

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/replies/map_fields.h"

namespace kvorum::server {
namespace {

using Arguments = std::vector<ArgumentDocumentation>;

bool in_name(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == ':' || c == '/' ||
         c == '-';
}
bool in_token(char c) { return (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-'; }

// Recursive descent over one row's text. The first failure sticks.
class ArgumentParser {
 public:
  explicit ArgumentParser(std::string_view text) : text_(text) {}

  absl::StatusOr<Arguments> parse() {
    Arguments arguments;
    if (!text_.empty()) arguments = list(' ');
    if (!failed_ && position_ != text_.size()) fail("trailing text");
    if (!failed_) return arguments;
    return absl::InvalidArgumentError(
        base::concat(problem_, " at ", position_, " of \"", text_, "\""));
  }

 private:
  char peek() const { return position_ < text_.size() ? text_[position_] : '\0'; }
  bool take(char c) {
    if (failed_ || peek() != c) return false;
    ++position_;
    return true;
  }
  void expect(char c) {
    if (!take(c)) fail("missing bracket or quote");
  }
  void fail(std::string_view problem) {
    if (!failed_) problem_ = problem;
    failed_ = true;
  }
  template <class Belongs>
  std::string_view take_while(Belongs belongs) {
    const size_t begin = position_;
    while (position_ < text_.size() && belongs(text_[position_])) ++position_;
    return text_.substr(begin, position_ - begin);
  }

  Arguments list(char separator) {
    Arguments arguments;
    do {
      arguments.push_back(argument());
    } while (take(separator));
    return arguments;
  }

  ArgumentDocumentation argument() {
    ArgumentDocumentation result;
    const size_t begin = position_;
    const std::string_view word = take_while(in_token);
    // "NX" alone; digits and '-' may begin a name too.
    const bool bare = !word.empty() && !in_name(peek()) &&
                      std::any_of(word.begin(), word.end(), [](char c) { return c >= 'A'; });
    if (bare) {
      result.name = base::lower(word);
      result.has_token = true;
      result.token = word;
    } else {
      position_ = begin;
      result.name = take_while(in_name);
      if (result.name.empty()) fail("missing name");
    }
    type(result);
    while (!failed_ && suffix(result)) {
    }
    if (result.type.empty()) {
      result.type = result.has_token ? "pure-token" : result.name == "key" ? "key" : "string";
    }
    return result;
  }

  void type(ArgumentDocumentation& result) {
    static constexpr std::array<std::string_view, 7> kTypes = {
        "string", "integer", "double", "key", "pattern", "unix-time", "pure-token"};
    if (take('<')) {
      result.type = take_while(in_name);
      if (std::find(kTypes.begin(), kTypes.end(), result.type) == kTypes.end()) {
        fail("unknown type");
      }
      expect('>');
    } else if (take('(')) {
      result.type = "oneof";
      result.arguments = list('|');
      expect(')');
    } else if (take('{')) {
      result.type = "block";
      result.arguments = list(' ');
      expect('}');
    }
  }

  bool suffix(ArgumentDocumentation& result) {
    if (take('=')) {
      result.has_token = true;
      if (take('\'')) {
        result.token = take_while([](char c) { return c != '\''; });
        expect('\'');
      } else {
        result.token = take_while(in_token);
        if (result.token.empty()) fail("missing token");
      }
    } else if (take('?')) {
      result.optional = true;
    } else if (take('*')) {
      result.multiple = true;
    } else if (take('+')) {
      result.multiple = result.multiple_token = true;
    } else {
      return false;
    }
    return true;
  }

  std::string_view text_;
  size_t position_ = 0;
  bool failed_ = false;
  std::string problem_;
};

void write_argument_flags(resp::ReplyWriter& reply, const ArgumentDocumentation& argument) {
  const int flags = argument.optional + argument.multiple + argument.multiple_token;
  if (flags == 0) return;
  reply.bulk("flags");
  reply.set(static_cast<size_t>(flags));
  if (argument.optional) reply.simple_string("optional");
  if (argument.multiple) reply.simple_string("multiple");
  if (argument.multiple_token) reply.simple_string("multiple_token");
}

// Nested no deeper than the rows are written.
void write_arguments(resp::ReplyWriter& reply, const Arguments& arguments) {
  reply.array(arguments.size());
  for (const ArgumentDocumentation& argument : arguments) {
    const bool flags = argument.optional || argument.multiple;
    reply.map(2u + argument.has_token + flags + !argument.arguments.empty());
    reply_field(reply, "name", argument.name);
    reply_field(reply, "type", argument.type);
    if (argument.has_token) reply_field(reply, "token", argument.token);
    write_argument_flags(reply, argument);
    if (!argument.arguments.empty()) {
      reply.bulk("arguments");
      write_arguments(reply, argument.arguments);
    }
  }
}

std::string syntax_in_brackets(const ArgumentDocumentation& argument);

// "EX seconds", "(YES|NO)", "key [key ...]".
std::string one_argument_syntax(const ArgumentDocumentation& argument) {
  const bool choice = argument.type == "oneof";
  std::string value;
  for (const ArgumentDocumentation& each : argument.arguments) {
    if (!value.empty()) value += choice ? '|' : ' ';
    value += choice ? one_argument_syntax(each) : syntax_in_brackets(each);
  }
  if (choice && (argument.has_token || !argument.optional)) value = base::concat("(", value, ")");
  if (argument.arguments.empty() && argument.type != "pure-token") value = argument.name;

  std::string text(argument.token);
  if (!text.empty() && !value.empty()) text += ' ';
  text += value;
  if (!argument.multiple) return text;
  if (choice) return base::concat(text, " [...]");
  return base::concat(text, " [", argument.multiple_token ? text : value, " ...]");
}

// In brackets if it is optional.
std::string syntax_in_brackets(const ArgumentDocumentation& argument) {
  const std::string text = one_argument_syntax(argument);
  return argument.optional ? base::concat("[", text, "]") : text;
}

}  // namespace

const Command* find_full_command(std::string_view name) {
  const size_t bar = name.find('|');
  const Command* command = find_command(name.substr(0, bar));
  if (command == nullptr || bar == std::string_view::npos) return command;
  return find_subcommand(*command, name.substr(bar + 1));
}

absl::StatusOr<std::vector<ArgumentDocumentation>> parse_argument_documentation(
    std::string_view text) {
  return ArgumentParser(text).parse();
}

std::string argument_syntax(const std::vector<ArgumentDocumentation>& arguments) {
  std::string text;
  for (const ArgumentDocumentation& each : arguments) {
    if (!text.empty()) text += ' ';
    text += syntax_in_brackets(each);
  }
  return text;
}

// What redis-cli reads for its hints and its help.
void write_command_documentation(resp::ReplyWriter& reply, const Command& command) {
  const auto arguments = parse_argument_documentation(command.arguments);
  CHECK(arguments.ok()) << command.name;

  reply.bulk(command.name);
  reply.map(3u + !arguments->empty() + !command.subcommands.empty());
  reply_field(reply, "summary", command.summary);
  reply_field(reply, "since", command.since);
  reply_field(reply, "group", command.group);
  if (!arguments->empty()) {
    reply.bulk("arguments");
    write_arguments(reply, *arguments);
  }
  if (!command.subcommands.empty()) {
    reply.bulk("subcommands");
    reply.map(command.subcommands.size());
    for (const Command& each : command.subcommands) write_command_documentation(reply, each);
  }
}

}  // namespace kvorum::server
