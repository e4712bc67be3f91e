#include "server/regions/joining/copy_taker.h"

#include <utility>

#include "base/text.h"
#include "server/engine/access/access.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "server/engine/script_numbers.h"
#include "server/regions/joining/copied_quorums.h"
#include "server/regions/writes/travelling_keys.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;

namespace {

bool belongs_in_copy(const Effect& effect) {
  if (effect.kind != EffectKind::kSet && effect.kind != EffectKind::kChange &&
      effect.kind != EffectKind::kSplice && effect.kind != EffectKind::kSetExpiry) {
    return false;
  }
  if (effect.database != storage::kSystemDatabase) return effect.database < storage::kLowDatabases;
  if (effect.key == kScriptNumbers) return effect.kind == EffectKind::kSet;
  return is_copied_system_key(effect.key, effect.kind == EffectKind::kSet ? effect.expiry_ms : 0);
}

}  // namespace

CopyTaker::CopyTaker(Node& node, Ledger& ledger, LinkChannel& channel, std::string name)
    : node_(node),
      task_(node.tasks()),
      ledger_(ledger),
      channel_(channel),
      name_(std::move(name)) {}

bool CopyTaker::add(const link::CopyPart& part) {
  if (waiting_bytes_ > link::kWindowBytes) return false;
  waiting_bytes_ += part.effects.size();
  parts_.push_back(base::copy_of_long(part.effects));
  return true;
}

// The users stay until the copy replaces them: without any, the node would be open to everybody.
void CopyTaker::clear_data() {
  ledger_.set_stage(storage::RegionStage::kCopying);
  task_.host.log(LogLevel::kInfo, base::concat("region '", name_, "' is getting its copy"));
  KeyChanges& changes = task_.changes;
  changes.remove_all_data();
  for (const std::string_view key :
       {storage::kConflictsKey, storage::kConflictCountKey, storage::kRegionVersionKey}) {
    changes.set_system_key(key, {});
  }
}

bool CopyTaker::apply(std::string_view effects) {
  Effect effect;
  for (base::LongLoop loop; !effects.empty(); loop.step()) {
    if (!storage::decode_effect(effects, effect)) return false;
    if (take_quorum(node_, effect)) continue;
    if (!belongs_in_copy(effect)) return false;
    task_.changes.apply_here(effect);
  }
  return true;
}

std::optional<link::Refusal> CopyTaker::step() {
  if (end_.has_value()) task_.log.builder().observe(end_->cut);
  if (!std::exchange(begun_, true)) clear_data();
  bool valid = true;
  if (parts_.empty()) {
    valid = end_.has_value() && finish(*std::exchange(end_, std::nullopt));
  } else {
    valid = apply(parts_.front());
    waiting_bytes_ -= parts_.front().size();
    taken_bytes_ += parts_.front().size();
    parts_.pop_front();
    channel_.send(link::encode(link::Status{.taken_bytes = taken_bytes_}));
  }
  node_.access().refresh();
  task_.changes.seal();
  if (valid) return std::nullopt;
  return link::Refusal{.text = base::concat("the copy for '", name_, "' is malformed")};
}

bool CopyTaker::finish(link::CopyEnd end) {
  const storage::Region* const self = end.table.find(name_);
  if (end.table.stage != storage::RegionStage::kMember || self == nullptr ||
      self->id == end.table.self || self->incarnation != task_.log.disk().identity().incarnation) {
    return false;
  }
  const storage::RegionId id = self->id;
  storage::RegionTable table = std::move(end.table);
  table.copied = end.progress.logged;
  table.copied.raise(table.self, end.cut);
  table.self = id;
  table.stage = storage::RegionStage::kCatchingUp;
  ledger_.begin_with_copy(std::move(table), end.mark);
  task_.host.log(LogLevel::kInfo, base::concat("region '", name_, "' has its copy, ", taken_bytes_,
                                               " bytes, and catches up"));
  return true;
}

}  // namespace kvorum::server
