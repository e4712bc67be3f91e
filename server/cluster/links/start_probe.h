// Finds out which process runs at an address, without greeting it as a peer. A HELLO from a copy of
// a data directory would displace its original. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "resp/parser.h"
#include "server/engine/host/channel.h"
#include "storage/log/identity.h"

namespace kvorum::server {

class StartProbe final : public ChannelListener {
 public:
  struct Found {
    uint64_t start = 0;  // its Hello::start; 0: no node of this cluster, or of a copy, has answered
    bool has_leader = false;
  };
  using Answer = std::shared_ptr<std::optional<Found>>;  // empty until it has come

  StartProbe(Host& host, const storage::Identity& own) : host_(host), own_(own) {}

  [[nodiscard]] Answer ask(std::string address);
  void tick();

  // At the asked node: the reply, if this HELLO is such a question.
  [[nodiscard]] static std::optional<int64_t> reply_to(resp::Arguments hello,
                                                       const storage::Identity& own, Found self);

 private:
  struct Question {
    std::string address;
    Answer answer;
  };

  void connected() override;
  void received(std::string_view bytes) override;
  void closed(std::string_view /*reason*/) override { finish({}); }
  void finish(Found found);

  Host& host_;
  const storage::Identity& own_;
  std::optional<Channel> channel_;  // in the slot of this node's id, which no link has
  std::deque<Question> questions_;  // the first is being asked, if the channel is active
  int64_t deadline_us_ = 0;
};

}  // namespace kvorum::server
