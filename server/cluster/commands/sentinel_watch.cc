#include "server/cluster/commands/sentinel_watch.h"

#include <utility>

#include "base/text.h"
#include "server/cluster/commands/follower_view.h"
#include "server/cluster/commands/shown_members.h"
#include "server/cluster/core/cluster.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/node.h"
#include "server/engine/options/tls_options.h"
#include "server/engine/replies/pubsub.h"

namespace kvorum::server {

using storage::NodeId;

namespace {

// While the leader stays the same.
constexpr int64_t kSentinelLookIntervalUs = 10'000;

std::string host_and_port_words(std::string_view address) {
  const HostAndPort parts = address_of(address);
  return base::concat(parts.host, " ", parts.port);
}

}  // namespace

void SentinelWatch::look() {
  const int64_t now_us = node_.clock().monotonic_us();
  if (!cluster_.started() || (cluster_.leader() == believed_leader_ && now_us < next_look_us_)) {
    return;
  }
  believed_leader_ = cluster_.leader();
  next_look_us_ = now_us + kSentinelLookIntervalUs;
  if (!out_of_touch_us_.has_value() || cluster_.outage()) out_of_touch_us_ = now_us;
  if (promotion_ == Promotion::kAsked && cluster_.leads()) promotion_ = Promotion::kDone;
  const bool announce = has_named_master();  // the members that a node starts with are no news
  node_.migration_status().follows_source() ? look_at_source() : look_at_leader();
  look_at_members(announce);
  send_due_events();
  look_at_outage();
}

std::string_view SentinelWatch::source_for_clients() const {
  if (!node_.migration_status().follows_source() || writable_source_.empty() ||
      !out_of_touch_us_.has_value() || cluster_.removed() || cluster_.outage()) {
    return {};
  }
  // The others may have switched while this node was stopped or cut off.
  if (!cluster_of(node_).read_index().has_writes_until(*out_of_touch_us_)) return {};
  return writable_source_;
}

void SentinelWatch::note_asked_at(const HostAndPort& local) {
  const bool loopback = local.host.starts_with("127.") || local.host == "::1";
  if (loopback && !asked_at_.empty()) return;  // the other address serves more clients
  asked_at_ = join_address(local.host, std::to_string(local.port)).value_or(asked_at_);
}

std::string SentinelWatch::standalone_address() const {
  if (!asked_at_.empty()) return asked_at_;
  return base::concat("127.0.0.1:", main_port(node_.options().values()));
}

int64_t SentinelWatch::down_for_us(NodeId member) const {
  const auto row = members_.find(member);
  const int64_t now_us = node_.clock().monotonic_us();
  return row == members_.end() ? 0 : now_us - row->second.down_since_us.value_or(now_us);
}

// Libraries ask for the master only when a connection breaks, so they would stay with a node that
// is cut off. Other programs expect to keep their connection, hence only with the option.
void SentinelWatch::look_at_outage() {
  const bool began = cluster_.outage() && !outage_;
  outage_ = cluster_.outage();
  had_outage_ |= outage_;
  if (began && cluster_.voters() > 1 && !node_.options().values().sentinel_name.empty()) {
    node_.dismiss_clients();
  }
}

void SentinelWatch::look_at_leader() {
  const NodeId leader = leader_for_clients(cluster_);
  if (master_ != NodeId{0} && !member_is_up(node_, master_)) master_failed_ = true;
  if (leader == NodeId{0}) return note_no_master();
  const bool switched = followed_source_;
  std::string address = cluster_.leader_address();
  // Empty at a leader that is removing itself, and at a standalone node until it gets an address.
  if (address.empty() && leader == master_) address = master_address_;
  if (address.empty() && switched) address = standalone_address();
  const bool same = leader == master_ && (address == master_address_ || master_address_.empty());
  note_master(leader, address, same && !switched);
  followed_source_ = false;
}

void SentinelWatch::look_at_source() {
  followed_source_ = true;
  const std::string address(source_for_clients());
  if (address.empty()) {
    master_failed_ |= master_is_source_;
    return note_no_master();
  }
  if (master_ != NodeId{0} && master_address_.empty()) master_address_ = standalone_address();
  note_master(NodeId{0}, address, master_is_source_ && address == master_address_);
}

void SentinelWatch::note_no_master() {
  if (has_named_master() && !std::exchange(master_down_, true)) publish_about_master("+sdown");
}

// `member`: 0 for the source.
void SentinelWatch::note_master(NodeId member, const std::string& address, bool same) {
  const bool first = !has_named_master();
  const bool was_source = std::exchange(master_is_source_, member == NodeId{0});
  const std::string before = std::exchange(master_address_, address);
  const bool was_down = std::exchange(master_down_, false);
  const bool failed = std::exchange(master_failed_, false) || first;
  master_ = member;
  if (same) {
    if (was_down) publish_about_master("-sdown");
    return;
  }
  // A node's first leader is no news, unless there was an outage or a source: clients that have
  // subscribed meanwhile may remember any master.
  if (first && !had_outage_ && (master_is_source_ || !followed_source_)) return;
  // After a failure, clients are waiting for an answer, and get that first: ioredis closes for
  // good if the event reaches it while it asks for the master.
  publish("+switch-master",
          base::concat(sentinel_name(node_.options().values()), " ",
                       host_and_port_words(before.empty() ? address : before), " ",
                       host_and_port_words(address)),
          failed ? cluster_.election_timeout_us() : 0);
  if (was_source) publish_about_replica("+slave", before);  // for node-redis
}

void SentinelWatch::publish_about_master(std::string_view event) {
  publish(event, base::concat("master ", sentinel_name(node_.options().values()), " ",
                              host_and_port_words(master_address_)));
}

// node-redis asks again after these events, and has no use for +switch-master.
void SentinelWatch::look_at_members(bool announce) {
  const replication::Membership& membership = cluster_.membership();
  std::erase_if(members_, [&](const auto& row) { return membership.find(row.first) == nullptr; });
  for (const replication::Member& member : membership.members) {
    Seen& seen = members_[member.id];
    const bool is_master = member.id == master_;
    const bool is_new = std::exchange(seen.was_master, is_master) || seen.address != member.address;
    const bool down = !member_is_up(node_, member.id);
    const bool changed = down != seen.down_since_us.has_value();
    if (is_new) seen.address = member.address;
    if (changed) {
      seen.down_since_us = down ? std::optional(node_.clock().monotonic_us()) : std::nullopt;
      if (down && promotion_ == Promotion::kDone) promotion_ = Promotion::kNone;
    }
    if (is_master || !announce || cluster_.is_witness(member.id)) continue;
    if (is_new) {
      publish_about_replica("+slave",
                            member.address.empty() ? standalone_address() : member.address);
    }
    if (is_new ? down : changed) publish_about_replica(down ? "+sdown" : "-sdown", member.address);
  }
}

void SentinelWatch::publish_about_replica(std::string_view event, std::string_view address) {
  publish(event, base::concat("slave ", address, " ", host_and_port_words(address), " @ ",
                              sentinel_name(node_.options().values()), " ",
                              host_and_port_words(master_address_)));
}

void SentinelWatch::publish(std::string_view event, std::string message, int64_t delay_us) {
  const Options& options = node_.options().values();
  if (master_address_.empty() || sentinel_name(options).empty()) return;
  if (!has_a_name(options.command_names, "sentinel")) return;
  const int64_t now_us = node_.clock().monotonic_us();
  events_.push_back({event, std::move(message), now_us, now_us + delay_us});
}

// Each node tells what it sees itself, so nothing goes to the others.
void SentinelWatch::send_due_events() {
  while (!events_.empty() && events_.front().due_us <= node_.clock().monotonic_us()) {
    const Event& event = events_.front();
    node_.pubsub().send_here(event.channel, event.message, {}, event.happened_us);
    events_.pop_front();
  }
}

}  // namespace kvorum::server
