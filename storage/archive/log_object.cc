#include "storage/archive/log_object.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/crc32c.h"
#include "storage/keyspace/effect.h"

namespace kvorum::storage {
namespace {

std::string log_object_header(const ArchiveObject& object) {
  std::string header = "kvarch\r\n";
  header.append(object.writer.incarnation.begin(), object.writer.incarnation.end());
  append_little_endian(object.writer.version, header);
  append_little_endian(object.from.lsn.value(), header);
  append_little_endian(object.from.term.value(), header);
  append_little_endian(object.from.hlc.value(), header);
  return header;
}

void extend_by_record(const RecordView& record, ArchiveObject& object) {
  const RecordHeader& header = record.header;
  const bool first = object.to == object.from;
  object.min_ms = first ? header.unix_ms() : std::min(object.min_ms, header.unix_ms());
  object.max_ms = std::max(object.max_ms, header.unix_ms());
  if (object.write_ms != header.unix_ms() && is_client_write(record))
    object.write_ms = header.unix_ms();
  object.to = RecordMark::of(header);
}

}  // namespace

bool is_client_write(const RecordView& record) {
  if (record.header.kind != RecordKind::kEffects) return false;
  Effect effect;
  for (std::string_view rest = record.payload; decode_effect(rest, effect);) {
    const bool changes_no_key = effect.kind == EffectKind::kMerge ||
                                effect.kind == EffectKind::kForgetTombstones ||
                                effect.kind == EffectKind::kRegionNote;
    const bool expired = effect.expired || effect.event == CollectionEvent::kHashExpired;
    if (changes_no_key || expired || effect.evicted) continue;
    if (is_of_clients(effect.database) || effect.database == kAllDatabases) return true;
  }
  return false;
}

LogObjectBuilder::LogObjectBuilder(const RecordMark& after, const ArchiveWriter& writer) {
  object_.writer = writer;
  object_.from = object_.to = after;
  append(log_object_header(object_));
}

void LogObjectBuilder::append(std::string_view plain) {
  plain_bytes_ += plain.size();
  while (frame_.size() + plain.size() >= kCompressedFrameBytes) {
    const size_t room = kCompressedFrameBytes - frame_.size();
    frame_ += plain.substr(0, room);
    plain.remove_prefix(room);
    end_frame();
  }
  frame_ += plain;
}

void LogObjectBuilder::end_frame() {
  object_.crc = crc32c(frame_, object_.crc);
  compressor_.append(frame_, bytes_);
  frame_.clear();
}

void LogObjectBuilder::add(const RecordView& record) {
  CHECK_EQ(record.header.lsn, object_.to.lsn.next());
  extend_by_record(record, object_);
  append(record.bytes);
}

LogObject LogObjectBuilder::finish(uint64_t uptime_ms) && {
  CHECK(!empty());
  end_frame();
  object_.writer.uptime_ms = uptime_ms;
  object_.bytes = bytes_.size();
  return {object_, std::move(bytes_), plain_bytes_};
}

LogObjectReader::LogObjectReader(std::unique_ptr<File> file, const ArchiveObject& object,
                                 std::string shown)
    : file_(std::move(file)), named_(object), shown_(std::move(shown)) {
  seen_.writer = object.writer;
  seen_.bytes = object.bytes;
  seen_.is_flat = object.is_flat;
  seen_.from = seen_.to = object.from;
}

absl::StatusOr<std::unique_ptr<LogObjectReader>> LogObjectReader::open(FileSystem& files,
                                                                       const std::string& path,
                                                                       const ArchiveObject& object,
                                                                       std::string shown) {
  auto file = open_unpacked(files, path, shown);
  if (!file.ok()) return file.status();
  const auto size = (*file)->size();
  if (!size.ok()) return size.status();
  std::unique_ptr<LogObjectReader> reader(
      new LogObjectReader(*std::move(file), object, std::move(shown)));
  reader->plain_bytes_ = *size;
  if (absl::Status status = reader->read_more(); !status.ok()) return status;
  const std::string header = log_object_header(object);
  if (!reader->unread_.starts_with(header)) {
    return reader->damaged("the header is damaged, or belongs to another object or cluster");
  }
  reader->unread_.remove_prefix(header.size());
  return reader;
}

absl::Status LogObjectReader::read_more() {
  buffer_.erase(0, buffer_.size() - unread_.size());
  const size_t kept = buffer_.size();
  const size_t wanted = std::min<uint64_t>(plain_bytes_ - offset_, kCompressedFrameBytes);
  buffer_.resize(kept + wanted);
  const auto read = file_->read_at(offset_, buffer_.data() + kept, wanted);
  buffer_.resize(kept + read.value_or(0));
  unread_ = buffer_;
  if (!read.ok()) return read.status();
  offset_ += *read;
  seen_.crc = crc32c(unread_.substr(kept), seen_.crc);
  return *read == wanted ? absl::OkStatus() : damaged("the file is cut short");
}

absl::StatusOr<const RecordView*> LogObjectReader::next() {
  while (true) {
    const bool all_read = offset_ == plain_bytes_;
    if (all_read && unread_.empty()) {
      if (seen_ != named_) return damaged("the contents are not those that the name describes");
      return nullptr;
    }
    std::string_view rest = unread_;
    const RecordError error = decode_record(named_.writer.incarnation, rest, record_);
    if (error == RecordError::kNone) {
      if (record_.header.lsn != seen_.to.lsn.next() || record_.header.lsn > named_.to.lsn) {
        return damaged("a record is out of sequence");
      }
      unread_ = rest;
      extend_by_record(record_, seen_);
      return &record_;
    }
    if (error != RecordError::kTruncated || all_read) return damaged("a record is damaged");
    if (absl::Status status = read_more(); !status.ok()) return status;
  }
}

absl::Status LogObjectReader::damaged(std::string_view reason) const {
  return absl::DataLossError(
      base::concat(shown_, ": at offset ", offset_ - unread_.size(), ": ", reason));
}

}  // namespace kvorum::storage
