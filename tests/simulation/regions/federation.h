// A world of several regions: their sites, the network between them, and the time that passes.
// Nothing happens in it but what somebody asks for. Single-threaded; two of them share nothing.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "tests/simulation/regions/request_line.h"
#include "tests/simulation/regions/site.h"

namespace kvorum::simulation {

class Federation final : public Observer {
 public:
  static constexpr int64_t kForEver = INT64_MAX;

  Federation(RegionPlan plan, bool print);

  [[nodiscard]] const RegionPlan& plan() const { return plan_; }
  [[nodiscard]] World& world() { return world_; }
  [[nodiscard]] std::deque<Site>& sites() { return sites_; }
  [[nodiscard]] Site& site(size_t index) { return sites_.at(index); }
  // Null: no site has that id.
  [[nodiscard]] Site* find(storage::RegionId id);
  [[nodiscard]] const RecordBook& book() const { return book_; }

  // False if the condition did not hold within `us`, or a checker has found something.
  bool run_until(const std::function<bool()>& condition, int64_t us, int64_t poll_us = 20'000);
  void run_for(int64_t us);

  // A new connection, which the federation keeps.
  RequestLine& connect(Endpoint node, int64_t patience_us);
  // Lets time pass until the reply. nullopt: the connection has ended.
  std::optional<resp::Reply> ask(RequestLine& line, const Words& words);
  // At any node of the site, and again after refusals and unknown outcomes, for up to heal_us.
  std::optional<resp::Reply> insist(Site& site, const Words& words, int database = 0);

  // --- Nothing passes in that direction until then. Cuts add up.
  void cut(Endpoint from, Endpoint to, int64_t until_us);
  void cut(const Site& from, const Site& to, int64_t until_us);
  void isolate(const Site& site, int64_t until_us);
  // Ends the cuts that would not last longer than this.
  void end_cuts(int64_t until_us);

  // Counts something that a campaign has to meet.
  void count(std::string_view what, uint64_t times = 1) { met_[std::string(what)] += times; }
  [[nodiscard]] const std::map<std::string, uint64_t>& met() const { return met_; }

 private:
  void process_started(SimulatedNode& machine) override;
  void process_ends(SimulatedNode& machine) override;
  void disk_wiped(SimulatedNode&) override {}
  void input_handled(SimulatedNode& machine) override;
  void turn_ended(SimulatedNode& machine) override;
  void reply_leaves(SimulatedNetwork::ConnectionId, const resp::Reply&,
                    const ReplyFacts&) override {}
  void run_next();

  const RegionPlan plan_;
  World world_;
  RecordBook book_;
  std::deque<Site> sites_;
  std::deque<RequestLine> lines_;
  std::map<std::pair<Endpoint, Endpoint>, int64_t> cut_until_us_;
  std::map<std::string, uint64_t> met_;
  int64_t second_ = 0;
  uint64_t events_before_second_ = 0;
};

}  // namespace kvorum::simulation
