#include "tests/fuzz/conversation.h"

#include <map>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "resp/request.h"
#include "server/cluster/wire/packed_commands.h"
#include "server/cluster/wire/packed_messages.h"
#include "server/cluster/wire/peer_fields.h"
#include "server/cluster/wire/peer_message.h"
#include "server/commands/command_docs.h"
#include "server/engine/command/command.h"
#include "server/engine/options/options.h"
#include "storage/keyspace/effect.h"
#include "tests/fuzz/edit.h"
#include "tests/fuzz/values.h"

namespace kvorum::fuzz {
namespace {

using server::ArgumentDocumentation;
using server::Command;
using Words = std::vector<std::string>;

constexpr std::string_view kKeys[] = {"a", "b", "c", "", "another key"};
constexpr std::string_view kPatterns[] = {"*", "a*", "[a-c]", "?", "[", "\\", "*a*b*", "[^a]"};
constexpr std::string_view kValues[] = {"",    "value", "0", "41", "1.5", "a b", "\r\n", "*3",
                                        "1-0", "2-*",   "-", "+",  ">",   "$",   "(1",   "1"};
constexpr std::string_view kNumbers[] = {"0",
                                         "1",
                                         "-1",
                                         "2",
                                         "10",
                                         "1000",
                                         "65536",
                                         "9223372036854775807",
                                         "-9223372036854775808",
                                         "18446744073709551615",
                                         "1.5",
                                         "inf",
                                         "x",
                                         "1700000001",
                                         "1700000001000"};

std::string request(const Words& words) {
  std::string bytes;
  resp::append_request(bytes, std::vector<std::string_view>(words.begin(), words.end()));
  return bytes;
}

std::string text(Input& input) {
  switch (input.below(8)) {
    case 0:
      return std::string(input.bytes(input.below(64)));
    case 1:
      return std::string(input.pick(server::OptionTable::options()).name);
    case 2:
      return sample_dump(input);
    case 3:
      return std::string(input.below(20'000), 'v');
    default:
      return std::string(input.pick(kValues));
  }
}

std::string value(Input& input, std::string_view type) {
  if (input.one_in(16)) return text(input);
  if (type == "key") return std::string(input.pick(kKeys));
  if (type == "pattern") return std::string(input.pick(kPatterns));
  if (type == "string") return text(input);
  return std::string(input.pick(kNumbers));  // integer, double, unix-time
}

void add(Input& input, const ArgumentDocumentation& argument, Words& words) {
  if (argument.optional && input.one_in(2)) return;
  const size_t times = argument.multiple ? 1 + input.below(3) : 1;
  for (size_t i = 0; i < times; ++i) {
    const bool token = argument.has_token && (i == 0 || argument.multiple_token);
    if (token && !argument.token.empty()) words.emplace_back(argument.token);
    if (argument.type == "pure-token") continue;
    if (argument.type == "oneof") {
      add(input, input.pick(argument.arguments), words);
    } else if (argument.type == "block") {
      for (const ArgumentDocumentation& each : argument.arguments) add(input, each, words);
    } else {
      words.push_back(value(input, argument.type));
    }
  }
}

const std::vector<ArgumentDocumentation>& arguments_of(const Command& command) {
  static std::map<const Command*, std::vector<ArgumentDocumentation>> parsed;
  const auto [found, added] = parsed.try_emplace(&command);
  if (added) {
    auto arguments = server::parse_argument_documentation(command.arguments);
    CHECK(arguments.ok()) << command.name;
    found->second = *std::move(arguments);
  }
  return found->second;
}

// --- Messages between nodes.

// The fields behind each word: i a number, p a position, f a flag, o an id, d a digest, b bytes,
// r records, s counts of subscribers, w the words of a command, and packed: C commands, K calls,
// R replies, M messages. PAUSE is left out, as is CLIENT PAUSE: nothing would be executed after it.
constexpr std::pair<std::string_view, std::string_view> kMessages[] = {
    {"BIRTH", "odr"},        {"MEMBERS", "ib"},         {"VERSION", "i"},
    {"VOTE", "ipifffi"},     {"VOTED", "ipiffpi"},      {"APPEND", "ipiiir"},
    {"ACK", "ipii"},         {"REJECT", "ipii"},        {"TIMEOUT-NOW", "ii"},
    {"SNAPSHOT", "ipiifb"},  {"SNAPSHOT-ACK", "ipif"},  {"SNAPSHOT-WANTED", "i"},
    {"DIGEST", "id"},        {"DIFFERS", "id"},         {"RELAY", "iipfb"},
    {"GONE", "i"},           {"READ-INDEX", "ii"},      {"READ-INDEX-ACK", "iiif"},
    {"ORPHANS", "iir"},      {"ORPHANS-ACK", "ipiiif"}, {"PART", "fb"},
    {"RECALL", "ii"},        {"RECEIVED", "ii"},        {"USED", "b"},
    {"SUBSCRIBERS", "s"},    {"REQUEST", "ifw"},        {"ANSWER", "ib"},
    {"BUSY", "ii"},          {"COMMANDS", "iiiiC"},     {"REPLIES", "iipfKR"},
    {"MESSAGES", "iMiiiii"}, {"MESSAGES-ACK", "i"},     {"COUNTABLE", "ipii"},
    {"COUNT", "ii"},         {"COUNTED", "iii"},        {"REPLIES", "iipfKRp"},
    {"LOG-WANTED", "ii"},    {"LOG-RECORDS", "ir"},
};

std::string number(Input& input, const Knowledge& knowledge) {
  const uint64_t known[] = {0,
                            1,
                            2,
                            3,
                            7,
                            knowledge.term.value(),
                            knowledge.term.value() + 1,
                            knowledge.last.value(),
                            knowledge.last.value() + 1,
                            knowledge.commit.value(),
                            uint64_t{INT64_MAX},
                            UINT64_MAX};
  return std::to_string(input.pick(known));
}

std::string records(Input& input, const Knowledge& knowledge) {
  std::string bytes;
  storage::RecordHeader header;
  header.lsn = storage::Lsn{knowledge.last.value() + input.below(3)};
  header.term = storage::Term{knowledge.term.value() + input.below(2)};
  for (size_t left = input.below(4); left > 0; --left) {
    ++header.lsn;
    header.stamp = {storage::Hlc{header.lsn.value()}, storage::NodeId{1}};
    header.kind = static_cast<storage::RecordKind>(1 + input.below(4));
    std::string effects;
    storage::Effect effect;
    effect.kind = static_cast<storage::EffectKind>(1 + input.below(11));
    effect.key = input.pick(kKeys);
    effect.value = input.pick(kValues);
    storage::encode_effect(effect, effects);
    storage::encode_record(knowledge.incarnation, header, effects, bytes);
  }
  return bytes;
}

void add_command(Input& input, Words& words) {
  Words command = command_words(input);
  words.push_back(std::to_string(command.size()));
  for (std::string& word : command) words.push_back(std::move(word));
}

std::string packed_commands(Input& input) {
  std::string bytes;
  for (size_t left = 1 + input.below(3); left > 0; --left) {
    server::peer::PackedCommand command;
    server::peer::CommandSettings& settings = command.settings;
    for (bool* flag : {&settings.transaction, &settings.rolls_back, &command.keeps_database,
                       &command.records_reply, &command.counted}) {
      *flag = input.one_in(3);
    }
    settings.database = static_cast<uint8_t>(input.below(18));
    settings.write_quorum = static_cast<uint16_t>(input.below(5));
    command.serial = input.below(3);
    std::string description, words;
    if (input.one_in(2)) {
      description = server::peer::pack_description(
          {text(input), text(input), input.below(3), {0, input.one_in(2)}});
    }
    for (size_t n = settings.transaction ? input.below(4) : 1; n > 0; --n) {
      server::peer::append_words(command_words(input), words);
    }
    command.description = description;
    command.words = words;
    server::peer::append_command(command, bytes);
  }
  return bytes;
}

std::string packed_calls(Input& input) {
  server::CallReport report;
  const Command& command = *input.pick(server::all_commands());
  report.add_call(command, input.number<uint16_t>(), input.one_in(2), input.one_in(2));
  report.add_monitored(input.number<uint8_t>(), input.one_in(2), text(input));
  std::string bytes;
  report.take(UINT64_MAX, bytes);
  if (input.one_in(2)) edit(input, bytes);
  return bytes;
}

std::string packed_messages(Input& input, const Knowledge& knowledge) {
  std::string bytes;
  for (size_t left = input.below(4); left > 0; --left) {
    const std::string channel = text(input), message = text(input);
    const auto small = [&] { return static_cast<uint32_t>(input.below(3)); };
    const storage::Position record{knowledge.term, storage::Lsn{knowledge.last.value() + small()}};
    server::peer::append_message({channel, message, record, small(), {small(), small(), small()}},
                                 bytes);
  }
  return bytes;
}

void add_field(Input& input, const Knowledge& knowledge, char kind, Words& words) {
  static constexpr std::string_view kReplies[] = {"+OK\r\n", ":1\r\n*0\r\n", "*2\r\n:1\r\n",
                                                  "$3\r\na"};
  switch (kind) {
    case 'C':
      return words.push_back(packed_commands(input));
    case 'K':
      return words.push_back(packed_calls(input));
    case 'R':
      return words.push_back(input.one_in(4) ? text(input) : std::string(input.pick(kReplies)));
    case 'M':
      return words.push_back(packed_messages(input, knowledge));
    case 'p':
      words.push_back(number(input, knowledge));
      [[fallthrough]];
    case 'i':
      words.push_back(number(input, knowledge));
      return;
    case 'f':
      words.emplace_back(input.one_in(2) ? "1" : "0");
      return;
    case 'o':
      words.push_back(server::peer::hex(knowledge.incarnation));
      return;
    case 'd':
      words.push_back(server::peer::hex(input.number<uint64_t>()));
      return;
    case 's':
      words.emplace_back("1");
      for (const char each : {'i', 'b', 'i'}) add_field(input, knowledge, each, words);
      return;
    case 'r':
      words.push_back(records(input, knowledge));
      return;
    case 'w':
      return add_command(input, words);
    default:
      words.push_back(text(input));
  }
}

}  // namespace

Words command_words(Input& input) {
  if (input.one_in(8)) {  // so that other commands find values of every type
    return {"RESTORE", std::string(input.pick(kKeys)), "0", sample_dump(input), "REPLACE"};
  }
  const Command* command = input.pick(server::all_commands());
  // PFSELFTEST has no arguments to vary, and takes as long as hundreds of other commands.
  if (command->name == "shutdown" || command->name == "pfselftest") return {"PING"};
  Words words = {std::string(command->name)};
  if (!command->subcommands.empty()) {
    command = &input.pick(command->subcommands);
    if (command->name == "client|pause") return {"PING"};
    words.emplace_back(command->name.substr(command->name.find('|') + 1));
  }
  for (const ArgumentDocumentation& argument : arguments_of(*command)) add(input, argument, words);
  if (!input.one_in(16)) return words;
  words.insert(words.begin() + static_cast<ptrdiff_t>(1 + input.below(words.size())), text(input));
  return words;
}

std::string command(Input& input) { return request(command_words(input)); }

std::string hello(Input& input, const Knowledge& knowledge, server::peer::Hello& hello) {
  const size_t node = input.below(knowledge.instances.size() + 2);
  if (input.one_in(8)) hello.version = input.number<uint32_t>();
  hello.cluster_id = knowledge.cluster_id;
  hello.secret = input.one_in(8) ? text(input) : knowledge.cluster_secret;
  hello.node = storage::NodeId{static_cast<uint16_t>(node + 1)};
  hello.instance = {7};
  const bool known = node < knowledge.instances.size() && !input.one_in(4);
  if (known) hello.instance = knowledge.instances[node];
  if (!input.one_in(2)) hello.incarnation = knowledge.incarnation;
  hello.boot = input.below(100);
  std::string bytes = server::peer::encode_without_secret(hello);
  if (input.one_in(8)) edit(input, bytes);
  return bytes;
}

std::string peer_message(Input& input, const Knowledge& knowledge) {
  const auto& [word, fields] = input.pick(kMessages);
  Words words = {"REPLCONF", std::string(word)};
  for (const char field : fields) add_field(input, knowledge, field, words);
  // There is no defence against a node that has the secret and says that it leads: two leaders in
  // one term stop the process.
  if (word == "APPEND") words[2] = "0";
  if (input.one_in(16)) words.resize(input.below(words.size()) + 1);
  const std::string whole = request(words);
  if (!input.one_in(8) || whole.size() < 2) return whole;
  // The same message in two parts.
  const size_t half = input.below(whole.size());
  return request({"REPLCONF", "PART", "0", whole.substr(0, half)}) +
         request({"REPLCONF", "PART", "1", whole.substr(half)});
}

}  // namespace kvorum::fuzz
