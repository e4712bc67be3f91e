#include "server/migration/source/source_link.h"

#include <algorithm>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/persistence.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/keyspace/source_key.h"
#include "storage/log/segment.h"

namespace kvorum::server {

namespace {

constexpr size_t kSourceInputBytes = size_t{8} << 20;
// After so long without a commit, the source is no longer told that this replica is well.
constexpr int64_t kLinkStalledUs = 2'000'000;
// After so long, the source is no longer left to buffer what finds no room here.
constexpr int64_t kLinkGivenUpUs = 5'000'000;

}  // namespace

SourceLink::SourceLink(Node& node, SourceState state, std::string descendant, SwitchCheck& check,
                       SkippedKeys& skipped)
    : node_(node),
      check_(check),
      skipped_(skipped),
      fence_(node.log()),
      state_(std::move(state)),
      first_offset_(state_.offset),
      id_(state_.id),
      input_(node.host(), storage::join_path(node.log().disk().directory(), kSourceFiles[1]),
             kSourceInputBytes),
      progress_us_(node.clock().patience_us()) {
  uncommitted_.emplace_back(node.log().last().lsn, state_.offset);
  connection_.emplace(node, *this, state_.address,
                      SourcePosition{state_.id, state_.offset, state_.last_write_offset,
                                     state_.address != state_.id_address, std::move(descendant)},
                      /*allows_new_copy=*/true);
}

void SourceLink::fail(std::string text, SourceFailure::Kind kind) {
  if (!failure_.has_value()) failure_ = {std::move(text), kind};
}

int64_t SourceLink::received_offset() const {
  return first_offset_ + static_cast<int64_t>(command_bytes_);
}

SourceLink::Figures SourceLink::figures() const {
  return {.follows = commands_.has_value() && connection_.has_value() && connection_->streams(),
          .copies = copies_ && !commands_.has_value(),
          .logged_in = logged_in_,
          .stalled = stalled_us() > kLinkStalledUs,
          .copy_bytes = copy_bytes_,
          .copy_received_bytes = copy_received_bytes_,
          .received_offset = received_offset(),
          .committed_offset = committed_offset_,
          .silent_us = connection_.has_value() ? connection_->silent_us() : 0,
          .out_of_memory = out_of_memory()};
}

const std::string& SourceLink::id() const {
  return connection_.has_value() ? connection_->wire().id() : id_;
}

std::string SourceLink::trouble() const {
  return lost_.empty() && connection_.has_value() ? connection_->doubt() : lost_;
}

// --- The connection.

void SourceLink::closed(std::string_view reason) {
  connection_->closed(reason);
  look_at_connection();
}

void SourceLink::received(std::string_view bytes) {
  node_.statistics().replication_input_bytes += bytes.size();
  if (failure_.has_value() || !is_current()) return;
  do {
    const std::string_view piece = connection_->take(bytes);
    if (connection_->failure().has_value()) return look_at_connection();
    if (piece.empty()) continue;
    if (!copy_.has_value()) {
      copy_.emplace(node_.host(),
                    storage::join_path(node_.log().disk().directory(), kSourceFiles[0]), 0);
    }
    copy_->add(piece);
    copy_received_bytes_ += piece.size();
  } while (!bytes.empty() && !connection_->streams());
  const SourceWire& wire = connection_->wire();
  logged_in_ |= wire.stage() != SourceWire::Stage::kGreeting;
  if (!begun_) {
    first_offset_ = wire.offset();
    copies_ = wire.copies();
    copy_bytes_ = wire.copy_bytes();
    // Offsets of the earlier source may be higher than this one's, and Redis keeps the highest ACK.
    if (copies_) {
      uncommitted_.clear();
      committed_offset_ = 0;
    }
  }
  if (connection_->streams()) {
    begun_ = true;
    id_ = wire.id();
    lost_.clear();
    backoff_.reset();
    command_bytes_ += bytes.size();
    input_.add(bytes);
  }
  connection_->pause_input(is_full());
}

// What has arrived is still logged. If the source cannot go on after it, the next link says why.
void SourceLink::lose_connection(SourceFailure why) {
  connection_.reset();
  if (!begun_) return fail(std::move(why.text), why.kind);
  redial_us_ = node_.clock().patience_us() + backoff_.next_us();
  if (why.kind != SourceFailure::Kind::kPassing) redial_us_.reset();
  lost_ = std::move(why.text);
}

void SourceLink::look_at_connection() {
  if (connection_.has_value() && connection_->failure().has_value()) {
    lose_connection(*connection_->failure());
  }
}

void SourceLink::change_address(const std::string& address) {
  CHECK(has_whole_copy());
  state_.address = address;
  lose_connection({.text = "its address has changed"});
}

// The file gets at most half of the room that the log had.
bool SourceLink::is_full() const {
  const size_t held = input_.memory_bytes() + (copy_.has_value() ? copy_->memory_bytes() : 0);
  return held > (spills_ ? 4 : 2) * kSourceInputBytes ||
         input_.file_bytes() > node_.persistence().room().log_room_bytes();
}

bool SourceLink::has_unlogged() const {
  return !commands_.has_value() || commands_wait_ || input_.has_more();
}

int64_t SourceLink::stalled_us() const { return node_.clock().patience_us() - progress_us_; }

// Offset 0 while the copy is not committed. That starts the source's commands, and keeps the link.
void SourceLink::acknowledge() {
  constexpr int64_t kLongestPauseUs = 1'000'000;
  const int64_t before = committed_offset_, now_us = node_.clock().patience_us();
  const storage::Lsn commit = node_.log().commit().lsn;
  for (; !uncommitted_.empty() && uncommitted_.front().first <= commit; uncommitted_.pop_front()) {
    committed_offset_ = uncommitted_.front().second;
  }
  const bool waits = begun_ ? has_unlogged() || !uncommitted_.empty() : is_full();
  if (std::exchange(seen_commit_, commit) != commit || !waits) progress_us_ = now_us;
  if (!connection_.has_value() || !connection_->streams()) return;
  // The source's min-replicas-to-write counts each replica that acknowledges, whatever the offset.
  if (stalled_us() > kLinkStalledUs) return;
  // Redis ignores an ACK before it has finished the transfer, so repeat it until commands come.
  const int64_t pause_us = command_bytes_ == 0 ? kLongestPauseUs / 10 : kLongestPauseUs;
  if (committed_offset_ == before && acknowledged_us_ && now_us - *acknowledged_us_ < pause_us)
    return;
  acknowledged_us_ = now_us;
  connection_->acknowledge(committed_offset_);
}

void SourceLink::tick() {
  if (failure_.has_value()) return;
  if (connection_.has_value()) {
    connection_->tick();
    if (connection_->input_paused() && stalled_us() > kLinkGivenUpUs) {
      lose_connection(
          {.text = "this node has disconnected until it has room for the source's data"});
    }
    return look_at_connection();
  }
  if (redial_us_.has_value() && node_.clock().patience_us() >= *redial_us_ && !is_full()) {
    connection_.emplace(node_, *this, state_.address,
                        SourcePosition{id_, received_offset(), received_offset()},
                        /*allows_new_copy=*/false);
  }
}

// --- The log.

bool SourceLink::out_of_memory() const {
  const uint64_t limit = node_.options().values().maxmemory;
  return limit != 0 && node_.keyspace().live_bytes() > limit;
}

bool SourceLink::may_log() const {
  // More would only keep this cluster's own records waiting.
  constexpr size_t kMostUncommittedBytes = size_t{16} << 20, kUsualRecordBytes = size_t{1} << 20;
  return !failure_.has_value() && !out_of_memory() &&
         node_.log().uncommitted_record_bytes() < kMostUncommittedBytes &&
         node_.tasks().may_write({.bytes = kUsualRecordBytes});
}

bool SourceLink::work() {
  CHECK(is_current() && !node_.log().record_open());
  constexpr int64_t kSliceUs = 4000;
  const auto no_room = [](const Spool& spool) {
    return SourceFailure{base::concat("what it sends cannot be kept: ", spool.status().message()),
                         SourceFailure::Kind::kNoRoom};
  };
  if (!failure_ && copy_.has_value() && !copy_->status().ok()) failure_ = no_room(*copy_);
  if (!input_.status().ok() && (connection_ || redial_us_)) lose_connection(no_room(input_));
  if (failure_.has_value()) return false;
  if (begun_ && !copies_ && !commands_.has_value()) {
    session_.emplace(node_, state_.address, state_.database, skipped_);
    commands_.emplace(node_.tasks(), *session_, input_, check_, state_.offset);
    commands_wait_ = id_ != state_.id;  // so that the new id is logged
    const storage::Keyspace& keyspace = node_.keyspace();
    if (storage::find_index_definitions(keyspace) != nullptr ||
        may_have_unseen_modules(storage::system_string(keyspace, storage::kSourceServerKey))) {
      options_.emplace(node_);
    }
  }
  if (options_.has_value() && commands_.has_value() && may_log()) options_->poll(state_.address);
  bool more = begun_;
  for (TimeSlice time(node_.tasks().budget, kSliceUs); more && !time.over_now();) {
    more = may_log() && (commands_.has_value() ? run_commands(time) : load_copy());
  }
  acknowledge();
  // Once it has caught up, a slow leader makes the source wait, and fills no disk. But a leader
  // that does not get on at all must not fill the source's memory.
  if (commands_.has_value() && input_.empty()) {
    input_.keep_in_memory();
    spills_ = false;
  } else if (stalled_us() > kLinkStalledUs && !std::exchange(spills_, true)) {
    input_.keep_in_file_beyond(kSourceInputBytes);
  }
  if (connection_.has_value()) {
    connection_->pause_input(is_full());
  } else if (!has_unlogged()) {
    fail(lost_, SourceFailure::Kind::kPassing);
  }
  return more;
}

bool SourceLink::load_copy() {
  if (!loader_.has_value()) {
    if (!copy_->written()) return false;
    node_.keys().changes().remove_all_data();  // of an earlier attempt, or the earlier source
    state_ = {.address = state_.address, .id_address = state_.id_address};
    save_source_state(node_, state_);
    node_.keys().changes().seal();
    skipped_.clear();
    loader_.emplace(node_.tasks(), copy_->path());
  }
  if (loader_->load_some()) {
    node_.keys().changes().seal();
    return true;
  }
  const absl::Status& status = loader_->status();
  if (!status.ok()) {
    const bool final = absl::IsFailedPrecondition(status) || absl::IsDataLoss(status);
    fail(std::string(status.message()),
         final ? SourceFailure::Kind::kFinal : SourceFailure::Kind::kPassing);
    return false;
  }
  if (!loader_->has_all_keys()) return false;
  if (!session_.has_value()) session_.emplace(node_, state_.address, loader_->database(), skipped_);
  if (loader_->has_module_data()) {
    if (!indexes_.has_value()) indexes_.emplace(node_, state_.address, loader_->indexes());
    if (!indexes_->poll_done()) return false;
    if (indexes_->create_next(*session_)) return true;
  }
  // Before the first command, which may create a Bloom filter.
  if (loader_->has_module_data() || may_have_unseen_modules(loader_->server())) {
    if (!options_.has_value()) options_.emplace(node_);
    if (!options_->poll(state_.address)) return false;
  }
  if (!loader_->load_script(*session_)) finish_copy();
  return true;
}

void SourceLink::finish_copy() {
  if (std::string error = loader_->finish(*session_); !error.empty()) {
    return fail(std::move(error), SourceFailure::Kind::kFinal);
  }
  for (const SkippedKey& key : loader_->skipped_keys()) skipped_.add(key);
  loader_.reset();
  copy_.reset();
  commands_.emplace(node_.tasks(), *session_, input_, check_, first_offset_);
  seal_with_state();
}

bool SourceLink::run_commands(TimeSlice& time) {
  commands_wait_ = commands_->run_some(time);
  if (!commands_->failure().empty()) {
    fail(commands_->failure(), SourceFailure::Kind::kFinal);
  } else if (commands_->offset() != state_.offset || id_ != state_.id) {
    seal_with_state();
  }
  return commands_wait_;
}

void SourceLink::seal_with_state() {
  state_.phase = SourcePhase::kFollowing;
  if (connection_.has_value() && connection_->streams()) state_.id_address = state_.address;
  state_.id = id_;
  state_.offset = commands_->offset();
  state_.last_write_offset =
      commands_->last_write_offset().value_or(copies_ ? first_offset_ : state_.last_write_offset);
  state_.database = session_->database();
  save_source_state(node_, state_);
  uncommitted_.emplace_back(node_.log().next().lsn, state_.offset);
  session_->seal();
}

}  // namespace kvorum::server
