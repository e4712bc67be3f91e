// The source's Sentinels that are connected to this node. They have found it among the source's
// replicas, and go on talking to it when it no longer leads. Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "server/engine/node.h"

namespace kvorum::server {

class VisitingSentinels {
 public:
  // A Sentinel's SLAVEOF.
  struct Order {
    std::string address;
    int64_t given_us = 0;  // monotonic
  };

  explicit VisitingSentinels(Node& node) : node_(node) {}

  // Records that the Sentinel on this session has sent SLAVEOF `address`.
  void told(const Session& session, const std::string& address);
  // Null: the session has sent no SLAVEOF.
  [[nodiscard]] const Order* order_of(const Session& session) const;
  [[nodiscard]] bool is_recent(const Order& order) const;
  void session_closed(const Session& session) { orders_.erase(session.id); }
  // A Sentinel has logged in, and has asked for INFO.
  void note_visit() { visited_ = true; }
  [[nodiscard]] bool visited() const { return visited_; }

  // Requests that the cluster follow `address` instead of its current source.
  void want(const std::string& address);
  // Drops the wanted address, and ignores it while its order is recent. False: the previous refusal
  // was for the same address.
  bool refuse();
  // Call it at each tick. Returns the wanted address if this node leads, and else passes it on to
  // the leader. `present`: the source's address; empty: the cluster follows none.
  [[nodiscard]] std::optional<std::string> pursue(const std::string& present);

 private:
  Node& node_;
  std::map<uint64_t, Order> orders_;  // by session
  std::optional<Order> wanted_, refused_;
  int64_t passed_on_us_ = 0;  // monotonic
  bool visited_ = false;
};

}  // namespace kvorum::server
