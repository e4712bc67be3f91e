// What the committed log says, record by record: the whole keyspace, and every value that each key
// of the clients ever had. A read that may be old, at a follower, must show one state of it, and a
// connection's reads never an older one than before.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/disk/types.h"
#include "storage/keyspace/effect.h"
#include "tests/support/keyspace_contents.h"

namespace kvorum::simulation {

class CommittedModel {
 public:
  // Applies the next record; `payload` of effects, or empty. Returns the text of an error if the
  // simulation's clients cannot have caused it.
  std::string apply(std::string_view payload, storage::Stamp stamp = {});
  uint64_t last() const { return records_.size(); }
  // All databases, as they are now.
  const storage::ModelContents& contents() const { return contents_; }
  // As they were after that record. Slow: it replays the log.
  storage::ModelContents contents_at(uint64_t lsn) const;

  // Whether a value with an expiry could be there, and whether it could be gone, when it was read.
  // By the true time: what the log says of it comes from the nodes' clocks.
  struct Presence {
    bool may_live = true, may_be_gone = true;
  };
  using PresenceOf = std::function<Presence(std::string_view value)>;

  // The lowest lsn, not below `lowest`, at which the key has this value; nullopt: none.
  std::optional<uint64_t> find_read(std::string_view key, const std::optional<std::string>& read,
                                    uint64_t lowest, const PresenceOf& presence) const;
  // The same for two keys read at once.
  std::optional<uint64_t> find_reads(std::string_view key, const std::optional<std::string>& read,
                                     std::string_view other_key,
                                     const std::optional<std::string>& other_read, uint64_t lowest,
                                     const PresenceOf& presence) const;
  // The value after that record; empty: there was none. Valid until the next record.
  std::string_view value_at(std::string_view key, uint64_t lsn) const;
  // The records after that one that have changed the key.
  std::vector<uint64_t> changes_of(std::string_view key, uint64_t after) const;
  // The Unix time in a record's stamp: its leader's time of day was not later.
  int64_t stamp_ms(uint64_t lsn) const {
    return static_cast<int64_t>(stamp(lsn).hlc.value() >> 16);
  }
  storage::Stamp stamp(uint64_t lsn) const { return records_[lsn - 1].stamp; }
  // The record's effects. Valid until the next record.
  std::string_view payload(uint64_t lsn) const { return records_[lsn - 1].payload; }
  // Whether the record brings back what a deposed leader had to drop.
  bool is_merge(uint64_t lsn) const { return records_[lsn - 1].merge; }
  bool is_eviction(uint64_t lsn) const { return records_[lsn - 1].eviction; }
  bool changes_system_database(uint64_t lsn) const { return records_[lsn - 1].system; }

 private:
  struct RecordFacts {
    storage::Stamp stamp;
    std::string payload;
    bool merge = false, eviction = false, system = false;
  };
  struct Version {
    uint64_t lsn = 0;
    std::optional<std::string> value;
    bool expires = false;
  };
  static bool readable(const Version& version, const std::optional<std::string>& read,
                       const PresenceOf& presence);
  void remember(std::string_view key);

  storage::ModelContents contents_;
  std::map<std::string, std::vector<Version>, std::less<>> keys_;  // of database 0
  std::vector<RecordFacts> records_;
};

}  // namespace kvorum::simulation
