// An outgoing connection, which can be dialled again after it has ended. The links to peers,
// regions, a source and a target of MIGRATE add their own protocols to it. Belongs to the loop.
#pragma once

#include <absl/functional/function_ref.h>

#include <algorithm>

#include "base/check.h"
#include "resp/reply_reader.h"
#include "server/engine/host/host.h"

namespace kvorum::server {

class Channel {
 public:
  Channel(Host& host, LinkKind kind, Dialler::Slot slot, ChannelListener& listener)
      : dialler_(host.dialler(kind)), slot_(slot), listener_(listener) {}
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;
  ~Channel() { hang_up(); }

  // `limits` are for read_replies(). REQUIRES: no channel is active in this slot.
  void dial(const std::string& address, const resp::ReplyLimits& limits = {}) {
    CHECK(dialler_.channels_.listeners.emplace(slot_, &listener_).second) << "dialled twice";
    reader_ = resp::ReplyReader(limits);
    dialler_.dial(slot_, address);
  }
  // True from dial() until the connection has ended.
  [[nodiscard]] bool active() const {
    const auto found = dialler_.channels_.listeners.find(slot_);
    return found != dialler_.channels_.listeners.end() && found->second == &listener_;
  }
  // No event follows.
  void hang_up() {
    if (!active()) return;
    dialler_.channels_.listeners.erase(slot_);
    dialler_.hang_up(slot_);
  }

  // --- See Dialler.
  void send(std::string bytes) { dialler_.send(slot_, std::move(bytes)); }
  void send_shared(std::string head, const std::shared_ptr<const std::string>& body) {
    dialler_.send_shared(slot_, std::move(head), body);
  }
  [[nodiscard]] size_t unsent_bytes() const { return dialler_.unsent_bytes(slot_); }
  void pause_input(bool pause) { dialler_.pause_input(slot_, pause); }

  // Calls `take` with each reply that the received bytes complete, and stops if `take` hangs up.
  // Returns the parse error, or an empty string.
  [[nodiscard]] std::string read_replies(std::string_view bytes,
                                         absl::FunctionRef<void(const resp::Reply&)> take) {
    reader_.feed(bytes);
    for (resp::Reply reply; active();) {
      if (reader_.next(reply) != resp::ReplyReader::Result::kReply)
        return std::string(reader_.error());
      take(reply);
    }
    return {};
  }

 private:
  Dialler& dialler_;
  const Dialler::Slot slot_;
  ChannelListener& listener_;
  resp::ReplyReader reader_;
};

// The growing pauses between attempts to dial.
struct Backoff {
  int64_t next_us() { return last_us = std::clamp(factor * last_us, shortest_us, longest_us); }
  void reset() { last_us = 0; }

  const int64_t shortest_us, factor, longest_us;
  int64_t last_us = 0;
};

}  // namespace kvorum::server
