// The value of requirepass that is in force. A cluster keeps its hash in the system database, so
// all members have the same one. Until the log has it, as at a standalone node, the node's own
// option applies. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/engine/access/password.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class KeyAccess;
struct TaskContext;

inline constexpr std::string_view kPasswordOption = "requirepass";
inline constexpr std::string_view kOverlapOption = "requirepass-overlap";

class ClusterPassword {
 public:
  // Returns the cluster's incarnation in hex. A restore draws a new one.
  using ReadIncarnation = std::function<std::string()>;

  ClusterPassword(const TaskContext& task, KeyAccess& keys, ReadIncarnation incarnation)
      : task_(task), keys_(keys), incarnation_(std::move(incarnation)) {}

  // False also if the key was written before a restore: then the operator has only the files.
  [[nodiscard]] bool in_log() const { return stored_.has_value(); }
  // True if a change of requirepass is written to the log, and so holds for all nodes.
  [[nodiscard]] bool is_shared() const;
  [[nodiscard]] Requirepass current() const;
  // True for the password before current(), until its overlap ends.
  [[nodiscard]] bool overlaps(const PasswordHash& password) const;
  [[nodiscard]] bool has_overlap() const {
    return in_log() && stored_->previous.has_value() && overlaps(*stored_->previous);
  }
  // Of the last change; 0 unless in_log().
  [[nodiscard]] storage::Hlc changed_hlc() const { return changed_hlc_; }

  // Call it whenever the keyspace may have changed. Returns true if the stored value has changed.
  [[nodiscard]] bool refresh();

  // --- Changes, added to the open record. REQUIRES: this node leads.
  // The replaced password stays valid for `overlap_s`. An earlier overlap ends.
  void replace(const Requirepass& password, int64_t overlap_s);
  // Shortens the running overlap to `overlap_s` from its beginning. REQUIRES: in_log().
  void limit_overlap(int64_t overlap_s);

 private:
  struct Stored {
    Requirepass current, previous;
    int64_t since_ms = 0, overlap_s = 0;  // of `previous`; Unix time
  };

  [[nodiscard]] std::optional<Stored> decode(std::string_view text) const;
  void store(const Stored& stored);

  const TaskContext& task_;
  KeyAccess& keys_;
  const ReadIncarnation incarnation_;
  std::string text_;  // of the key, as last read
  std::optional<Stored> stored_;
  storage::Hlc changed_hlc_{0};
};

}  // namespace kvorum::server
