// Judges by the true time what no comparison of regions can: a key lives as long as was asked, and
// no longer, while one site's clock is wrong. It knows only replies. It also uses a rate limiter,
// whose records the replay of the log judges.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "tests/simulation/regions/federation.h"
#include "tests/simulation/regions/shared_model.h"

namespace kvorum::simulation {

class LifetimeClient {
 public:
  explicit LifetimeClient(Federation& federation);

  void start() { think(); }
  void stop() { stopped_ = true; }
  [[nodiscard]] bool idle() const { return idle_; }
  // Of what a region holds in the end. The first broken promise; empty: there is none.
  [[nodiscard]] std::string judge(const SharedKeys& keys) const;

 private:
  // A hash with an expiry.
  struct Session {
    std::string key;
    bool outlasts_run = false;
    int64_t made_after_us = 0;
    int64_t earliest_end_us = 0, latest_end_us = 0;  // true time
    std::vector<std::string> fields = {};            // those that were acknowledged
    std::array<bool, kMostSites> seen_at{};
  };

  void think();
  void act();
  void move();
  // `then` gets the reply if the command was executed, and has to call think() or ask().
  void ask(const Words& words, std::function<void(const resp::Reply&)> then);
  void create();
  void read();
  void check_is_not_in_doubt(const Session& session);
  void judge_read(Session& session, bool found, int64_t asked_us);
  void count_request();
  [[nodiscard]] bool time_is_known() const;
  // A region that is removed may take its last writes with it.
  [[nodiscard]] bool keeps_its_writes(const Site& site) const {
    return !plan_.sites[site.index()].victim;
  }
  // The site may have started with a wrong clock. Then keys that it writes may expire early.
  [[nodiscard]] bool may_mistake_the_time(const Site& site) const;

  Federation& federation_;
  World& world_;
  const RegionPlan& plan_;
  Random random_;
  RequestLine line_;
  const Site* site_ = nullptr;
  std::deque<Session> sessions_;
  uint64_t names_ = 0;
  bool stopped_ = false, idle_ = false;
};

}  // namespace kvorum::simulation
