// Two data nodes and a witness, node 3.
#pragma once

#include "server/engine/persistence/persistence.h"
#include "storage/log/wal.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {

class WitnessFixture : public ThreeNodes {
 protected:
  void start_with_witness(
      const std::vector<std::pair<std::string, std::string>>& settings = {},
      const std::function<void(Member&)>& prepare_more = [](Member&) {}) {
    prepare = [this, prepare_more](Member& member) {
      if (member.id == NodeId{3}) set(member, "witness", "yes");
      prepare_more(member);
    };
    ASSERT_NO_FATAL_FAILURE(start_three(settings));
    other = asked;
    witness = third;
    ASSERT_EQ(witness->id, NodeId{3});
  }
  // So that a few megabytes cause several snapshots.
  void start_with_short_log() {
    start_with_witness(
        {{"snapshot-wal-size", "1mb"}, {"segment-size", "64kb"}, {"backlog-size", "1mb"}});
  }
  // Each value has 16 kB, and begins with its number.
  void write_keys(int begin, int end, int distinct = 1 << 30) {
    TestClient& client = connect(*leader());
    for (int i = begin; i < end; ++i)
      ASSERT_EQ(ask(client, {"SET", base::concat("key", i % distinct), value_of(i)}), "+OK\r\n")
          << i;
  }
  static std::string value_of(int number) { return base::concat(number, std::string(16'000, 'v')); }
  static std::string bulk(std::string_view text) {
    return base::concat("$", text.size(), "\r\n", text, "\r\n");
  }
  void restart_as(Member& member, bool as_witness) {
    if (member.node != nullptr) kill(member);
    set(member, "witness", as_witness ? "yes" : "no");
    open(member);
  }
  static storage::Lsn stored_cut(Member& member) {
    const PublishedSnapshot* snapshot = member.node->persistence().newest_snapshot();
    return snapshot == nullptr ? storage::Lsn{0} : snapshot->lsn;
  }
  // The time until this node takes writes, in ms.
  int64_t ms_until_leading(Member& member) {
    const int64_t begin_us = member.host.monotonic_now_us;
    EXPECT_TRUE(wait_for([&] { return leader() == &member; }));
    return (member.host.monotonic_now_us - begin_us) / 1000;
  }

  Member *other = nullptr, *witness = nullptr;  // `other` is the data node that began as follower
};

}  // namespace kvorum::server
