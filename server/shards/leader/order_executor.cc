#include "server/shards/leader/order_executor.h"

#include <utility>

#include "base/text.h"
#include "server/engine/session/session_token.h"
#include "server/shards/leader/user_exchange.h"

namespace kvorum::server {

using shard_link::Order;

bool is_shard_backup_path(std::string_view path) {
  constexpr size_t kMaxPathBytes = 4000;
  return path.starts_with('/') && path.size() <= kMaxPathBytes &&
         path.find('\0') == std::string_view::npos;
}

std::string shard_backup_directory(std::string_view path, const storage::ShardId& id) {
  return base::concat(path, path.ends_with('/') ? "" : "/", replication_id_of(id));
}

void OrderExecutor::take(Order order, Reply reply) {
  pending_.push_back({std::move(order), std::move(reply), parts_.context.task.clock.patience_us()});
}

void OrderExecutor::tick() {
  pending_.remove_if([this](const Pending& each) {
    if (each.result == nullptr || !each.result->has_value() || !parts_.keeper.settled())
      return false;
    if (each.logged != storage::Lsn{0} && !parts_.context.make_durable(each.logged)) return false;
    each.reply({each.order.number, each.result->value_or("")});
    return true;
  });
  for (Pending& each : pending_) {
    if (each.result != nullptr) continue;
    each.result = std::make_shared<std::optional<std::string>>();
    carry_out(each);
  }
}

void OrderExecutor::carry_out(Pending& pending) {
  const Order& order = pending.order;
  const Result& result = pending.result;
  const storage::ShardMap* const map = parts_.state.map();
  if (map == nullptr || map->deployment != order.deployment ||
      map->stage != storage::ShardStage::kServing) {
    *result = "it has left the deployment";
  } else if (order.kind == Order::Kind::kReport) {
    *result = "";
  } else if (order.kind == Order::Kind::kBackUp) {
    back_up(order.path, result);
  } else if (order.kind == Order::Kind::kAlign || order.kind == Order::Kind::kWelcome ||
             order.kind == Order::Kind::kAlignIndexes) {
    align(pending);
  } else if (!parts_.keeper.may_change()) {
    // It does not wait: the order could then take effect long after its command has failed.
    *result = "its leader cannot write its log";
  } else if (order.kind == Order::Kind::kStop) {
    parts_.keeper.change(
        [this](storage::ShardMap& next) { cancel_moves(parts_.context.now_s(), next); });
    *result = "";
  } else {
    *result = order.kind == Order::Kind::kMove ? queue_moves(order)
                                               : "its build does not know the command";
  }
}

absl::Status OrderExecutor::take_settings(const Order& order) const {
  OwnSettings& own = *parts_.context.settings;
  const bool only_indexes = order.kind == Order::Kind::kAlignIndexes;
  if (only_indexes ? order.indexes.empty() : order.settings.users.empty())
    return absl::FailedPreconditionError("the asked shard was removed");
  // The indexes come first: if their records fill the log, the next try finds them equal.
  absl::Status status = order.indexes.empty() ? absl::OkStatus() : own.take_indexes(order.indexes);
  if (only_indexes || absl::IsUnavailable(status)) return status;
  absl::Status of_others = own.take(
      order.settings, order.kind == Order::Kind::kWelcome ? OldLogins::kEnd : OldLogins::kStay);
  return of_others.ok() ? status : of_others;
}

void OrderExecutor::align(Pending& pending) const {
  const TaskContext& task = parts_.context.task;
  const bool welcomes = pending.order.kind == Order::Kind::kWelcome;
  absl::Status status = absl::UnavailableError("");
  if (parts_.keeper.may_change()) {
    const bool keeps_own =
        welcomes && (parts_.state.map()->drained || kept_slots(*parts_.state.map()).any());
    if (welcomes) parts_.keeper.change([](storage::ShardMap& next) { next.drained = false; });
    status = keeps_own ? absl::OkStatus() : take_settings(pending.order);
    // What a new shard had before it was added is no state of the deployment's users.
    if (welcomes && !keeps_own && !absl::IsUnavailable(status))
      forget_user_histories(parts_.context.task);
  }
  if (!absl::IsUnavailable(status)) {
    // A smaller cluster can still be added. The alarm tells of the options that it lacks.
    *pending.result = welcomes ? "" : std::string(status.message());
    pending.logged = task.log.last().lsn;
  } else if (task.clock.patience_us() - pending.came_us < 1000 * task.options.shard_timeout_ms) {
    pending.result = nullptr;  // a change of the membership's options takes several steps
  } else {
    *pending.result = "its leader cannot write its log";
  }
}

std::string OrderExecutor::queue_moves(const Order& order) {
  storage::ShardMap map = *parts_.state.map();
  for (const Order::Move& each : order.moves) {
    const std::optional<uint16_t> receiver = map.index_of(each.receiver);
    if (!receiver.has_value()) return "it does not know the receiver yet";
    if ((each.slots & ~map.slots_of(*receiver)).none()) continue;  // the order is repeated
    if (std::string why = queue_move(each.slots, *receiver, parts_.context.now_s(), map);
        !why.empty())
      return why;
    for (storage::Move& move : map.moves) move.insists |= move.slots == each.slots;
  }
  map.drained |= order.drains;
  parts_.keeper.change([&](storage::ShardMap& next) { next = map; });
  return {};
}

void OrderExecutor::back_up(const std::string& path, const Result& result) const {
  const auto done = [result](const absl::Status& status) {
    *result = std::string(status.message());
  };
  if (!is_shard_backup_path(path))
    return done(absl::InvalidArgumentError("it needs an absolute path"));
  const absl::Status begun = parts_.context.start_backup(
      shard_backup_directory(path, parts_.context.cluster.identity().incarnation), done);
  if (!begun.ok()) done(begun);
}

}  // namespace kvorum::server
