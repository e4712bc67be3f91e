#include "server/shell/config/config_file.h"

#include <toml++/toml.h>

#include <optional>
#include <vector>

#include "absl/strings/str_format.h"
#include "base/text.h"

namespace kvorum::server {

namespace {

absl::Status at(const std::string& file, const toml::source_region& where,
                std::string_view message) {
  return absl::InvalidArgumentError(base::concat(file, ":", where.begin.line, ": ", message));
}

std::string_view expected(OptionType type) {
  switch (type) {
    case OptionType::kBoolean:
      return "true or false";
    case OptionType::kInteger:
    case OptionType::kSeconds:
      return "an integer";
    case OptionType::kBytes:
      return "a number of bytes, such as 1048576 or \"1mb\"";
    case OptionType::kOctal:
      return "an octal number in quotes, such as \"700\"";
    case OptionType::kFraction:
      return "a number such as 0.01";
    case OptionType::kStringList:
      return "a list of strings";
    case OptionType::kString:
    case OptionType::kChoice:
    case OptionType::kEvents:
    case OptionType::kThreeNumbers:
    case OptionType::kRules:
      return "a string";
    case OptionType::kBytesOrPercent:
      return "bytes or a percentage";
    case OptionType::kQuorum:
      return "\"majority\", \"all\" or an integer";
  }
  return "another type";
}

std::optional<std::string> list_text(const toml::array& list) {
  std::string text;
  for (const toml::node& element : list) {
    const auto* string = element.as_string();
    if (string == nullptr) return std::nullopt;
    if (!text.empty()) text += ' ';
    text += string->get();
  }
  return text;
}

// The value as OptionTable::set takes it, or nothing if it has the wrong type.
std::optional<std::string> value_text(const Option& option, const toml::node& node) {
  const auto* string = node.as_string();
  const auto* integer = node.as_integer();
  const auto* boolean = node.as_boolean();
  switch (option.type) {
    case OptionType::kBoolean:
      if (boolean != nullptr) return boolean->get() ? "yes" : "no";
      return std::nullopt;
    case OptionType::kInteger:
    case OptionType::kSeconds:
      if (integer != nullptr) return std::to_string(integer->get());
      return std::nullopt;
    case OptionType::kBytes:
    case OptionType::kBytesOrPercent:
    case OptionType::kQuorum:
      if (integer != nullptr) return std::to_string(integer->get());
      break;
    case OptionType::kFraction:
      if (const auto* real = node.as_floating_point()) return absl::StrFormat("%.17g", real->get());
      break;
    case OptionType::kStringList:
      if (node.as_array() != nullptr) return list_text(*node.as_array());
      break;
    case OptionType::kOctal:
    case OptionType::kString:
    case OptionType::kChoice:
    case OptionType::kEvents:
    case OptionType::kThreeNumbers:
    case OptionType::kRules:
      break;
  }
  if (string != nullptr) return string->get();
  return std::nullopt;
}

bool known_section(std::string_view name) {
  for (const Option& option : OptionTable::options()) {
    if (option.section == name) return true;
  }
  return false;
}

std::string section_list() {
  std::string text;
  std::string_view last;
  for (const Option& option : OptionTable::options()) {
    if (option.section == last) continue;
    last = option.section;
    text += base::concat(text.empty() ? "[" : ", [", last, "]");
  }
  return text;
}

// The error for a key that its section does not have.
std::string misplaced(std::string_view section, std::string_view key) {
  for (const Option& option : OptionTable::options()) {
    if (option.key() != key) continue;
    return base::concat("'", key, "' belongs in [", option.section, "], not in [", section, "]");
  }
  const Option& meant = *OptionTable::find(OptionTable::nearest(key));
  return base::concat("unknown key '", key, "' in [", section, "]; did you mean '", meant.key(),
                      "' in [", meant.section, "]?");
}

// The line of the value; of a list, those of its elements.
std::vector<std::string> origin_of(const std::string& file, const toml::node& value) {
  const auto line = [&file](const toml::node& node) {
    return base::concat(file, ":", node.source().begin.line);
  };
  std::vector<std::string> origin;
  if (const toml::array* list = value.as_array()) {
    for (const toml::node& element : *list) origin.push_back(line(element));
  }
  if (origin.empty()) origin.push_back(line(value));
  return origin;
}

// `user` in [users]: a list with what would follow the word in each of Redis's `user` lines.
absl::Status add_user_lines(const std::string& file, const toml::node& value,
                            OptionTable& options) {
  constexpr std::string_view kForm =
      "'user' must be a list of strings, each with a name and rules: [\"bob on >password ~* "
      "+@all\"]";
  if (!value.is_array()) return at(file, value.source(), kForm);
  for (const toml::node& element : *value.as_array()) {
    const auto words = base::split(element.value_or(std::string_view()), " \t\r\n");
    if (words.empty()) return at(file, element.source(), kForm);
    options.add_user_line({{words.begin(), words.end()}, origin_of(file, element).front()});
  }
  return absl::OkStatus();
}

absl::Status apply_key(const std::string& file, std::string_view section, const toml::key& key,
                       const toml::node& value, OptionTable& options) {
  if (section == "users" && key.str() == "user") return add_user_lines(file, value, options);
  const Option* option = OptionTable::find_key(section, key.str());
  if (option == nullptr) return at(file, key.source(), misplaced(section, key.str()));
  const std::optional<std::string> text = value_text(*option, value);
  if (!text) {
    return at(file, value.source(),
              base::concat("'", key.str(), "' must be ", expected(option->type)));
  }
  if (absl::Status status = options.set(*option, *text); !status.ok()) {
    return at(file, value.source(), base::concat("'", key.str(), "': ", status.message()));
  }
  options.set_origin(*option, origin_of(file, value));
  return absl::OkStatus();
}

absl::Status apply_table(const std::string& file, const toml::table& table, OptionTable& options) {
  for (const auto& [key, value] : table) {
    const toml::table* section = value.as_table();
    if (section == nullptr) {
      return at(
          file, key.source(),
          base::concat("'", key.str(), "' is outside any section; sections are ", section_list()));
    }
    if (!known_section(key.str())) {
      return at(file, key.source(),
                base::concat("unknown section [", key.str(), "]; sections are ", section_list()));
    }
    for (const auto& [option_key, option_value] : *section) {
      absl::Status status = apply_key(file, key.str(), option_key, option_value, options);
      if (!status.ok()) return status;
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status read_config(std::string_view text, const std::string& name, OptionTable& options) {
  try {
    return apply_table(name, toml::parse(text, name), options);
  } catch (const toml::parse_error& error) {  // toml++ reports errors by throwing
    return at(name, error.source(), error.description());
  }
}

}  // namespace kvorum::server
