#include "storage/log/wal_writer.h"

#include <algorithm>
#include <bit>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "base/check.h"
#include "base/text.h"
#include "storage/log/segment.h"

namespace kvorum::storage {
namespace {

constexpr uint64_t kWriteBackBytes = uint64_t{1} << 20;
constexpr std::array<char, kMaxSectorBytes> kZeros{};

// A failure after which the process ends, even if its reason was a full disk.
absl::Status fatal(const absl::Status& status) {
  if (!absl::IsResourceExhausted(status)) return status;
  return absl::InternalError(status.message());
}

}  // namespace

WalWriter::WalWriter(FileSystem& files, Options options)
    : files_(files),
      options_(std::move(options)),
      mark_(files, options_.directory, options_.identity.instance, options_.kernel_boot) {
  CHECK(std::has_single_bit(options_.sector_bytes) && options_.sector_bytes >= kFrameUnitBytes &&
        options_.sector_bytes <= kMaxSectorBytes);
}

// Some file systems, such as NFS, say only at a sync that they are full. Before the first segment
// has begun that loses nothing: the next try writes its start again.
absl::Status WalWriter::sync_failure(const absl::Status& status) const {
  return syncs_ == 0 ? status : fatal(status);
}

absl::Status WalWriter::count_sync(const SegmentSyncer::Outcome& outcome) {
  if (!outcome.status.ok()) return sync_failure(outcome.status);
  last_sync_us_ = outcome.duration_us;
  ++syncs_;
  return absl::OkStatus();
}

absl::Status WalWriter::sync() {
  absl::Status status = count_sync(syncer_->sync());
  if (status.ok()) synced_ = written_back_ = end_;
  return status;
}

std::unique_ptr<SyncJob> WalWriter::make_sync_job(Position last) const {
  CHECK(open() && end_ % options_.sector_bytes == 0);
  return std::make_unique<SyncJob>(SyncJob{syncer_, segment_, end_, last});
}

absl::Status WalWriter::note_sync(const SyncJob& job) {
  absl::Status status = count_sync(job.outcome);
  if (status.ok() && job.segment == segment_ && job.end > synced_) {
    synced_ = job.end;
    synced_last_ = job.last;
    written_back_ = std::max(written_back_, synced_);
  }
  return status;
}

void WalWriter::close_file() {
  file_.reset();
  syncer_.reset();
}

// Only full MiBs: the next write would have to wait if its page were being written back.
void WalWriter::write_back() {
  const uint64_t end = end_ - end_ % kWriteBackBytes;
  if (end <= written_back_) return;
  file_->write_back(written_back_, end - written_back_);
  written_back_ = end;
}

bool WalWriter::marks_unsynced_segment() const {
  return mark_.name() == EndMark::Name{options_.identity.boot, segment_, EndMark::State::kUnsynced};
}

bool WalWriter::stays_in_page_cache(uint64_t bytes) const {
  return end_ % kWriteBackBytes + bytes < kWriteBackBytes &&
         (!options_.marks_end || start_unsynced() || marks_unsynced_segment());
}

void WalWriter::set_sizes(uint64_t segment_bytes, uint64_t grow_bytes) {
  options_.segment_bytes = segment_bytes;
  options_.grow_bytes = grow_bytes;
}

void WalWriter::set_always_syncs(bool always) {
  always_syncs_ = always;
  if (file_ != nullptr) file_->allow_direct_writes(always);
}

absl::Status WalWriter::begin_segment(const LogState& state, std::optional<uint64_t>& spare,
                                      bool restart) {
  if (file_ != nullptr) {
    // An ordinary start says that all of the last segment is on disk.
    if (synced_ < end_) {
      if (absl::Status status = sync(); !status.ok()) return status;
    }
    leave_segment();
  }
  if (restart) {
    options_.previous_segment = 0;
    options_.previous_end = 0;
  }
  absl::Status status = open_next(spare);
  // The name is durable before anything in the file counts as synced.
  if (status.ok()) status = sync_failure(files_.sync_directory(options_.directory));
  if (status.ok()) return write_start(state, /*early=*/false);
  close_file();
  if (absl::IsResourceExhausted(status)) note_full();
  return status;
}

absl::Status WalWriter::begin_segment_early(const LogState& state, std::optional<uint64_t>& spare) {
  CHECK(may_begin_early());
  const std::shared_ptr<SegmentSyncer> previous = syncer_;
  leave_segment();
  absl::Status status = open_next(spare);
  if (absl::IsResourceExhausted(status)) note_full();
  if (status.ok()) {
    syncer_->precede_next_sync([previous, &files = files_, directory = options_.directory] {
      const absl::Status synced = previous->sync().status;
      return synced.ok() ? files.sync_directory(directory) : synced;
    });
    status = write_start(state, /*early=*/true);
  }
  if (!absl::IsResourceExhausted(status)) return status;
  const absl::Status synced = count_sync(previous->sync());
  return synced.ok() ? status : synced;
}

void WalWriter::leave_segment() {
  close_file();
  options_.previous_segment = segment_;
  options_.previous_end = end_;
}

absl::Status WalWriter::open_next(std::optional<uint64_t>& spare) {
  const std::string path = join_path(options_.directory, segment_file_name(options_.next_segment));
  if (spare.has_value()) {
    // This may replace a new file that an earlier try has made and found no room to write to.
    const std::string from = join_path(options_.directory, spare_file_name(*spare));
    const absl::Status status = files_.rename(from, path);
    // If the spare is gone, a new file does as well.
    if (!status.ok() && !absl::IsNotFound(status)) return status;
    options_.next_segment_exists |= status.ok();
    spare.reset();
  }
  const OpenMode mode = options_.next_segment_exists ? OpenMode::kReadWrite : OpenMode::kCreate;
  auto file = files_.open(path, mode);
  if (!file.ok()) return file.status();
  options_.next_segment_exists = true;
  const auto size = (*file)->size();
  if (!size.ok()) return size.status();
  file_ = *std::move(file);
  syncer_ = std::make_shared<SegmentSyncer>(file_, options_.monotonic_us);
  file_->allow_direct_writes(always_syncs_);
  file_bytes_ = *size;
  may_grow_ = true;
  return absl::OkStatus();
}

absl::Status WalWriter::write_start(const LogState& state, bool early) {
  const uint64_t last_begun = std::exchange(segment_, options_.next_segment);
  end_ = 0;
  synced_ = written_back_ = 0;
  std::array<char, frame_bytes(kSegmentStartBytes)> frame{};
  SegmentStart start;
  start.node = options_.identity.node;
  start.incarnation = options_.identity.incarnation;
  start.instance = options_.identity.instance;
  start.kernel_boot = options_.kernel_boot;
  start.hard_state = state.hard_state;
  start.membership = state.membership;
  start.previous_segment = options_.previous_segment;
  start.previous_end = options_.previous_end;
  start.last_hlc = state.last_hlc;
  start.recycled_bytes = file_bytes_;
  start.claim = state.claim;
  start.claim_unknown = state.claim_unknown;
  start.cut_by_damage = state.cut_by_damage;
  start.early = early;
  encode_segment_start(start, frame.data() + kFrameHeaderBytes);
  FrameHeader header;
  header.kind = FrameKind::kSegmentStart;
  header.payload_bytes = kSegmentStartBytes;
  header.first_lsn = state.last.lsn.next();
  header.last = state.last;
  header.commit = state.commit;
  seal(header, 0, frame.data(), frame.size());
  const std::array<std::string_view, 2> pieces = {std::string_view(frame.data(), frame.size()),
                                                  padding(frame.size(), state.last, state.commit)};
  absl::Status status = write(pieces);
  if (status.ok() && !early) status = sync();
  if (!status.ok()) {
    // Without its start nothing in the file counts: the next try writes it again.
    close_file();
    segment_ = last_begun;
    return status;
  }
  if (!early) synced_last_ = required_ = state.last;
  mark_lags_ = early;
  ++options_.next_segment;
  options_.next_segment_exists = false;
  return absl::OkStatus();
}

absl::Status WalWriter::mark_segment(bool syncs) {
  // The mark must not name a segment that a power cut can still take away.
  if (!options_.marks_end || start_unsynced()) return absl::OkStatus();
  // With everysec the name stays from one sync to the next: each rename costs a sync too.
  const bool unsynced = !syncs || synced_ < end_ || (marked_unsynced() && !always_syncs_);
  if (std::exchange(mark_lags_, false) && unsynced) {
    syncer_->precede_next_sync([&files = files_, directory = options_.directory] {
      return files.sync_directory(directory);
    });
    return mark_.name_next_segment();
  }
  return mark_.set_name({options_.identity.boot, segment_,
                         unsynced ? EndMark::State::kUnsynced : EndMark::State::kSynced});
}

absl::Status WalWriter::mark_progress(const LogState& state, bool clean_stop) {
  if (!options_.marks_end) return absl::OkStatus();
  if (state.last != synced_last_) required_ = synced_last_;
  if (synced_ == end_) synced_last_ = state.last;
  if (clean_stop) required_ = state.last;
  absl::Status status =
      mark_.set_progress({state.last, required_, synced_, state.hard_state, state.membership});
  if (!status.ok() || !clean_stop) return fatal(status);
  status = mark_.set_name({options_.identity.boot, segment_, EndMark::State::kStopped});
  return absl::IsResourceExhausted(status) ? absl::OkStatus() : status;  // the old name holds too
}

FrameHeader WalWriter::placed(FrameHeader header, uint64_t at) {
  header.segment = segment_;
  header.offset = at;
  header.boot = options_.identity.boot;
  header.batch = is_padding(header) ? batch_ : ++batch_;
  header.synced_up_to = synced_;
  return header;
}

void WalWriter::seal(const FrameHeader& header, uint64_t at, char* frame, size_t size) {
  seal_frame(options_.identity.instance, placed(header, at), frame, size);
}

void WalWriter::seal_header(const FrameHeader& header, uint64_t at, char* to,
                            PayloadChecksum checksum) {
  seal_frame_header(options_.identity.instance, placed(header, at), to, checksum);
}

std::string_view WalWriter::padding(uint64_t at, Position last, Lsn commit) {
  const uint64_t sector = options_.sector_bytes;
  const uint64_t size = (sector - at % sector) % sector;
  // Sealing writes only the headers, so the zeros between them are never written again.
  if (padding_.size() < size) padding_.resize(size);
  FrameHeader header;
  header.first_lsn = last.lsn.next();
  header.last = last;
  header.commit = commit;
  for (uint64_t done = 0; done < size; done += kFrameUnitBytes) {
    seal(header, at + done, padding_.data() + done, kFrameUnitBytes);
  }
  return {padding_.data(), size};
}

// How many zeros to append to a write of `written` bytes. The kernel reads an uncached page from
// the disk before it changes a part of it, so the first write to an existing sector is padded to
// its end.
uint64_t WalWriter::zeros_to_sector_end(uint64_t written) const {
  const uint64_t sector = options_.sector_bytes;
  const uint64_t end = end_ + written, in_sector = end % sector;
  const bool is_first = in_sector != 0 && in_sector <= written;
  return is_first && end - in_sector + sector <= file_bytes_ ? sector - in_sector : 0;
}

absl::Status WalWriter::write(std::span<const std::string_view> frames) {
  CHECK(takes_frames()) << "a segment has begun, and its last sector holds nothing synced";
  uint64_t size = 0;
  for (const std::string_view frame : frames) size += frame.size();
  CHECK(size % kFrameUnitBytes == 0);
  absl::InlinedVector<std::string_view, 8> padded;
  if (const uint64_t zeros = zeros_to_sector_end(size); zeros != 0) {
    padded.assign(frames.begin(), frames.end());
    padded.emplace_back(kZeros.data(), zeros);
  }
  absl::Status status = file_->write_at(end_, padded.empty() ? frames : padded);
  if (status.ok()) {
    end_ += size;
    return grow_ahead(size);
  }
  if (!absl::IsResourceExhausted(status)) return status;
  note_full();
  if (absl::Status taken = take_back(size); !taken.ok()) return fatal(taken);
  return status;
}

// Ask at once, while the failed write still has its blocks: once they are freed, the disk would
// seem to have had room.
void WalWriter::note_full() { free_when_full_ = files_.free_bytes(options_.directory).value_or(0); }

// Overwrites the part of a frame that was written before the disk was full: the next start would
// take it for a torn write. The file keeps the blocks that it had: on a full disk somebody else
// would take them at once.
absl::Status WalWriter::take_back(uint64_t size) {
  file_bytes_ = std::max(file_bytes_, end_);
  if (absl::Status status = file_->truncate(file_bytes_); !status.ok()) return status;
  absl::Status status = write_zeros(end_, std::min(end_ + size, file_bytes_));
  if (absl::IsResourceExhausted(status)) {
    // A copy-on-write file system needs new blocks even to overwrite, so keeping the old ones is no
    // use.
    file_bytes_ = end_;
    status = file_->truncate(end_);
  }
  return status.ok() ? sync() : status;
}

absl::Status WalWriter::write_zeros(uint64_t begin, uint64_t end) {
  std::vector<std::string_view> pieces;
  for (uint64_t left = end - begin; left > 0; left -= pieces.back().size()) {
    pieces.emplace_back(kZeros.data(), std::min<uint64_t>(left, kZeros.size()));
  }
  return pieces.empty() ? absl::OkStatus() : file_->write_at(begin, pieces);
}

// When a file has grown, its sync must also write the new size, through the file system's journal:
// twice the work. So the file grows by many frames at a time, and most syncs find its size
// unchanged. Writing the zeros takes time too, so the step follows the size of the last write.
absl::Status WalWriter::grow_ahead(uint64_t written) {
  constexpr uint64_t kLeastGrowthSectors = 256;
  constexpr uint64_t kWritesPerGrowth = 32;
  // From this size on, writing zeros ahead costs more than journalling the new size.
  constexpr uint64_t kLongWriteBytes = 256 * 1024;
  if (end_ <= file_bytes_) return absl::OkStatus();
  file_bytes_ = end_;
  if (written >= kLongWriteBytes) return absl::OkStatus();
  // Where syncs are quick, so is the journal, and a long step would hold a reply for dozens of
  // them.
  constexpr uint64_t kQuickSyncUs = 500, kWritesPerQuickGrowth = 16;
  const uint64_t sector = options_.sector_bytes;
  const uint64_t step = last_sync_us_ > 0 && last_sync_us_ < kQuickSyncUs
                            ? kWritesPerQuickGrowth * std::max(sector, written)
                            : std::max(kLeastGrowthSectors * sector, kWritesPerGrowth * written);
  const uint64_t growth = std::min(step, options_.grow_bytes);
  const uint64_t target = std::min(end_ + growth, options_.segment_bytes);
  if (!always_syncs_ || !may_grow_ || target <= end_) return absl::OkStatus();
  const absl::Status status = write_zeros(end_, target);
  if (status.ok()) file_bytes_ = target;
  // Growing ahead only saves time. On a full disk the room that is left is for frames.
  may_grow_ = status.ok();
  return absl::IsResourceExhausted(status) ? absl::OkStatus() : status;
}

}  // namespace kvorum::storage
