// The outgoing connection to one node of another cluster: dials, authenticates with the secret,
// redials, and keeps the reason for the last failure. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "resp/parser.h"
#include "server/cluster/links/secrets.h"
#include "server/engine/host/channel.h"
#include "server/links/proven_channel.h"

namespace kvorum::server {

class DialledAddress final : public ChannelListener {
 public:
  DialledAddress(const LinkSetting& setting, Dialler::Slot slot, std::string address);

  void tick();
  // Closes the connection. If a channel is open, Events::closed reports `reason`.
  void give_up(std::string_view reason);
  // Redials more often for a while: after a lost link, the remote node may become the leader.
  void hurry();

  void connected() override;
  void received(std::string_view bytes) override;
  void sent() override {
    if (channel_ != nullptr) channel_->flush();
  }
  void closed(std::string_view reason) override;

  [[nodiscard]] const std::string& address() const { return address_; }
  // Null unless the connection is open and authenticated.
  [[nodiscard]] const std::shared_ptr<ProvenChannel>& channel() const { return channel_; }
  // Why the last attempt to connect has failed; empty: no failure.
  [[nodiscard]] const std::string& trouble() const { return trouble_; }

 private:
  enum class Step : uint8_t { kIdle, kConnecting, kSaidHello, kProved, kOpen };

  void begin(Step step);
  void take(const resp::Reply& reply);
  void prove(std::string_view challenge);
  void check_answer(resp::Arguments unit);
  void open();
  void fail(std::string reason);
  void rest();

  const LinkSetting& setting_;
  Channel socket_;
  const std::string address_;
  Step step_ = Step::kIdle;
  std::string proof_;  // that was sent
  SecretChoice secret_;
  std::shared_ptr<ProvenChannel> channel_;
  std::string cluster_;  // of the node that has answered last; empty: not known
  std::string trouble_;
  // All times are TurnClock::patience_us().
  int64_t deadline_us_ = 0;  // of the step
  int64_t dial_at_us_ = 0;
  int64_t paused_until_us_ = 0;  // by LinkChannel::close
  int64_t hurries_until_us_ = 0;
  std::string logged_;  // the trouble that was logged last
  int64_t log_window_us_ = 0;
  int lines_in_window_ = 0;
};

}  // namespace kvorum::server
