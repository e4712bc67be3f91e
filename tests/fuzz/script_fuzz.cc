// Scripts that call any command with any arguments, and return or raise any value, as EVAL and as
// functions. Each gets exactly one well-formed reply, makes at most one record, and leaves its
// session and the sandbox as they were.
//
// Input: Lua source if it begins with '#' or '-' (a shebang or a comment), and a library if its
// first line has a name. Anything else is a series of choices, from which scripts are made.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/forwarding/reply_span.h"
#include "server/commands/whole_node.h"
#include "server/engine/node.h"
#include "storage/rdb/dump_payload.h"
#include "tests/fuzz/conversation.h"
#include "tests/fuzz/input.h"
#include "tests/support/test_host.h"

namespace kvorum::fuzz {
namespace {

using Words = std::vector<std::string>;

// A mutation changes one script, but all the others run again too.
constexpr int kMaxScriptsPerInput = 4;

constexpr std::string_view kAtoms[] = {"redis.call(unpack(ARGV))",
                                       "redis.pcall(unpack(ARGV))",
                                       "nil",
                                       "true",
                                       "false",
                                       "3",
                                       "-0.5",
                                       "0/0",
                                       "2^63",
                                       "2^31-1",
                                       "-2^31",
                                       "first",
                                       "''",
                                       "'a\\r\\n\\0'",
                                       "KEYS[1]",
                                       "ARGV",
                                       "redis",
                                       "type",
                                       "cycle"};
constexpr std::string_view kFields[] = {
    "err",    "ok",  "double", "big_number", "verbatim_string", "format",
    "string", "map", "set",    "[2]",        "__index",         "__tostring"};
constexpr std::string_view kCallees[] = {"error",
                                         "redis.call",
                                         "redis.pcall",
                                         "redis.error_reply",
                                         "redis.status_reply",
                                         "redis.sha1hex",
                                         "redis.log",
                                         "redis.setresp",
                                         "redis.set_repl",
                                         "redis.acl_check_cmd",
                                         "pcall",
                                         "xpcall",
                                         "unpack",
                                         "select",
                                         "next",
                                         "rawset",
                                         "setmetatable",
                                         "getmetatable",
                                         "tostring",
                                         "tonumber",
                                         "loadstring",
                                         "collectgarbage",
                                         "coroutine.create",
                                         "coroutine.resume",
                                         "coroutine.wrap",
                                         "coroutine.yield",
                                         "table.concat",
                                         "table.insert",
                                         "table.remove",
                                         "table.sort",
                                         "string.byte",
                                         "string.find",
                                         "string.format",
                                         "string.gsub",
                                         "string.rep",
                                         "string.sub",
                                         "math.max",
                                         "math.random",
                                         "bit.tohex",
                                         "cjson.encode",
                                         "cjson.decode",
                                         "cmsgpack.pack",
                                         "cmsgpack.unpack",
                                         "cmsgpack.unpack_limit",
                                         "struct.pack",
                                         "struct.unpack"};

std::string expression(Input& input, int depth) {
  const size_t kind = depth == 0 ? 0 : input.below(8);
  if (kind < 2) return std::string(input.pick(kAtoms));
  if (kind == 3) return std::string(input.pick(kCallees));
  if (kind == 4) return "function(...) return " + expression(input, depth - 1) + ",{...} end";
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
      set(limit, "1mb");
    }
    set("segment-size", "64kb");  // or most of the time goes into filling it with zeros
    // An endless loop ends after a few checks, also in a library, which may load for 5 seconds.
    host_.us_per_look = 250'000;
    set("busy-reply-threshold", "750");
    set("script-time-limit-ms", "1250");
    node_.options_changed();
    CHECK(node_.start().ok());
    settle();
    CHECK(node_.log().leading());
  }

  std::string ask(const Words& words, resp::Protocol protocol) {
    session_.protocol = protocol;
    const storage::Lsn next = node_.log().next().lsn;
    const std::vector<std::string_view> arguments(words.begin(), words.end());
    CHECK(node_.execute(session_, arguments) == server::Execution::kDone);
    CHECK(!node_.log().record_open() && node_.log().last().lsn <= next);
    CHECK(session_.open() && session_.database == 0 && session_.protocol == protocol);
    settle();
    std::string reply(session_.output.sendable());
    CHECK_EQ(server::reply_end(reply, 0), reply.size());
    session_.output.sent(reply.size());
    return reply;
  }

 private:
  void set(const char* option, const char* value) {
    CHECK(options_.set(*server::OptionTable::find(option), value).ok());
  }

  void settle() {
    do {
      node_.end_turn();
    } while (host_.run_one(server::Lane::kWal) || host_.run_one(server::Lane::kBackground) ||
             host_.run_one(server::Lane::kReader));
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
      node.ask({"FUNCTION", "LOAD", "#!lua name=" + bytes}, protocol);
      return;
    case 3:
      storage::append_dump_footer(bytes.insert(0, "\xf5"));
      node.ask({"FUNCTION", "RESTORE", bytes}, protocol);
      return;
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

void send_source(const std::string& source, ScriptedNode& node) {
  const auto protocol = source.size() % 2 == 0 ? resp::Protocol::kResp2 : resp::Protocol::kResp3;
  const bool library = source.find("name=") < source.find('\n');
  if (library) node.ask({"FUNCTION", "LOAD", source}, protocol);
  node.ask({library ? "FCALL" : "EVAL", library ? "f" : source, "2", "a", "b", "10", "x"},
           protocol);
}

void check_sandbox(ScriptedNode& node) {
  constexpr const char* kProbe =
      "return redis.call('echo', ('%s'):format(cjson.encode({0.125, rawget(_G, 'x')})))";
  CHECK_EQ(node.ask({"EVAL_RO", kProbe, "0"}, resp::Protocol::kResp2), "$7\r\n[0.125]\r\n");
}

void run_scripts(const uint8_t* data, size_t size) {
  Input input(data, size);
  ScriptedNode node;
  if (size > 0 && (data[0] == '#' || data[0] == '-'))
    send_source(std::string(input.bytes(size)), node);
  for (int i = 0; i < kMaxScriptsPerInput && !input.ended(); ++i) send_script(input, node);
  check_sandbox(node);
}

}  // namespace
}  // namespace kvorum::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  kvorum::fuzz::run_scripts(data, size);
  return 0;
}
