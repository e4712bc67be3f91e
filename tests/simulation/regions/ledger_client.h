// A client that moves between regions, asks one thing at a time, and enters the replies in the
// ledger. It fails the world if a reply shows less than its region, its token or its quorums
// promise, or if REGION WAIT or a write quorum counts a region that lacks the write.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "tests/simulation/regions/federation.h"
#include "tests/simulation/regions/ledger.h"

namespace kvorum::simulation {

class LedgerClient {
 public:
  LedgerClient(Federation& federation, Ledger& ledger);

  void start() { think(); }
  void stop() { stopped_ = true; }
  [[nodiscard]] bool idle() const { return idle_; }

 private:
  // The reply is set only with Fate::kDone.
  using Then = std::function<void(Fate fate, const resp::Reply* reply)>;

  // Every operation ends with this.
  void think();
  void act();
  // Fails the world at an error that nothing explains.
  void ask(const Words& words, Then then);
  void enter_in_region(const Site& site, const std::string& token);
  void move();
  void forget_session();

  // The increments that a reply to a command has to show, if that is sent now.
  [[nodiscard]] uint64_t promised(Tally& tally);
  void saw(Tally& tally, uint64_t sum, uint64_t promised, uint64_t written,
           const resp::Reply& reply);
  void read();
  void increment();
  void increment_once(Tally& tally, uint64_t amount, int attempt);
  void push();
  void pop();
  void extend_chain();
  void renew();
  void wait_for_regions();
  void check_copies(const std::string& mark, size_t regions, std::string_view claim);
  // A write that so many other regions have is in one that stays.
  [[nodiscard]] bool survives(size_t other_regions) const;
  [[nodiscard]] bool writes_survive() const { return survives(write_quorum_.regions - 1); }

  Federation& federation_;
  World& world_;
  const RegionPlan& plan_;
  Ledger& ledger_;
  Random random_;
  RequestLine line_;
  const Site* site_ = nullptr;
  QuorumChoice read_quorum_, write_quorum_;
  // What it has been shown, and still has a right to see.
  std::map<Tally*, uint64_t> session_;
  Chain* chain_ = nullptr;
  std::string lease_;  // a key that it has set to expire; empty: none
  int64_t lease_ends_us_ = 0;
  bool stopped_ = false, idle_ = false;
};

}  // namespace kvorum::simulation
