#include "server/migration/feed/feed.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "resp/request.h"
#include "server/engine/shown_text.h"
#include "storage/changes/effect_commands.h"
#include "storage/log/wal.h"

namespace kvorum::server {
namespace {

// Reads remove what has expired even during a pause. A promoted replica does that by itself.
bool is_write(const storage::Change& change) {
  return change.event != "expired" && change.event != "hexpired";
}

struct WriteFinder final : storage::ChangeSink {
  void add(const storage::Change& change) override { found |= is_write(change); }
  bool wants_functions() const override { return true; }

  bool found = false;
};

}  // namespace

Feed::Feed(TaskContext& task, std::string id, storage::Lsn after, int64_t offset)
    : task_(task),
      id_(std::move(id)),
      offset_(offset),
      acknowledged_(offset),
      resumed_(offset),
      last_write_offset_(offset),
      shared_(task.regions().shared),
      pin_(task.log.pins().add(after)) {
  scan_.emplace(task.host, task.log, after);
  add_mark();
}

void Feed::add_mark() {
  CHECK(marks_.empty() || marks_.back().offset <= offset_);
  // Enough for 4 GiB that a replica has not acknowledged.
  constexpr size_t kMostMarks = size_t{1} << 16;
  if (marks_.size() == kMostMarks) marks_.pop_front();
  if (!marks_.empty() && marks_.back().offset == offset_) marks_.pop_back();
  marks_.push_back({offset_, scan_->position(), database_, shared_});
  release_log(marks_.front().lsn);
}

void Feed::add(const storage::Change& change) {
  const auto words = change.command;
  if (words.empty()) {
    failure_ = base::concat("the log does not have the value of \"", shown_text(*change.key), "\"");
    return;
  }
  if (out_->size() - record_begin_ > task_.options.max_reply_bytes) {
    failure_ = "the commands of one record are longer than max-reply-bytes";
    return;
  }
  if (change.database.has_value() && std::exchange(database_, change.database) != change.database) {
    resp::append_request(*out_, {"SELECT", std::to_string(*database_)});
  }
  ++commands_;
  has_write_ |= is_write(change);
  resp::append_request(*out_, words);
}

bool Feed::write(std::string& out, size_t bytes, TimeSlice& time) {
  constexpr int64_t kBytesBetweenMarks = 64 << 10;
  const storage::Lsn last = newest_settled(task_.log).position.lsn;
  if (scan_->position() >= last || !failure_.empty()) return false;
  const size_t enough = out.size() + bytes;
  // The bytes that the replica has already must come out as they did the first time.
  const auto sharing_changed = [this] {
    return shared_ != task_.regions().shared && offset_ >= resumed_;
  };
  if (sharing_changed()) {
    shared_ = task_.regions().shared;
    add_mark();
  }
  storage::EffectCommands commands(*this, shared_);
  out_ = &out;
  const LogScan::Stop stop = scan_->read(last, [&](const storage::RecordView& record) {
    const size_t begin = record_begin_ = out.size();
    commands_ = 0;
    has_write_ = false;
    if (!commands.add(record)) failure_ = "a record of the log is malformed";
    if (commands_ > 1) {
      out.insert(begin, "*1\r\n$5\r\nMULTI\r\n");
      resp::append_request(out, {"EXEC"});
    }
    if (!failure_.empty()) out.resize(begin);
    const int64_t had = std::max<int64_t>(0, resumed_ - offset_);
    offset_ += static_cast<int64_t>(out.size() - begin);
    if (has_write_) last_write_offset_ = offset_;
    out.erase(begin, static_cast<size_t>(had));
    if (offset_ - marks_.back().offset >= kBytesBetweenMarks) add_mark();
    return failure_.empty() && out.size() < enough && !sharing_changed() &&
           !time.over(1 + record.bytes.size() / 256);
  });
  if (stop == LogScan::Stop::kFailed) failure_ = std::string(scan_->status().message());
  return stop == LogScan::Stop::kEnough;
}

void Feed::say(std::initializer_list<std::string_view> words, std::string& out) {
  if (offset_ < resumed_) return;
  const size_t begin = out.size();
  resp::append_request(out, words);
  offset_ += static_cast<int64_t>(out.size() - begin);
  add_mark();
}

void Feed::acknowledged(int64_t offset) {
  acknowledged_ = offset;
  earlier_id_.reset();
  if (offset == offset_) add_mark();
  while (marks_.size() > 1 && marks_[1].offset <= offset) marks_.pop_front();
  release_log(marks_.front().lsn);
}

storage::Lsn Feed::acknowledged_lsn() const {
  return acknowledged_ == offset_ ? scan_->position() : marks_.front().lsn;
}

ReplicaWrites Feed::writes_at(int64_t offset) const {
  if (offset < last_write_offset_) return ReplicaWrites::kLacksSome;
  if (!failure_.empty()) return ReplicaWrites::kUnknown;
  RecordLog& log = task_.log;
  if (position() >= log.last().lsn) return ReplicaWrites::kAll;
  if (position() < log.commit().lsn || position() < log.recent().base().lsn ||
      log.recent().last() != log.last()) {
    return ReplicaWrites::kNotYetKnown;
  }
  // Under steady reads of expired keys, some record is always uncommitted.
  WriteFinder finder;
  storage::EffectCommands commands(finder, shared_);
  log.recent().for_each(position(), log.last().lsn, [&](const storage::RecordView& record) {
    finder.found |= !commands.add(record);
    return !finder.found;
  });
  return finder.found ? ReplicaWrites::kNotYetKnown : ReplicaWrites::kAll;
}

bool Feed::resume(std::string_view id, int64_t offset, std::string new_id) {
  if (!failure_.empty() || offset < marks_.front().offset || offset > std::max(offset_, resumed_)) {
    return false;
  }
  while (marks_.back().offset > offset) marks_.pop_back();
  const Mark& mark = marks_.back();
  if (mark.lsn.next() < task_.log.wal().oldest_lsn()) return false;
  // The PINGs after the mark are forgotten, so whoever else has this id would count other bytes.
  id_ = std::move(new_id);
  earlier_id_ = id;
  *pin_ = marks_.front().lsn;
  scan_.emplace(task_.host, task_.log, mark.lsn);
  offset_ = mark.offset;
  database_ = mark.database;
  shared_ = mark.shared;
  acknowledged_ = resumed_ = last_write_offset_ = offset;
  return true;
}

}  // namespace kvorum::server
