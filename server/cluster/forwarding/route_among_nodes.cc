#include "server/cluster/forwarding/route_among_nodes.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>

#include "server/cluster/core/cluster_of.h"
#include "server/cluster/pubsub/subscriber_reports.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/dispatch/other_nodes.h"
#include "server/engine/node.h"
#include "server/engine/replies/sentinel_channels.h"

namespace kvorum::server {

namespace {

using namespace command_flag;

void forget_answer(Session& session) {
  session.reads.wait.reset();
  session.reads.indexed_inputs = 0;
}

// A new leader delivers the messages in its predecessor's records when it is settled. One answer
// serves all commands of a pipeline that had arrived before it was asked for.
bool is_confirmed_leader(Node& node, Session& session) {
  Cluster& cluster = cluster_of(node);
  ReadState& reads = session.reads;
  const uint64_t inputs = session.connection.inputs;
  const bool is_settled = cluster.replica().settled();
  if (is_settled && inputs != 0 && reads.confirmed_inputs == inputs) return true;
  const bool begins_to_wait = !reads.wait.has_value();
  const int64_t came_us = node.clock().monotonic_us() - read_waited_us(node, session);
  if (begins_to_wait) reads.wait->inputs = inputs;
  if (is_settled && cluster.replica().reads_until_us() >= came_us) {
    reads.confirmed_inputs = reads.wait->inputs;
    return true;
  }
  // Only once: each answer wakes the session, so further rounds would multiply.
  if (begins_to_wait) cluster.driver().confirm_leadership(came_us);
  return false;
}

// `with_messages`: and this node has delivered all that was published before that answer.
bool has_leaders_answer(Node& node, Session& session, bool with_messages) {
  Cluster& cluster = cluster_of(node);
  ReadIndex& index = cluster.read_index();
  // A node whose disk has been full since its start cannot ask.
  if (!index.started()) return cluster.ready_link(cluster.leader()) != nullptr;
  if (index.has_answer(session) && session.reads.indexed_term != cluster.term())
    forget_answer(session);
  // Keyspace events are made from the records.
  const bool needs_records = with_messages && node.publications().wants_events();
  if (!(needs_records ? index.ready(session) : index.has_answer(session))) {
    read_waited_us(node, session);
    index.ask(session);
    return false;
  }
  return !with_messages ||
         cluster.message_receiver().has_delivered(cluster.leader(), session.reads.indexed_message);
}

Route route_in_touch(Node& node, Session& session, bool with_messages) {
  Cluster& cluster = cluster_of(node);
  if (cluster.outage() || cluster.removed()) return Route::kLeaderless;
  if (cluster.leads() ? is_confirmed_leader(node, session)
                      : has_leaders_answer(node, session, with_messages)) {
    return Route::kHere;
  }
  return has_waited_too_long(node, session) ? Route::kLeaderless : Route::kLater;
}

// The subscriptions that the command ends, but for those of Sentinel's channels.
template <class Arguments>
void add_ended(const Session& session, const Command& command, const Arguments& arguments,
               SubscriberReports::Names& ended) {
  if (command.kind != Kind::kSubscription || adds_subscriptions(command)) return;
  constexpr std::string_view kCommands[] = {"unsubscribe", "punsubscribe", "sunsubscribe"};
  for (const Subscription kind : kSubscriptionKinds) {
    if (changes_subscriptions(command) && command.name != kCommands[static_cast<size_t>(kind)])
      continue;
    const Subscriptions::Names& subscribed = session.subscriptions.of(kind);
    const auto add = [&](std::string_view name) {
      if (subscribed.contains(std::string(name)) && !is_sentinel_channel(name))
        ended.emplace(kind, name);
    };
    if (arguments.size() == 1) std::ranges::for_each(subscribed, add);
    std::ranges::for_each(arguments | std::views::drop(1), add);
  }
}

SubscriberReports::Names ended_subscriptions(const Session& session, const Command& command,
                                             resp::Arguments arguments) {
  SubscriberReports::Names ended;
  add_ended(session, command, arguments, ended);
  if (command.flags & kExec) {
    for (const QueuedCommand& each : session.multi.queued)
      add_ended(session, *each.command, each.arguments, ended);
  }
  return ended;
}

// A message must arrive if its PUBLISH has counted the subscriber. So a follower first withdraws
// the counts, and then delivers all that the leader had published when it learned of that.
Route route_of_unsubscribing(Node& node, Session& session, const Command& command,
                             resp::Arguments arguments) {
  Cluster& cluster = cluster_of(node);
  std::optional<ReadWait>& wait = session.reads.wait;
  if (!wait.has_value() || wait->withdrawal_marker == 0) {
    SubscriberReports::Names ended = ended_subscriptions(session, command, arguments);
    if (ended.empty()) return Route::kHere;
    if (cluster.leads()) return cluster.replica().settled() ? Route::kHere : Route::kLater;
    if (cluster.outage() || cluster.removed()) return Route::kLeaderless;
    cluster.subscriber_reports().withdraw(session, std::move(ended));
    forget_answer(session);
    read_waited_us(node, session);
    cluster.message_sender().add_marker();
    wait->withdrawal_marker = cluster.message_sender().newest_marker();
  }
  if (cluster.leads() || cluster.outage() || cluster.removed() ||
      cluster.message_sender().is_confirmed_by(cluster.leader(), wait->withdrawal_marker)) {
    return route_in_touch(node, session, /*with_messages=*/true);
  }
  return has_waited_too_long(node, session) ? Route::kLeaderless : Route::kLater;
}

Route route_of_subscriptions(Node& node, Session& session, const Command& command,
                             resp::Arguments arguments) {
  Route route = route_of_unsubscribing(node, session, command, arguments);
  if (route == Route::kLater) return route;
  // Unsubscribing works without a leader too.
  const bool needs_leader = subscribes_to_other_nodes(session, command, arguments) ||
                            counts_at_other_nodes(node, session, command) ||
                            acts_at_other_nodes(node, session, command, arguments);
  route = needs_leader ? route_in_touch(node, session, /*with_messages=*/true) : Route::kHere;
  if (route == Route::kHere) cluster_of(node).subscriber_reports().restore(session);
  return route;
}

}  // namespace

Route route_among_nodes(Node& node, Session& session, const Command& command,
                        resp::Arguments arguments) {
  if (session.multi.open && (!runs_inside_multi(command) || session.multi.broken))
    return Route::kHere;  // only queued, or discarded
  Cluster& cluster = cluster_of(node);
  // A leader that runs a long script answers nothing, but nothing changes either.
  if (cluster.only_voter() || cluster.busy_nodes().leader_is_busy()) return Route::kHere;
  const bool of_subscriptions = has_kind(session, command, Kind::kSubscription);
  // A follower forwards a count.
  if (!of_subscriptions && !acts_at_other_nodes(node, session, command, arguments) &&
      !(cluster.leads() && counts_at_other_nodes(node, session, command))) {
    return Route::kHere;
  }
  if (session.forwarding.commands != 0) {
    session.reads.indexed_inputs = 0;  // they may publish after that index
    return Route::kLater;
  }
  return of_subscriptions ? route_of_subscriptions(node, session, command, arguments)
                          : route_in_touch(node, session, /*with_messages=*/false);
}

}  // namespace kvorum::server
