// Rights, for every row of the command table. Where the keys of a command stand is written down
// here or found by watching its handler, never asked of the code that checks rights.
#include <algorithm>
#include <cstdlib>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "server/engine/command/command_traits.h"
#include "tests/unit/node/node_fixture.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using CallWords = std::vector<std::string>;

// Each word that begins with "my:" is a key.
constexpr std::string_view kCallsWithKeys = R"(
bitop AND my:new my:string my:string
blmove my:list my:list LEFT LEFT 1
blmpop 1 2 my:none my:list LEFT COUNT 1
blpop my:none my:list 1
brpop my:none my:list 1
brpoplpush my:list my:list 1
bzmpop 1 2 my:none my:zset MIN COUNT 1
bzpopmax my:none my:zset 1
bzpopmin my:none my:zset 1
copy my:string my:new REPLACE
copy my:string my:new DB 0
del my:string my:list
delex my:string IFEQ 1
eval return 2 my:string my:list 1
eval_ro return 2 my:string my:list 1
evalsha 1 2 my:string my:list 1
evalsha_ro 1 2 my:string my:list 1
exists my:string my:list
fcall f 2 my:string my:list 1
fcall_ro f 2 my:string my:list 1
ft.add i my:new 1 FIELDS f v
ft.del i my:string DD
ft.get i my:none
ft.mget i my:none my:new
georadius my:zset 0 0 30000 km COUNT 1 STORE my:new
georadius my:zset 0 0 30000 km store my:none StoreDist my:new
georadius my:zset 0 0 30000 km STORE my:none STORE my:new ASC
georadiusbymember my:zset 1 1 km STORE my:new
georadiusbymember my:zset 1 1 km STOREDIST my:none STOREDIST my:new
geosearchstore my:new my:zset FROMMEMBER 1 BYRADIUS 1 km STOREDIST
json.debug memory my:none
json.mget my:none my:new $
json.mset my:none $ 1 my:new $ 1
lcs my:string my:string LEN
lmove my:list my:list LEFT LEFT
lmovem my:list my:list LEFT LEFT COUNT 1 OBO
lmpop 2 my:none my:list LEFT COUNT 1
memory usage my:string SAMPLES 1
mget my:string my:string
migrate host 1 my:string 0 1
mset my:string 1 my:new 1
msetex 2 my:string 1 my:new 1 EX 100
msetnx my:none 1 my:new 1
object encoding my:string
object freq my:string
object idletime my:string
object refcount my:string
object version my:none
pfcount my:none my:new
pfdebug encoding my:none
pfmerge my:new my:none my:none
rename my:string my:new
renamenx my:string my:new
rpoplpush my:list my:list
sdiff my:set my:none
sdiffcard 2 my:set my:none LIMIT 1
sdiffstore my:new my:set my:none
sinter my:set my:set
sintercard 2 my:set my:set LIMIT 1
sinterstore my:new my:set my:set
smove my:set my:set 1
sort my:list LIMIT 0 1 STORE my:new
sort my:list BY store GET store store my:new ALPHA
sort_ro my:list BY nosort GET #
sunion my:set my:set
sunioncard 2 my:set my:set APPROX
sunionstore my:new my:set my:set
touch my:string my:list
unlink my:string my:list
watch my:string my:list
xgroup create my:stream h 0 MKSTREAM
xgroup createconsumer my:stream streams c
xgroup delconsumer my:stream streams c
xgroup destroy my:stream streams
xgroup setid my:stream streams 0
xinfo consumers my:stream streams
xinfo groups my:stream
xinfo stream my:stream FULL
xread STREAMS my:stream my:stream 0 0
xread COUNT 1 BLOCK 1 COUNT 2 streams my:stream my:stream 0 0
xreadgroup GROUP streams streams STREAMS my:stream my:stream 0 0
xreadgroup NOACK COUNT 1 CLAIM 5 GROUP streams noack NOACK STREAMS my:stream 0
zdiff 2 my:zset my:none WITHSCORES
zdiffstore my:new 2 my:zset my:none
zinter 2 my:zset my:zset WEIGHTS 1 1
zintercard 2 my:zset my:zset LIMIT 1
zinterstore my:new 2 my:zset my:zset AGGREGATE MIN
zmpop 2 my:none my:zset MIN COUNT 1
zrangestore my:new my:zset 0 1
zunion 2 my:zset my:zset
zunionstore my:new 2 my:zset my:zset WEIGHTS 1 1
)";

std::vector<const Command*> rows_with_handlers() {
  std::vector<const Command*> rows;
  for (const Command* command : all_commands()) {
    if (command->handler != nullptr) rows.push_back(command);
    for (const Command& subcommand : command->subcommands) rows.push_back(&subcommand);
  }
  return rows;
}

// The name, and as many ones as the arity asks for.
CallWords shortest_call(const Command& row) {
  const auto name = base::split(row.name, "|");
  CallWords words(name.begin(), name.end());
  words.resize(std::max(words.size(), static_cast<size_t>(std::abs(row.arity))), "1");
  return words;
}

// Those above. Any other row with keys is taken to have one, right after its name.
std::vector<CallWords> calls_with_keys() {
  std::vector<CallWords> calls;
  std::set<const Command*> written;
  for (const std::string_view line : base::split(kCallsWithKeys, "\n")) {
    const auto words = base::split(line, " ");
    calls.emplace_back(words.begin(), words.end());
    const Command* row = find_command(words[0]);
    written.insert(row->subcommands.empty() ? row : find_subcommand(*row, words[1]));
  }
  for (const Command* row : rows_with_handlers()) {
    if (!has_keys(*row) || row->group == "pubsub" || row->name == "once") continue;
    if (written.contains(row) || row->name == "clusterscan") continue;  // a cursor is no key
    EXPECT_TRUE(row->keys.first == 1 && row->keys.last == 1 &&
                !(row->flags & command_flag::kMovableKeys))
        << row->name << " needs a line in kCallsWithKeys";
    calls.push_back(shortest_call(*row));
    calls.back()[1] = "my:none";
  }
  return calls;
}

CallWords prefixed_call(CallWords first, const CallWords& rest) {
  first.insert(first.end(), rest.begin(), rest.end());
  return first;
}

CallWords call_from_script(const CallWords& words) {
  return prefixed_call({"EVAL", "return redis.pcall(unpack(ARGV))", "0"}, words);
}

bool takes_request_id(const Command& row) {
  using namespace command_flag;
  return (row.flags & (kWrite | kMayReplicate)) &&
         !(row.flags & (kAdmin | kOfMembers | kGivesRequestId));
}

// The parameter: whether the client's node is a follower.
class RightsAtAnyNode : public ThreeNodes, public testing::WithParamInterface<bool> {
 protected:
  void log_in_with(const Words& rules) {
    start_three();
    ASSERT_EQ(say(*third, prefixed_call({"ACL", "SETUSER", "u", "on", ">pw"}, rules)), "+OK\r\n");
    user = &connect(GetParam() ? *asked : *leads);
    ASSERT_EQ(answer({"AUTH", "u", "pw"}), "+OK\r\n");
  }
  // Lets time pass only if it has to.
  std::string answer(const Words& words) {
    user->send(words);
    user->pump();
    return user->output().empty() ? all_replies(*user) : user->take();
  }
  void expect_transaction_refused(const Words& words, const std::string& error) {
    ASSERT_EQ(answer({"MULTI"}), "+OK\r\n");
    EXPECT_EQ(answer(words), error) << words[0];
    EXPECT_THAT(answer({"EXEC"}), testing::StartsWith("-EXECABORT")) << words[0];
  }
  static std::string no_right_to(const Command& row) {
    return base::concat("User u has no permissions to run the '", row.name, "' command\r\n");
  }

  TestClient* user = nullptr;
};

TEST_P(RightsAtAnyNode, EveryCommandIsRefusedWithoutItsRight) {
  log_in_with({"~*", "&*"});
  std::vector<std::string_view> free;
  for (const Command* row : rows_with_handlers()) {
    if (row->flags & command_flag::kNoAuth) {
      free.push_back(row->name);
      continue;
    }
    const std::string_view code =
        row->name == "exec" ? "-EXECABORT Transaction discarded because of: NOPERM " : "-NOPERM ";
    EXPECT_EQ(answer(shortest_call(*row)), base::concat(code, no_right_to(*row)));
  }
  EXPECT_THAT(free, testing::ElementsAre("auth", "hello", "quit", "reset"));
}

TEST_P(RightsAtAnyNode, EveryCommandIsRefusedInTransactionsScriptsAndOnce) {
  log_in_with({"~*", "&*", "+multi", "+exec", "+eval", "+once"});
  const std::set<std::string_view> granted = {"multi", "exec", "eval", "once"};
  for (const Command* row : rows_with_handlers()) {
    if ((row->flags & command_flag::kNoAuth) || granted.contains(row->name)) continue;
    const Words words = shortest_call(*row);
    const std::string error = "-NOPERM " + no_right_to(*row);
    expect_transaction_refused(words, error);
    EXPECT_EQ(answer(call_from_script(words)),
              row->flags & command_flag::kNoScript
                  ? "-ERR This Redis command is not allowed from script\r\n"
                  : "-ERR ACL failure in script: " + no_right_to(*row))
        << row->name;
    if (takes_request_id(*row)) {
      EXPECT_EQ(answer(prefixed_call({"ONCE", "id"}, words)), error);
    }
  }
}

TEST_P(RightsAtAnyNode, EveryKeyOutsideThePatternsIsRefused) {
  log_in_with({"~my:*", "+@all"});
  const std::string error = "-NOPERM No permissions to access a key\r\n";
  for (const Words& call : calls_with_keys()) {
    SCOPED_TRACE(testing::PrintToString(call));
    const Command* row = find_command(call[0]);
    if (!row->subcommands.empty()) row = find_subcommand(*row, call[1]);
    for (size_t i = 1; i < call.size(); ++i) {
      if (!call[i].starts_with("my:")) continue;
      Words words = call;
      words[i] = "theirs";
      EXPECT_EQ(answer(words), error) << i;
      if (takes_request_id(*row)) {
        EXPECT_EQ(answer(prefixed_call({"ONCE", "id"}, words)), error) << i;
      }
      if (!(row->flags & command_flag::kNoScript)) {
        EXPECT_EQ(answer(call_from_script(words)),
                  "-ERR ACL failure in script: No permissions to access a key\r\n");
      }
    }
  }
}

INSTANTIATE_TEST_SUITE_P(, RightsAtAnyNode, testing::Bool(),
                         [](const auto& test) { return test.param ? "Follower" : "Leader"; });

// What the user may run has the same reply with and without the key "theirs", and leaves it as it
// is.
class KeysOfHandlers : public NodeFixture {
 protected:
  KeysOfHandlers() {
    run({"ACL", "SETUSER", "u", "on", "nopass", "~my:*", "+@all"});
    run(user, {"AUTH", "u", "any"});
  }

  // In a transaction, so that nothing blocks. `theirs` makes that key, unless it is empty.
  std::string reply_where(const CallWords& theirs, const CallWords& words) {
    static const std::vector<CallWords> kOwnKeys = {
        {"FLUSHALL"},
        {"SET", "my:string", "1"},
        {"RPUSH", "my:list", "1"},
        {"SADD", "my:set", "1"},
        {"ZADD", "my:zset", "1", "1"},
        {"XADD", "my:stream", "1", "f", "v"},
        {"XGROUP", "CREATE", "my:stream", "streams", "0"}};
    for (const CallWords& each : kOwnKeys) execute(*client, each);
    if (!theirs.empty()) execute(*client, theirs);
    settle();
    take(*client);
    const std::string before = run({"DUMP", "theirs"});
    run(user, {"MULTI"});
    std::string reply = run(user, words);
    reply += run(user, {"EXEC"});
    EXPECT_EQ(run({"DUMP", "theirs"}), before) << testing::PrintToString(words);
    return reply;
  }
  void expect_theirs_untouched(const CallWords& words) {
    if (run(prefixed_call({"ACL", "DRYRUN", "u"}, words)) != kOk) return;
    // To a command for any other type, a hash is an error.
    EXPECT_EQ(reply_where({}, words), reply_where({"HSET", "theirs", "1", "1"}, words))
        << testing::PrintToString(words);
  }

  Session& user = connect();
};

TEST_F(KeysOfHandlers, TheReplyShowsAKeyThatIsRead) {
  run({"ACL", "SETUSER", "u", "~theirs"});
  const CallWords words = {"SUNION", "my:set", "theirs"};
  EXPECT_NE(reply_where({}, words), reply_where({"HSET", "theirs", "1", "1"}, words));
}

TEST_F(KeysOfHandlers, NoOtherArgumentIsUsedAsAKey) {
  for (const CallWords& call : calls_with_keys()) {
    EXPECT_EQ(run(prefixed_call({"ACL", "DRYRUN", "u"}, call)), kOk) << call[0];
    for (size_t i = 1; i <= call.size(); ++i) {
      CallWords words = call;
      words.resize(std::max(words.size(), i + 1));
      words[i] = "theirs";
      expect_theirs_untouched(words);
    }
  }
}

TEST_F(KeysOfHandlers, ANumberOfKeysIsReadAsTheHandlerReadsIt) {
  for (CallWords words : calls_with_keys()) {
    const auto count = static_cast<size_t>(find_command(words[0])->keys.counted_by);
    if (count == 0) continue;
    words[count + (words[0] == "msetex" ? 3 : 2)] = "theirs";
    for (const char* number : {"+2", "02", " 2", "2.0", "1", "3", "0", "-2", "4294967298"}) {
      words[count] = number;
      expect_theirs_untouched(words);
    }
  }
}

TEST_F(KeysOfHandlers, SortReadsNoKeyByAPattern) {
  for (const char* command : {"SORT", "SORT_RO"}) {
    for (const std::string option : {"BY", "GET"}) {
      EXPECT_EQ(
          run(user, {command, "my:list", "LIMIT", "0", "1", option, "my:*"}),
          "-ERR " + option + " option of SORT denied due to insufficient ACL permissions.\r\n");
      expect_theirs_untouched({command, "my:list", option, "theirs->1"});
    }
  }
}

}  // namespace
}  // namespace kvorum::server
