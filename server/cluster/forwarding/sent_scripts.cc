#include "server/cluster/forwarding/sent_scripts.h"

#include <span>
#include <string>
#include <vector>

#include "base/long_work.h"
#include "server/engine/command/command_lookup.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/interfaces/script_interface.h"

namespace kvorum::server {

namespace {

// The EVALSHA in the command, without a request id before it; empty if it is another command.
template <class Word>
std::span<Word> evalsha_in(const CommandLookup& commands, std::span<Word> arguments,
                           bool transaction) {
  const auto has = [&](uint64_t flag) { return (commands.find(arguments[0])->flags & flag) != 0; };
  if (!transaction && has(command_flag::kGivesRequestId)) arguments = arguments.subspan(kOnceWords);
  return has(command_flag::kScriptBySha) ? arguments : std::span<Word>();
}

}  // namespace

void SentScripts::forget_if_many() {
  constexpr size_t kMaxRemembered = 1024;
  if (serials_.size() > kMaxRemembered) forget();
}

std::string_view SentScripts::body_for(std::string_view words) {
  forget_if_many();
  std::vector<std::string_view> all;
  if (!peer::take_words(words, all)) return {};
  const auto arguments = evalsha_in(commands_, std::span(all), /*transaction=*/false);
  if (arguments.empty()) return {};
  const auto script = scripts_.find_unlogged(arguments[1]);
  return script && serials_.insert(script->serial).second ? script->body : std::string_view();
}

void SentScripts::add_bodies(peer::Words& commands) {
  absl::flat_hash_set<uint64_t> sent;
  for (std::vector<std::string>& all : commands) {
    const auto arguments = evalsha_in(commands_, std::span(all), /*transaction=*/true);
    if (arguments.empty()) continue;
    const auto script = scripts_.find_unlogged(arguments[1]);
    if (!script || !sent.insert(script->serial).second) continue;
    const bool writes = commands_.find(arguments[0])->flags & command_flag::kWrite;
    arguments[0] = writes ? "eval" : "eval_ro";
    arguments[1] = base::copy_of_long(script->body);
  }
}

}  // namespace kvorum::server
