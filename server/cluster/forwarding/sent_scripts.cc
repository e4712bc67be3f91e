#include "server/cluster/forwarding/sent_scripts.h"

#include <span>
#include <string>
#include <vector>

#include "base/long_work.h"
#include "server/engine/node.h"
#include "server/engine/request_ids.h"
#include "server/engine/session/script_interface.h"

namespace kvorum::server {

namespace {

// The EVALSHA in the command, without a request id before it; empty: it is none.
template <class Word>
std::span<Word> evalsha_in(Node& node, std::span<Word> arguments, bool transaction) {
  const auto has = [&](uint64_t flag) {
    return (node.commands().find(arguments[0])->flags & flag) != 0;
  };
  if (!transaction && has(command_flag::kGivesRequestId)) arguments = arguments.subspan(kOnceWords);
  return has(command_flag::kScriptBySha) ? arguments : std::span<Word>();
}

}  // namespace

void SentScripts::limit() {
  constexpr size_t kMaxRemembered = 1024;
  if (serials_.size() > kMaxRemembered) serials_.clear();
}

std::string_view SentScripts::body_for(Node& node, std::string_view words) {
  limit();
  std::vector<std::string_view> all;
  if (!peer::take_words(words, all)) return {};
  const auto arguments = evalsha_in(node, std::span(all), /*transaction=*/false);
  if (arguments.empty()) return {};
  const auto script = node.scripts().find_cached(arguments[1]);
  return script && serials_.insert(script->serial).second ? script->body : std::string_view();
}

void SentScripts::add_bodies(Node& node, peer::Words& commands, bool transaction) {
  limit();
  absl::flat_hash_set<uint64_t> in_transaction;
  for (std::vector<std::string>& all : commands) {
    const auto arguments = evalsha_in(node, std::span(all), transaction);
    if (arguments.empty()) continue;
    const auto script = node.scripts().find_cached(arguments[1]);
    if (!script) continue;
    auto& sent = transaction && !script->logged ? in_transaction : serials_;
    if (!sent.insert(script->serial).second) continue;
    const bool writes = node.commands().find(arguments[0])->flags & command_flag::kWrite;
    arguments[0] = writes ? "eval" : "eval_ro";
    arguments[1] = base::copy_of_long(script->body);
  }
}

}  // namespace kvorum::server
