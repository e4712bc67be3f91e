#include "server/cluster/sent_scripts.h"

#include <span>
#include <string>

#include "base/long_work.h"
#include "server/engine/node.h"
#include "server/engine/request_ids.h"
#include "server/engine/script_interface.h"

namespace kvorum::server {

void SentScripts::add_bodies(Node& node, peer::Forward& forward) {
  constexpr size_t kMaxRemembered = 1024;
  if (serials_.size() > kMaxRemembered) serials_.clear();
  absl::flat_hash_set<uint64_t> in_transaction;
  for (std::span<std::string> arguments : forward.commands) {
    if (!forward.transaction &&
        (node.dispatch().find(arguments[0])->flags & command_flag::kGivesRequestId)) {
      arguments = arguments.subspan(kOnceWords);
    }
    const uint64_t flags = node.dispatch().find(arguments[0])->flags;
    if (!(flags & command_flag::kScriptBySha)) continue;
    const auto script = node.scripts().find_cached(arguments[1]);
    if (!script) continue;
    auto& sent = forward.transaction && !script->logged ? in_transaction : serials_;
    if (!sent.insert(script->serial).second) continue;
    arguments[0] = flags & command_flag::kWrite ? "eval" : "eval_ro";
    arguments[1] = base::copy_of_long(script->body);
  }
}

}  // namespace kvorum::server
