#include "server/commands/scripting/script_cache.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/long_work.h"
#include "server/commands/scripting/sha1.h"
#include "server/commands/scripting/stored_scripts.h"
#include "server/commands/system_keys.h"

namespace kvorum::server {

namespace {

// Roughly the memory of a short compiled script, without its text.
constexpr size_t kBytesPerScript = 512;

}  // namespace

CachedScript* ScriptCache::use(const Index& index, std::string_view key) {
  const auto row = index.find(key);
  if (row == index.end()) return nullptr;
  scripts_.splice(scripts_.begin(), scripts_, row->second);
  return &scripts_.front();
}

absl::StatusOr<const CachedScript*> ScriptCache::add(std::string_view body, Source source) {
  follow_log();
  if (CachedScript* script = use(by_body_, body)) {
    script->only_loaded &= source == Source::kLoad;
    return script;
  }
  const absl::StatusOr<ScriptFlags> flags = flags_of_script(body);
  if (!flags.ok()) return flags.status();
  std::string sha = sha1_hex(body);
  if (const CachedScript* script = use(by_sha_, sha)) return script;  // a SHA-1 collision
  absl::StatusOr<LuaReference> function = compile(sha, body);
  if (!function.ok()) return function.status();

  // Compiled scripts must leave most of the interpreter's memory to the running one.
  const uint64_t limit = std::min(options_.script_cache_size, options_.script_memory_limit / 8);
  for (bytes_ += body.size() + kBytesPerScript; bytes_ > limit && !scripts_.empty();) {
    remove(std::prev(scripts_.end()));
    ++statistics_.evicted_scripts;
  }
  scripts_.push_front({std::move(sha), base::copy_of_long(body), ++newest_serial_, *flags,
                       *std::move(function), source == Source::kLoad});
  by_sha_[scripts_.front().sha] = by_body_[scripts_.front().body] = scripts_.begin();
  return &scripts_.front();
}

void ScriptCache::remove(Order::iterator script) {
  bytes_ -= script->body.size() + kBytesPerScript;
  by_sha_.erase(script->sha);
  by_body_.erase(script->body);
  scripts_.erase(script);
}

// A postponed command is prepared again at each tick. If its script takes seconds to fail, the node
// would do nothing else. So a failure is remembered for ten times as long as it took.
absl::StatusOr<LuaReference> ScriptCache::compile(const std::string& sha, std::string_view body) {
  const bool stored = find_logged(sha).has_value();
  const int64_t begin_us = host_.stopwatch_us();
  const auto failure = failures_.find(sha);
  if (!stored && failure != failures_.end() && begin_us < failure->second.until_us) {
    return failure->second.status;
  }
  if (machine_ == nullptr)
    machine_ = std::make_unique<ScriptMachine>(host_, options_, ScriptMachine::Kind::kScripts);
  absl::StatusOr<LuaReference> function =
      machine_->compile(body, {.stored = stored, .begin_us = begin_us - compiled_us_});
  const int64_t end_us = host_.stopwatch_us();
  compiled_us_ += end_us - begin_us;
  if (!function.ok()) failures_[sha] = {function.status(), end_us + 10 * (end_us - begin_us)};
  return function;
}

void ScriptCache::tick() {
  compiled_us_ = 0;
  if (failures_.empty()) return;
  const int64_t now_us = host_.stopwatch_us();
  std::erase_if(failures_, [now_us](const auto& row) { return row.second.until_us <= now_us; });
}

const CachedScript* ScriptCache::find(std::string_view sha) {
  if (sha.size() != kSha1Digits) return nullptr;
  follow_log();
  const CachedScript* script = use(by_sha_, sha);
  return script != nullptr ? script : use(by_sha_, base::lower(sha));
}

std::optional<std::string_view> ScriptCache::find_logged(std::string_view sha) const {
  if (sha.size() != kSha1Digits) return std::nullopt;
  return stored_script(keys_.keyspace(), base::lower(sha));
}

uint64_t ScriptCache::logged_flushes() const {
  const storage::Entry* entry =
      keys_.keyspace().find(storage::kSystemDatabase, storage::kScriptFlushesKey);
  if (entry == nullptr || entry->type() != storage::ValueType::kString) return 0;
  return base::parse_integer<uint64_t>(entry->string()).value_or(0);
}

void ScriptCache::flush() {
  clear();
  flushes_ = logged_flushes() + 1;
  delete_system_key(keys_, storage::kScriptsKey);
  set_system_key(keys_, storage::kScriptFlushesKey, std::to_string(flushes_));
}

// Assumes that the next flush in the log is the one being forwarded. If that is wrong, a script is
// cached for too long or has to be sent again; a wrong script never runs.
void ScriptCache::flush_ahead() {
  follow_log();
  clear();
  ++flushes_;
  ahead_until_us_ = clock_.patience_us() + 1000 * options_.write_timeout_ms;
}

void ScriptCache::follow_log() {
  const uint64_t logged = logged_flushes();
  if (logged > flushes_) clear();
  if (logged > flushes_ || clock_.patience_us() >= ahead_until_us_) flushes_ = logged;
  if (std::exchange(undone_records_, log_.undone_records()) == log_.undone_records()) return;
  for (auto next = scripts_.begin(); next != scripts_.end();) {
    const auto script = next++;
    if (script->only_loaded && !find_logged(script->sha).has_value()) remove(script);
  }
}

void ScriptCache::clear() {
  by_sha_.clear();
  by_body_.clear();
  scripts_.clear();
  bytes_ = 0;
  machine_.reset();
}

}  // namespace kvorum::server
