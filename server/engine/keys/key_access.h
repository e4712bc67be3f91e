// How commands read and change the keyspace. It notes which records a reply depends on, and puts
// all changes into the record of the command or of its transaction. Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/engine/keys/expiry.h"
#include "server/engine/keys/key_changes.h"
#include "server/engine/keys/memory_guard.h"
#include "server/engine/keys/running_command.h"
#include "server/engine/session/session.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

class KeyUsage;

inline constexpr std::string_view kRecordTooLong =
    "ERR the changes would be larger than max-record-bytes";
inline constexpr std::string_view kNoRoomToWork =
    "OOM the command needs more memory than is left of memory-limit";

enum class Lookup : uint8_t {
  kRead,   // GET-like: counts and notifies a miss, counts a hit, touches the access time
  kPeek,   // OBJECT- or WATCH-like: none of these
  kWrite,  // before a change: touches, counts nothing
};

class KeyAccess {
 public:
  KeyAccess(RecordLog& log, const TurnClock& clock, const Features& features,
            ChangeListeners listeners, Statistics& statistics, const ClientPause& pause,
            const ClusterStatus& cluster, MemoryGuard memory);

  storage::Keyspace& keyspace() { return changes_.keyspace(); }
  const storage::Keyspace& keyspace() const { return changes_.keyspace(); }
  KeyChanges& changes() { return changes_; }
  const KeyChanges& changes() const { return changes_; }
  Expiry& expiry() { return expiry_; }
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
    return lookup_in(running_.session->database, key, mode);
  }
  const storage::Entry* lookup_in(int database, std::string_view key, Lookup mode);
  // As lookup(), and none of the fields with these names is due.
  const storage::Entry* lookup_fields(std::string_view key, Lookup mode,
                                      std::span<const std::string_view> names) {
    const storage::Entry* entry = lookup(key, mode);
    if (entry == nullptr || !entry->fields_expire()) return entry;
    return expiry_.without_named_fields(running_.session->database, *entry, names);
  }
  // As lookup(), and no field is due. That is long work if there is a pile, so the command must
  // have the flag kWholeHash, which makes it wait until the pile is gone (ExpiryPiles).
  const storage::Entry* lookup_whole(std::string_view key, Lookup mode) {
    const storage::Entry* entry = lookup(key, mode);
    if (entry == nullptr || !entry->fields_expire()) return entry;
    return expiry_.without_pile(running_.session->database, *entry);
  }
  // For a key that is shown without a lookup, also between commands. `touches`: for eviction.
  void count_read(int database, const storage::Entry& entry, bool touches);
  // The reply of the running command waits for the last change of the key. True if the key exists.
  bool depend_on_system_key(std::string_view key) {
    return lookup_in(storage::kSystemDatabase, key, Lookup::kPeek) != nullptr;
  }
  // A write calls this before it looks up a key that its arguments do not name in the client's
  // database. False: it is refused, as only an unconfirmed clock says that the key has expired.
  [[nodiscard]] bool check_expiry_is_known(int database, std::string_view key);
  // Applies the effect now and adds it to the record of the command or transaction being executed.
  void change(const storage::Effect& effect) {
    running_.basis.changed = true;
    if (memory_.active()) return guarded_change(effect, /*notifies=*/false);
    changes_.apply(effect);
  }
  // See KeyChanges::apply_to_collection.
  void change_collection(const storage::Effect& effect) {
    running_.basis.changed = true;
    if (memory_.active()) return guarded_change(effect, /*notifies=*/true);
    changes_.apply_to_collection(effect);
  }
  [[nodiscard]] const RegionStatus& regions() const { return features_.regions.status; }
  // The client's database is written by several regions. Where an effect would not say what the
  // command means, or there is none, the command then calls change_shared().
  [[nodiscard]] bool shared() const { return regions().is_shared(running_.session->database); }
  // See RegionInterface::change_shared. Announces no keyspace event.
  bool change_shared(const storage::SharedChange& change);
  // How much a value may have that is not in the command as it came, such as a compressed one: its
  // record, with the rest of the transaction, must not become too long.
  [[nodiscard]] uint64_t room_in_record() const { return changes_.room_in_record(); }
  // The same for a change that only removes. With memory-limit, a record of nothing but such
  // changes may be as long as the members can hold.
  [[nodiscard]] uint64_t room_for_removal() const;
  // These two only ask, and refuse nothing. Whether the open record may take so many more bytes of
  // removals, and whether this node's heap has room for so many.
  [[nodiscard]] bool record_fits_removal(uint64_t bytes) {
    return bytes <= room_for_removal() &&
           (!memory_.active() || memory_.fits_members(keyspace(), log_.open_bytes() + bytes));
  }
  [[nodiscard]] bool heap_fits_removal(uint64_t bytes) {
    return !memory_.active() || memory_.has_room(bytes, /*to_remove=*/true);
  }
  // Seals the command's record so far, which can then no longer be taken back. See RemovalParts.
  void seal_part() {
    changes_.seal();
    memory_.forget_changes();
  }
  [[nodiscard]] bool guards_memory() const { return memory_.active(); }
  // Call it before taking much memory at once, and with 0 now and then while taking it in small
  // pieces. False: memory-limit leaves no room, and the command is refused.
  [[nodiscard]] bool has_room(uint64_t bytes, bool to_remove = false) {
    return !memory_.active() || (!refused_ && refuse_unless(memory_.has_room(bytes, to_remove)));
  }
  // Appends the element, unless the vector has no room to grow.
  template <typename Element>
  bool append(std::vector<Element>& elements, Element element) {
    if (elements.size() == elements.capacity() && !has_room(2 * elements.size() * sizeof(Element)))
      return false;
    elements.push_back(std::move(element));
    return true;
  }
  // The running command has met a limit. All that it has changed is taken back when it returns,
  // with the rest of its transaction, and the reply becomes this error, or an earlier one.
  void refuse(std::string_view error);
  // True after refuse(), or if the record has become too long. Further work is in vain.
  [[nodiscard]] bool refused() const {
    return refused_ || (changes_.record_too_long() && room_for_removal() == 0);
  }
  // Keyspace notification: see Publications.
  void notify(char event_class, std::string_view event, std::string_view key, int database) {
    publications_.notify(event_class, event, key, database);
  }
  // The reply of the running command shows what this record has done.
  void depend_on(storage::Lsn lsn) {
    running_.basis.dependency = std::max(running_.basis.dependency, lsn);
  }
  // The running command has made this record, which has no effects: the reply waits until it is
  // committed.
  void made_record(storage::Position record) { running_.basis.made_record = record; }
  // The running command is a retry of a write in this record or before it. Its reply waits for that
  // record.
  void repeats_write(storage::Position record) {
    running_.basis.made_record = record;
    running_.basis.answers_retry = true;
  }

  // --- For rollback.h.
  void begin_attempt();
  // Undoes all changes of the running command but the removal of what has expired, and drops their
  // events. REQUIRES: an attempt has begun.
  void roll_back();
  void end_attempt();

  // --- For Dispatch.
  void command_begins(const Session& session) {
    running_ = {&session, {}};
    memory_.command_begins(clock_.replays());
  }
  // After each command, also inside a transaction or script: refuses it if a member could not hold
  // the changes so far.
  void check_changes() {
    if (memory_.active() && memory_.changes() != 0)
      refuse_unless(memory_.fits_members(keyspace(), log_.open_bytes()));
  }
  // Between the steps of long work: refuses it if this node's heap is full.
  void check_heap() {
    if (!memory_.active()) return;
    refuse_unless(memory_.may_go_on(log_.open_bytes_to_move() + publications_.bytes_to_grow()));
  }
  void command_ended() { running_.session = nullptr; }
  ReplyBasis& basis() { return running_.basis; }
  // Undoes the changes of the command or transaction, and drops its events. Returns its error,
  // which is valid until the next refuse(). REQUIRES: refused().
  [[nodiscard]] std::string_view take_back();

 private:
  void touch(int database, const storage::Entry& entry);
  bool refuse_unless(bool has_room) {
    if (!has_room && !refused()) refuse(kNoRoomToWork);
    return has_room;
  }
  void guarded_change(const storage::Effect& effect, bool notifies);

  RecordLog& log_;
  const TurnClock& clock_;
  const Features& features_;
  Transactions& transactions_;
  Publications& publications_;
  Statistics& statistics_;
  KeyUsage* usage_ = nullptr;
  bool looks_up_before_set_ = false;
  bool refused_ = false;
  std::string refusal_;
  RunningCommand running_;
  MemoryGuard memory_;
  KeyChanges changes_;
  Expiry expiry_;
};

}  // namespace kvorum::server
