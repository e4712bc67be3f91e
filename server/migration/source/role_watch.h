// Asks the source each second whether it takes writes, so that SENTINEL sends clients there only
// while it does. Every node asks for itself, as Sentinels do. The connection stays open, so that
// the source's death is noticed at once: node-redis hangs if it is sent to a dead master. Belongs
// to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/engine/host/channel.h"
#include "server/engine/node.h"

namespace kvorum::server {

class RoleWatch final : public ChannelListener {
 public:
  explicit RoleWatch(Node& node) : node_(node) {}

  // `address`: the source's; empty: there is none to watch.
  void tick(std::string_view address);

  void connected() override;
  void received(std::string_view bytes) override;
  void closed(std::string_view reason) override;

 private:
  enum class Awaited : uint8_t { kNothing, kConnection, kLogin, kInfo, kMinReplicas };

  void dial();
  void ask_for_info();
  void await(Awaited what);
  void take(const resp::Reply& reply);
  void take_info(const resp::Reply& reply);
  void take_min_replicas(const resp::Reply& reply);
  void hang_up(int64_t pause_us);
  void report(bool takes_writes);

  Node& node_;
  std::string address_;
  std::optional<Channel> channel_;
  Awaited awaited_ = Awaited::kNothing;
  // TurnClock::patience_us(): when the awaited answer is overdue, or else when to ask next.
  int64_t due_us_ = 0;
  int64_t dialled_us_ = 0;       // by the same clock
  int64_t good_replicas_ = 0;    // in the last INFO
  bool config_refused_ = false;  // on this connection
};

}  // namespace kvorum::server
