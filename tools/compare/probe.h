// A probe is a query for one small part of the data, sent to both servers. Its replies either
// differ, or lead to the probes for the next parts. No probe reads more than a page of a value,
// even if the key has changed since the previous probe. The exceptions are documents and
// suggestions, which are read whole, and Bloom filters, whose chunks have the size that the server
// picks. Pure functions.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "resp/reply_reader.h"
#include "tools/compare/server.h"

namespace kvorum::compare {

struct Probe {
  enum class Kind : uint8_t {
    kKey,        // of the source: its type and expiry
    kKeyOfCopy,  // only whether the source has it too
    kString,
    kList,
    kScan,     // finds the names for kMembers, at both servers
    kMembers,  // of a hash, set or sorted set
    kEntries,
    kStreamHead,
    kGroups,
    kConsumers,
    kPending,
    kDocument,
    kFilterHeader,
    kFilterBitmap,
    kSuggestionCount,
    kSuggestions,
    kFunctions,  // has no key
  };

  Kind kind = Kind::kKey;
  std::string key = {};
  std::string type = {};   // as TYPE says
  std::string group = {};  // of a stream
  // Where the page begins: a byte or index, a stream's ID, or the cursors (empty: at the end).
  uint64_t offset = 0;
  std::string first_id = "-";
  std::array<std::string, 2> cursors = {"0", "0"};
  std::vector<std::string> members = {};
  size_t count = 0;           // elements in the page
  size_t expected_bytes = 0;  // of the replies of one server
  // When the key, and the field that differs, expire. 0: never, or not known.
  int64_t key_expiry_ms = 0, field_expiry_ms = 0;
};

using BothAbilities = std::array<Abilities, 2>;
using BothReplies = std::array<std::span<const resp::Reply>, 2>;

// Appends what has to be sent to one server.
void add_commands(const Probe& probe, size_t side, const BothAbilities& abilities,
                  std::vector<Command>& commands);

// Returns the difference in words. If there is none, appends the probes that follow to `next`.
// Otherwise it may narrow the probe to what differs. `unix_ms`: the time now, for servers that
// tell only how long a key has left.
[[nodiscard]] std::string judge(Probe& probe, const BothReplies& replies,
                                const BothAbilities& abilities, int64_t unix_ms,
                                std::vector<Probe>& next);

}  // namespace kvorum::compare
