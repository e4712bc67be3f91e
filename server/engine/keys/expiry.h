// Removes due (expired) keys and hash fields. Only hides them if no record can be made, or if
// another region or a source writes the database. A "pile" is more due fields than one look-up
// removes: commands remove those they name, and the rest go in slices. Belongs to the loop.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/engine/host/turn_clock.h"
#include "server/engine/keys/expiry_order.h"
#include "server/engine/keys/key_changes.h"
#include "server/engine/keys/running_command.h"
#include "server/engine/session/client_pause.h"
#include "server/engine/stats/statistics.h"
#include "storage/keyspace/entry.h"

namespace kvorum::server {

class HiddenFields;
class ToldExpired;

// True if more fields are due than one look-up removes, but not all fields of the hash.
[[nodiscard]] bool is_pile(const storage::Entry& hash, storage::DueFields due);

class Expiry {
 public:
  // True if no other node can lead. Then a key that this node has once hidden as expired stays
  // hidden.
  using Alone = std::function<bool()>;
  // A key that has expired, or lost fields.
  struct Removed {
    std::string key;
    std::vector<std::string> names;  // empty: all that were due
  };

  Expiry(KeyChanges& changes, RunningCommand& running, const Features& features, RecordLog& log,
         const TurnClock& clock, Publications& publications, Statistics& statistics,
         const ClientPause& pause, Alone alone);
  ~Expiry();

  // --- What is due.
  // True if more of the entry's fields are due than one slice removes, but not all of them.
  bool has_pile(const storage::Entry& entry) const;
  bool expired(const storage::Entry& entry) const {
    return entry.expiry_ms() != 0 && (entry.expiry_ms() <= clock_.due_ms() || entry.told_expired());
  }
  // A look-up would find nothing: the key has expired, or all of its fields have.
  bool gone(const storage::Entry& entry) const {
    return (expired(entry) ||
            (entry.fields_expire() && entry.all_fields_due({fields_due_until(entry)}))) &&
           !doubted(entry);
  }
  // The key has expired, or one of its fields has.
  bool anything_due(const storage::Entry& entry) const {
    return expired(entry) ||
           (entry.fields_expire() && entry.has_due_fields(fields_due_until(entry)));
  }

  // The key or a field is due only by a clock that may be wrong (ClockDoubt). The leader leaves
  // such a key as it is.
  bool doubted(const storage::Entry& entry) const;
  // Like doubted(), but also after a short downtime, when such a key is only hidden from reads.
  bool may_still_live(const storage::Entry& entry) const;

  // --- For look-ups. Each returns what commands see of the entry afterwards; null: nothing.
  // Removes the key if it has expired, and due fields unless they are a pile.
  const storage::Entry* without_expired(int database, const storage::Entry& entry);
  // Removes all due fields, however many.
  const storage::Entry* without_pile(int database, const storage::Entry& hash);
  const storage::Entry* without_named_fields(int database, const storage::Entry& hash,
                                             std::span<const std::string_view> names);

  // --- Tracks what expires during a command, so that it can be removed again after a rollback.
  void begin_noting() { noted_.emplace(); }
  std::vector<Removed> end_noting() {
    return std::exchange(noted_, std::nullopt).value_or(std::vector<Removed>());
  }

  // --- Records that no command makes. REQUIRES: this node leads, no record is open.
  // Deletes some of the keys and hash fields that have expired. True: there are more.
  bool expire_some();
  // Deletes one slice of the due fields. REQUIRES: has_pile(hash).
  void expire_slice_of(int database, const storage::Entry& hash);

  // Called when records were undone: they may have deleted expired keys.
  void records_undone();
  // Called between commands, on every node.
  void tick();

 private:
  storage::Keyspace& keyspace() const { return changes_.keyspace(); }
  void expire(int database, const storage::Entry& entry);
  bool hides_due(int database) const { return changes_.hides_due(database); }
  bool due_only_by_clock(const storage::Entry& entry) const;
  // True if the due key or its due fields must be hidden instead of removed.
  bool only_hides(int database, const storage::Entry& entry) const;
  // Makes the reply wait for the commit of the record that set the hidden entry's expiry.
  void depend_on_expiry_of(const storage::Entry& entry);
  bool may_delete_expired() const;
  const storage::Entry* without_due_fields(int database, const storage::Entry& hash);
  const storage::Entry* expire_fields(int database, const storage::Entry& hash,
                                      storage::DueFields due);
  // The current time, or a later one up to which clients have already seen fields as expired.
  storage::ExpiryMs fields_due_until(const storage::Entry& hash) const;
  bool expire_some_fields();
  const storage::Entry* remove_as_expired(int database, std::string_view key,
                                          std::string_view change);
  // `names`: only these fields have expired.
  void note_expiry(std::string_view key, std::span<const std::string_view> names = {});

  KeyChanges& changes_;
  RunningCommand& running_;
  const Features& features_;
  RecordLog& log_;
  const TurnClock& clock_;
  Publications& publications_;
  Statistics& statistics_;
  const ClientPause& pause_;
  const Alone alone_;
  ExpiryOrder key_order_{features_.shards}, field_order_{features_.shards};
  std::optional<std::vector<Removed>> noted_;
  const std::unique_ptr<ToldExpired> told_expired_;
  const std::unique_ptr<HiddenFields> hidden_fields_;
};

}  // namespace kvorum::server
