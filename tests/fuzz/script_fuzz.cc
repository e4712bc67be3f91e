// Scripts that call any command with any arguments, and return or raise any value, as EVAL and as
// functions. Each gets exactly one well-formed reply, makes at most one record, and leaves its
// session as it was.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/reply_span.h"
#include "server/commands/whole_node.h"
#include "server/engine/node.h"
#include "storage/rdb/dump_payload.h"
#include "tests/fuzz/conversation.h"
#include "tests/fuzz/input.h"
#include "tests/support/test_host.h"

namespace kvorum::fuzz {
namespace {

using Words = std::vector<std::string>;

constexpr std::string_view kAtoms[] = {"redis.call(unpack(ARGV))",
                                       "redis.pcall(unpack(ARGV))",
                                       "nil",
                                       "true",
                                       "false",
                                       "3",
                                       "-0.5",
                                       "0/0",
                                       "2^63",
                                       "''",
                                       "'a\\r\\n\\0'",
                                       "KEYS[1]",
                                       "ARGV",
                                       "redis",
                                       "type",
                                       "cycle"};
constexpr std::string_view kFields[] = {
    "err",    "ok",     "double", "big_number", "verbatim_string",
    "format", "string", "map",    "set",        "[2]"};
constexpr std::string_view kCallees[] = {
    "error",         "redis.call", "redis.pcall",   "redis.error_reply", "redis.status_reply",
    "redis.sha1hex", "redis.log",  "redis.setresp", "redis.set_repl",    "redis.acl_check_cmd"};

std::string expression(Input& input, int depth) {
  const size_t kind = depth == 0 ? 0 : input.below(4);
  if (kind < 2) return std::string(input.pick(kAtoms));
  const bool table = kind == 2;
  std::string text = table ? "{" : base::concat(input.pick(kCallees), "(");
  for (size_t left = input.below(4); left > 0; --left) {
    if (table && input.one_in(2)) text += base::concat(input.pick(kFields), "=");
    text += expression(input, depth - 1) + (left > 1 ? "," : "");
  }
  return text + (table ? "}" : ")");
}

class ScriptedNode {
 public:
  ScriptedNode() {
    for (const char* limit :
         {"script-memory-limit", "max-record-bytes", "max-reply-bytes", "max-bulk-bytes"}) {
      CHECK(options_.set(*server::OptionTable::find(limit), "1mb").ok());
    }
    CHECK(options_.set(*server::OptionTable::find("script-time-limit-ms"), "1").ok());
    node_.options_changed();
    CHECK(node_.start().ok());
    settle();
    CHECK(node_.log().leading());
  }

  void ask(const Words& words, resp::Protocol protocol) {
    session_.protocol = protocol;
    const storage::Lsn next = node_.log().next().lsn;
    const std::vector<std::string_view> arguments(words.begin(), words.end());
    CHECK(node_.execute(session_, arguments) == server::Execution::kDone);
    CHECK(!node_.log().record_open() && node_.log().last().lsn <= next);
    CHECK(session_.open() && session_.database == 0 && session_.protocol == protocol);
    settle();
    const std::string_view reply = session_.output.sendable();
    CHECK_EQ(server::reply_end(reply, 0), reply.size());
    session_.output.sent(reply.size());
  }

 private:
  void settle() {
    do {
      node_.end_turn();
    } while (host_.run_one(server::Lane::kWal) || host_.run_one(server::Lane::kBackground));
  }

  server::TestHost host_;
  server::OptionTable options_;
  server::Node node_{options_, host_, server::whole_node()};
  server::Session& session_ = node_.connect();
};

void send_script(Input& input, ScriptedNode& node) {
  const auto protocol = input.one_in(2) ? resp::Protocol::kResp3 : resp::Protocol::kResp2;
  std::string bytes(input.bytes(input.below(input.one_in(8) ? 256 : 8)));
  std::string body = input.one_in(2) ? "redis.setresp(3) " : "";
  body += "local cycle = {} cycle[1] = cycle local first = redis.pcall(unpack(ARGV)) return ";
  body += input.one_in(4) ? "first" : expression(input, 3);
  Words words = {input.one_in(8) ? "EVAL_RO" : "EVAL", body, "1", bytes};
  switch (input.below(8)) {
    case 1:
      words[1] = bytes;
      break;
    case 2:
      return node.ask({"FUNCTION", "LOAD", "#!lua name=" + bytes}, protocol);
    case 3:
      storage::append_dump_footer(bytes.insert(0, "\xf5"));
      return node.ask({"FUNCTION", "RESTORE", bytes}, protocol);
    case 4:
      node.ask(
          {"FUNCTION", "LOAD", "REPLACE",
           "#!lua name=l\nredis.register_function('f', function(KEYS, ARGV) " + body + " end)"},
          protocol);
      words = {"FCALL", "f", "1", bytes};
  }
  for (const std::string& word : command_words(input)) words.push_back(word);
  node.ask(words, protocol);
}

}  // namespace
}  // namespace kvorum::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  kvorum::fuzz::Input input(data, size);
  kvorum::fuzz::ScriptedNode node;
  while (!input.ended()) kvorum::fuzz::send_script(input, node);
  return 0;
}
