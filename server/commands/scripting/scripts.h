// The scripts and functions of one node. Belongs to the loop.
#pragma once

#include <memory>

#include "server/commands/scripting/libraries.h"
#include "server/commands/scripting/script_cache.h"
#include "server/commands/scripting/script_pace.h"
#include "server/commands/scripting/script_run.h"
#include "server/commands/scripting/sha1.h"
#include "server/engine/interfaces/script_interface.h"

namespace kvorum::server {

class Scripts final : public ScriptInterface {
 public:
  explicit Scripts(Node& node);
  static Scripts& of(Node& node);

  ScriptCache& cache() { return cache_; }
  Libraries& libraries() { return libraries_; }
  ScriptUsage& usage() { return usage_; }
  ScriptPace& pace() { return pace_; }
  // Null if there is none.
  ScriptRun* running() const;

  bool prepare(const Command& command, std::string_view script) override;
  bool knows(std::string_view sha) override { return cache_.find(sha) || cache_.find_logged(sha); }
  std::string sha_of(std::string_view body) const override { return sha1_hex(body); }
  void tick() override {
    pace_.tick();
    cache_.tick();
  }
  // Waiters come first, or a series of long scripts would starve them.
  bool delays_scripts() const override { return pace_.tick_due() || delays_waiters(); }
  bool delays_waiters() const override;
  std::optional<Cached> find_unlogged(std::string_view sha) override;
  uint64_t logged_flushes() const override { return cache_.logged_flushes(); }
  void flush_forwarded() override { cache_.flush_ahead(); }
  FixedRefusal busy_error() const override;
  void kill() override;

 private:
  Node& node_;
  ScriptUsage usage_;
  ScriptPace pace_;
  ScriptCache cache_;
  Libraries libraries_;
};

// For NodeParts.
std::unique_ptr<ScriptInterface> make_scripts(Node& node);

}  // namespace kvorum::server
