// How commands read and change the keyspace. It notes which records a reply depends on, and puts
// all changes into the record of the command or of its transaction. Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/engine/host/turn_clock.h"
#include "server/engine/keys/hidden_fields.h"
#include "server/engine/keys/told_expired.h"
#include "server/engine/log/record_log.h"
#include "server/engine/replies/publications.h"
#include "server/engine/session/client_pause.h"
#include "server/engine/session/key_waiters.h"
#include "server/engine/session/session.h"
#include "server/engine/session/transactions.h"
#include "server/engine/stats/statistics.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

class KeyUsage;

inline constexpr std::string_view kRecordTooLong =
    "ERR the changes would be larger than max-record-bytes";

// What the reply of the running command shows, and so has to wait for.
struct ReplyBasis {
  storage::Lsn dependency{0};     // newest uncommitted record that it shows
  storage::Position made_record;  // made by it without effects (a membership)
  bool reads = false;             // it shows something of the keyspace
  bool expired_unlogged = false;  // it hides an expired key that no record deletes
  bool changed = false;           // the command has done more than remove what had expired
  bool answers_retry = false;     // the first attempt is in `made_record` or before it
};

enum class Lookup : uint8_t {
  kRead,   // GET-like: counts and notifies a miss, counts a hit, touches the access time
  kPeek,   // OBJECT- or WATCH-like: none of these
  kWrite,  // before a change: touches, counts nothing
};

// True if some fields of the hash last, and more are due than a look-up removes.
[[nodiscard]] bool is_pile(const storage::Entry& hash, storage::DueFields due);

class KeyAccess {
 public:
  // True if no other node can lead. Then a key that this node has once hidden as expired stays
  // hidden.
  using Alone = std::function<bool()>;

  KeyAccess(RecordLog& log, const TurnClock& clock, Transactions& transactions, KeyWaiters& waiters,
            Publications& publications, Statistics& statistics, const ClientPause& pause,
            Alone alone);

  storage::Keyspace& keyspace() { return *keyspace_; }
  const storage::Keyspace& keyspace() const { return *keyspace_; }
  // Begins with an empty keyspace that has the data directory's hash seed. REQUIRES: nothing is
  // loaded yet.
  void reset(uint64_t hash_seed);
  // Replaces the keyspace and returns the old one.
  std::unique_ptr<storage::Keyspace> replace(std::unique_ptr<storage::Keyspace> keyspace);
  void set_max_record_bytes(uint64_t bytes) { max_record_bytes_ = bytes; }
  // `usage` is told of each use of a key. Null: a use only sets the access time.
  void set_usage(KeyUsage* usage) { usage_ = usage; }
  // Whether even a plain SET has to look its key up.
  void set_looks_up_before_set(bool look) { looks_up_before_set_ = look; }
  bool looks_up_before_set() const { return looks_up_before_set_; }

  // --- For commands.
  // The entry in the client's database; null if there is none or it has expired. An expired key is
  // deleted first, and the reply waits for the record that does it. So are the fields of a hash
  // that are due, unless they are a pile: to read fields, use one of the two functions below. Valid
  // until the key changes.
  const storage::Entry* lookup(std::string_view key, Lookup mode) {
    return lookup_in(session_->database, key, mode);
  }
  const storage::Entry* lookup_in(int database, std::string_view key, Lookup mode);
  // As lookup(), and none of the fields with these names is due.
  const storage::Entry* lookup_fields(std::string_view key, Lookup mode,
                                      std::span<const std::string_view> names) {
    const storage::Entry* entry = lookup(key, mode);
    if (entry == nullptr || !entry->fields_expire()) return entry;
    return without_named_fields(session_->database, *entry, names);
  }
  // As lookup(), and no field is due. That is long work if there is a pile, so the command must
  // have the flag kWholeHash, which makes it wait until the pile is gone (ExpiryPiles).
  const storage::Entry* lookup_whole(std::string_view key, Lookup mode) {
    const storage::Entry* entry = lookup(key, mode);
    if (entry == nullptr || !entry->fields_expire()) return entry;
    return without_pile(session_->database, *entry);
  }
  // More of its fields are due than one slice removes, and others are not.
  bool has_pile(const storage::Entry& entry) const;
  bool expired(const storage::Entry& entry) const {
    return entry.expiry_ms() != 0 && (entry.expiry_ms() <= clock_.now_ms() || entry.told_expired());
  }
  // Applies the effect now and adds it to the record of the command or transaction being executed.
  void change(const storage::Effect& effect);
  // The same for a change of a collection (EffectKind::kChange), with all its events: the key may
  // appear, and goes with the last element.
  void change_collection(const storage::Effect& effect);
  // lookup() would find nothing: the key has expired, or all of its fields have.
  bool gone(const storage::Entry& entry) const {
    return expired(entry) ||
           (entry.fields_expire() && entry.all_fields_due({fields_due_until(entry)}));
  }
  // lookup_whole() would remove something: the key has expired, or one of its fields has.
  bool anything_due(const storage::Entry& entry) const {
    return expired(entry) ||
           (entry.fields_expire() && entry.has_due_fields(fields_due_until(entry)));
  }
  // How much a value may have that is not in the command as it came, such as a compressed one: its
  // record, with the rest of the transaction, must not become too long.
  [[nodiscard]] uint64_t room_in_record() const {
    return max_record_bytes_ - std::min(max_record_bytes_, log_.open_bytes());
  }
  // The running command has met a limit. All that it has changed is taken back when it returns,
  // with the rest of its transaction, and the reply becomes this error, which must be a constant.
  void refuse(std::string_view error) { refusal_ = error; }
  // True after refuse(), or if the record has become too long. Further work is in vain.
  [[nodiscard]] bool refused() const {
    return !refusal_.empty() || log_.open_bytes() > max_record_bytes_;
  }
  // Keyspace notification: see Publications.
  void notify(char event_class, std::string_view event, std::string_view key, int database) {
    publications_.notify(event_class, event, key, database);
  }
  // The reply of the running command shows what this record has done.
  void depend_on(storage::Lsn lsn) { basis_.dependency = std::max(basis_.dependency, lsn); }
  // The running command has made this record, which has no effects: the reply waits until it is
  // committed.
  void made_record(storage::Position record) { basis_.made_record = record; }
  // The running command is a retry of a write in this record or before it. Its reply waits for that
  // record.
  void repeats_write(storage::Position record) {
    basis_.made_record = record;
    basis_.answers_retry = true;
  }

  // --- For rollback.h.
  void begin_attempt();
  // Undoes all changes of the running command but the removal of what has expired, and drops their
  // events. REQUIRES: an attempt has begun.
  void roll_back();
  void end_attempt();

  // --- For Dispatch.
  void command_begins(const Session& session) {
    session_ = &session;
    basis_ = {};
  }
  void command_ended() { session_ = nullptr; }
  const Session* session() const { return session_; }  // null between commands
  ReplyBasis& basis() { return basis_; }
  // Undoes the changes of the command or transaction, and drops its events. Returns its error.
  // REQUIRES: refused().
  [[nodiscard]] std::string_view take_back();
  // Called between commands, on every node.
  void tick() { hidden_fields_.tick(clock_.monotonic_us()); }

  // --- Records that no command makes. REQUIRES: this node leads, no record is open.
  // Deletes some of the keys and hash fields that have expired. True: there are more.
  bool expire_some();
  // Deletes one slice of the due fields. REQUIRES: has_pile(hash).
  void expire_slice_of(int database, const storage::Entry& hash);
  // Called when records were undone: they may have deleted expired keys.
  void records_undone() { told_expired_.undone(); }
  // Applies effects that a deposed leader had given this stamp, and that are newer than what is
  // there (orphan_merge.h).
  void merge(storage::Stamp stamp, std::string_view effects);
  // Forgets tombstones up to `horizon`.
  void forget_tombstones(storage::Hlc horizon);

  // Deletes the key for Eviction, which seals the record.
  void evict(int database, const storage::Entry& entry, bool log_as_eviction);

 private:
  // A key that has expired, or lost fields.
  struct Expired {
    std::string key;
    std::vector<std::string> names;  // empty: all that were due
  };

  bool apply(const storage::Effect& effect);
  void expire(int database, const storage::Entry& entry);
  bool may_delete_expired() const;
  // These five return what commands see of the entry afterwards; null: nothing.
  const storage::Entry* without_expired(int database, const storage::Entry& entry);
  const storage::Entry* without_due_fields(int database, const storage::Entry& hash);
  const storage::Entry* without_pile(int database, const storage::Entry& hash);
  const storage::Entry* without_named_fields(int database, const storage::Entry& hash,
                                             std::span<const std::string_view> names);
  const storage::Entry* expire_fields(int database, const storage::Entry& hash,
                                      storage::DueFields due);
  // Now, unless clients were told of a later time.
  storage::ExpiryMs fields_due_until(const storage::Entry& hash) const;
  bool expire_some_fields();
  const storage::Entry* remove_as_expired(int database, std::string_view key,
                                          std::string_view change);
  // `names`: only these fields have expired.
  void note_expiry(std::string_view key, std::span<const std::string_view> names = {});

  std::unique_ptr<storage::Keyspace> keyspace_;
  RecordLog& log_;
  const TurnClock& clock_;
  Transactions& transactions_;
  KeyWaiters& waiters_;
  Publications& publications_;
  Statistics& statistics_;
  const ClientPause& pause_;
  const Alone alone_;
  KeyUsage* usage_ = nullptr;
  bool looks_up_before_set_ = false;
  const Session* session_ = nullptr;  // of the running command
  uint64_t max_record_bytes_ = kMaxTransactionBytes;
  std::string_view refusal_;
  std::optional<std::vector<Expired>> expired_in_attempt_;
  ReplyBasis basis_;
  ToldExpired told_expired_;
  HiddenFields hidden_fields_;
};

}  // namespace kvorum::server
