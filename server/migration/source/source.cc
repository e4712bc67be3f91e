#include "server/migration/source/source.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/cluster/core/cluster.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/refusals.h"
#include "server/engine/stats/info_lines.h"
#include "server/regions/state/stored_state.h"
#include "server/regions/writes/travelling_keys.h"
#include "storage/keyspace/source_key.h"
#include "storage/log/segment.h"

namespace kvorum::server {

namespace {

uint64_t keys_of_clients(const storage::Keyspace& keyspace) {
  uint64_t keys = 0;
  for (int database = 0; database < storage::kDatabaseCount; ++database) {
    keys += keyspace.size(database);
  }
  return keys;
}

bool has_functions(const storage::Keyspace& keyspace) {
  return keyspace.find(storage::kSystemDatabase, storage::kFunctionsKey) != nullptr;
}

}  // namespace

void Source::keyspace_changed() {
  const std::string_view stored = system_string(node_.keyspace(), storage::kSourceKey);
  if (stored == stored_) return;
  stored_ = stored;
  state_ = parse_source_state(stored_);
  MigrationStatus& status = node_.migration_status();
  const bool followed = status.follows_source();
  status.source = state_.has_value() ? state_->phase : SourcePhase::kNone;
  // As in a database of another region: due keys are hidden, and nothing is removed or evicted.
  if (followed != status.follows_source()) {
    node_.keys().changes().regions().status.foreign = followed ? 0 : kTablesOfClients;
  }
}

SourceLink* Source::link() {
  if (link_.has_value() && !link_->is_current()) link_.reset();
  return link_.has_value() ? &*link_ : nullptr;
}

// --- Beginning and ending.

std::string Source::obstacle(std::string_view address) const {
  for (const replication::Member& member : cluster_of(node_).replica().membership().members) {
    if (member.address == address)
      return "that is a node of this cluster: MEMBER says who replicates";
  }
  if (node_.migration_status().follows_source()) return {};
  if (node_.cluster_status().version < storage::kMigrationVersion) {
    return needs_version(node_, "following a source", storage::kMigrationVersion);
  }
  if (node_.region_status().active) return "a region cannot follow a source";
  const uint64_t keys = keys_of_clients(node_.keyspace());
  if (keys == 0 && !has_functions(node_.keyspace())) return {};
  return base::concat(
      "only a cluster without keys and functions can follow a source, and this has ", keys,
      keys == 0 ? " keys, but functions" : " keys",
      ": FLUSHALL and FUNCTION FLUSH, if nobody needs them");
}

void Source::follow(const std::string& address) {
  link_.reset();
  trouble_.clear();
  stopped_in_.reset();
  dial_at_us_ = pause_us_ = 0;
  SourceState state = node_.migration_status().follows_source() ? *state_ : SourceState();
  state.address = address;
  save_source_state(node_, state);
  node_.host().log(LogLevel::kInfo, base::concat("this cluster follows the source ", address));
}

void Source::end() {
  link_.reset();
  trouble_.clear();
  SourceState state = *state_;
  const bool whole = state.phase == SourcePhase::kFollowing;
  if (!whole) remove_copy_of_source(node_);
  state.phase = SourcePhase::kNone;
  state.ended_at = node_.log().next().lsn;
  save_source_state(node_, state);
  node_.host().log(
      LogLevel::kInfo,
      base::concat("this cluster no longer follows ", state.address,
                   whole ? base::concat(", and takes writes after its offset ", state.offset)
                         : ", and has removed the part of its copy"));
}

void Source::finish_switch() {
  if (!switch_at_.has_value()) return;
  const bool valid = node_.log().leading() && state_.has_value() &&
                     state_->phase == SourcePhase::kFollowing && state_->offset == *switch_at_;
  if (valid && !node_.may_make_records()) return;
  switch_at_.reset();
  if (!valid) return;
  end();
  node_.log().seal();
}

// Only once: after the switch a restart must not make the cluster a replica again.
void Source::start_by_option() {
  const std::vector<std::string>& words = node_.options().values().replicaof;
  const auto address = words.empty() ? std::nullopt : join_address(words[0], words[1]);
  if (!address.has_value() || !node_.may_make_records()) return;
  if (const std::string why = obstacle(*address); !why.empty() && trouble_.empty()) {
    note_trouble(base::concat("replicaof is set, but ", why), /*alarm=*/true);
  }
  if (node_.cluster_status().version < storage::kMigrationVersion) return;
  if (trouble_.empty()) {
    follow(*address);
  } else {
    // The option must not turn the cluster into a replica later, at a moment when it is empty.
    save_source_state(node_, {.phase = SourcePhase::kNone, .address = *address});
  }
  node_.log().seal();
}

// --- The link.

bool Source::work() {
  if (link() == nullptr) return false;
  const bool more = link_->work();
  if (link_->failure().has_value()) take_failure();
  return more;
}

void Source::take_failure() {
  constexpr int64_t kShortestPauseUs = 100'000, kUsualPauseUs = 1'000'000,
                    kLongestPauseUs = 30'000'000;
  const SourceLink::Failure failure = *link_->failure();
  // Each copy costs the source a fork.
  const int64_t longest_us = link_->figures().copies ? kLongestPauseUs : kUsualPauseUs;
  link_.reset();
  pause_us_ = std::clamp(4 * pause_us_, kShortestPauseUs, longest_us);
  dial_at_us_ = node_.clock().monotonic_us() + pause_us_;
  if (failure.final) stopped_in_ = node_.log().term();
  note_trouble(base::concat(failure.final ? "the move from " : "no link to the source ",
                            state_->address, failure.final ? " has stopped: " : ": ", failure.text),
               failure.final);
}

void Source::note_trouble(std::string text, bool alarm) {
  if (text == trouble_) return;
  trouble_ = std::move(text);
  node_.host().log(alarm ? LogLevel::kError : LogLevel::kWarning,
                   base::concat(alarm ? "ALARM: " : "", trouble_));
}

void Source::tick() {
  if (!node_.loaded()) return;
  if (state_.has_value() && !std::exchange(cleaned_, true)) {
    node_.host().run(
        Lane::kBackground,
        [&files = node_.host().file_system(), directory = node_.log().directory()] {
          for (const std::string_view name : kSourceFiles) {
            files.remove(storage::join_path(directory, name)).IgnoreError();
          }
        },
        [] {});
  }
  if (!state_.has_value()) return start_by_option();
  if (link() != nullptr) {
    link_->tick();
    return report_progress();
  }
  if (!node_.log().leading()) return trouble_.clear();
  const bool wanted = state_->phase != SourcePhase::kNone && stopped_in_ != node_.log().term();
  if (wanted && node_.log().disk_full()) {
    note_trouble("the disk is full: the move waits until there is room", /*alarm=*/true);
  }
  if (!wanted || !node_.may_make_records() || node_.clock().monotonic_us() < dial_at_us_) return;
  link_.emplace(node_, *state_);
  told_following_ = false;
  reported_us_ = node_.clock().monotonic_us();
}

void Source::report_progress() {
  constexpr int64_t kIntervalUs = 5'000'000, kLittleBytes = 1 << 20;
  const SourceLink::Figures figures = link_->figures();
  if (figures.out_of_memory) {
    return note_trouble("the source has more than maxmemory: the move waits until that is raised",
                        /*alarm=*/true);
  }
  if (figures.follows || figures.copies) trouble_.clear();
  if (figures.follows) pause_us_ = 0;
  const bool begins = figures.follows && !std::exchange(told_following_, true);
  if (!begins && node_.clock().monotonic_us() - reported_us_ < kIntervalUs) return;
  reported_us_ = node_.clock().monotonic_us();
  const int64_t behind = figures.received_offset - state_->offset;
  const auto report = [&](const auto&... parts) {
    node_.host().log(LogLevel::kInfo, base::concat("source ", state_->address, ": ", parts...));
  };
  if (figures.copies) {
    report(human_bytes(figures.copy_received_bytes), " of its copy received, ",
           keys_of_clients(node_.keyspace()), " keys loaded");
  } else if (begins || (figures.follows && behind > kLittleBytes)) {
    report("following at offset ", state_->offset, " with ", keys_of_clients(node_.keyspace()),
           " keys, ", human_bytes(static_cast<uint64_t>(behind)), " behind");
  }
}

}  // namespace kvorum::server
