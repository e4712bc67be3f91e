// Two standalone shards move a slot back and forth and search, while their link changes, repeats,
// drops and invents messages. Both go on answering, and neither stays paused.
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tests/fuzz/tampered_link.h"

namespace kvorum::server {
namespace {

// The key bar has the slot 5061.
constexpr std::string_view kShardClientCommands[] = {"SET bar v PX 500",
                                                     "SETRANGE {bar}s 70000 x",
                                                     "HSETEX {bar}h PX 900 FIELDS 1 f v",
                                                     "ZADD {bar}z 1 a",
                                                     "RPUSH {bar}l a b",
                                                     "XADD {bar}x * f v",
                                                     "XGROUP CREATE {bar}x g 0",
                                                     "ONCE id INCR {bar}n",
                                                     "COPY {bar}l {bar}m",
                                                     "RENAME {bar}m bar",
                                                     "FLUSHALL",
                                                     "RANDOMKEY",
                                                     "PUBLISH c m",
                                                     "SHARD LIST",
                                                     "SHARD REBALANCE",
                                                     "SHARD DRAIN a:1",
                                                     "SHARD REMOVE a:1",
                                                     "SHARD STOP",
                                                     "SHARD BACKUP /b",
                                                     "CLUSTER SLOTS",
                                                     "CLUSTER NODES",
                                                     "CLUSTER GETSLOTMIGRATIONS",
                                                     "CLUSTER CANCELSLOTMIGRATIONS"};

constexpr std::string_view kShardSearchCommands[] = {
    "FT.CREATE i SCHEMA f TAG t TEXT v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2",
    "FT.SEARCH i tea WITHSCORES",
    "FT.AGGREGATE i * LOAD * SORTBY 1 @f",
    "FT.AGGREGATE i * GROUPBY 1 @f REDUCE STDDEV 1 @t REDUCE MIN 1 @t",
    "FT.AGGREGATE i * GROUPBY 0 REDUCE TOLIST 1 @f WITHCURSOR COUNT 1",
    "FT.HYBRID i SEARCH tea VSIM @v $v PARAMS 2 v ab",
    "FT.SPELLCHECK i tee",
    "FT.TAGVALS i f",
    "FT.INFO i",
    "FT.SYNUPDATE i g tea pot",
    "FT.DROPINDEX i DD",
    "SHARD ALIGN INDEXES"};

class FuzzedShardPair : TamperedLink {
 public:
  explicit FuzzedShardPair(fuzz::Input& input)
      : TamperedLink(input, {{"peers", "1=a:1"}, {"shard-secret", "secret"}},
                     {{"peers", "1=b:1"}, {"shard-secret", "secret"}}) {
    dialler_.say(0, "SHARD CREATE a:1 b:1");
    wait_until([this] {
      return dialler_.say(0, "GET bar").starts_with("-MOVED") &&
             acceptor_.say(0, "GET bar").starts_with("$");
    });
    for (const std::string_view command : kShardClientCommands) {
      if (command == "FLUSHALL") break;
      acceptor_.say(0, command);
    }
    // So that there are messages of a move to imitate.
    move_slot(acceptor_, dialler_);
    wait_until([this] { return dialler_.say(0, "GET {bar}n") == "$1\r\n1\r\n"; });
    for (FuzzedNode* shard : {&acceptor_, &dialler_}) {
      for (const char* key : {"bar", "foo"})
        shard->say(0, base::concat("HSET {", key, "}d f v t tea v ab"));
    }
    for (const std::string_view command : std::span(kShardSearchCommands).first(2))
      search(dialler_, command);
  }

  void step() {
    const size_t side = input_.below(2);
    FuzzedNode &one = side == 0 ? acceptor_ : dialler_, &other = side == 0 ? dialler_ : acceptor_;
    switch (input_.below(10)) {
      case 0:
        return move_slot(one, other);
      case 1:
        return directions_[side].spoil_after(input_.below(8));
      case 2:
        return directions_[side].invent(input_);
      case 3:
      case 4:
        return pass_time(input_.below(8), input_.one_in(4) ? 150 : 10);
      case 8:
      case 9:
        return search(one, input_.pick(kShardSearchCommands));
      default:
        one.say(0, input_.pick(kShardClientCommands));
    }
  }

  void check_that_both_answer() {
    pass_time(20, 100);
    for (FuzzedNode* shard : {&acceptor_, &dialler_}) {
      CHECK(shard->exit_code == -1) << shard->log_lines.back();
      wait_until([shard] { return !shard->say(0, "DBSIZE").empty(); });
    }
  }

 private:
  // Unlike say(), it gives the other shard some time.
  void search(FuzzedNode& at, std::string_view command) {
    Session& session = at.node->connect();
    const std::vector<std::string_view> words = base::split(command, " ");
    bool has_run = false;
    for (int turns = 0; turns < 8 && session.output.size() == 0; ++turns, pass_time(1, 1)) {
      if (!has_run && session.open())
        has_run = at.node->execute(session, words) == Execution::kDone;
    }
    at.node->disconnect(session);
  }

  static void move_slot(FuzzedNode& from, FuzzedNode& to) {
    from.say(0, "CLUSTER MIGRATESLOTS SLOTSRANGE 5061 5061 NODE " +
                    to.say(0, "CLUSTER MYID").substr(5, 40));
  }
};

}  // namespace
}  // namespace kvorum::server

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls it by this name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  constexpr int kMostSteps = 300;
  kvorum::fuzz::Input input(data, size);
  kvorum::server::FuzzedShardPair shards(input);
  for (int steps = 0; steps < kMostSteps && !input.ended(); ++steps) shards.step();
  shards.check_that_both_answer();
  return 0;
}
