#include "storage/archive/snapshot_object.h"

#include <algorithm>

#include "base/text.h"
#include "storage/disk/crc32c.h"

namespace kvorum::storage {
namespace {

ArchiveObject describe_snapshot(const SnapshotReader& reader, ArchiveWriter writer,
                                const RecordMark& chain_end, uint64_t write_ms) {
  const SnapshotInfo& info = reader.info();
  writer.incarnation = info.incarnation;
  return {.kind = ArchiveObject::Kind::kSnapshot,
          .writer = writer,
          .from = {info.position.lsn, info.position.term, info.hlc},
          .to = chain_end,
          .min_ms = info.wall_ms,
          .max_ms = info.wall_ms,
          .bytes = reader.file_bytes(),
          .crc = crc32c(encode_snapshot_info(info)),
          .write_ms = std::min(write_ms, info.wall_ms)};
}

}  // namespace

absl::StatusOr<ArchiveObject> put_snapshot(ArchiveStore& store, FileSystem& files,
                                           const std::string& path, const ArchiveWriter& writer,
                                           const RecordMark& chain_end, uint64_t write_ms) {
  const auto reader = SnapshotReader::open(files, path);
  if (!reader.ok()) return reader.status();
  ArchiveObject object = describe_snapshot(**reader, writer, chain_end, write_ms);
  if (object.writer != writer || object.from.lsn == Lsn{0}) {
    return absl::FailedPreconditionError(
        base::concat(path, ": a snapshot of another cluster, or of no record"));
  }
  SnapshotBlock block;
  while (true) {
    if (absl::Status status = store.check_cancelled(); !status.ok()) return status;
    const auto more = (*reader)->read_block(block, /*most_bytes=*/1 << 20);
    if (!more.ok()) return more.status();
    if (!*more) break;
  }
  const absl::Status status = store.put_file(object.folder(), object.name(), path);
  if (!status.ok()) return status;
  return object;
}

absl::StatusOr<std::unique_ptr<SnapshotReader>> open_snapshot_object(FileSystem& files,
                                                                     const std::string& path,
                                                                     const ArchiveObject& object) {
  auto reader = SnapshotReader::open(files, path);
  // The name has said that it is a snapshot of a known version.
  if (absl::IsFailedPrecondition(reader.status())) {
    return absl::DataLossError(reader.status().message());
  }
  if (!reader.ok() ||
      describe_snapshot(**reader, object.writer, object.to, object.write_ms) == object) {
    return reader;
  }
  return absl::DataLossError(
      base::concat(path, ": not the snapshot that its name describes, or of another cluster"));
}

}  // namespace kvorum::storage
