#include "server/migration/changes/snapshot_cursor.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/migration/changes/change_parts.h"
#include "storage/changes/effect_commands.h"
#include "storage/keyspace/script_keys.h"
#include "storage/snapshot/snapshot_entries.h"

namespace kvorum::server {

using storage::Effect;

namespace {

constexpr std::string_view kSnapshotEvent = "snapshot";

// Each key is one effect. The first of all is a flush.
class SnapshotEffects final : public PartMaker {
 public:
  SnapshotEffects(std::unique_ptr<storage::SnapshotReader> reader, bool for_server)
      : entries_(std::move(reader)), writer_(/*shared=*/0, for_server) {
    writer_.add_effect({.kind = storage::EffectKind::kFlush, .database = storage::kAllDatabases});
    writer_.add_effect({.kind = storage::EffectKind::kDelete,
                        .database = storage::kSystemDatabase,
                        .key = storage::kFunctionsKey});
  }

  absl::StatusOr<bool> step(std::vector<std::string>& parts) override {
    absl::StatusOr<bool> more = true;
    for (int steps = 0; steps < kMostSteps && !writer_.has_parts() && more.value_or(false);
         ++steps) {
      if (!adding_.advance()) more = add_next();
    }
    if (absl::Status status = entries_.status(); !status.ok()) return status;
    if (!more.value_or(false)) writer_.end();
    parts = writer_.take_parts();
    return more;
  }

 private:
  static constexpr int kMostSteps = 20'000;
  static constexpr size_t kLongRowsBytes = size_t{256} << 10;

  absl::StatusOr<bool> add_next() {
    storage::EntryRanges ranges;
    absl::StatusOr<bool> more = entries_.next(ranges, /*most_bytes=*/size_t{1} << 20);
    if (!more.value_or(false)) return more;
    const int database = entries_.database();
    const bool of_client = storage::is_of_clients(database);
    const bool is_string = ranges.type == storage::ValueType::kString;
    const bool is_long = ranges.value.size() > (is_string ? kLargeValueBytes : kLongRowsBytes);
    // A value in memory takes the other way, on which it is checked.
    if (of_client && is_long && !ranges.value.in_memory()) {
      key_ = ranges.key.view();
      adding_ = writer_.add_long_value(
          {.database = database, .type = ranges.type, .key = key_, .expiry_ms = ranges.expiry_ms},
          ranges.value, kSnapshotEvent);
    } else if (of_client || (database == storage::kSystemDatabase &&
                             ranges.key.view() == storage::kFunctionsKey)) {
      storage::EncodedEntry entry;
      if (!entries_.read_whole(entry)) return entries_.status();
      writer_.add_effect(entry.as_set(database), kSnapshotEvent);
    }
    return true;
  }

  storage::SnapshotEntries entries_;
  ChangePartWriter writer_;
  std::string key_;
  base::Steps adding_;  // the rest of the long value of `key_`
};

}  // namespace

SnapshotCursor::SnapshotCursor(TaskContext& task, Persistence& persistence, uint64_t id,
                               bool for_server)
    : task_(task),
      id_(id),
      parts_(task.host, task.log, persistence, newest_settled(task.log).position.lsn,
             [&files = task.host.file_system(), info = info_,
              for_server](const std::string& path) -> absl::StatusOr<std::unique_ptr<PartMaker>> {
               auto reader = storage::SnapshotReader::open(files, path);
               if (!reader.ok()) return reader.status();
               *info = (*reader)->info();
               return std::make_unique<SnapshotEffects>(*std::move(reader), for_server);
             }) {}

ReadProgress SnapshotCursor::read(uint64_t step, ChangeReply& reply, std::string& next) {
  if (step != step_) {
    step_ = step;
    given_ = false;
    begin_ = end_;
  }
  if (begin_ == part_.size()) {
    std::optional<std::string> part = parts_.next();
    if (!parts_.status().ok()) return ReadProgress::kFailed;
    if (!part.has_value() && !parts_.finished()) return ReadProgress::kWaits;
    part_ = std::move(part).value_or("");
    begin_ = 0;
  }
  reply.set_origin(std::nullopt, info_->wall_ms);
  if (part_has_effects(part_)) {
    // A step that is asked again ends where it did: the consumer may have either of the replies.
    const size_t first = std::max<size_t>(begin_, 1), last = given_ ? end_ : part_.size();
    storage::EffectCommands commands(reply);
    std::string_view rest = std::string_view(part_).substr(first, last - first);
    for (Effect effect; (given_ || !reply.full()) && decode_effect(rest, effect);) {
      reply.set_origin(std::nullopt, info_->wall_ms);
      commands.add(effect, kSnapshotEvent);
    }
    end_ = last - rest.size();
  } else {
    if (!part_.empty()) give_part_commands(part_, reply);
    end_ = part_.size();
  }
  given_ = true;
  const ChangePosition cut{newest_change_position(task_.log).cluster, info_->position, info_->hlc};
  const bool is_last = end_ == part_.size() && parts_.finished();
  next = is_last ? text_of(cut) : text_of(SnapshotPosition{id_, step_ + 1});
  return ReadProgress::kMore;
}

std::string SnapshotCursor::error() const {
  return base::concat("NOPOSITION The snapshot has failed, so begin again: ",
                      parts_.status().message());
}

}  // namespace kvorum::server
