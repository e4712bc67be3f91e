// Stories in which a sends the slot of the key bar to b.
#pragma once

#include "tests/simulation/shards/shard_scenario.h"

namespace kvorum::simulation {

class MoveScenario : public ShardScenario {
 public:
  enum class Step : uint8_t { kBegun, kCopying, kPaused, kReady, kReleased, kOwned };
  static constexpr size_t kSlot = 5061;

  explicit MoveScenario(const std::vector<int>& nodes, const Adjust& adjust = nullptr)
      : ShardScenario(nodes, adjust) {
    create();
  }

  std::string command(size_t to = kB, size_t slot = kSlot) {
    return base::concat("CLUSTER MIGRATESLOTS SLOTSRANGE ", slot, " ", slot, " NODE ",
                        ask(to, "CLUSTER MYID"));
  }
  // Runs the call for each i up to `count`.
  void repeat(int count, std::string_view call, size_t index = kA) {
    RegionClient line = at_leader(index);
    EXPECT_EQ(line.ask({"EVAL",
                        base::concat("for i = 1, ", count, " do redis.call(", call, ") end"), "0"}),
              "nil");
  }

  // Stops at the event in which a leader takes the step: its record is not committed yet.
  void begin_and_reach(Step step) {
    const Words words = words_of(command());
    client(kA).send(words);
    ASSERT_TRUE(
        federation().run_until([&] { return has_reached(step); }, 5'000'000, /*poll_us=*/0));
  }
  // The receiver stays ready, and hears nothing of the sender until reconnect().
  void get_stuck_at(Step step) {
    begin_and_reach(step);
    cut(kA, kB);
  }
  // Waits until no move and no hidden key is left. Returns the state and message of the last move.
  std::string outcome(size_t sender = kA) {
    const auto rests = [](const Site& each) {
      const storage::ShardMap* const map =
          each.leader() != nullptr ? shard_map_at(*each.leader()) : nullptr;
      return map != nullptr && map->current_move() == nullptr && !map->hides_keys;
    };
    EXPECT_TRUE(eventually([&] { return rests(site(kA)) && rests(site(kB)); }, 60'000));
    run_ms(100);
    for (const size_t index : {kA, kB}) {
      server::Node& leader = *site(index).leader()->node();
      EXPECT_EQ(shards_of(leader).state().occupied_slots() &
                    ~kept_slots(*shards_of(leader).state().map()),
                0);
    }
    const std::string list = ask(sender, "CLUSTER GETSLOTMIGRATIONS");
    if (list == "[]") return {};
    const size_t state = list.find("state ") + 6;
    return list.substr(state, list.find(" cow_size") - state);
  }
  std::string move(size_t from = kA, size_t to = kB) {
    EXPECT_EQ(ask(from, command(to)), "OK");
    return outcome(from);
  }

  static constexpr char kSuccess[] = "success message ";

 private:
  bool has_reached(Step step) {
    server::Node &sender = *site(kA).leader()->node(), &receiver = *site(kB).leader()->node();
    const server::ShardState &from = shards_of(sender).state(), &to = shards_of(receiver).state();
    const std::array reached = {
        from.map()->attempt > 0,       to.map()->hides_keys, sender.shard_status().paused,
        to.map()->arrival.has_value(), !from.owns(kSlot),    to.owns(kSlot)};
    return reached.at(static_cast<size_t>(step));
  }
};

}  // namespace kvorum::simulation
