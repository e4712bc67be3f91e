#include "server/migration/changes/large_record.h"

#include <vector>

#include "base/long_work.h"
#include "server/migration/changes/change_parts.h"
#include "storage/changes/effect_commands.h"

namespace kvorum::server {

namespace {

class RecordPartMaker final : public PartMaker {
 public:
  RecordPartMaker(std::string payload, uint32_t shared, bool for_server)
      : payload_(std::move(payload)), rest_(payload_), writer_(shared, for_server) {}

  // The last step has a part, so a reader always knows whether it has the last one.
  absl::StatusOr<bool> step(std::vector<std::string>& parts) override {
    for (storage::Effect effect; !rest_.empty() && !writer_.has_parts();) {
      if (!decode_effect(rest_, effect)) return absl::DataLossError("a malformed effect");
      writer_.add_effect(effect);
    }
    if (rest_.empty()) writer_.end();
    parts = writer_.take_parts();
    return !rest_.empty();
  }

 private:
  const std::string payload_;
  std::string_view rest_;
  ChangePartWriter writer_;
};

// A part does not show whether its record has come from another region. If it may have, all
// databases count as shared.
uint32_t shared_for_parts(TaskContext& task, std::string_view payload) {
  base::LongLoop loop;
  for (storage::Effect effect; decode_effect(payload, effect); loop.step()) {
    if (effect.kind == storage::EffectKind::kRegionNote) return UINT32_MAX;
  }
  return task.regions().shared;
}

}  // namespace

bool is_large_record(const storage::RecordView& record, const storage::ChangeSink& sink) {
  std::string_view rest = record.payload;
  if (record.header.kind != storage::RecordKind::kEffects || rest.size() <= kLargeValueBytes) {
    return false;
  }
  size_t wanted_bytes = 0, left = rest.size();
  base::LongLoop loop;
  for (storage::Effect effect; decode_effect(rest, effect); left = rest.size(), loop.step()) {
    if (!storage::is_of_clients(effect.database) || effect.kind == storage::EffectKind::kMerge ||
        !sink.wants(effect.database, effect.key)) {
      continue;
    }
    wanted_bytes += left - rest.size();
    if (effect.value.size() > kLargeValueBytes || wanted_bytes > kLargeRecordBytes) return true;
  }
  return false;
}

LargeRecord::LargeRecord(TaskContext& task, const storage::RecordView& record, bool for_server)
    : header_(record.header),
      for_server_(for_server),
      shared_(shared_for_parts(task, record.payload)),
      making_(task.host,
              [payload = std::make_shared<std::string>(base::copy_of_long(record.payload)),
               shared = shared_, for_server]() -> std::unique_ptr<PartMaker> {
                return std::make_unique<RecordPartMaker>(std::move(*payload), shared, for_server);
              }) {}

LargeRecord::Given LargeRecord::give_part(ChangePosition& position, ChangeReply& reply) {
  while (made_bytes_ <= position.inside) {
    std::optional<std::string> part = making_.next();
    if (!making_.status().ok()) return Given::kMalformed;
    if (!part.has_value()) return making_.finished() ? Given::kNoSuchPart : Given::kNotYet;
    const uint64_t begin = std::exchange(made_bytes_, made_bytes_ + part->size());
    parts_.emplace(begin, *std::move(part));
  }
  const auto found = parts_.find(position.inside);
  if (found == parts_.end()) return Given::kNoSuchPart;
  const std::string_view part = found->second;
  position.inside += part.size();
  if (position.inside == made_bytes_ && making_.finished()) position.inside = 0;
  reply.set_origin(position, header_.unix_ms());
  if (!part_has_effects(part)) {
    give_part_commands(part, reply);
    return Given::kPart;
  }
  const storage::RecordView effects{.header = header_, .payload = part.substr(1), .bytes = {}};
  return storage::EffectCommands(reply, shared_).add(effects) ? Given::kPart : Given::kMalformed;
}

std::shared_ptr<LargeRecord> LargeRecords::open(const storage::RecordView& record,
                                                bool for_server) {
  std::erase_if(records_, [](const auto& each) { return each.second.expired(); });
  std::weak_ptr<LargeRecord>& known = records_[{record.header.lsn, for_server}];
  std::shared_ptr<LargeRecord> large = known.lock();
  if (large == nullptr) known = large = std::make_shared<LargeRecord>(task_, record, for_server);
  return large;
}

}  // namespace kvorum::server
