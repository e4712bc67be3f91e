#include "server/cluster/forwarding/sent_scripts.h"

#include <span>
#include <string>
#include <vector>

#include "base/long_work.h"
#include "server/engine/command/command_lookup.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/interfaces/script_interface.h"
#include "storage/disk/sized_bytes.h"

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

std::string_view SentScripts::body_for(std::string_view words, std::string& attachment) {
  forget_if_many();
  std::vector<std::string_view> all;
  if (!peer::take_words(words, all)) return {};
  const auto arguments = evalsha_in(commands_, std::span(all), /*transaction=*/false);
  if (arguments.empty()) return {};
  const auto script = scripts_.find_unlogged(arguments[1]);
  if (!script || !serials_.insert(script->serial).second) return {};
  storage::append_varint(script->flushes, attachment);
  return script->body;
}

void SentScripts::add_bodies(peer::Words& commands, std::string& attachment) {
  absl::flat_hash_set<uint64_t> sent;
  for (size_t index = 0; index < commands.size(); ++index) {
    const auto arguments = evalsha_in(commands_, std::span(commands[index]), /*transaction=*/true);
    if (arguments.empty()) continue;
    const auto script = scripts_.find_unlogged(arguments[1]);
    if (!script || !sent.insert(script->serial).second) continue;
    const bool writes = commands_.find(arguments[0])->flags & command_flag::kWrite;
    arguments[0] = writes ? "eval" : "eval_ro";
    arguments[1] = base::copy_of_long(script->body);
    if (attachment.empty()) storage::append_varint(script->flushes, attachment);
    storage::append_varint(index, attachment);
  }
}

bool bodies_are_flushed(const ScriptInterface& scripts, std::string_view attachment) {
  uint64_t flushes = 0;
  return storage::take_varint(attachment, flushes) && flushes < scripts.logged_flushes();
}

void remove_flushed_bodies(const CommandLookup& commands, const ScriptInterface& scripts,
                           std::string_view attachment, std::span<QueuedCommand> transaction) {
  using namespace command_flag;
  uint64_t flushes = 0, index = 0;
  if (!bodies_are_flushed(scripts, attachment) || !storage::take_varint(attachment, flushes))
    return;
  while (storage::take_varint(attachment, index) && index < transaction.size()) {
    QueuedCommand& each = transaction[index];
    if ((each.command->flags & (kScript | kScriptBySha | kScriptByName)) != kScript) continue;
    each.arguments[0] = (each.command->flags & kWrite) != 0 ? "evalsha" : "evalsha_ro";
    each.arguments[1] = scripts.sha_of(each.arguments[1]);
    each.command = commands.find(each.arguments[0]);
  }
}

}  // namespace kvorum::server
