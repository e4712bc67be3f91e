#include "server/migration/source/source.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/core/cluster.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/keys/source_option.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/stats/info_lines.h"
#include "server/migration/source/search_obstacles.h"
#include "server/migration/source/source_history.h"
#include "storage/keyspace/source_key.h"
#include "storage/log/segment.h"

namespace kvorum::server {

namespace {

constexpr std::string_view kMoveWaitsForRoom =
    "the disk is full: the move waits until there is room";

std::string comparable_address(std::string_view address) {
  std::string text = base::lower(address);
  if (!text.starts_with("localhost:")) return text;
  return base::concat("127.0.0.1", address.substr(address.find(':')));
}

}  // namespace

void Source::keyspace_changed() {
  const std::string_view stored = system_string(node_.keyspace(), storage::kSourceKey);
  if (stored == stored_) return;
  stored_ = stored;
  state_ = parse_source_state(stored_);
  node_.migration_status().source = state_.has_value() ? state_->phase : SourcePhase::kNone;
}

SourceLink* Source::link() {
  if (link_.has_value() && !link_->is_current()) drop_link();
  return link_.has_value() ? &*link_ : nullptr;
}

// --- Beginning and ending.

std::optional<storage::NodeId> Source::member_at(std::string_view address) const {
  for (const replication::Member& member : cluster_of(node_).replica().membership().members) {
    if (comparable_address(member.address) == comparable_address(address)) return member.id;
  }
  return std::nullopt;
}

std::string Source::obstacle(std::string_view address) const {
  if (member_at(address).has_value()) return std::string(kSourceIsMember);
  if (node_.migration_status().follows_source()) return {};
  if (node_.region_status().active) return "a region cannot follow a source";
  if (node_.shard_status().has_map) return "a shard cannot follow a source";
  const uint64_t keys = node_.keyspace().keys_of_clients();
  if (keys == 0 && !node_.keyspace().has_functions()) return {};
  // After a switch, this may be the only copy of the writes since.
  const bool has_switched = state_.has_value() && state_->id != "?";
  return base::concat(
      "only a cluster without keys and functions can follow a source, and this has ", keys,
      keys == 0 ? " keys, but functions" : " keys",
      has_switched ? ". To return to the old server with them, writes must be paused: see "
                     "docs/migrate/migrating.md, Go back"
                   : ": if they are not needed, send FLUSHALL and FUNCTION FLUSH");
}

// Once the move has stopped or its source is gone, the operator is giving it up, and the Sentinels
// have to stay.
std::string Source::obstacle_to_ending() const {
  constexpr int64_t kGoneAfterUs = 10'000'000;
  const bool gives_up = stopped_in_ == node_.log().term() ||
                        node_.clock().monotonic_us() - followed_us_ > kGoneAfterUs;
  std::string why = gives_up ? std::string() : check_.sentinel_obstacle();
  const bool follows = link_.has_value() && link_->figures().follows;  // before the first tick too
  if (why.empty() && (follows || !gives_up)) why = check_.search_obstacle();
  if (why.empty()) return check_.clock_obstacle();
  return why + ". To give the move up instead, see docs/migrate/migrating.md";
}

// The pause shows that the operator means to go back, and keeps the old server from falling behind.
bool Source::may_go_back(std::string_view address) const {
  return state_.has_value() && state_->phase == SourcePhase::kNone &&
         !node_.region_status().active && !node_.shard_status().has_map &&
         !member_at(address).has_value() &&
         node_.client_pause().mode(node_.clock().monotonic_us()) != ClientPause::Mode::kNone;
}

void Source::follow(const std::string& address) {
  SourceState state = node_.migration_status().follows_source() ? *state_ : SourceState();
  state.address = address;
  begin_following(state);
}

void Source::go_back(const std::string& address, const SourcePosition& position) {
  begin_following({.phase = SourcePhase::kFollowing,
                   .address = address,
                   .id = position.id,
                   .offset = position.offset,
                   .last_write_offset = position.last_write_offset,
                   .id_address = address});
}

void Source::start_over() {
  CHECK(node_.migration_status().follows_source());
  link_.reset();
  descendant_.clear();
  node_.keys().changes().remove_all_data();
  node_.host().log(LogLevel::kInfo, "the move starts over: this cluster has removed its data");
  begin_following({.address = state_->address});
}

void Source::begin_following(const SourceState& state) {
  if (link() != nullptr && link_->has_whole_copy()) {
    link_->change_address(state.address);
  } else {
    link_.reset();
  }
  check_.forget();
  trouble_.clear();
  stopped_in_.reset();
  dial_at_us_ = 0;
  backoff_.reset();
  copy_backoff_.reset();
  room_.reset();
  node_.waits().refuse_writers(
      "UNBLOCKED force unblock from blocking operation, instance state changed (master -> "
      "replica?)");
  has_logged_in_ = false;
  save_source_state(node_, state);
  node_.host().log(LogLevel::kInfo,
                   base::concat("this cluster follows the source ", state.address));
}

void Source::end() {
  CHECK(node_.migration_status().follows_source());
  link_.reset();
  check_.forget();
  trouble_.clear();
  descendant_.clear();
  SourceState state = *state_;
  const bool whole = state.phase == SourcePhase::kFollowing;
  if (!whole) node_.keys().changes().remove_all_data();
  SearchObstacles(node_).clear();
  state.phase = SourcePhase::kNone;
  state.ended_at = node_.log().next().lsn;
  save_source_state(node_, state);
  node_.host().log(
      LogLevel::kInfo,
      base::concat("this cluster no longer follows ", state.address,
                   whole ? base::concat(", and takes writes after its offset ", state.offset)
                         : ", and has removed the incomplete copy"));
}

void Source::finish_switch() {
  if (!switch_at_.has_value()) return;
  const bool valid = node_.log().leading() && state_.has_value() &&
                     state_->phase == SourcePhase::kFollowing && state_->offset == *switch_at_;
  if (valid && !node_.tasks().may_write({.despite_pause = true})) return;
  switch_at_.reset();
  if (!valid) return;
  end();
  node_.keys().changes().seal();
}

// Only once: after the switch a restart must not make the cluster a replica again.
void Source::start_by_option() {
  const auto address = pending_source(node_.options().values(), node_.keyspace());
  if (!address.has_value() || !node_.tasks().may_write({.despite_pause = true})) return;
  const std::string why = obstacle(*address);
  if (!why.empty() && !std::exchange(option_refused_, true)) {
    note_trouble(base::concat("replicaof is set, but ", why), /*alarm=*/true);
  }
  if (!option_refused_) {
    follow(*address);
  } else {
    // The option must not turn the cluster into a replica later, at a moment when it is empty.
    save_source_state(node_, {.phase = SourcePhase::kNone, .address = *address});
  }
  node_.keys().changes().seal();
}

// --- The link.

bool Source::work() {
  if (check_.finish_probe()) node_.waits().check();  // a switch may wait for it
  if (link() == nullptr) return false;
  const bool more = link_->work();
  if (link_->failure().has_value()) take_failure();
  return more;
}

// Each copy costs the source a fork, so those that come to nothing get rarer and rarer.
void Source::drop_link() {
  has_logged_in_ |= link_->figures().logged_in;
  if (link_->figures().copies) {
    dial_at_us_ = node_.clock().monotonic_us() + copy_backoff_.next_us();
  }
  link_.reset();
}

void Source::take_failure() {
  SourceFailure failure = *link_->failure();
  const SourceLink::Figures figures = link_->figures();
  dial_at_us_ = node_.clock().monotonic_us() + backoff_.next_us();
  drop_link();
  // The leader that it has switched to could not log that any more.
  if (failure.kind == SourceFailure::Kind::kSwitched) return became_replica(state_->offset);
  if (failure.text.ends_with(kSourceIsMember) && state_->phase == SourcePhase::kLoading &&
      node_.tasks().may_write({.despite_pause = true})) {
    note_lost_link(kSourceIsMember);
    end();
    node_.keys().changes().seal();
    return;
  }
  if (failure.kind == SourceFailure::Kind::kFinal) {
    stopped_in_ = node_.log().term();
    return note_trouble(
        base::concat("the move from ", state_->address, " has stopped: ", failure.text),
        /*alarm=*/true);
  }
  if (failure.kind == SourceFailure::Kind::kNoRoom) {
    room_.emplace(node_.tasks(), node_.persistence(),
                  storage::join_path(node_.log().disk().directory(), kSourceFiles[0]),
                  figures.copy_received_bytes);
    failure.text += ". The disk is full: the move waits until there is room";
  } else if (figures.copies) {
    failure.text += base::concat(". The next copy is asked for in ",
                                 copy_backoff_.last_us / 1'000'000, " s, or at REPLICAOF");
  }
  note_lost_link(failure.text);
}

void Source::note_lost_link(std::string_view why) {
  note_trouble(base::concat("no link to the source ", state_->address, ": ", why), /*alarm=*/false);
}

void Source::note_trouble(std::string text, bool alarm) {
  if (text == trouble_) return;
  trouble_ = std::move(text);
  node_.host().log(alarm ? LogLevel::kError : LogLevel::kWarning,
                   base::concat(alarm ? "ALARM: " : "", trouble_));
}

void Source::tick() {
  if (!node_.cluster_status().serves()) return;
  link();  // drops a link whose records were undone, or whose leadership has ended
  if (state_.has_value() && !std::exchange(cleaned_, true)) {
    node_.host().run(
        Lane::kBackground,
        [&files = node_.host().file_system(), directory = node_.log().disk().directory()] {
          for (const std::string_view name : kSourceFiles) {
            files.remove(storage::join_path(directory, name)).IgnoreError();
          }
        },
        [] {});
  }
  const OutsideUse use = cluster_of(node_).copy_check().use_of_source();
  const bool names_source = use == OutsideUse::kAllowed &&
                            node_.migration_status().follows_source() &&
                            !node_.options().values().sentinel_name.empty();
  role_.tick(names_source ? std::string_view(state_->address) : std::string_view());
  way_back_.tick();
  if (!state_.has_value()) return start_by_option();
  if (use == OutsideUse::kAllowed) obey_sentinels();
  if (!node_.log().leading()) trouble_.clear();
  if (!node_.log().leading() || state_->phase == SourcePhase::kNone) return check_.forget();
  if (use == OutsideUse::kOfOriginal) {
    return note_trouble(
        "this cluster is a copy, and does not follow its original's source: REPLICAOF NO ONE makes "
        "it take writes",
        /*alarm=*/true);
  }
  if (link() == nullptr) {
    if (use == OutsideUse::kAllowed) dial();
    return;
  }
  link_->tick();
  const SourceLink::Figures figures = link_->figures();
  if (figures.follows) followed_us_ = node_.clock().monotonic_us();
  check_.tick(state_->address, figures.follows && !figures.stalled);
  warn_of_absent_sentinels();
  report_progress();
}

void Source::dial() {
  if (stopped_in_ == node_.log().term()) return;
  if (node_.log().disk().full()) note_trouble(std::string(kMoveWaitsForRoom), /*alarm=*/true);
  if (!node_.tasks().may_write({.despite_pause = true}) ||
      node_.clock().monotonic_us() < dial_at_us_)
    return;
  if (room_.has_value() && !room_->found()) return;
  room_.reset();
  link_.emplace(node_, *state_, descendant_, check_, skipped_);
  told_following_ = false;
  reported_us_ = node_.clock().monotonic_us();
}

void Source::obey_sentinels() {
  const std::optional<std::string> address =
      visitors_.pursue(state_->phase == SourcePhase::kNone ? std::string() : state_->address);
  if (!address.has_value()) return new_master_probe_.reset();
  if (!node_.tasks().may_write({.despite_pause = true}) || !obstacle(*address).empty() ||
      !may_replace_source(*address))
    return;
  node_.host().log(LogLevel::kInfo, "a Sentinel has named another source");
  follow(*address);
  check_.note_sentinel();
  node_.keys().changes().seal();
}

// The Sentinels of an earlier source go on giving orders, so the server that one names is asked
// whether it descends from the present source.
bool Source::may_replace_source(const std::string& address) {
  if (!new_master_probe_.has_value() || new_master_address_ != address) {
    new_master_address_ = address;
    new_master_probe_.emplace(node_.tasks(), kNewMasterProbeSlot, address);
  }
  if (!new_master_probe_->over()) return false;
  const std::string& info = new_master_probe_->answers().replication_info;
  const std::string& id = link() != nullptr ? link_->id() : state_->id;
  const std::optional<bool> descends = shares_history(info, {.id = id, .descendant = descendant_});
  if (!descends.has_value()) {
    // Only a source that has worked can have had a failover.
    const bool is_lost = !trouble_.empty() && (link() == nullptr || !link_->trouble().empty());
    return is_lost && (has_logged_in_ || state_->id != "?");
  }
  if (*descends) descendant_ = replication_id_in(info);
  if (!*descends && visitors_.refuse()) {
    node_.host().log(LogLevel::kWarning,
                     base::concat("a Sentinel has named the unrelated server ", address,
                                  " as the source, and is not obeyed: send it SENTINEL RESET"));
  }
  return *descends;
}

void Source::warn_of_absent_sentinels() {
  constexpr int64_t kLookForReplicasUs = 30'000'000;  // Sentinels do that every 10 s
  const int64_t now_us = node_.clock().monotonic_us();
  if (check_.sentinels() == 0 || visitors_.visited()) return sentinels_due_us_.reset();
  if (!sentinels_due_us_.has_value()) sentinels_due_us_ = now_us + kLookForReplicasUs;
  if (now_us < *sentinels_due_us_) return;
  sentinels_due_us_ = INT64_MAX;
  node_.host().log(LogLevel::kWarning,
                   "Sentinels watch the source, but none has logged in here: this cluster would "
                   "miss their failover. It needs their auth-user and auth-pass");
}

void Source::report_progress() {
  constexpr int64_t kIntervalUs = 5'000'000, kLittleBytes = 1 << 20;
  const SourceLink::Figures figures = link_->figures();
  if (figures.out_of_memory) {
    return note_trouble("the source has more than maxmemory: the move waits until that is raised",
                        /*alarm=*/true);
  }
  if (node_.log().disk().full())
    return note_trouble(std::string(kMoveWaitsForRoom), /*alarm=*/true);
  if (const std::string why = link_->trouble(); !why.empty()) {
    note_lost_link(why);
  } else if (const std::string clock = check_.clock_obstacle(); !clock.empty()) {
    note_trouble(base::concat("the switch has to wait: ", clock), /*alarm=*/true);
  } else if (figures.follows || figures.copies) {
    trouble_.clear();
  }
  if (figures.follows) {
    backoff_.reset();
    copy_backoff_.reset();
  }
  const bool begins = figures.follows && !std::exchange(told_following_, true);
  if (!begins && node_.clock().monotonic_us() - reported_us_ < kIntervalUs) return;
  reported_us_ = node_.clock().monotonic_us();
  const int64_t behind = figures.received_offset - state_->offset;
  const auto report = [&](const auto&... parts) {
    node_.host().log(LogLevel::kInfo, base::concat("source ", state_->address, ": ", parts...));
  };
  if (figures.copies) {
    report(human_bytes(figures.copy_received_bytes), " of its copy received, ",
           node_.keyspace().keys_of_clients(), " keys loaded");
  } else if (begins || (figures.follows && behind > kLittleBytes)) {
    report("following at offset ", state_->offset, " with ", node_.keyspace().keys_of_clients(),
           " keys, ", human_bytes(static_cast<uint64_t>(behind)), " behind");
  }
}

}  // namespace kvorum::server
