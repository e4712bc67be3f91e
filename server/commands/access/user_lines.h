// What ACL LIST answers and ACL SAVE writes.
#pragma once

#include <string>
#include <vector>

#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/access/access.h"
#include "server/engine/node.h"
#include "storage/keyspace/users_key.h"

namespace kvorum::server {

// The reply shows the users, so at the leader it waits until their newest change is committed.
inline Users& shown_users(CommandContext& context) {
  if (context.node.log().leading()) {
    context.keys.depend_on_system_key(storage::kUsersKey);
    context.keys.depend_on_system_key(storage::kPasswordKey);
  }
  return context.node.access().users();
}

inline std::vector<std::string> user_lines(CommandContext& context) {
  const Requirepass requirepass = context.node.access().users().password().current();
  std::vector<std::string> lines;
  base::LongLoop loop;
  for (const auto& [name, rules] : shown_users(context).all()) {
    const User user = User::from_stored(rules).with_own_password(requirepass);
    lines.push_back(base::concat("user ", name, " ", user.text()));
    loop.step_over(rules.size());
  }
  return lines;
}

}  // namespace kvorum::server
