// Brings along the source's options of search and Bloom filters. A source does not replicate them,
// so an extra connection asks for them every few seconds. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "server/engine/host/channel.h"
#include "server/engine/node.h"
#include "server/engine/options/settings.h"

namespace kvorum::server {

// True for Valkey and from Redis 7.2 on: a copy without indexes need not show a loaded module.
[[nodiscard]] bool may_have_unseen_modules(std::string_view server);

class SourceOptions final : public ChannelListener {
 public:
  explicit SourceOptions(Node& node);

  // Asks when it is due, and logs the options that have changed. True once the first attempt is
  // over. REQUIRES: this node may write, and no record is open.
  bool poll(const std::string& address);

  void connected() override;
  void received(std::string_view bytes) override;
  void closed(std::string_view /*reason*/) override {}

 private:
  enum class Question : uint8_t { kLogin, kModules, kSearchOptions, kBloomOptions };

  void take(const resp::Reply& reply);
  void ask_for_options(std::string_view modules);
  void take_values(const resp::Reply& list);
  void take_answer(Question question, const resp::Reply& reply);
  void follow_answers();

  Node& node_;
  Channel channel_;
  bool asking_ = false, has_tried_ = false, has_warned_ = false;
  int64_t due_us_ = 0;  // TurnClock::patience_us(): of the next attempt, or the end of this one
  // Of this attempt.
  std::deque<Question> unanswered_;
  bool has_modules_ = false;
  SettingValues values_;  // by Redis 8's names
  std::string search_error_, bloom_error_;
};

}  // namespace kvorum::server
