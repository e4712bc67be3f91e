// A shard that gets another one's password for its default user stops following requirepass. A note
// in the log lets it follow again when its members have a new value. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "server/engine/access/user.h"

namespace kvorum::server {

class Node;

// If it follows requirepass, the result has that value as a fixed password.
[[nodiscard]] User default_user_of(Node& node);
// Notes in the open record the passwords that the default user has lost since `before`, so that an
// edit of requirepass to one of them counts as already applied. Call it after Access::refresh().
void note_withdrawn_requirepass(Node& node, const User& before);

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
