#include "storage/log/wal_job.h"

#include <algorithm>
#include <array>

#include "storage/disk/crc32c.h"

namespace kvorum::storage {

bool WriteJob::is_brief() const {
  // For more, the switch to another thread is a small part of the cost.
  constexpr size_t kMostBytes = size_t{128} << 10;
  return !sync_ && !sync_follows_ && finished_sync_ == nullptr && !begin_segment_ &&
         !records_.empty() && records_.bytes() <= kMostBytes &&
         writer_->stays_in_page_cache(frame_bytes(records_.bytes()));
}

void WriteJob::run() {
  writer_->set_sizes(segment_bytes_, grow_bytes_);
  writer_->set_always_syncs(always_syncs_);
  if (opening_ != nullptr) status_ = opening_->before();
  if (!status_.ok()) return;
  if (finished_sync_ != nullptr) status_ = writer_->note_sync(*finished_sync_);
  if (status_.ok()) status_ = begin_and_write();
  if (!status_.ok() && !absl::IsResourceExhausted(status_)) writer_->mark_failure();
  if (opening_ == nullptr || !began_segment_) return;
  if (absl::Status after = opening_->after(); !after.ok()) status_ = after;
}

absl::Status WriteJob::begin_and_write() {
  absl::Status status = perform(spare_);
  found_full_ = absl::IsResourceExhausted(status);
  if (!found_full_ || !last_resort_.has_value()) return status;
  begin_segment_ = true;
  begins_early_ = false;
  return perform(last_resort_);
}

absl::Status WriteJob::perform(std::optional<uint64_t>& spare) {
  if (begin_segment_) {
    const Empty before{writer_->segment(), writer_->end(), writer_->file_bytes()};
    absl::Status status = begins_early_
                              ? writer_->begin_segment_early(before_, spare)
                              : writer_->begin_segment(before_, spare, restart_ && !began_segment_);
    if (began_segment_) left_empty_ = before;
    if (!status.ok()) return status;
    began_segment_ = true;
  }
  // The marker of a stop says that everything before it is durable. And recovery may drop a segment
  // whose start is not synced, so that sync comes before a vote or a membership.
  if (clean_stop_ || (sync_ && writer_->start_unsynced())) {
    if (absl::Status status = sync_earlier_frames(); !status.ok()) return status;
  }
  const bool all_synced = sync_ || records_.empty();
  absl::Status status = writer_->mark_segment(all_synced);
  if (absl::IsResourceExhausted(status)) {
    // A job that finds the disk full leaves nothing unsynced.
    if (absl::Status synced = sync_earlier_frames(); !synced.ok()) return synced;
  }
  if (status.ok()) status = write_frames();
  if (status.ok() && sync_ && writer_->synced() < writer_->end()) status = writer_->sync();
  if (!status.ok()) return status;
  writer_->write_back();
  LogState after = before_;
  after.last = last_;
  after.hard_state = hard_state_.value_or(before_.hard_state);
  return writer_->mark_progress(after, clean_stop_);
}

absl::Status WriteJob::write_frames() {
  pieces_.clear();
  uint64_t at = writer_->end();
  if (hard_state_.has_value()) {
    hard_state_frame_.assign(kFrameHeaderBytes + kHardStateBytes, '\0');
    encode_hard_state(*hard_state_, membership_, hard_state_frame_.data() + kFrameHeaderBytes);
    add_small_frame(FrameKind::kHardState, before_.last, hard_state_frame_, at);
  }
  if (!records_.empty()) add_records(at);
  if (clean_stop_) {
    stop_frame_.assign(kFrameHeaderBytes, '\0');
    add_small_frame(FrameKind::kCleanStop, last_, stop_frame_, at);
  } else if (sync_ || sync_follows_) {  // no padding after the marker, which must be last
    add_padding(at, last_);
  }
  return write_pieces();
}

absl::Status WriteJob::write_pieces() {
  if (pieces_.empty()) return absl::OkStatus();
  const uint64_t begin = writer_->end();
  absl::Status status = writer_->write(pieces_);
  written_bytes_ += writer_->end() - begin;
  return status;
}

absl::Status WriteJob::sync_earlier_frames() {
  if (writer_->synced() == writer_->end()) return absl::OkStatus();
  pieces_.clear();
  add_padding(writer_->end(), before_.last);
  const absl::Status status = write_pieces();
  return status.ok() ? writer_->sync() : status;
}

void WriteJob::add_padding(uint64_t at, Position last) {
  const std::string_view padding = writer_->padding(at, last, std::min(commit_, last.lsn));
  if (!padding.empty()) pieces_.push_back(padding);
}

void WriteJob::add_small_frame(FrameKind kind, Position last, std::string& frame, uint64_t& at) {
  FrameHeader header;
  header.kind = kind;
  header.payload_bytes = static_cast<uint32_t>(frame.size() - kFrameHeaderBytes);
  header.first_lsn = last.lsn.next();
  header.last = last;
  header.commit = commit_;
  frame.resize(frame_bytes(header.payload_bytes));
  writer_->seal(header, at, frame.data(), frame.size());
  pieces_.emplace_back(frame);
  at += frame.size();
}

void WriteJob::add_records(uint64_t& at) {
  static constexpr std::array<char, kFrameUnitBytes> kZeros{};
  FrameHeader header;
  header.kind = FrameKind::kRecords;
  header.payload_bytes = static_cast<uint32_t>(records_.bytes());
  header.first_lsn = first_lsn_;
  header.last = last_;
  header.commit = commit_;
  const uint64_t size = frame_bytes(header.payload_bytes);
  const std::string_view zeros(kZeros.data(), size - kFrameHeaderBytes - header.payload_bytes);
  writer_->seal_header(header, at, records_header_.data(), [&](uint32_t before) {
    return crc32c(zeros, records_.checksum(writer_->identity().incarnation, before));
  });
  pieces_.emplace_back(records_header_.data(), records_header_.size());
  records_.gather(pieces_);
  if (!zeros.empty()) pieces_.push_back(zeros);
  at += size;
}

}  // namespace kvorum::storage
