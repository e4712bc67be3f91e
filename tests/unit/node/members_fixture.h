// A cluster whose members change.
#pragma once

#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {

class MembersFixture : public ClusterFixture {
 protected:
  static std::string address(uint16_t id) { return base::concat("127.0.0.1:", 7000 + id); }
  void start_three(const std::vector<std::pair<std::string, std::string>>& settings = {}) {
    start(3, settings);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }
  // One voter, which leads, and a learner.
  void start_with_learner(const std::vector<std::pair<std::string, std::string>>& settings = {}) {
    start(2, settings);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    const auto id = static_cast<uint16_t>(follower().id.value());
    EXPECT_EQ(say(*leader(), {"MEMBER", "REMOVE", std::to_string(id)}), "+OK\r\n");
    EXPECT_EQ(say(*leader(), {"MEMBER", "ADD", std::to_string(id), address(id), "LEARNER"}),
              "+OK\r\n");
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }
  // Starts a node that no member knows; `peers`: the members that its configuration names.
  Member& start_new(uint16_t id, const std::vector<uint16_t>& peers) {
    const ClusterHost& other = alive().front()->host;
    Member& member = *members.emplace_back(std::make_unique<Member>(id));
    member.host.wall_now_us = other.wall_now_us;
    member.host.monotonic_now_us = other.monotonic_now_us;
    set(member, "id", std::to_string(id));
    set(member, "port", std::to_string(7000 + id));
    set(member, "cluster-id", "test");
    set(member, "cluster-secret", "secret");
    std::string list = base::concat(id, "=", address(id));
    for (const uint16_t peer : peers) list += base::concat(",", peer, "=", address(peer));
    set(member, "peers", list);
    open(member);
    return member;
  }
  std::string say(Member& member, const std::vector<std::string>& words) {
    return ask(connect(member), words);
  }
  bool is_voter(Member& member) {
    return member.node->loaded() && cluster_of(*member.node).replica().is_voter();
  }
  Member& node(uint16_t id) { return *find(NodeId{id}); }
  const replication::Membership& membership() { return cluster_of(*leader()->node).membership(); }
};

}  // namespace kvorum::server
