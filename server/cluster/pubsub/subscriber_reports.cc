#include "server/cluster/pubsub/subscriber_reports.h"

#include <algorithm>

#include "base/long_work.h"

namespace kvorum::server {

namespace {

// A session that closes loses its subscriptions a moment before its withdrawals.
size_t minus(size_t subscribers, size_t withdrawn) {
  return subscribers - std::min(subscribers, withdrawn);
}

}  // namespace

SubscriberReports::SubscriberReports(const ClusterView& cluster, Host& host, const TurnClock& clock,
                                     PubSub& pubsub)
    : cluster_(cluster), host_(host), clock_(clock), pubsub_(pubsub) {
  pubsub.report_to(*this);
}

// --- This node's subscribers.

void SubscriberReports::Outgoing::note(Subscription kind, std::string_view name, size_t before,
                                       size_t now) {
  if (name.size() > peer::Subscribers::kMaxNameBytes) return;
  const auto row = changes.try_emplace({kind, std::string(name)}, Change{before, now}).first;
  row->second.now = now;
  if (row->second.reported == now) changes.erase(row);
}

peer::Subscribers SubscriberReports::Outgoing::take_report() {
  peer::Subscribers report;
  size_t bytes = 0;
  while (!changes.empty() && bytes < peer::kPartBytes &&
         report.counts.size() < peer::Subscribers::kMaxCounts) {
    auto row = changes.extract(changes.begin());
    auto& [kind, name] = row.key();
    bytes += name.size();
    report.counts.push_back({kind, std::move(name), static_cast<uint32_t>(row.mapped().now)});
  }
  return report;
}

void SubscriberReports::link_ready(storage::NodeId peer) {
  const bool has_reported = std::any_of(incoming_.begin(), incoming_.end(), [&](const auto& row) {
    return row.second.session->peer == peer;
  });
  if (!has_reported) with_subscribers_.erase(peer);
  Outgoing& outgoing = outgoing_[peer];
  base::LongLoop loop;
  for (const Subscription kind : kSubscriptionKinds) {
    for (const std::string_view name : pubsub_.names(kind)) {
      loop.step_over(name.size());
      outgoing.note(kind, name, 0, minus(pubsub_.subscribers(kind, name), withdrawn(kind, name)));
    }
  }
  update_reachable();
}

void SubscriberReports::link_lost(storage::NodeId peer) {
  outgoing_.erase(peer);
  update_reachable();
}

void SubscriberReports::changed(Subscription kind, std::string_view name, size_t before,
                                size_t now) {
  const size_t hidden = withdrawn(kind, name);
  for (auto& [peer, outgoing] : outgoing_)
    outgoing.note(kind, name, minus(before, hidden), minus(now, hidden));
}

void SubscriberReports::withdraw(const Session& session, Names names) {
  restore(session);
  count_withdrawn(names, 1);
  withdrawals_.try_emplace(session.id, &session, std::move(names));
  report_now();
}

void SubscriberReports::restore(const Session& session) {
  if (const auto row = withdrawals_.extract(session.id)) count_withdrawn(row.mapped().second, -1);
}

size_t SubscriberReports::withdrawn(Subscription kind, std::string_view name) const {
  if (withdrawn_.empty()) return 0;
  const auto row = withdrawn_.find({kind, std::string(name)});
  return row == withdrawn_.end() ? 0 : row->second;
}

void SubscriberReports::count_withdrawn(const Names& names, int change) {
  base::LongLoop loop;
  for (const auto& key : names) {
    const auto& [kind, name] = key;
    loop.step_over(name.size());
    const size_t all = pubsub_.subscribers(kind, name);
    const auto row = withdrawn_.try_emplace(key).first;
    const size_t before = minus(all, row->second);
    row->second += static_cast<size_t>(change);
    for (auto& [peer, outgoing] : outgoing_)
      outgoing.note(kind, name, before, minus(all, row->second));
    if (row->second == 0) withdrawn_.erase(row);
  }
}

void SubscriberReports::tick() {
  for (auto row = withdrawals_.begin(); row != withdrawals_.end();) {
    const Session& session = *(row++)->second.first;
    // Its command was refused after all.
    if (!session.reads.wait.has_value() || session.reads.wait->withdrawal_marker == 0)
      restore(session);
  }
  update_reachable();
}

void SubscriberReports::report_now() {
  if (send()) host_.dialler(LinkKind::kPeer).flush_now();
}

bool SubscriberReports::send() {
  const int64_t now_us = clock_.monotonic_us();
  bool sent = false;
  for (auto& [peer, outgoing] : outgoing_) {
    while (!outgoing.changes.empty() || (pubsub_.anyone() && now_us >= outgoing.due_us)) {
      PeerLink& link = *cluster_.ready_link(peer);
      // Reports leave half of the link to records and commands. One that is due takes any room, or
      // a link that is busy with records would never carry one.
      const bool half_full = link.queued_bytes() > PeerLink::kFullBytes / 2;
      if (link.full() || (half_full && now_us < outgoing.due_us)) break;
      link.send_bulk(outgoing.take_report());
      outgoing.due_us = now_us + kIntervalUs;
      sent = true;
      if (!outgoing.changes.empty()) base::keep_alive();
    }
  }
  return sent;
}

// --- Those of the other nodes.

void SubscriberReports::receive(const Session& from, const peer::Subscribers& report) {
  Incoming& incoming = incoming_[from.id];
  incoming.session = &from;
  incoming.heard_us = clock_.patience_us();
  for (const peer::Subscribers::Count& count : report.counts) {
    pubsub_.remote().set(incoming.source, count.kind, count.name, count.subscribers);
  }
  if (incoming.source.names > 0) {
    with_subscribers_.insert(from.peer);
  } else {
    with_subscribers_.erase(from.peer);
  }
  base::keep_alive();  // a heartbeat may wait behind hundreds of reports
  update_reachable();
}

void SubscriberReports::peer_session_closed(const Session& session) {
  const auto row = incoming_.find(session.id);
  if (row == incoming_.end()) return;
  pubsub_.remote().forget(row->second.source);
  incoming_.erase(row);
}

void SubscriberReports::update_reachable() {
  const int64_t now_us = clock_.patience_us();
  for (auto& [id, incoming] : incoming_) {
    const Session& session = *incoming.session;
    if (incoming.messages != session.activity.commands_processed) incoming.heard_us = now_us;
    incoming.messages = session.activity.commands_processed;
    const bool heard = now_us - incoming.heard_us < kSilenceUs;
    // A connection that was replaced is closing, and its successor reports the same subscribers.
    // Without our own link, what is published here does not reach them.
    incoming.source.reachable = heard && !session.closing() && outgoing_.contains(session.peer);
  }
}

}  // namespace kvorum::server
