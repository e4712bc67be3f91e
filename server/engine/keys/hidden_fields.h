// A node that can make no record (a follower without a leader, a leader with a full disk) cannot
// remove the fields of a hash that are due. Its commands read a copy of the hash without them. The
// copy is kept while clients use it: to make it takes as long as to remove the fields.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>

#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

class HiddenFields {
 public:
  // The hash without the fields that are due at `until_ms`. Valid until the command ends.
  // REQUIRES: other fields remain.
  const storage::Entry* hide(const storage::Keyspace& keyspace, const storage::Entry& hash,
                             storage::ExpiryMs until_ms);
  // Drops the copies that were not used for a while. REQUIRES: no command runs.
  void tick(int64_t monotonic_us);

 private:
  struct Copy {
    storage::EntryPtr entry;
    bool used = false;  // since swept_us_
  };

  std::map<uint64_t, Copy> copies_;  // by the digest of the original, which every change alters
  int64_t swept_us_ = 0;
};

}  // namespace kvorum::server
