#include "server/engine/log/record_applier.h"

#include "base/check.h"
#include "base/long_work.h"
#include "server/engine/options/options_key.h"
#include "server/engine/session/transactions.h"
#include "storage/keyspace/users_key.h"
#include "storage/keyspace/witness_keys.h"
#include "storage/shards/shard_map.h"

namespace kvorum::server {

using storage::Effect;
using storage::Position;

namespace {

void note_changes_at_witness(const storage::RecordView& record, Transactions& transactions) {
  std::string_view payload = record.payload;
  Effect effect;
  for (base::LongLoop loop; !payload.empty(); loop.step()) {
    CHECK(storage::decode_effect(payload, effect));
    transactions.touch_without_keys(effect, record.header.lsn);
  }
}

}  // namespace

void RecordApplier::apply(const storage::RecordView& record, storage::Lsn commit,
                          storage::Keyspace& keyspace, storage::Inverse& inverse) {
  const storage::RecordHeader& header = record.header;
  if (header.source.stream != 0 || !storage::output_of(record).messages.empty()) {
    events_.command_applied(record);
  }
  if (at_witness_) {
    if (transactions_.any_watch()) note_changes_at_witness(record, transactions_);
    return storage::apply_at_witness(keyspace, record.payload, header.stamp);
  }
  if (tell_records_) events_.applying_record(record);
  const bool committed = header.lsn <= commit;
  const bool untold = header.lsn > told_effects_;
  bool tells = tell_effects_ && untold;
  const bool watched = transactions_.any_watch();
  // Searching is cheaper than decoding, and a false match only takes the slower path.
  const bool may_set_options =
      tell_option_changes_ && record.payload.find(kOptionsKey) != std::string_view::npos;
  if (!tells && !watched && !may_set_options) {
    return committed ? keyspace.apply_committed(record.payload, header.stamp)
                     : keyspace.apply_record(record.payload, header.stamp, inverse);
  }
  if (untold) told_effects_ = header.lsn;
  const Position gate = committed ? Position{} : Position{header.term, header.lsn};
  std::string_view payload = record.payload;
  Effect effect;
  bool changes_visibility = false;
  for (base::LongLoop loop; !payload.empty(); loop.step(1 + effect.value.size() / 16)) {
    CHECK(storage::decode_effect(payload, effect));
    if (watched) transactions_.touch(effect, keyspace, header.lsn);
    if (tells) events_.applying(effect, header.unix_ms(), gate);
    if (keyspace.apply(effect, header.stamp, inverse) && tells) events_.emptied(effect, gate);
    if (committed) keyspace.commit_if_large(inverse);
    if (effect.database != storage::kSystemDatabase) continue;
    changes_visibility |= effect.key == storage::kUsersKey || effect.key == storage::kPasswordKey ||
                          effect.key == storage::kShardMapKey;
    if (!may_set_options || effect.key != kOptionsKey) continue;
    events_.options_changed();
    // They may have turned keyspace events on or off for the rest of this record.
    tells = tell_effects_ && untold;
  }
  if (tells && changes_visibility) events_.visibility_changed();
}

}  // namespace kvorum::server
