// Clients that send random commands on a few keys to any node: alone, in pipelines, transactions
// and scripts, and with request ids. What these do is judged in the logs (region_checker.h).
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/simulation/regions/federation.h"

namespace kvorum::simulation {

class RandomLoad {
 public:
  // With shards: where a client connects, and the hash tag that its keys get.
  struct Aim {
    const Site* site = nullptr;
    std::string tag;
  };

  explicit RandomLoad(Federation& federation, std::function<Aim()> draw_aim = nullptr);

  void start();
  void stop() { stopped_ = true; }
  // No reply is awaited.
  [[nodiscard]] bool idle() const { return waiting_ == 0; }
  [[nodiscard]] uint64_t commands() const { return commands_; }

 private:
  struct Client {
    explicit Client(World& world) : line(world, world.parameters.client_timeout_us) {}

    RequestLine line;
    const Site* site = nullptr;
    int database = 0;
    std::string tag;
  };

  void act(Client& client);
  void connect(Client& client);
  void select(Client& client);
  [[nodiscard]] std::vector<Words> draw_batch(const Client& client);
  [[nodiscard]] Words draw_command(const Client& client);
  [[nodiscard]] Words draw_command_with_tag(const std::string& tag);
  [[nodiscard]] std::string fill_in(char placeholder);
  [[nodiscard]] std::string draw_value();
  void judge(const resp::Reply* reply);

  Federation& federation_;
  World& world_;
  const RegionPlan& plan_;
  const std::function<Aim()> draw_aim_;
  Random random_;
  std::vector<std::string_view> patterns_;  // those that this seed uses
  std::deque<Client> clients_;
  int huge_values_;  // that are left
  uint64_t commands_ = 0, waiting_ = 0, request_ids_ = 0;
  bool stopped_ = false;
};

}  // namespace kvorum::simulation
