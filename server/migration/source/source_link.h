// The leader's link to the source (source.h): loads the full copy if needed, logs the source's
// commands, and acknowledges the committed ones. While received data remains to be logged, the link
// survives a lost connection and redials. It ends with the leadership. Belongs to the loop.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/engine/log/log_fence.h"
#include "server/migration/source/copy_loader.h"
#include "server/migration/source/source_commands.h"
#include "server/migration/source/source_connection.h"
#include "server/migration/source/source_indexes.h"
#include "server/migration/source/source_options.h"
#include "server/migration/source/source_state.h"

namespace kvorum::server {

// A link's temporary files in the data directory.
inline constexpr std::array<std::string_view, 2> kSourceFiles = {"source-copy.part",
                                                                 "source-commands.part"};

class SourceLink final : public ChannelListener {
 public:
  struct Figures {
    bool follows = false;  // the copy is loaded, and commands come
    bool copies = false;
    bool logged_in = false;  // at any time
    bool stalled = false;    // data has arrived, but nothing was committed for seconds
    uint64_t copy_bytes = 0, copy_received_bytes = 0;  // copy_bytes 0: the size is unknown
    int64_t received_offset = 0, committed_offset = 0;
    int64_t silent_us = 0;
    bool out_of_memory = false;
  };

  // Dials. `descendant`: see SourcePosition. The references outlive this. REQUIRES: this node
  // leads, and `state` is the keyspace's.
  SourceLink(Node& node, SourceState state, std::string descendant, SwitchCheck& check,
             SkippedKeys& skipped);

  // False after a change of leader, or after records were undone.
  [[nodiscard]] bool is_current() const { return fence_.holds(); }
  // After a failure the link does nothing more.
  [[nodiscard]] const std::optional<SourceFailure>& failure() const { return failure_; }
  // Why the link has no connection; empty: it has one, or will have soon.
  [[nodiscard]] std::string trouble() const;
  [[nodiscard]] Figures figures() const;
  // The source's replication id; "?" until it has begun a copy.
  [[nodiscard]] const std::string& id() const;
  // All of a copy has arrived, and is not loaded yet.
  [[nodiscard]] bool has_whole_copy() const { return begun_ && copy_.has_value(); }
  // The commands after that copy are to come from another server. REQUIRES: has_whole_copy().
  void change_address(const std::string& address);

  void connected() override { connection_->connected(); }
  void received(std::string_view bytes) override;
  void closed(std::string_view reason) override;

  // REQUIRES, for both: no record is open. True: there is more to do at once.
  bool work();
  void tick();

 private:
  void fail(std::string text, SourceFailure::Kind kind);
  void lose_connection(SourceFailure why);
  void look_at_connection();
  [[nodiscard]] int64_t received_offset() const;
  [[nodiscard]] bool has_unlogged() const;
  [[nodiscard]] bool is_full() const;
  [[nodiscard]] int64_t stalled_us() const;
  [[nodiscard]] bool may_log() const;
  [[nodiscard]] bool out_of_memory() const;
  bool load_copy();
  void finish_copy();
  bool run_commands(TimeSlice& time);
  void seal_with_state();
  void acknowledge();

  Node& node_;
  SwitchCheck& check_;
  SkippedKeys& skipped_;
  const LogFence fence_;
  SourceState state_;
  std::optional<SourceConnection> connection_;
  std::string lost_;                  // why the last connection has ended, until one streams
  std::optional<int64_t> redial_us_;  // TurnClock::patience_us(), as the other times
  Backoff backoff_{.shortest_us = 50'000, .factor = 20, .longest_us = 1'000'000};
  // The first connection has reached the command stream, which starts after first_offset_ of id_.
  bool begun_ = false;
  int64_t first_offset_;
  std::string id_;
  bool logged_in_ = false, copies_ = false;
  uint64_t copy_bytes_ = 0, copy_received_bytes_ = 0, command_bytes_ = 0;
  std::optional<Spool> copy_;
  Spool input_;
  bool spills_ = false;  // input_ may use its file again, because the link has stalled
  std::optional<CopyLoader> loader_;
  std::optional<SourceSession> session_;
  std::optional<SourceIndexes> indexes_;
  std::optional<SourceOptions> options_;  // if the source may have modules
  std::optional<SourceCommands> commands_;
  bool commands_wait_ = false;  // commands_ holds input that it has not run yet
  // Records that are not committed yet, with the offsets that they reach.
  std::deque<std::pair<storage::Lsn, int64_t>> uncommitted_;
  int64_t committed_offset_ = 0;
  storage::Lsn seen_commit_{0};
  int64_t progress_us_;
  std::optional<int64_t> acknowledged_us_;
  std::optional<SourceFailure> failure_;
};

}  // namespace kvorum::server
