#include "server/migration/source/role_watch.h"

#include <utility>

#include "base/text.h"
#include "resp/request.h"
#include "server/cluster/commands/sentinel_watch.h"
#include "server/migration/source/source_history.h"
#include "server/migration/source/source_probe.h"
#include "server/migration/source/source_wire.h"

namespace kvorum::server {

namespace {

constexpr int64_t kRoleIntervalUs = 1'000'000;

}  // namespace

void RoleWatch::tick(std::string_view address) {
  if (address != address_) {
    address_ = address;
    hang_up(/*pause_us=*/0);
  }
  if (address_.empty() || node_.clock().patience_us() < due_us_) return;
  if (awaited_ != Awaited::kNothing) return hang_up(kRoleIntervalUs);
  channel_.has_value() && channel_->active() ? ask_for_info() : dial();
}

void RoleWatch::dial() {
  dialled_us_ = node_.clock().patience_us();
  config_refused_ = false;
  await(Awaited::kConnection);
  channel_.emplace(node_.host(), LinkKind::kMigration, kRoleWatchSlot, *this);
  channel_->dial(address_, {.max_depth = 2, .max_elements = 16, .max_bulk_bytes = 1 << 20});
}

void RoleWatch::connected() {
  const Options& options = node_.options().values();
  std::string login;
  if (!write_login(options.master_user, options.master_auth, login)) return ask_for_info();
  await(Awaited::kLogin);
  channel_->send(std::move(login));
}

void RoleWatch::received(std::string_view bytes) {
  if (!channel_->read_replies(bytes, [this](const resp::Reply& reply) { take(reply); }).empty()) {
    hang_up(kRoleIntervalUs);
  }
}

// A healthy source closes connections too, at CLIENT KILL. So one that has lasted is replaced at
// once.
void RoleWatch::closed(std::string_view /*reason*/) {
  awaited_ = Awaited::kNothing;
  due_us_ = dialled_us_ + kRoleIntervalUs;
  report(/*takes_writes=*/false);
}

void RoleWatch::ask_for_info() {
  std::string command;
  resp::append_request(command, {"INFO", "replication"});
  await(Awaited::kInfo);
  channel_->send(std::move(command));
}

void RoleWatch::await(Awaited what) {
  constexpr int64_t kPatienceUs = 3'000'000;
  awaited_ = what;
  due_us_ =
      node_.clock().patience_us() + (what == Awaited::kNothing ? kRoleIntervalUs : kPatienceUs);
}

void RoleWatch::take(const resp::Reply& reply) {
  switch (awaited_) {
    case Awaited::kLogin:  // if it has failed and is needed, INFO fails too
      return ask_for_info();
    case Awaited::kInfo:
      return take_info(reply);
    case Awaited::kMinReplicas:
      return take_min_replicas(reply);
    case Awaited::kNothing:
    case Awaited::kConnection:
      return hang_up(kRoleIntervalUs);
  }
}

void RoleWatch::take_info(const resp::Reply& reply) {
  // Each denial is a line in the source's ACL LOG.
  constexpr int64_t kAfterDenialUs = 60'000'000;
  if (reply.type == resp::Reply::Type::kError) {
    return hang_up(reply.text.starts_with("NOPERM") ? kAfterDenialUs : kRoleIntervalUs);
  }
  const bool is_master = shows_master_role(reply.text);
  const std::optional<int64_t> good = good_replicas_in(reply.text);
  good_replicas_ = good.value_or(0);
  if (!is_master || !good.has_value() || config_refused_) {
    await(Awaited::kNothing);
    return report(is_master && (!good.has_value() || *good > 0));
  }
  // INFO shows that the source needs replicas, but not how many.
  std::string command;
  resp::append_request(command, {"CONFIG", "GET", "min-replicas-to-write"});
  await(Awaited::kMinReplicas);
  channel_->send(std::move(command));
}

void RoleWatch::take_min_replicas(const resp::Reply& reply) {
  config_refused_ = reply.elements.size() != 2;
  const int64_t needed =
      config_refused_ ? 1 : base::parse_integer<int64_t>(reply.elements[1].text).value_or(1);
  await(Awaited::kNothing);
  report(good_replicas_ >= needed);
}

void RoleWatch::hang_up(int64_t pause_us) {
  if (channel_.has_value()) channel_->hang_up();
  awaited_ = Awaited::kNothing;
  due_us_ = node_.clock().patience_us() + pause_us;
  report(/*takes_writes=*/false);
}

void RoleWatch::report(bool takes_writes) {
  sentinel_watch_of(node_).set_writable_source(takes_writes ? address_ : std::string());
}

}  // namespace kvorum::server
