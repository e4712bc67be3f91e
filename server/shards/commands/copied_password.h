// A shard that gets another one's password for its default user stops following requirepass. A note
// in the log lets it follow again when its members have a new value. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"

namespace kvorum::server {

class Node;

// REQUIRES of all: this node leads.
class CopiedPassword {
 public:
  explicit CopiedPassword(Node& node);

  // Call it with the default user's stored rules before and after a copy.
  void note(std::string_view before, std::string_view after);
  // A single node forgets a CONFIG SET requirepass at a restart. This writes such a password to the
  // open record, as a copied one.
  void log_unsaved_requirepass();
  void follow_new_requirepass(absl::FunctionRef<bool()> members_share_it);

 private:
  Node& node_;
  const std::string requirepass_at_start_;  // a restart may bring it back, so it is not new
  std::string saved_requirepass_;           // the last value that was found in the files and flags
  std::pair<uint64_t, std::string> unchanged_;  // the users' revision and requirepass, when judged
};

}  // namespace kvorum::server
