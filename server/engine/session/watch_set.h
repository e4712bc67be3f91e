// The keys that a client watches until one EXEC, and the records that have changed them. The
// client's own node applies every record, so it keeps the set whoever leads, and the watch outlives
// a leader. docs/internals/ordering.md, Watches. Belongs to the loop.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/disk/types.h"

namespace kvorum::server {

class Session;
class Transactions;

class WatchSet {
 public:
  using Key = std::pair<int, std::string>;  // database, key

  // `index` reports changes to this set, and must outlive it.
  explicit WatchSet(Transactions& index) : index_(index) {}
  ~WatchSet() { keep_first(0); }
  WatchSet(const WatchSet&) = delete;
  WatchSet& operator=(const WatchSet&) = delete;

  size_t size() const { return watched_.size(); }
  size_t name_bytes() const { return name_bytes_; }
  const Key& key(size_t number) const { return watched_[number].key; }

  // Does nothing if the set has the key. Changes count once set_start() has been called for it.
  void add(Key key);
  // Forgets the keys that were added after the first `count`.
  void keep_first(size_t count);
  // The keys from `begin` to before `end` are watched for changes by records after `since`.
  // `may_be_cut`: that record may be uncommitted, and so may be cut off this node's log.
  void set_start(size_t begin, size_t end, storage::Lsn since, bool may_be_cut);

  // The first record that has changed a watched key; 0: none has.
  storage::Lsn first_change() const;
  // This node cannot tell whether a key has changed, so EXEC must not run.
  bool lost() const { return lost_; }
  void lose() { lost_ = true; }
  bool touched() const { return lost_ || first_change() != storage::Lsn{0}; }

  Session* owner = nullptr;  // null once the EXEC has left the session

 private:
  friend class Transactions;

  struct Watched {
    Key key;
    bool start_known = false;  // false: the leader has not answered the WATCH yet
    bool since_may_be_cut = false;
    storage::Lsn since{0};
    storage::Lsn first_change{0}, last_change{0};  // after `since`; 0: none
  };

  void note_change(size_t number, storage::Lsn record);
  void undo_above(size_t number, storage::Lsn kept);
  void cut_above(size_t number, storage::Lsn kept);

  Transactions& index_;
  std::vector<Watched> watched_;
  size_t name_bytes_ = 0;
  bool lost_ = false;
};

// The keys that one WATCH has added to a set. For an EXEC only the set counts.
struct WatchSpan {
  std::shared_ptr<WatchSet> set;
  size_t begin = 0, end = 0;
};

}  // namespace kvorum::server
