// The compiled scripts of one node, up to script-cache-size. Those of SCRIPT LOAD are also in the
// system database, and are compiled again when needed; those of EVAL are only here. A SHA-1 always
// means the same script, so a wrong script never runs, whatever is undone. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "base/text.h"
#include "server/commands/scripting/script_machine.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/keys/key_access.h"
#include "server/engine/options/options.h"
#include "server/engine/stats/statistics.h"

namespace kvorum::server {

struct CachedScript {
  std::string sha, body;
  uint64_t serial;
  ScriptFlags flags;
  LuaReference function;
  bool only_loaded = false;  // no EVAL has run it, so it goes if its SCRIPT LOAD is undone
};

// Pointers to scripts are valid until the next call that is not const.
class ScriptCache {
 public:
  ScriptCache(Host& host, const Options& options, const TurnClock& clock, const RecordLog& log,
              KeyAccess& keys, Statistics& statistics)
      : host_(host),
        options_(options),
        clock_(clock),
        log_(log),
        keys_(keys),
        statistics_(statistics) {}

  enum class Source : uint8_t { kEval, kLoad };
  // Compiles the script unless it is there.
  absl::StatusOr<const CachedScript*> add(std::string_view body, Source source = Source::kEval);
  // The scripts between two ticks share one time limit for compiling: a transaction may have many.
  void tick();
  // Null if it is not cached. The SHA-1 may be in upper case.
  const CachedScript* find(std::string_view sha);
  // The body of a script of SCRIPT LOAD.
  std::optional<std::string_view> find_logged(std::string_view sha) const;

  // SCRIPT FLUSH at the leader. Its record makes the other nodes empty their caches.
  void flush();
  // SCRIPT FLUSH at a follower. Empties the cache now instead of when that record arrives: by then
  // the client may have sent new scripts.
  void flush_ahead();
  // Empties the cache if such a record has arrived, and drops the scripts whose loading was undone.
  // add() and find() do that themselves.
  void follow_log();
  // How many SCRIPT FLUSHes the cache reflects, and how many the keyspace does.
  uint64_t flushes() const { return flushes_; }
  uint64_t logged_flushes() const;

  // Null until the first script is added.
  ScriptMachine* machine() const { return machine_.get(); }
  size_t size() const { return scripts_.size(); }
  size_t bytes() const { return bytes_; }

 private:
  using Order = std::list<CachedScript>;  // most recently used first
  using Index =
      absl::flat_hash_map<std::string_view, Order::iterator, base::TextHash, std::equal_to<>>;

  struct Failure {
    absl::Status status;
    int64_t until_us;  // by the stopwatch
  };

  absl::StatusOr<LuaReference> compile(const std::string& sha, std::string_view body);
  void remove(Order::iterator script);
  CachedScript* use(const Index& index, std::string_view key);
  void clear();

  Host& host_;
  const Options& options_;
  const TurnClock& clock_;
  const RecordLog& log_;
  KeyAccess& keys_;
  Statistics& statistics_;
  std::unique_ptr<ScriptMachine> machine_;
  Order scripts_;
  Index by_sha_, by_body_;
  size_t bytes_ = 0;
  int64_t compiled_us_ = 0;
  std::map<std::string, Failure> failures_;  // of compiling, by SHA-1
  uint64_t newest_serial_ = 0;
  uint64_t undone_records_ = 0;  // how many the cache reflects
  uint64_t flushes_ = 0;
  int64_t ahead_until_us_ = 0;  // a forwarded flush that is not in the log by then has failed
};

}  // namespace kvorum::server
