// The members of the cluster, the instance (data directory) to which each voter's vote is bound,
// write quorum and timing. This is the payload of a membership record. It is in force as soon as it
// is in the log, committed or not (Raft dissertation, section 4.1). docs/internals/replication.md,
// Membership, has the format. Plain values, any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/disk/cluster_version.h"
#include "storage/disk/types.h"
#include "storage/log/record.h"

namespace kvorum::replication {

// How many voters must have a record on disk before its write is answered.
class WriteQuorum {
 public:
  static constexpr uint16_t kMajority = 0;
  static constexpr uint16_t kAll = 0xffff;

  constexpr WriteQuorum() = default;
  constexpr explicit WriteQuorum(uint16_t setting) : setting_(setting) {}
  // "majority", "all" or a number from 1. nullopt: none of these.
  static std::optional<WriteQuorum> parse(std::string_view text);
  std::string text() const;

  constexpr uint16_t setting() const { return setting_; }
  // How many of `voters` voters are needed. A number larger than that is returned as it is, and is
  // never reached.
  constexpr size_t needed(size_t voters) const {
    return setting_ == kMajority ? voters / 2 + 1 : setting_ == kAll ? voters : setting_;
  }
  bool operator==(const WriteQuorum&) const = default;

 private:
  uint16_t setting_ = kMajority;
};

// What happens to records that a deposed leader has to drop from its log.
enum class Divergence : uint8_t {
  kSave = 0,   // they are saved in a file
  kMerge = 1,  // they are also offered to the new leader, if the write quorum is below a majority
};

struct Member {
  storage::NodeId id{0};
  std::string address;             // host:port of clients and peers
  storage::InstanceId instance{};  // the data directory whose votes and acknowledgements count
  bool voter = true;               // false: a learner, which counts in no quorum
  bool stays_learner = false;      // it is not promoted to voter, though it has caught up
  bool operator==(const Member&) const = default;
};

struct Membership {
  // The newest version that the cluster may write (storage/disk/cluster_version.h). Never falls.
  uint32_t version = storage::kOldestReadVersion;
  std::vector<Member> members;  // by id, ascending
  WriteQuorum write_quorum;
  uint32_t heartbeat_ms = 50;
  uint32_t election_timeout_ms = 300;
  uint32_t max_clock_drift_ms = 500;  // 0: no clock is called wrong
  Divergence divergence = Divergence::kSave;

  // A failover may drop acknowledged writes, as the write quorum is below a majority; they are
  // merged later.
  bool merges() const;
  // Whether a write has the same guarantees under both.
  bool same_write_rules(const Membership& other) const {
    return write_quorum == other.write_quorum && divergence == other.divergence &&
           merges() == other.merges();
  }
  // Whether both have the same values of what CONFIG SET can change.
  bool same_options(const Membership& other) const {
    return write_quorum == other.write_quorum && divergence == other.divergence &&
           heartbeat_ms == other.heartbeat_ms && election_timeout_ms == other.election_timeout_ms &&
           max_clock_drift_ms == other.max_clock_drift_ms;
  }
  const Member* find(storage::NodeId id) const;
  bool is_voter(storage::NodeId id) const;
  std::vector<storage::NodeId> voters() const;
  size_t voter_count() const;
  bool operator==(const Membership&) const = default;
};

// Little endian: u8 form, in form 3 u16 version, u16 write quorum, u32 heartbeat, u32 election
// timeout, u32 clock drift (all ms), in forms 2 and 3 u8 divergence, u16 number of members, then
// for each: u16 id, u8 flags (1: voter, 2: stays a learner), 16 bytes instance, u8 length and bytes
// of the address. Version 1 is written as form 1, or 2 with kMerge, which builds from before the
// versions can read; any later version as form 3. REQUIRES: a membership that decode_membership
// accepts.
[[nodiscard]] std::string encode_membership(const Membership& membership);
// False if the bytes are no valid membership. A valid one has a version that this build knows, ids
// that ascend and are not 0, at least one voter, no voter that stays a learner, no unknown flags,
// addresses of at most 255 bytes, and a heartbeat of at least 1 ms, shorter than the election
// timeout. No length in the bytes is trusted.
[[nodiscard]] bool decode_membership(std::string_view bytes, Membership& membership);

}  // namespace kvorum::replication
