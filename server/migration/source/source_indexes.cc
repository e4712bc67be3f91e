#include "server/migration/source/source_indexes.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/text.h"
#include "resp/request.h"
#include "server/engine/shown_text.h"
#include "server/migration/source/source_probe.h"
#include "server/migration/source/source_wire.h"

namespace kvorum::server {

namespace {

using resp::Reply;

// In a list of names and values; a null reply if it is not there.
const Reply& value_in_info(const Reply& list, std::string_view name) {
  static const Reply* const kNone = new Reply();
  for (size_t i = 0; i + 1 < list.elements.size(); i += 2) {
    if (list.elements[i].text == name) return list.elements[i + 1];
  }
  return *kNone;
}

void add_counted(std::string_view option, const Reply& list, std::vector<std::string>& out) {
  if (list.type != Reply::Type::kArray) return;
  out.insert(out.end(), {std::string(option), std::to_string(list.elements.size())});
  for (const Reply& each : list.elements) out.push_back(each.text);
}

// Takes the pairs of names and values from words[first] on, and returns where they end.
size_t add_vector_options(const std::vector<Reply>& words, size_t first,
                          std::vector<std::string>& out) {
  std::vector<std::string> options;
  size_t at = first;
  for (; at + 1 < words.size() && words[at].text != "INDEXMISSING"; at += 2) {
    const Reply& value = words[at + 1];
    if (words[at].text == "algorithm") {
      out.push_back(value.text);
      continue;
    }
    options.push_back(words[at].text == "data_type" ? "TYPE" : words[at].text);
    options.push_back(value.type == Reply::Type::kInteger ? std::to_string(value.integer)
                                                          : value.text);
  }
  out.push_back(std::to_string(options.size()));
  out.insert(out.end(), options.begin(), options.end());
  return at;
}

// FT.INFO has the flags in another order than FT.CREATE takes them.
void add_attribute(const Reply& attribute, std::vector<std::string>& out) {
  constexpr size_t kFirstOption = 6;
  const std::vector<Reply>& words = attribute.elements;
  out.insert(out.end(),
             {value_in_info(attribute, "identifier").text, "AS",
              value_in_info(attribute, "attribute").text, value_in_info(attribute, "type").text});
  std::vector<std::string> last;
  size_t i = out.back() == "VECTOR" ? add_vector_options(words, kFirstOption, out) : kFirstOption;
  for (; i < words.size(); ++i) {
    const std::string& word = words[i].text;
    if (word == "SEPARATOR" && i + 1 < words.size() && words[i + 1].text.empty()) {
      ++i;
    } else {
      (word == "SORTABLE" || word == "UNF" || word == "NOINDEX" ? last : out).push_back(word);
    }
  }
  out.insert(out.end(), last.begin(), last.end());
}

// The arguments of FT.CREATE after the name, for a reply of FT.INFO in RESP2.
std::vector<std::string> definition_in_info(const Reply& info) {
  struct Setting {
    std::string_view name, option;
    std::string_view unset;  // as older servers show it
  };
  constexpr Setting kSettings[] = {{"key_type", "ON", ""},
                                   {"filter", "FILTER", ""},
                                   {"default_language", "LANGUAGE", ""},
                                   {"language_field", "LANGUAGE_FIELD", "__language"},
                                   {"score_field", "SCORE_FIELD", "__score"},
                                   {"payload_field", "PAYLOAD_FIELD", "__payload"}};
  const Reply& definition = value_in_info(info, "index_definition");
  std::vector<std::string> out;
  for (const auto& [name, option, unset] : kSettings) {
    const std::string& value = value_in_info(definition, name).text;
    if (!value.empty() && value != unset) out.insert(out.end(), {std::string(option), value});
  }
  const std::string& score = value_in_info(definition, "default_score").text;
  out.insert(out.end(), {"SCORE", score.empty() ? "0" : score});
  add_counted("PREFIX", value_in_info(definition, "prefixes"), out);
  add_counted("STOPWORDS", value_in_info(info, "stopwords_list"), out);
  for (const Reply& hint : value_in_info(info, "index_options").elements) out.push_back(hint.text);
  out.emplace_back("SCHEMA");
  for (const Reply& each : value_in_info(info, "attributes").elements) add_attribute(each, out);
  return out;
}

}  // namespace

SourceIndexes::SourceIndexes(TaskContext& task, const std::string& address)
    : task_(task),
      channel_(task.host, LinkKind::kMigration, kSourceIndexesSlot, *this),
      heard_us_(task.clock.patience_us()) {
  channel_.dial(address, {.max_depth = 8, .max_elements = 1 << 18, .max_bulk_bytes = 1 << 20});
}

void SourceIndexes::connected() {
  std::string commands;
  awaits_login_ = write_login(task_.options.master_user, task_.options.master_auth, commands);
  resp::append_request(commands, {"FT._LIST"});
  channel_.send(std::move(commands));
}

void SourceIndexes::received(std::string_view bytes) {
  heard_us_ = task_.clock.patience_us();
  const std::string error = channel_.read_replies(bytes, [this](auto& reply) { take(reply); });
  if (!error.empty()) give_up(error);
}

void SourceIndexes::take(const Reply& reply) {
  const bool failed = reply.type == Reply::Type::kError;
  if (std::exchange(awaits_login_, false)) return;  // if it has failed, FT._LIST says so
  if (std::exchange(awaits_list_, false)) {
    // A source without search does not know FT._LIST. That is no error.
    if (failed && !reply.text.starts_with("ERR unknown command")) return give_up(reply.text);
    std::string commands;
    for (const Reply& name : reply.elements)
      resp::append_request(commands, {"FT.INFO", asked_.emplace_back(name.text)});
    if (!commands.empty()) channel_.send(std::move(commands));
  } else if (failed) {
    task_.host.log(LogLevel::kWarning,
                   base::concat("the source's search index ", shown_text(asked_.front()),
                                " is left out: ", shown_text(reply.text)));
    asked_.pop_front();
  } else {
    std::vector<std::string>& command = commands_.emplace_back(definition_in_info(reply));
    command.insert(command.begin(), {"FT._CREATEIFNX", std::move(asked_.front())});
    asked_.pop_front();
  }
  if (asked_.empty()) channel_.hang_up();
}

void SourceIndexes::give_up(std::string_view reason) {
  channel_.hang_up();
  task_.host.log(LogLevel::kWarning,
                 base::concat("the source's search indexes cannot be read by FT._LIST and FT.INFO; "
                              "create them after the switch: ",
                              shown_text(reason)));
}

bool SourceIndexes::poll_done() {
  constexpr int64_t kPatienceUs = 10'000'000;
  if (channel_.active() && task_.clock.patience_us() - heard_us_ > kPatienceUs)
    give_up("it does not answer");
  return !channel_.active();
}

// The keys are worth having without an index that kvorum cannot build.
bool SourceIndexes::create_next(SourceSession& session) {
  if (commands_.empty()) return false;
  const std::vector<std::string_view> command(commands_.front().begin(), commands_.front().end());
  if (const std::string error = session.run(command); error.empty()) {
    session.seal();
  } else {
    task_.host.log(LogLevel::kWarning,
                   base::concat("the source's search index ", shown_text(command[1]),
                                " is left out: ", error));
  }
  commands_.pop_front();
  return true;
}

}  // namespace kvorum::server
