// Remembers which data directories one peer has used, and which starts of them, from connections in
// both directions. So it notices copies: if a directory was copied or a machine cloned, two
// processes use the same instance, and their starts do not follow each other. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "server/cluster/wire/peer_message.h"
#include "storage/log/record.h"

namespace kvorum::server::peer {

class PeerSightings {
 public:
  // Of two starts of one directory both are refused until one has been silent for so long.
  static constexpr int64_t kSilenceUs = 5'000'000;

  // `connected`: the start that was admitted last is still connected. kFailedPrecondition: this one
  // is of another directory than that one, or of an old copy: its boot counter is below the newest
  // one seen, or the same while that start is connected. kAborted: this start and another one of
  // the same directory both run. Neither may be listened to, connected or not.
  [[nodiscard]] absl::Status admit(const Hello& theirs, bool connected, int64_t now_us);

 private:
  struct Start {
    storage::InstanceId instance{};
    uint64_t boot = 0;
    uint64_t number = 0;  // Hello::start
    int64_t heard_us = 0;
  };

  size_t find(const Hello& theirs) const;
  const Start* newest_of(const storage::InstanceId& instance) const;
  bool another_runs(const Start& start, int64_t now_us) const;

  std::vector<Start> starts_;  // the newest last, and no more than a few
  bool contested_ = false;     // two starts of one directory have both been heard
};

}  // namespace kvorum::server::peer
