// Converts a snapshot into parts, to send this node's data elsewhere. Belongs to the loop.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "server/engine/host/background_parts.h"
#include "server/engine/persistence/persistence.h"

namespace kvorum::server {

class SnapshotParts {
 public:
  // Runs on the background thread. It has to open the file at once.
  using Open = std::function<absl::StatusOr<std::unique_ptr<PartMaker>>(const std::string& path)>;

  // Uses a snapshot that includes the record `at_least`, and starts one if there is none. This
  // object may be destroyed at any time.
  SnapshotParts(Host& host, RecordLog& log, Persistence& persistence, storage::Lsn at_least,
                Open open);

  // nullopt: none is ready now. Call it with each tick at least, while parts are wanted.
  std::optional<std::string> next();
  // True while there is no snapshot yet, and none comes before this node learns of a later commit.
  [[nodiscard]] bool waits_for_commit() const;
  [[nodiscard]] bool finished() const { return parts_.has_value() && parts_->finished(); }
  // An error is permanent.
  [[nodiscard]] const absl::Status& status() const { return parts_ ? parts_->status() : status_; }
  // The last record that the snapshot includes. Until the first part, only a lower bound.
  [[nodiscard]] storage::Lsn cut() const { return cut_; }
  // The log after cut() is kept, unless this is called.
  void release_log() { pin_ = nullptr; }

 private:
  void find_snapshot();

  Host& host_;
  const RecordLog& log_;
  Persistence& persistence_;
  storage::Lsn cut_;
  LogPin pin_;
  const Open open_;
  bool asked_ = false;  // this object has started a snapshot
  std::shared_ptr<const PublishedSnapshot> snapshot_;
  std::optional<BackgroundParts> parts_;
  absl::Status status_;
};

}  // namespace kvorum::server
