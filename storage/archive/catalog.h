// What the objects of one incarnation add up to: chains, and the spans that can be restored.
// docs/internals/archive-format.md explains the terms. Pure, any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "storage/archive/object_name.h"

namespace kvorum::storage {

// These point into an ArchiveFolder, in its order.
using ObjectList = std::vector<const ArchiveObject*>;

// Every record from the first snapshot's cut to last() can be restored.
struct ArchiveSpan {
  ObjectList snapshots;  // not empty
  ObjectList logs;       // each reaches further than the one before, and leaves no gap

  [[nodiscard]] const RecordMark& first() const { return snapshots.front()->from; }
  [[nodiscard]] const RecordMark& last() const { return logs.empty() ? first() : logs.back()->to; }
  [[nodiscard]] uint64_t first_ms() const { return snapshots.front()->min_ms; }
  [[nodiscard]] uint64_t last_ms() const;
};

// Objects that are proven to be of one log. Chains that have diverged share their older objects.
struct ArchiveChain {
  RecordMark tip;                  // the newest record that an object names
  ObjectList objects;              // not empty
  std::vector<ArchiveSpan> spans;  // oldest first; none without a snapshot

  [[nodiscard]] const RecordMark& start() const { return objects.front()->from; }
  [[nodiscard]] bool can_restore_tip() const {
    return !spans.empty() && spans.back().last() == tip;
  }
  // The time of the newest write that its objects name; 0 if there is none.
  [[nodiscard]] uint64_t last_write_ms() const;
  // True if this is only a snapshot that was to begin the chain `later`. Its upload seemed to have
  // failed, so a newer one was sent.
  [[nodiscard]] bool is_first_attempt_at(const ArchiveChain& later) const {
    // The same snapshot may have been sent several times.
    return tip.may_precede(later.start()) && std::ranges::all_of(objects, [&](const auto* each) {
             return each->is_snapshot() && each->to == later.objects.front()->to;
           });
  }
};

// An interrupted upload, or an object that has lost its end. Never used.
struct UnfinishedObject {
  std::string name;
  ArchiveObject object;  // that it should have become
};

// What a listing has shown of one hour of the log.
struct ArchiveHour {
  std::vector<ArchiveObject> runs;  // as stored: they may be incomplete or out of date
  bool has_folder = false, has_objects = false;
  bool by_runs = false;  // its folder was not listed: the runs stand in for its objects
};

class ArchiveFolder {
 public:
  // Reads the record with this lsn from a log object. Zeros: the object is damaged there.
  using ReadMark = absl::FunctionRef<absl::StatusOr<RecordMark>(const ArchiveObject&, Lsn)>;

  explicit ArchiveFolder(const Incarnation& incarnation) : incarnation_(incarnation) {}
  ArchiveFolder(ArchiveFolder&&) = default;  // a copy would point into the original
  ArchiveFolder& operator=(ArchiveFolder&&) = default;

  // REQUIRES for these three: before link().
  // One line of a listing, with its path below the history's folder. Foreign names are ignored.
  void add(std::string_view path, uint64_t bytes);
  // Takes the hour's runs for its objects.
  void use_runs(uint64_t hour);
  void forget_objects_after(Lsn last);
  // Finds the chains. `read_mark` is called only where one chain ends inside an object of another,
  // as that of a deposed leader may. Returns its first error.
  [[nodiscard]] absl::Status link(ReadMark read_mark);

  [[nodiscard]] const Incarnation& incarnation() const { return incarnation_; }
  [[nodiscard]] const std::optional<ArchiveOrigin>& origin() const { return origin_; }
  // True if its cluster was still running when the archive had a folder of `other`.
  [[nodiscard]] bool ran_beside(const Incarnation& other) const {
    return std::ranges::contains(beside_, other);
  }
  // By `from`; a snapshot comes before the log that follows it.
  [[nodiscard]] const std::vector<ArchiveObject>& objects() const { return objects_; }
  [[nodiscard]] const std::vector<UnfinishedObject>& unfinished() const { return unfinished_; }
  [[nodiscard]] const std::map<uint64_t, ArchiveHour>& hours() const { return hours_; }
  // The one with the newest stamp first.
  [[nodiscard]] const std::vector<ArchiveChain>& chains() const { return chains_; }

 private:
  Incarnation incarnation_;
  std::optional<ArchiveOrigin> origin_;
  std::vector<Incarnation> beside_;
  std::vector<ArchiveObject> objects_;
  std::vector<UnfinishedObject> unfinished_;
  std::map<uint64_t, ArchiveHour> hours_;
  std::vector<ArchiveChain> chains_;
};

}  // namespace kvorum::storage
