#include "tools/snapshot_output.h"

#include <utility>

#include "storage/snapshot/snapshot_file.h"
#include "storage/snapshot/snapshot_writer.h"

namespace kvorum::tools {
namespace {

constexpr size_t kStepEntries = 4096;

}  // namespace

absl::StatusOr<SnapshotOutput> write_snapshot(storage::FileSystem& files,
                                              const std::string& directory,
                                              storage::Keyspace& keyspace,
                                              storage::SnapshotInfo info, std::string what,
                                              base::Progress& progress) {
  storage::SnapshotWriter writer(keyspace, std::move(info));
  SnapshotOutput output;
  output.keys = writer.info().client_keys();
  auto file = storage::SnapshotFile::create(files, directory, writer.info().position.lsn);
  if (!file.ok()) return file.status();
  progress.begin(std::move(what), writer.info().total_keys(), base::Unit::kKeys);
  while (!writer.complete()) {
    writer.step(kStepEntries);
    if (absl::Status status = (*file)->write(writer.take_blocks()); !status.ok()) return status;
    progress.reach(writer.keys_done());
  }
  output.bytes = (*file)->bytes();
  if (absl::Status status = (*file)->sync(); !status.ok()) return status;
  if (absl::Status status = (*file)->publish(); !status.ok()) return status;
  return output;
}

}  // namespace kvorum::tools
