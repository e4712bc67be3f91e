// What a command has done to a key of a shared database, in a form that can be applied to whatever
// the key holds in another region: "add 3", where the log has "set to 8". A key shows its changes
// applied in the order of their stamps (docs/internals/region-protocol.md). A plain value, any
// thread.
#pragma once

#include <cstdint>

#include "storage/keyspace/effect.h"

namespace kvorum::storage {

// The numbers are part of the formats. Each comment gives the kind of SharedChange::effect, and
// what that holds besides database, key and event.
enum class ChangeKind : uint8_t {
  kOverwrite = 1,    // kSet or kDelete, as it is: the result depends on nothing before it
  kKeepExpiry = 2,   // kSet of a string, whose expiry is not used
  kExpiry = 3,       // kSetExpiry
  kDeleteIfDue = 4,  // kSetExpiry: the key goes if it expires at that time or before
  kElements = 5,     // kChange, a put or a take
  // kSet with the amount in decimal; or kChange, a put of one row whose value or score is the
  // amount.
  kAdd = 6,
  // kChange, an exchange at rank 0 that removes nothing. Its rows, in the order of the list, are
  // added; or each is removed once, searching from that end.
  kPushLeft = 7,
  kPushRight = 8,
  kRemoveLeft = 9,
  kRemoveRight = 10,
  kAppend = 11,  // kSet with the bytes
  kBit = 12,     // kSet with the bit's number times two, plus its value, as a varint
  kRaise = 13,   // kSet with registers of a HyperLogLog: for each its index (2 bytes) and value (1)
  kEvictIfDue = 14,  // as kDeleteIfDue, for an eviction. Only records before version 13 have it
  // kSetExpiry, for a counter that an increment has just created: an earlier expiry stays. Since
  // version 13.
  kFirstExpiry = 15,
  // kSet with what the evicting region held, as a hash (resolve.h): the key goes only if it still
  // holds that. Since version 13.
  kEvictIfSame = 16,
};

// True for expiry and eviction, which no client has asked for.
[[nodiscard]] constexpr bool frees_key(ChangeKind kind) {
  return kind == ChangeKind::kDeleteIfDue || kind == ChangeKind::kEvictIfDue ||
         kind == ChangeKind::kEvictIfSame;
}

struct SharedChange {
  ChangeKind kind = ChangeKind::kOverwrite;
  Effect effect;
  // The key's expiry as the command saw it. Used only if the change creates the key.
  ExpiryMs seen_expiry_ms = 0;
};

}  // namespace kvorum::storage
