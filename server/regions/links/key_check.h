// Scans this region's keys slowly, and compares the hashes of those with no change in flight with
// another region's. They can differ only through a bug or corruption. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/links/leader_connections.h"
#include "server/regions/merge/merger.h"
#include "server/regions/state/ledger.h"
#include "server/regions/transport/link_messages.h"

namespace kvorum::server {

struct KeyCheckCounts {
  uint64_t checked = 0, differing = 0;
};

class KeyCheck {
 public:
  KeyCheck(TaskContext& task, const Ledger& ledger, const Merger& merger, LinkChannel& channel)
      : task_(task), ledger_(ledger), merger_(merger), channel_(channel) {}

  void received(link::Check check);
  // Returns a key that was found to differ, if there is one.
  std::optional<link::Check::Key> tick(KeyCheckCounts& counts);

 private:
  // The key's hash; 0 if it is missing; nullopt if a change may be in flight.
  [[nodiscard]] std::optional<uint64_t> digest_at_rest(int database, std::string_view key,
                                                       storage::Hlc until) const;
  [[nodiscard]] bool shows(storage::VersionVector has) const;
  void ask(KeyCheckCounts& counts);
  void answer(link::Check check);
  std::optional<link::Check::Key> judge(const link::Check& answer, KeyCheckCounts& counts);

  TaskContext& task_;
  const Ledger& ledger_;
  const Merger& merger_;
  LinkChannel& channel_;
  std::optional<link::Check> question_, answer_;  // received, and not yet handled
  bool asked_ = false;
  storage::Hlc asked_until_{0};  // no key that was asked about had a higher stamp
  storage::Lsn asked_at_{0};
  int64_t next_us_ = 0;  // monotonic
  int database_ = 0;
  std::optional<uint64_t> cursor_;
  std::vector<link::Check::Key> suspects_;  // differed last time, and are asked about again
};

}  // namespace kvorum::server
