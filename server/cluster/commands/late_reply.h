// A reply that waits for other nodes: for their answers, and then for a commit. Belongs to the
// loop.
#pragma once

#include <cstdint>
#include <functional>

#include "server/cluster/requests/node_requests.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

struct LateReply {
  NodeRequests::Calls calls = {};
  int64_t answer_timeout_ms = 0;
  bool fenced = false;  // after the answers it waits for a CommitFences::Fence
  std::function<void(const NodeRequests::Calls&, Session&)> write_reply;
  // If set, the fence begins when this returns true. It may add calls.
  std::function<bool(NodeRequests::Calls&)> has_enough_answers = {};
  // If set, it answers in place of write_reply when the fence cannot be passed.
  std::function<void(Session&)> write_failure = {};
};

// Answers at once in a transaction, which cannot wait, and to a client that has killed itself.
void reply_late(CommandContext& context, LateReply late);

}  // namespace kvorum::server
