#include "server/migration/source/source_link.h"

#include <algorithm>

#include "base/text.h"
#include "resp/write_command.h"
#include "server/engine/options/tls_options.h"
#include "server/engine/persistence/persistence.h"
#include "server/migration/feed/feed.h"
#include "storage/log/segment.h"

namespace kvorum::server {

using Stage = SourceWire::Stage;

namespace {

constexpr size_t kSourceInputBytes = size_t{8} << 20;

SourceWire::Greeting greeting_for_source(const Options& options, const SourceState& state) {
  const bool by_tls = dials_with_tls(options) && options.tls_port != 0;
  return {options.master_user, options.master_auth, by_tls ? options.tls_port : main_port(options),
          state.id, state.offset};
}

}  // namespace

SourceLink::SourceLink(Node& node, SourceState state)
    : node_(node),
      dialler_(node.host().migration_dialler()),
      term_(node.log().term()),
      undone_records_(node.log().undone_records()),
      state_(std::move(state)),
      wire_(greeting_for_source(node.options().values(), state_)),
      input_(node.host(), storage::join_path(node.log().directory(), kSourceFiles[1]),
             kSourceInputBytes),
      heard_us_(node.clock().patience_us()) {
  uncommitted_.emplace_back(node.log().last().lsn, state_.offset);
  dialler_.dial(kSourceSlot, state_.address);
}

SourceLink::~SourceLink() {
  if (socket_ != Socket::kClosed) dialler_.hang_up(kSourceSlot);
}

bool SourceLink::is_current() const {
  const RecordLog& log = node_.log();
  return log.leading() && log.term() == term_ && log.undone_records() == undone_records_;
}

void SourceLink::fail(std::string text, bool final) {
  if (!failure_.has_value()) failure_ = {std::move(text), final};
}

SourceLink::Figures SourceLink::figures() const {
  return {.follows = commands_.has_value(),
          .copies = wire_.copies() && !commands_.has_value(),
          .copy_bytes = wire_.copy_bytes(),
          .copy_received_bytes = copy_received_bytes_,
          .received_offset = wire_.offset() + static_cast<int64_t>(command_bytes_),
          .committed_offset = committed_offset_,
          .silent_us = node_.clock().patience_us() - heard_us_,
          .out_of_memory = out_of_memory()};
}

// --- The connection.

void SourceLink::connected() {
  socket_ = Socket::kOpen;
  dialler_.send(kSourceSlot, wire_.take_output());
}

void SourceLink::closed(std::string_view reason) {
  const bool was_open = std::exchange(socket_, Socket::kClosed) == Socket::kOpen;
  fail(base::concat(was_open ? "the link is lost: " : "it cannot be reached: ", reason));
}

void SourceLink::received(std::string_view bytes) {
  heard_us_ = node_.clock().patience_us();
  while (!bytes.empty() && wire_.stage() < Stage::kCommands && !failure_.has_value()) {
    const std::string_view piece = wire_.take(bytes);
    if (wire_.stage() == Stage::kFailed) return fail(wire_.failure());
    // A restored copy of a cluster, which has its ids, may have followed it from the beginning.
    if (is_own_feed_id(node_, wire_.id()) && state_.phase == SourcePhase::kFollowing &&
        !is_own_feed_id(node_, state_.id)) {
      return fail("it is a replica of this cluster. If a switch was cut short: REPLICAOF NO ONE",
                  /*final=*/true);
    }
    // It may have restarted without its data. Only an operator may give up what is here.
    if (wire_.copies() && state_.phase == SourcePhase::kFollowing) {
      return fail(
          "it refuses a partial resync: it has restarted, or its repl-backlog-size is too small. "
          "The data here is kept. To begin anew: REPLICAOF NO ONE, FLUSHALL, FUNCTION FLUSH, "
          "REPLICAOF",
          /*final=*/true);
    }
    if (piece.empty()) continue;
    if (!copy_.has_value()) {
      copy_.emplace(node_.host(), storage::join_path(node_.log().directory(), kSourceFiles[0]), 0);
    }
    copy_->add(piece);
    copy_received_bytes_ += piece.size();
  }
  if (failure_.has_value()) return;
  dialler_.send(kSourceSlot, wire_.take_output());
  command_bytes_ += bytes.size();
  input_.add(bytes);
  regulate_input();
}

void SourceLink::regulate_input() {
  const size_t held = input_.memory_bytes() + (copy_.has_value() ? copy_->memory_bytes() : 0);
  // The file gets at most half of the room that the log had.
  const bool pause =
      held > 2 * kSourceInputBytes || input_.file_bytes() > node_.persistence().log_room_bytes();
  if (socket_ == Socket::kOpen && std::exchange(input_paused_, pause) != pause) {
    dialler_.pause_input(kSourceSlot, pause);
  }
}

// Offset 0 while the copy is not committed. That starts the source's commands, and keeps the link.
void SourceLink::acknowledge() {
  constexpr int64_t kLongestPauseUs = 1'000'000;
  const int64_t before = committed_offset_, now_us = node_.clock().patience_us();
  for (; !uncommitted_.empty() && uncommitted_.front().first <= node_.log().commit().lsn;
       uncommitted_.pop_front()) {
    committed_offset_ = uncommitted_.front().second;
  }
  if (wire_.stage() != Stage::kCommands || socket_ != Socket::kOpen) return;
  // Redis ignores an ACK before it has finished the transfer, so repeat it until commands come.
  const int64_t pause_us = command_bytes_ == 0 ? kLongestPauseUs / 10 : kLongestPauseUs;
  if (committed_offset_ == before && acknowledged_us_ && now_us - *acknowledged_us_ < pause_us)
    return;
  acknowledged_us_ = now_us;
  std::string command;
  resp::write_command({"REPLCONF", "ACK", std::to_string(committed_offset_)}, command);
  dialler_.send(kSourceSlot, std::move(command));
}

void SourceLink::tick() {
  const int64_t now_us = node_.clock().patience_us();
  if (input_paused_) heard_us_ = now_us;
  if (now_us - heard_us_ > 1'000'000 * node_.options().values().repl_timeout_s) {
    fail("it has been silent for repl-timeout");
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
  return !failure_.has_value() && node_.may_remove_keys() && !out_of_memory() &&
         node_.log().uncommitted_record_bytes() < kMostUncommittedBytes &&
         !node_.persistence().must_wait_for_room(kUsualRecordBytes);
}

bool SourceLink::work() {
  constexpr int64_t kSliceUs = 4000;
  for (const Spool* spool : {&input_, copy_.has_value() ? &*copy_ : &input_}) {
    if (!spool->status().ok())
      fail(base::concat("what it sends cannot be kept: ", spool->status().message()));
  }
  if (failure_.has_value()) return false;
  bool more = wire_.stage() == Stage::kCommands;
  if (more && !wire_.copies() && !commands_.has_value()) {
    session_.emplace(node_, state_.address, state_.database);
    commands_.emplace(node_, *session_, input_, state_.offset);
  }
  for (TimeSlice time(node_.host(), kSliceUs); more && !time.over(/*steps=*/SIZE_MAX / 2);) {
    more = may_log() && (commands_.has_value() ? run_commands(time) : load_copy());
  }
  // Once it has caught up, a slow leader makes the source wait, and fills no disk.
  if (commands_.has_value() && input_.empty()) input_.keep_in_memory();
  acknowledge();
  regulate_input();
  return more;
}

bool SourceLink::load_copy() {
  if (!loader_.has_value()) {
    if (!copy_->written()) return false;
    remove_copy_of_source(node_);  // what an earlier attempt has left
    node_.log().seal();
    loader_.emplace(node_, copy_->path());
  }
  if (loader_->load_some()) {
    node_.log().seal();
    return true;
  }
  const absl::Status& status = loader_->status();
  if (!status.ok()) {
    fail(std::string(status.message()),
         absl::IsFailedPrecondition(status) || absl::IsDataLoss(status));
  } else if (loader_->has_all_keys()) {
    finish_copy();
  }
  return commands_.has_value();
}

void SourceLink::finish_copy() {
  session_.emplace(node_, state_.address, loader_->database());
  if (std::string error = loader_->finish(*session_); !error.empty()) {
    return fail(std::move(error), /*final=*/true);
  }
  loader_.reset();
  copy_.reset();
  commands_.emplace(node_, *session_, input_, wire_.offset());
  seal_with_state();
}

bool SourceLink::run_commands(TimeSlice& time) {
  const bool more = commands_->run_some(time);
  if (!commands_->failure().empty()) {
    fail(commands_->failure(), /*final=*/true);
  } else if (commands_->offset() != state_.offset || wire_.id() != state_.id) {
    seal_with_state();
  }
  return more;
}

void SourceLink::seal_with_state() {
  state_.phase = SourcePhase::kFollowing;
  state_.id = wire_.id();
  state_.offset = commands_->offset();
  state_.database = session_->database();
  save_source_state(node_, state_);
  uncommitted_.emplace_back(node_.log().next().lsn, state_.offset);
  session_->seal();
}

}  // namespace kvorum::server
