#include "server/migration/changes/snapshot_cursor.h"

#include <utility>
#include <vector>

#include "base/text.h"
#include "storage/changes/effect_commands.h"
#include "storage/snapshot/snapshot_entries.h"

namespace kvorum::server {

using storage::Effect;

namespace {

// Each key is one effect. The first of all is a flush.
class SnapshotEffects final : public PartMaker {
 public:
  explicit SnapshotEffects(std::unique_ptr<storage::SnapshotReader> reader)
      : entries_(std::move(reader)) {
    storage::encode_effect(
        {.kind = storage::EffectKind::kFlush, .database = storage::kAllDatabases}, part_);
  }

  absl::StatusOr<bool> step(std::vector<std::string>& parts) override {
    constexpr size_t kPartBytes = size_t{256} << 10;
    absl::StatusOr<bool> more = true;
    storage::EncodedEntry entry;
    while (part_.size() < kPartBytes && (more = entries_.next(entry)).value_or(false)) {
      if (entries_.database() >= storage::kDatabaseCount) continue;
      storage::encode_effect({.database = entries_.database(),
                              .type = entry.fields.type,
                              .key = entry.fields.key,
                              .value = entry.value,
                              .expiry_ms = entry.fields.expiry_ms},
                             part_);
    }
    if (!part_.empty()) parts.push_back(std::exchange(part_, {}));
    return more;
  }

 private:
  storage::SnapshotEntries entries_;
  std::string part_;
};

}  // namespace

SnapshotCursor::SnapshotCursor(Node& node, uint64_t id)
    : node_(node),
      id_(id),
      parts_(node.host(), node.log(), node.persistence(), newest_settled(node.log()).position.lsn,
             [&files = node.host().file_system(),
              info = info_](const std::string& path) -> absl::StatusOr<std::unique_ptr<PartMaker>> {
               auto reader = storage::SnapshotReader::open(files, path);
               if (!reader.ok()) return reader.status();
               *info = (*reader)->info();
               return std::make_unique<SnapshotEffects>(*std::move(reader));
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
  storage::EffectCommands commands(reply);
  std::string_view rest = std::string_view(part_).substr(begin_);
  for (Effect effect; !reply.full() && decode_effect(rest, effect);) {
    reply.set_origin(std::nullopt, info_->wall_ms);
    commands.add(effect, "snapshot");
  }
  end_ = part_.size() - rest.size();
  given_ = true;
  const ChangePosition cut{newest_change_position(node_.log()).cluster, info_->position,
                           info_->hlc};
  next =
      rest.empty() && parts_.finished() ? text_of(cut) : text_of(SnapshotPosition{id_, step_ + 1});
  return ReadProgress::kMore;
}

std::string SnapshotCursor::error() const {
  return base::concat("NOPOSITION The snapshot has failed, so begin again: ",
                      parts_.status().message());
}

}  // namespace kvorum::server
