#include "storage/snapshot/snapshot_file.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "storage/disk/crc32c.h"

namespace kvorum::storage {

namespace {

constexpr std::string_view kPrefix = "snapshot-";
constexpr std::string_view kIncomingPrefix = "incoming-";
constexpr std::string_view kSnapshotSuffix = ".kvs";
constexpr std::string_view kTemporarySuffix = ".tmp";
constexpr size_t kLsnDigits = 16;

std::string file_path(const std::string& directory, std::string_view prefix, Lsn lsn,
                      std::string_view suffix) {
  std::array<char, kLsnDigits> digits;
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), lsn.value(), 16).ptr;
  const auto count = static_cast<size_t>(end - digits.data());
  return base::concat(directory, "/", prefix, std::string(kLsnDigits - count, '0'),
                      std::string_view(digits.data(), count), suffix);
}

// False if `name` is not that of a snapshot with this prefix and suffix.
bool parse_name(std::string_view name, std::string_view prefix, std::string_view suffix, Lsn& lsn) {
  if (name.size() != prefix.size() + kLsnDigits + suffix.size()) return false;
  if (!name.starts_with(prefix) || !name.ends_with(suffix)) return false;
  const auto value = base::parse_hex<uint64_t>(name.substr(prefix.size(), kLsnDigits));
  if (value.has_value()) lsn = Lsn{*value};
  return value.has_value();
}

}  // namespace

absl::Status write_snapshot_bytes(File& file, uint64_t offset, std::string_view bytes,
                                  uint64_t sync_bytes) {
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, sync_bytes - offset % sync_bytes);
    absl::Status status = file.write_at(offset, {&part, 1});
    offset += part.size();
    bytes.remove_prefix(part.size());
    if (status.ok() && offset % sync_bytes == 0) status = file.sync();
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

SnapshotFile::SnapshotFile(FileSystem& files, std::string directory, Lsn cut)
    : files_(files),
      directory_(std::move(directory)),
      path_(snapshot_path(directory_, cut)),
      temporary_path_(unfinished_name(path_)),
      seed_(crc32c(kSnapshotMagic)) {}

absl::StatusOr<std::unique_ptr<SnapshotFile>> SnapshotFile::create(FileSystem& files,
                                                                   const std::string& directory,
                                                                   Lsn cut,
                                                                   const SpareSnapshot& spare) {
  std::unique_ptr<SnapshotFile> snapshot(new SnapshotFile(files, directory, cut));
  absl::StatusOr<std::unique_ptr<File>> file = snapshot->open(spare);
  if (!file.ok()) return file.status();
  snapshot->file_ = *std::move(file);
  const std::string_view magic = kSnapshotMagic;
  if (absl::Status status = snapshot->file_->write_at(0, {&magic, 1}); !status.ok()) return status;
  snapshot->offset_ = magic.size();
  return snapshot;
}

absl::StatusOr<std::unique_ptr<File>> SnapshotFile::open(const SpareSnapshot& spare) {
  if (!spare.path.empty()) {
    auto file = files_.open(spare.path, OpenMode::kReadWrite);
    if (file.ok()) {
      const auto bytes = (*file)->size();
      if (!bytes.ok()) return bytes.status();
      temporary_path_ = spare.path;
      spare_bytes_ = *bytes;
    }
    if (!absl::IsNotFound(file.status())) return file;
  }
  return create_anew(files_, temporary_path_);
}

SnapshotFile::~SnapshotFile() {
  if (published_ || file_ == nullptr) return;
  if (spare_bytes_ > 0) {
    // What it has grown by is given back: the log may need it.
    file_->truncate(spare_bytes_).IgnoreError();
    return;
  }
  file_.reset();
  // If it stays, the next start or the next snapshot of this cut removes it.
  files_.remove(temporary_path_).IgnoreError();
}

absl::Status SnapshotFile::write(const std::vector<UnwrittenBlock>& blocks, uint64_t sync_bytes) {
  sync_bytes_ = sync_bytes;
  for (const UnwrittenBlock& block : blocks) {
    if (absl::Status status = write_block(block); !status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status SnapshotFile::write_block(const UnwrittenBlock& block) {
  CHECK(!footer_written_) << "a block after the footer";
  CHECK_EQ(block.kind == SnapshotBlockKind::kInfo, next_number_ == 0);
  uint32_t crc = crc32c(block.bytes);
  if (block.value != nullptr) {
    block.value->visit_encoded([&crc](std::string_view piece) { crc = crc32c(piece, crc); });
  }
  const SnapshotBlockHeader header{.kind = block.kind,
                                   .database = block.database,
                                   .entries = block.entries,
                                   .number = next_number_,
                                   .payload_bytes = static_cast<uint32_t>(block.size()),
                                   .payload_crc = crc};
  const SnapshotBlockHeaderBytes head = encode_block_header(header, seed_);
  const std::string_view head_bytes(head.data(), head.size());
  if (next_number_ == 0) seed_ = block_header_crc(head_bytes);

  const uint64_t behind = offset_ + head.size() + block.bytes.size();
  absl::Status status;
  if (behind / sync_bytes_ == offset_ / sync_bytes_) {  // one call will do
    status = file_->write_at(offset_, std::array<std::string_view, 2>{head_bytes, block.bytes});
  } else {
    status = write_snapshot_bytes(*file_, offset_, head_bytes, sync_bytes_);
    if (status.ok())
      status = write_snapshot_bytes(*file_, offset_ + head.size(), block.bytes, sync_bytes_);
  }
  if (status.ok() && block.value != nullptr) status = write_value(*block.value, behind);
  if (!status.ok()) return status;
  offset_ += head.size() + block.size();
  ++next_number_;
  footer_written_ = block.kind == SnapshotBlockKind::kFooter;
  return absl::OkStatus();
}

// Collects the small pieces that a collection consists of.
absl::Status SnapshotFile::write_value(const LargeValue& value, uint64_t offset) {
  constexpr size_t kTogether = size_t{256} << 10;
  absl::Status status;
  std::string collected;
  const auto write = [&](std::string_view bytes) {
    if (status.ok()) status = write_snapshot_bytes(*file_, offset, bytes, sync_bytes_);
    offset += bytes.size();
  };
  value.visit_encoded([&](std::string_view piece) {
    if (collected.size() + piece.size() > kTogether) {
      write(collected);
      collected.clear();
    }
    if (piece.size() > kTogether) {
      write(piece);
    } else {
      collected += piece;
    }
  });
  write(collected);
  return status;
}

absl::Status SnapshotFile::sync() {
  CHECK(footer_written_) << "a snapshot without its footer";
  if (spare_bytes_ > offset_) {
    if (absl::Status status = file_->truncate(offset_); !status.ok()) return status;
    spare_bytes_ = offset_;
  }
  absl::Status status = file_->sync();
  synced_ = status.ok();
  return status;
}

absl::Status SnapshotFile::publish() {
  CHECK(synced_) << "a snapshot that may not survive";
  if (absl::Status status = files_.rename(temporary_path_, path_); !status.ok()) return status;
  published_ = true;
  return files_.sync_directory(directory_);
}

absl::StatusOr<std::vector<SnapshotName>> list_snapshots(FileSystem& files,
                                                         const std::string& directory) {
  absl::StatusOr<std::vector<std::string>> names = files.list(directory);
  if (!names.ok()) return names.status();
  std::vector<SnapshotName> snapshots;
  for (const std::string& name : *names) {
    Lsn lsn;
    if (!parse_name(name, kPrefix, kSnapshotSuffix, lsn)) continue;
    snapshots.push_back({lsn, base::concat(directory, "/", name)});
  }
  std::sort(snapshots.begin(), snapshots.end(),
            [](const SnapshotName& a, const SnapshotName& b) { return a.lsn < b.lsn; });
  return snapshots;
}

std::string snapshot_path(const std::string& directory, Lsn cut) {
  return file_path(directory, kPrefix, cut, kSnapshotSuffix);
}

std::string incoming_snapshot_path(const std::string& directory, Lsn cut) {
  return file_path(directory, kIncomingPrefix, cut, kTemporarySuffix);
}

std::string unfinished_name(const std::string& path) {
  if (path.ends_with(kTemporarySuffix)) return path;
  CHECK(path.ends_with(kSnapshotSuffix));
  return base::concat(std::string_view(path).substr(0, path.size() - kSnapshotSuffix.size()),
                      kTemporarySuffix);
}

absl::StatusOr<std::vector<std::string>> list_unfinished_snapshots(FileSystem& files,
                                                                   const std::string& directory) {
  absl::StatusOr<std::vector<std::string>> names = files.list(directory);
  if (!names.ok()) return names.status();
  std::vector<std::string> paths;
  for (const std::string& name : *names) {
    Lsn lsn;
    const bool unfinished = parse_name(name, kPrefix, kTemporarySuffix, lsn) ||
                            parse_name(name, kIncomingPrefix, kTemporarySuffix, lsn);
    if (unfinished) paths.push_back(base::concat(directory, "/", name));
  }
  return paths;
}

}  // namespace kvorum::storage
