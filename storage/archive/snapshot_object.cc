#include "storage/archive/snapshot_object.h"

#include <algorithm>

#include "base/text.h"
#include "storage/disk/compressed_file.h"
#include "storage/disk/crc32c.h"
#include "storage/disk/whole_file.h"

namespace kvorum::storage {
namespace {

ArchiveObject describe_snapshot(const SnapshotReader& reader, uint64_t bytes, ArchiveWriter writer,
                                const RecordMark& chain_end, uint64_t write_ms) {
  const SnapshotInfo& info = reader.info();
  writer.incarnation = info.incarnation;
  return {.kind = ArchiveObject::Kind::kSnapshot,
          .writer = writer,
          .from = {info.position.lsn, info.position.term, info.hlc},
          .to = chain_end,
          .min_ms = info.wall_ms,
          .max_ms = info.wall_ms,
          .bytes = bytes,
          .crc = crc32c(encode_snapshot_info(info)),
          .write_ms = std::min(write_ms, info.wall_ms)};
}

}  // namespace

absl::StatusOr<ArchiveObject> put_snapshot(ArchiveStore& store, FileSystem& files,
                                           const std::string& path, const ArchiveWriter& writer,
                                           const RecordMark& chain_end, uint64_t write_ms) {
  const auto reader = SnapshotReader::open(files, path);
  if (!reader.ok()) return reader.status();
  const auto bytes = size_of_file(files, path);
  if (!bytes.ok()) return bytes.status();
  ArchiveObject object = describe_snapshot(**reader, *bytes, writer, chain_end, write_ms);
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
  absl::Status status = store.put_file(object.folder(), object.name(), path);
  if (!status.ok()) return status;
  return object;
}

absl::Status compress_snapshot(const ArchiveStore& store, FileSystem& files,
                               const std::string& path, const std::string& copy,
                               uint64_t most_bytes) {
  const auto source = open_unpacked(files, path, path);
  if (!source.ok()) return source.status();
  const auto target = create_anew(files, copy);
  if (!target.ok()) return target.status();
  FrameCompressor compressor(FrameCompressor::Effort::kUsual);
  std::string plain(4 * kCompressedFrameBytes, '\0'), packed;
  for (uint64_t from = 0, to = 0;; from += plain.size(), to += packed.size()) {
    const auto read = (*source)->read_at(from, plain.data(), plain.size());
    if (read.value_or(0) == 0) return read.status();
    packed.clear();
    compressor.append({plain.data(), *read}, packed);
    if (to + packed.size() > most_bytes) return absl::ResourceExhaustedError(copy + ": no room");
    absl::Status status = store.check_cancelled();
    if (status.ok()) status = write_snapshot_bytes(**target, to, packed);
    if (!status.ok()) return status;
  }
}

absl::StatusOr<std::unique_ptr<SnapshotReader>> open_snapshot_object(FileSystem& files,
                                                                     const std::string& path,
                                                                     const ArchiveObject& object) {
  auto reader = SnapshotReader::open(files, path);
  // The name has said that it is a snapshot of a known version.
  if (absl::IsFailedPrecondition(reader.status())) {
    return absl::DataLossError(reader.status().message());
  }
  if (!reader.ok() || describe_snapshot(**reader, object.bytes, object.writer, object.to,
                                        object.write_ms) == object) {
    return reader;
  }
  return absl::DataLossError(
      base::concat(path, ": not the snapshot that its name describes, or of another cluster"));
}

}  // namespace kvorum::storage
