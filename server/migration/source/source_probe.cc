#include "server/migration/source/source_probe.h"

#include <initializer_list>
#include <utility>

#include "base/text.h"
#include "resp/request.h"
#include "server/engine/dispatch/sentinel_hello.h"
#include "server/migration/source/source_wire.h"

namespace kvorum::server {

SourceProbe::SourceProbe(TaskContext& task, Dialler::Slot slot, const std::string& address)
    : task_(task),
      slot_(slot),
      began_us_(task.clock.patience_us()),
      channel_(task.host, LinkKind::kMigration, slot, *this) {
  channel_.dial(address, {.max_depth = 2, .max_elements = 16, .max_bulk_bytes = 1 << 20});
}

void SourceProbe::connected() {
  const Options& options = task_.options;
  std::string commands;
  replies_due_ = write_login(options.master_user, options.master_auth, commands) ? 1 : 0;
  const auto ask = [&](std::initializer_list<std::string_view> words) {
    resp::append_request(commands, words);
    ++replies_due_;
  };
  if (slot_ != kSwitchProbeSlot) {
    ask({"INFO", "replication"});
  } else {
    ask({"TIME"});
    // Each Sentinel stays subscribed to this channel, also while the source's writers are paused.
    ask({"PUBSUB", "NUMSUB", kSentinelHelloChannel});
  }
  channel_.send(std::move(commands));
}

void SourceProbe::received(std::string_view bytes) {
  if (!channel_.read_replies(bytes, [this](auto& reply) { take(reply); }).empty())
    channel_.hang_up();
}

void SourceProbe::take(const resp::Reply& reply) {
  if (--replies_due_ == 0) channel_.hang_up();
  answers_.denied |= reply.type == resp::Reply::Type::kError && reply.text.starts_with("NOPERM");
  if (slot_ != kSwitchProbeSlot) answers_.replication_info = reply.text;
  if (reply.elements.size() != 2) return;
  if (replies_due_ == 0) {
    const int64_t count = reply.elements[1].integer;
    if (count >= 0) answers_.sentinels = static_cast<uint64_t>(count);
  } else if (const auto seconds = base::parse_integer<uint32_t>(reply.elements[0].text)) {
    answers_.time_of_day_us = int64_t{1'000'000} * *seconds +
                              base::parse_integer<uint32_t>(reply.elements[1].text).value_or(0);
    answers_.time_read_us = task_.clock.monotonic_us();
  }
}

bool SourceProbe::over() const {
  constexpr int64_t kPatienceUs = 3'000'000;
  return !channel_.active() || task_.clock.patience_us() - began_us_ > kPatienceUs;
}

}  // namespace kvorum::server
