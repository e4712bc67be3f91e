// One connection to the source (source.h): does the handshake, checks that a partial resync is
// possible, and separates the full copy (RDB) from the commands. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/engine/host/channel.h"
#include "server/engine/node.h"
#include "server/migration/source/source_history.h"
#include "server/migration/source/source_wire.h"

namespace kvorum::server {

inline constexpr Dialler::Slot kSourceSlot = 1;

struct SourceFailure {
  enum class Kind : uint8_t {
    kPassing,
    kNoRoom,    // the disk is too full for what the source sends
    kFinal,     // another attempt would end in the same way
    kSwitched,  // the source has become this cluster's replica, at the offset that was asked for
  };

  std::string text;
  Kind kind = Kind::kPassing;
};

class SourceConnection {
 public:
  // Dials, and asks for what follows `position`, or for a first copy. `allows_new_copy`: a server
  // that has replaced the source may give a new copy.
  SourceConnection(Node& node, ChannelListener& listener, const std::string& address,
                   SourcePosition position, bool allows_new_copy);

  // --- For the listener, which gets the events first.
  void connected();
  void closed(std::string_view reason);
  // Consumes bytes from the front of `bytes`, and returns them if they are part of the copy. Once
  // streams() is true it consumes nothing: the bytes are commands.
  std::string_view take(std::string_view& bytes);

  void tick();
  void pause_input(bool pause);
  // REQUIRES: streams().
  void acknowledge(int64_t offset);

  // After a failure the connection does nothing more.
  [[nodiscard]] const std::optional<SourceFailure>& failure() const { return failure_; }
  // A warning if the source's first answer is overdue; otherwise empty.
  [[nodiscard]] std::string doubt() const;
  [[nodiscard]] bool streams() const;
  [[nodiscard]] const SourceWire& wire() const { return wire_; }
  [[nodiscard]] bool input_paused() const { return input_paused_; }
  [[nodiscard]] int64_t silent_us() const { return node_.clock().patience_us() - heard_us_; }

 private:
  void fail(std::string text, SourceFailure::Kind kind = SourceFailure::Kind::kPassing);
  void judge_history();
  void judge_answer();
  [[nodiscard]] std::string_view advice_on_tls() const;

  Node& node_;
  Channel channel_;
  const SourcePosition position_;
  const bool allows_new_copy_;
  SourceWire wire_;
  bool open_ = false;
  bool takes_copy_;
  bool heard_ = false, input_paused_ = false;
  int64_t heard_us_;  // TurnClock::patience_us()
  std::optional<SourceFailure> failure_;
};

}  // namespace kvorum::server
