#include "storage/snapshot/incoming_snapshot.h"

#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "storage/snapshot/snapshot_file.h"

namespace kvorum::storage {

IncomingSnapshot::IncomingSnapshot(FileSystem& files, std::string directory, Position cut)
    : files_(files),
      directory_(std::move(directory)),
      cut_(cut),
      path_(snapshot_path(directory_, cut.lsn)),
      temporary_path_(incoming_snapshot_path(directory_, cut.lsn)) {}

absl::StatusOr<std::unique_ptr<IncomingSnapshot>> IncomingSnapshot::create(
    FileSystem& files, const std::string& directory, Position cut, const SpareSnapshot& spare) {
  std::unique_ptr<IncomingSnapshot> snapshot(new IncomingSnapshot(files, directory, cut));
  const std::string& path = snapshot->temporary_path_;
  const bool reused = !spare.path.empty() && files.rename(spare.path, path).ok();
  absl::StatusOr<std::unique_ptr<File>> file =
      reused ? files.open(path, OpenMode::kReadWrite) : create_anew(files, path);
  if (!file.ok()) return file.status();
  snapshot->file_ = *std::move(file);
  snapshot->temporary_ = true;
  return snapshot;
}

IncomingSnapshot::~IncomingSnapshot() {
  file_.reset();
  // If it stays, the next start or the next snapshot with this cut removes it.
  if (temporary_) files_.remove(temporary_path_).IgnoreError();
}

absl::Status IncomingSnapshot::write(uint64_t offset, std::string_view bytes) {
  CHECK(file_ != nullptr) << "finished";
  CHECK_EQ(offset, offset_);
  if (absl::Status status = write_snapshot_bytes(*file_, offset, bytes); !status.ok())
    return status;
  offset_ += bytes.size();
  return absl::OkStatus();
}

absl::StatusOr<SnapshotReport> IncomingSnapshot::finish(const Identity& identity) {
  CHECK(file_ != nullptr) << "finished twice";
  const std::unique_ptr<File> file = std::move(file_);
  if (absl::Status status = file->truncate(offset_); !status.ok()) return status;
  if (absl::Status status = file->sync(); !status.ok()) return status;
  absl::StatusOr<SnapshotReport> report = verify_snapshot(files_, temporary_path_);
  if (!report.ok()) return report;
  const Position position = report->info.position;
  if (position != cut_) {
    return absl::DataLossError(base::concat(temporary_path_, ": a snapshot of lsn ",
                                            position.lsn.value(), " in term ",
                                            position.term.value(), ", announced as of lsn ",
                                            cut_.lsn.value(), " in term ", cut_.term.value()));
  }
  if (report->info.incarnation != identity.incarnation ||
      report->info.hash_seed != identity.hash_seed) {
    return absl::FailedPreconditionError(
        base::concat(temporary_path_, ": a snapshot of another cluster"));
  }
  if (absl::Status status = files_.rename(temporary_path_, path_); !status.ok()) return status;
  temporary_ = false;
  if (absl::Status status = files_.sync_directory(directory_); !status.ok()) return status;
  return report;
}

}  // namespace kvorum::storage
