// Lets a removal whose record would not fit into a member's memory go on in several records. It is
// not atomic then, so only a command that stands alone and would otherwise be refused does that.
// docs/operate/sizing.md. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "resp/parser.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

// At most what removing a key or an element adds to a record.
[[nodiscard]] inline uint64_t removal_bytes(std::string_view name) { return name.size() + 8; }

class RemovalParts {
 public:
  // For a command that names what it removes. If even the parts do not fit into this node's heap,
  // it stays whole: then it is refused with no change, and the client can send batches.
  [[nodiscard]] static RemovalParts of_names(CommandContext& context, resp::Arguments names);
  // For a command that finds the keys itself. `bytes`: the sum of their removal_bytes(). It takes
  // as many parts as fit, so that repeating it comes to an end.
  [[nodiscard]] static RemovalParts of_found(CommandContext& context, uint64_t keys,
                                             uint64_t bytes);

  // Call it right before a change that adds so many bytes, and only if that change is certain: the
  // reply waits for the command's last record. True: it has sealed a part.
  bool before_change(uint64_t bytes) { return in_parts_ && seal_if_full(bytes); }
  // Takes the names for one change from the front: all, unless the removal is in parts.
  [[nodiscard]] resp::Arguments take_batch(resp::Arguments& names) const;

 private:
  RemovalParts(CommandContext& context, bool in_parts) : context_(context), in_parts_(in_parts) {}

  bool seal_if_full(uint64_t bytes);

  CommandContext& context_;
  const bool in_parts_;
  uint64_t sealed_bytes_ = 0;
};

}  // namespace kvorum::server
