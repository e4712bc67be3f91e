#include "server/regions/joining/copy_source.h"

#include <utility>
#include <vector>

#include "server/regions/joining/snapshot_copy.h"

namespace kvorum::server {

namespace {

class RegionCopyMaker final : public PartMaker {
 public:
  RegionCopyMaker(std::unique_ptr<SnapshotCopy> copy, std::shared_ptr<CopiedState> state)
      : copy_(std::move(copy)), state_(std::move(state)) {}

  absl::StatusOr<bool> step(std::vector<std::string>& parts) override {
    if (absl::Status status = copy_->step(parts); !status.ok()) return status;
    if (copy_->done()) *state_ = copy_->state();
    return !copy_->done();
  }

 private:
  const std::unique_ptr<SnapshotCopy> copy_;
  const std::shared_ptr<CopiedState> state_;
};

}  // namespace

CopySource::CopySource(TaskContext& task, Persistence& persistence, storage::Lsn at_least)
    : parts_(task.host, task.log, persistence, at_least,
             [&files = task.host.file_system(), state = state_](
                 const std::string& path) -> absl::StatusOr<std::unique_ptr<PartMaker>> {
               absl::StatusOr<std::unique_ptr<SnapshotCopy>> copy = SnapshotCopy::open(files, path);
               if (!copy.ok()) return copy.status();
               return std::make_unique<RegionCopyMaker>(*std::move(copy), state);
             }) {}

std::optional<std::string> CopySource::next_part() {
  std::optional<std::string> part = parts_.next();
  if (parts_.finished()) finished_ = *state_;
  return part;
}

}  // namespace kvorum::server
