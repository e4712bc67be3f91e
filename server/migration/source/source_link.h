// One connection of the leader to the source, from the handshake on: takes its copy if there is
// none yet, logs its commands, and acknowledges what is committed. It lasts for one leadership at
// most. Belongs to the loop.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/migration/source/copy_loader.h"
#include "server/migration/source/source_commands.h"
#include "server/migration/source/source_state.h"
#include "server/migration/source/source_wire.h"

namespace kvorum::server {

inline constexpr Dialler::Slot kSourceSlot = 1;
// In the data directory, while a link lasts.
inline constexpr std::array<std::string_view, 2> kSourceFiles = {"source-copy.part",
                                                                 "source-commands.part"};

class SourceLink {
 public:
  struct Failure {
    std::string text;
    bool final = false;  // another attempt would end in the same way
  };
  struct Figures {
    bool follows = false;  // the copy is loaded, and commands come
    bool copies = false;
    uint64_t copy_bytes = 0, copy_received_bytes = 0;  // the first is 0 if the source has not said
    int64_t received_offset = 0, committed_offset = 0;
    int64_t silent_us = 0;
    bool out_of_memory = false;
  };

  // Dials. REQUIRES: this node leads, and `state` is the keyspace's.
  SourceLink(Node& node, SourceState state);
  SourceLink(const SourceLink&) = delete;
  SourceLink& operator=(const SourceLink&) = delete;
  ~SourceLink();

  // False after a change of leader, or if its records were taken back.
  [[nodiscard]] bool is_current() const;
  // After one it does nothing more.
  [[nodiscard]] const std::optional<Failure>& failure() const { return failure_; }
  [[nodiscard]] Figures figures() const;

  // --- See Dialler::Events.
  void connected();
  void received(std::string_view bytes);
  void closed(std::string_view reason);

  // REQUIRES, for both: no record is open. True: there is more to do at once.
  bool work();
  void tick();

 private:
  enum class Socket : uint8_t { kDialling, kOpen, kClosed };

  void fail(std::string text, bool final = false);
  [[nodiscard]] bool may_log() const;
  [[nodiscard]] bool out_of_memory() const;
  bool load_copy();
  void finish_copy();
  bool run_commands(TimeSlice& time);
  void seal_with_state();
  void acknowledge();
  void regulate_input();

  Node& node_;
  Dialler& dialler_;
  const storage::Term term_;
  const uint64_t undone_records_;
  SourceState state_;
  Socket socket_ = Socket::kDialling;
  bool input_paused_ = false;
  SourceWire wire_;
  std::optional<Spool> copy_;
  Spool input_;
  std::optional<CopyLoader> loader_;
  std::optional<SourceSession> session_;
  std::optional<SourceCommands> commands_;
  uint64_t copy_received_bytes_ = 0, command_bytes_ = 0;
  // Records that are not committed yet, with the offsets that they reach.
  std::deque<std::pair<storage::Lsn, int64_t>> uncommitted_;
  int64_t committed_offset_ = 0;
  int64_t heard_us_;  // TurnClock::patience_us(), as the next
  std::optional<int64_t> acknowledged_us_;
  std::optional<Failure> failure_;
};

}  // namespace kvorum::server
