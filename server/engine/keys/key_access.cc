#include "server/engine/keys/key_access.h"

#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/long_work.h"
#include "server/engine/keys/key_usage.h"
#include "server/engine/session/transactions.h"
#include "storage/keyspace/shared_change.h"

namespace kvorum::server {

using storage::Entry;

KeyAccess::KeyAccess(RecordLog& log, const TurnClock& clock, const Features& features,
                     ChangeListeners listeners, Statistics& statistics, const ClientPause& pause,
                     const ClusterStatus& cluster, MemoryGuard memory)
    : log_(log),
      clock_(clock),
      features_(features),
      transactions_(listeners.transactions),
      publications_(listeners.publications),
      statistics_(statistics),
      memory_(memory),
      changes_(log, clock, running_, features, cluster, listeners),
      expiry_(changes_, running_, features, log, clock, publications_, statistics, pause,
              [&cluster] { return cluster.only_voter; }) {}

const Entry* KeyAccess::lookup_in(int database, std::string_view key, Lookup mode) {
  const Entry* entry = keyspace().find(database, key);
  if (entry != nullptr && entry->anything_expires()) {
    entry = expiry_.without_expired(database, *entry);
  }
  if (entry == nullptr) {
    depend_on(log_.newest_removal(database, key));
    if (mode == Lookup::kRead) {
      ++statistics_.keyspace_misses;
      notify('m', "keymiss", key, database);
    }
    return nullptr;
  }
  depend_on(log_.newest_swap());
  if (log_.leading() && entry->stamp().hlc > log_.commit_hlc()) {
    depend_on(log_.lsn_of(entry->stamp().hlc));
  }
  if (mode == Lookup::kRead) ++statistics_.keyspace_hits;
  const Session* session = running_.session;
  if (mode != Lookup::kPeek && (session == nullptr || !session->settings.no_touch))
    touch(database, *entry);
  return entry;
}

inline void KeyAccess::touch(int database, const Entry& entry) {
  if (usage_ != nullptr) return usage_->note(keyspace(), database, entry);
  entry.touch(keyspace().access_clock().seconds());
}

void KeyAccess::count_read(int database, const Entry& entry, bool touches) {
  ++statistics_.keyspace_hits;
  if (touches) touch(database, entry);
}

bool KeyAccess::check_expiry_is_known(int database, std::string_view key) {
  if (features_.regions.doubt.due_ms == INT64_MAX) return true;
  const Entry* entry = keyspace().find(database, key);
  if (entry == nullptr || !(expiry_.doubted(*entry) || expiry_.may_still_live(*entry))) return true;
  refuse(kExpiryUnknown.text());
  return false;
}

namespace {

// The memory of the table that the effect changes. 0 if it only shifts or drops whole values.
int64_t bytes_of_table(const storage::Keyspace& keyspace, const storage::Effect& effect) {
  using enum storage::EffectKind;
  if (effect.kind == kFlush || effect.kind == kSwapDatabases || effect.kind == kMove) return 0;
  const int database = effect.kind == kCopy ? effect.other_database : effect.database;
  return static_cast<int64_t>(keyspace.table_bytes(database));
}

}  // namespace

void KeyAccess::guarded_change(const storage::Effect& effect, bool notifies) {
  constexpr uint64_t kChangesPerCheck = 256;
  const int64_t before = bytes_of_table(keyspace(), effect);
  if (notifies) {
    changes_.apply_to_collection(effect);
  } else {
    changes_.apply(effect);
  }
  memory_.note_change(effect, bytes_of_table(keyspace(), effect) - before);
  if (memory_.changes() % kChangesPerCheck == 0 && running_.session != nullptr) check_heap();
}

uint64_t KeyAccess::room_for_removal() const {
  const uint64_t most = memory_.active() && memory_.only_removes() ? kMaxTransactionBytes : 0;
  return std::max(room_in_record(), most - std::min(most, log_.open_bytes()));
}

void KeyAccess::refuse(std::string_view error) {
  if (!std::exchange(refused_, true)) refusal_ = error;
}

std::string_view KeyAccess::take_back() {
  if (log_.record_open()) {
    log_.abandon();
    transactions_.undo_above(log_.last().lsn);
  }
  publications_.discard();
  memory_.forget_changes();
  // It may have read its own changes, and their record will never be committed.
  running_.basis.dependency = std::min(running_.basis.dependency, log_.last().lsn);
  return std::exchange(refused_, false) ? std::string_view(refusal_) : kRecordTooLong;
}

bool KeyAccess::change_shared(const storage::SharedChange& change) {
  running_.basis.changed = true;
  if (!memory_.active()) return features_.regions->change_shared(change);
  const int64_t before = bytes_of_table(keyspace(), change.effect);
  const bool result = features_.regions->change_shared(change);
  memory_.note_change(change.effect, bytes_of_table(keyspace(), change.effect) - before);
  return result;
}

void KeyAccess::begin_attempt() { expiry_.begin_noting(); }

void KeyAccess::end_attempt() { expiry_.end_noting(); }

void KeyAccess::roll_back() {
  std::ignore = take_back();
  ++statistics_.rollbacks;

  // The error reply may show that a key has expired, and the next leader, whose clock may be a
  // little behind, must not show it again. So look these keys up, which deletes them again. Try
  // every database, because a SWAPDB may have been taken back.
  const std::vector<Expiry::Removed> keys = expiry_.end_noting();
  const std::pair counted(statistics_.expired_keys, statistics_.expired_fields);
  base::LongLoop loop;
  for (const auto& [key, fields] : keys) {
    const std::vector<std::string_view> names(fields.begin(), fields.end());
    for (const int database : keyspace().databases()) {
      loop.step_over(key.size());
      const storage::Entry* entry = lookup_in(database, key, Lookup::kPeek);
      if (entry == nullptr || !entry->fields_expire()) continue;
      names.empty() ? expiry_.without_pile(database, *entry)
                    : expiry_.without_named_fields(database, *entry, names);
    }
  }
  std::tie(statistics_.expired_keys, statistics_.expired_fields) = counted;
}

}  // namespace kvorum::server
