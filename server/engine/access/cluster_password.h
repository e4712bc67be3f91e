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
    const std::optional<Stored> last = in_log() ? stored_ : own_change();
    return last.has_value() && last->previous.has_value() && is_overlapping(*last);
  }
  // Of the last change; 0 unless in_log().
  [[nodiscard]] storage::Hlc changed_hlc() const { return changed_hlc_; }

  // Call it whenever the keyspace may have changed. Returns true if the stored value has changed.
  [[nodiscard]] bool refresh();

  // Call it when option-dir has just replaced this node's own requirepass. Unless in_log(),
  // `previous` then stays valid for requirepass-overlap, or until the next change.
  void note_own_change(std::string_view previous);
  // Call it regularly, so that an overlap which the options have ended cannot begin again.
  void tick() { own_ = own_change(); }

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
  [[nodiscard]] bool is_overlapping(const Stored& stored) const;
  [[nodiscard]] std::optional<Stored> own_change() const;
  void store(const Stored& stored);

  const TaskContext& task_;
  KeyAccess& keys_;
  const ReadIncarnation incarnation_;
  std::string text_;  // of the key, as last read
  std::optional<Stored> stored_;
  std::optional<Stored> own_;  // see note_own_change()
  storage::Hlc changed_hlc_{0};
};

}  // namespace kvorum::server
