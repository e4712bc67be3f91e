#include "server/engine/session/output_queue.h"

#include <utility>

#include "base/buffers.h"
#include "base/check.h"
#include "base/flatten.h"

namespace kvorum::server {

namespace {
// A buffer that grew beyond this is given back once everything in it has left.
constexpr size_t kKeptBytes = 64 * 1024;
constexpr size_t kReusedCommandBytes = 16 * 1024;
constexpr size_t kKeptMarks = 64;
// Sent bytes are cut off the front once they are this many and the larger half.
constexpr size_t kCompactBytes = 64 * 1024;
constexpr std::string_view kPublishedError =
    "-TIMEOUT The other nodes did not confirm the command. Its messages may have been "
    "delivered.\r\n";

// More than growing by doubling leaves.
bool has_spare_room(const std::string& text) { return text.size() < text.capacity() / 2; }

}  // namespace

bool GateView::opens(const Gate& gate) const {
  if (gate.cut_off || gate.read_us > reads_until_us) return false;
  if (gate.message > messages_confirmed) return false;
  if (gate.regions != 0 &&
      (gate.regions > in_regions.size() || gate.lsn > in_regions[gate.regions - 1]))
    return false;
  const bool committed = gate.lsn <= commit;
  if (gate.voters == 0 && !gate.all) return committed;
  // A committed record is on the disks of a majority. That is also known to a node that is no
  // longer the leader.
  const size_t voters = gate.all ? durable_on.size() : gate.voters;
  if (voters <= majority && committed) return true;
  if ((gate.committed || voters >= majority) && !committed) return false;
  return voters <= durable_on.size() && gate.lsn <= durable_on[voters - 1];
}

void OutputQueue::drop_from(size_t offset) {
  buffer_.resize(offset);
  for (; has_shared_values() && shared_.back().at >= offset; shared_.pop_back()) {
    shared_bytes_ -= shared_.back().unsent.size() - 1;
    unsealed_shared_bytes_ -= shared_.back().unsent.size() - 1;
  }
}

void OutputQueue::append_shared(SharedBytes shared) {
  CHECK(shared.bytes.size() > 1);
  shared_.emplace_back(buffer_.size(), shared.bytes, std::move(shared.owner));
  buffer_ += shared.bytes.front();
  shared_bytes_ += shared.bytes.size() - 1;
  unsealed_shared_bytes_ += shared.bytes.size() - 1;
}

void OutputQueue::seal(const std::optional<Gate>& gate, OutputKind kind) {
  if (sealed_ == buffer_.size() && kind != OutputKind::kPush) return;
  sealed_ = buffer_.size();
  unsealed_shared_bytes_ = 0;
  if (marks_.empty() && !gate.has_value()) {
    open_ = sealed_;
  } else {
    marks_.emplace_back(gate, sealed_, kind);
  }
}

// An empty push: whatever follows waits behind it, and dropping it loses nothing.
void OutputQueue::wait_for(const Gate& gate) {
  marks_.emplace_back(gate, sealed_, OutputKind::kPush);
}

void OutputQueue::wait_for_message(uint64_t message) {
  if (marks_.empty() || !marks_.back().gate || marks_.back().gate->message == 0) wait_for(Gate());
  marks_.back().gate->message = message;
}

KVORUM_FLATTEN bool OutputQueue::open(const GateView& view) {
  const size_t before = open_;
  must_repeat_ = false;
  for (; !marks_.empty(); marks_.pop_front()) {
    const Mark& mark = marks_.front();
    if (mark.undone ? !may_pass_undone(view) : mark.gate && !view.opens(*mark.gate)) break;
    open_ = mark.end;
    kept_bytes_ -= mark.command_bytes;
  }
  if (kept_end_ != kept_bytes_) drop_passed_commands();
  marks_.release_above(kKeptMarks);
  return open_ > before;
}

template <class Predicate>
void OutputQueue::replace_if(const Errors& errors, bool revokes, const Predicate& hopeless) {
  CHECK(sealed_ == buffer_.size());
  std::string rebuilt = buffer_.substr(0, open_);
  base::Ring<Shared> shared = std::move(shared_);
  // For the bytes of buffer_ up to `end`, which `rebuilt` now ends with.
  const auto keep_shared = [&](size_t end) {
    for (; !shared.empty() && shared.front().at < end; shared.pop_front()) {
      Shared& kept = shared_.emplace_back(std::move(shared.front()));
      kept.at = rebuilt.size() - (end - kept.at);
    }
  };
  keep_shared(open_);
  size_t begin = open_;
  for (size_t i = 0; i < marks_.size(); ++i) {
    Mark& mark = marks_[i];
    const std::string_view bytes = std::string_view(buffer_).substr(begin, mark.end - begin);
    begin = mark.end;
    if (mark.undone || !mark.gate || !hopeless(*mark.gate, mark.kind)) {
      rebuilt.append(bytes);
      keep_shared(mark.end);
    } else {
      for (; !shared.empty() && shared.front().at < mark.end; shared.pop_front()) {
        shared_bytes_ -= shared.front().unsent.size() - 1;
      }
      // A pop gets here only if it is undone, and its record is never merged.
      const bool in_doubt = mark.kind == OutputKind::kWrite && !errors.write_in_doubt.empty() &&
                            mark.gate->pop == Gate::Pop::kNo;
      if (revokes && mark.revocable) {
        revoked_ = true;
      } else if (mark.kind == OutputKind::kPublishingRead) {
        rebuilt.append(kPublishedError);
      } else if (mark.kind != OutputKind::kPush) {
        rebuilt.append(mark.kind != OutputKind::kWrite ? errors.read
                       : in_doubt                      ? errors.write_in_doubt
                                                       : errors.write);
      }
      watched_replaced_ |= mark.watched;
      if (lost_reply_ != nullptr) *std::exchange(lost_reply_, nullptr) = true;
      mark.undone = revokes && !in_doubt;
      mark.gate->pop = Gate::Pop::kNo;
      if (!mark.undone) mark.gate.reset();  // else its deadline still holds
    }
    mark.end = rebuilt.size();
  }
  buffer_ = std::move(rebuilt);
  sealed_ = buffer_.size();
}

void OutputQueue::drop_above(storage::Lsn kept, const Errors& errors) {
  replace_if(errors, /*revokes=*/false,
             [&](const Gate& gate, OutputKind) { return gate.lsn > kept; });
}

void OutputQueue::cut_above(storage::Lsn kept, const Errors& errors) {
  replace_if(errors, /*revokes=*/true, [&](Gate& gate, OutputKind kind) {
    if (gate.lsn > kept) gate.cut_off = true;
    return gate.lsn > kept && kind != OutputKind::kWrite;
  });
}

bool OutputQueue::settle(const Committed& committed, const Errors& errors) {
  bool open = false;
  replace_if(errors, /*revokes=*/true, [&](Gate& gate, OutputKind) {
    if (!gate.cut_off) return false;
    const std::optional<bool> fate = committed({gate.term, gate.lsn});
    gate.cut_off = !fate.has_value();
    open |= gate.cut_off;
    return fate == false;
  });
  return open;
}

void OutputQueue::drop_reads(int64_t reads_until_us, const Errors& errors) {
  kept_in_doubt_ = kept_bytes_ != 0;
  // A record that was made after the read is committed only if no newer leader had committed
  // anything by then.
  storage::Lsn next_write{0};
  for (size_t i = marks_.size(); i-- > 0;) {
    std::optional<Gate>& gate = marks_[i].gate;
    if (!gate || gate->cut_off) continue;
    if (gate->is_new_record) next_write = gate->lsn;
    if (gate->read_us <= reads_until_us || next_write == storage::Lsn{0}) continue;
    gate->read_us = INT64_MIN;
    gate->lsn = next_write;
  }
  replace_if(errors, /*revokes=*/true, [&](const Gate& gate, OutputKind kind) {
    const bool reads = kind == OutputKind::kRead || kind == OutputKind::kPublishingRead;
    return reads && gate.read_us > reads_until_us;
  });
}

bool OutputQueue::expire(int64_t patience_us, const Errors& errors) {
  const auto fails = [&](const Gate& gate, OutputKind) {
    return gate.deadline_us <= patience_us && gate.pop == Gate::Pop::kNo;
  };
  bool any_fails = false, drops_push = false;
  for (size_t i = 0, begin = open_; i < marks_.size(); begin = marks_[i++].end) {
    const Mark& mark = marks_[i];
    if (!mark.gate || !fails(*mark.gate, mark.kind)) continue;
    any_fails = true;
    drops_push |= mark.kind == OutputKind::kPush && mark.end > begin;
  }
  if (!any_fails) return false;
  forget_commands();  // they may build on what fails now
  replace_if(errors, /*revokes=*/false, fails);
  return drops_push;
}

void OutputQueue::fail_messages_above(uint64_t confirmed) {
  const auto fails = [&](const Gate& gate, OutputKind kind) {
    return kind == OutputKind::kPublishingRead && gate.message > confirmed;
  };
  replace_if({}, /*revokes=*/false, fails);
}

void OutputQueue::extend_pops(int64_t due_us, int64_t until_us) {
  for (size_t i = 0; i < marks_.size(); ++i) {
    std::optional<Gate>& gate = marks_[i].gate;
    if (!gate || gate->pop != Gate::Pop::kYes || gate->deadline_us > due_us) continue;
    gate = Gate{.lsn = gate->lsn,
                .term = gate->term,
                .cut_off = gate->cut_off,
                .is_new_record = gate->is_new_record,
                .pop = Gate::Pop::kOverdue,
                .deadline_us = until_us};
  }
}

std::optional<int64_t> OutputQueue::overdue_pop_deadline_us() const {
  for (size_t i = 0; i < marks_.size(); ++i) {
    const std::optional<Gate>& gate = marks_[i].gate;
    if (gate && gate->pop == Gate::Pop::kOverdue) return gate->deadline_us;
  }
  return std::nullopt;
}

bool OutputQueue::has_revocable() const {
  for (size_t i = 0; i < marks_.size(); ++i) {
    if (marks_[i].revocable) return true;
  }
  return false;
}

void OutputQueue::keep_command() {
  Mark& mark = marks_.back();
  CHECK(mark.command_bytes == 0 && mark.kind != OutputKind::kPush);
  mark.command_bytes = static_cast<uint32_t>(commands_.size() - kept_end_);
  kept_bytes_ += mark.command_bytes;
  kept_total_ += mark.command_bytes;
  kept_end_ = commands_.size();
}

void OutputQueue::forget_commands() {
  for (size_t i = marks_.size(); kept_bytes_ != 0;) {
    kept_bytes_ -= std::exchange(marks_[--i].command_bytes, 0);
  }
  drop_passed_commands();
}

void OutputQueue::drop_passed_commands() {
  while (!kept_watches_.empty() && kept_watches_.front().end <= kept_total_ - kept_bytes_) {
    kept_watches_.pop_front();
  }
  if (kept_bytes_ == 0) {
    kept_in_doubt_ = must_repeat_ = false;
    base::clear_for_reuse(commands_, kReusedCommandBytes);
  } else if (kept_bytes_ < commands_.size() / 4) {
    commands_.erase(0, commands_.size() - kept_bytes_);
  }
  kept_end_ = commands_.size();
}

// True if the first reply stays an error: its command is not kept, or a later write has taken
// effect.
bool OutputQueue::may_pass_undone(const GateView& view) {
  if (marks_.front().command_bytes == 0) {
    // They may build on it: a write that has changed nothing counts as a read here.
    if (marks_.front().kind != OutputKind::kPush) forget_commands();
    return true;
  }
  for (size_t i = 1; i < marks_.size(); ++i) {
    const Mark& later = marks_[i];
    if (later.undone) continue;
    if (later.gate && !view.opens(*later.gate)) return false;
    if (later.kind != OutputKind::kWrite) continue;
    while (i > 0) kept_bytes_ -= std::exchange(marks_[--i].command_bytes, 0);
    return true;
  }
  must_repeat_ = true;
  return false;
}

// That part of buffer_, with its shared values. `next_shared` moves on to the first one behind it.
std::string OutputQueue::copy_of(size_t begin, size_t end, size_t& next_shared) const {
  std::string copy;
  for (; next_shared < shared_.size() && shared_[next_shared].at < end; ++next_shared) {
    const Shared& shared = shared_[next_shared];
    if (shared.at < begin) continue;
    copy.append(buffer_, begin, shared.at - begin).append(shared.unsent);
    begin = shared.at + 1;
  }
  copy.append(buffer_, begin, end - begin);
  return copy;
}

std::vector<OutputQueue::Repeated> OutputQueue::take_repeated() {
  CHECK(must_repeat_ && sealed_ == buffer_.size());
  must_repeat_ = false;
  std::vector<Repeated> repeated;
  for (size_t begin = open_, next_shared = 0; !marks_.empty(); marks_.pop_front()) {
    const Mark& mark = marks_.front();
    Repeated& each = repeated.emplace_back();
    each.command = commands_.substr(kept_end_ - kept_bytes_, mark.command_bytes);
    each.is_push = mark.kind == OutputKind::kPush;
    if (each.command.empty()) each.output = copy_of(begin, mark.end, next_shared);
    kept_bytes_ -= mark.command_bytes;
    if (!kept_watches_.empty() && kept_watches_.front().end == kept_total_ - kept_bytes_) {
      each.watches = std::move(kept_watches_.front().span);
      kept_watches_.pop_front();
    }
    begin = mark.end;
  }
  drop_passed_commands();
  sealed_ = open_;
  drop_unsealed();
  unsealed_shared_bytes_ = 0;
  return repeated;
}

void OutputQueue::watch_last_reply() {
  marks_.back().watched = true;
  watched_replaced_ = false;
}

OutputQueue::Fate OutputQueue::fate_of_watched() const {
  for (size_t i = 0; i < marks_.size(); ++i) {
    if (marks_[i].watched) return Fate::kUnknown;
  }
  return watched_replaced_ ? Fate::kReplaced : Fate::kKept;
}

std::shared_ptr<const bool> OutputQueue::watch_for_lost_reply() {
  if (lost_reply_ == nullptr) lost_reply_ = std::make_shared<bool>(false);
  return lost_reply_;
}

std::span<std::string_view> OutputQueue::sendable_pieces(std::span<std::string_view> room,
                                                         size_t most_bytes) const {
  size_t count = 0, begin = sent_;
  const auto add = [&](std::string_view piece) {
    piece = piece.substr(0, most_bytes);
    most_bytes -= piece.size();
    if (!piece.empty() && count < room.size()) room[count++] = piece;
  };
  const std::string_view open(buffer_.data(), open_);
  for (size_t i = 0; i < shared_.size() && shared_[i].at < open_; ++i) {
    if (count == room.size() || most_bytes == 0) break;
    add(open.substr(begin, shared_[i].at - begin));
    add(shared_[i].unsent);
    begin = shared_[i].at + 1;
  }
  add(open.substr(begin));
  return room.first(count);
}

size_t OutputQueue::sendable_bytes() const {
  size_t bytes = open_ - sent_;
  for (size_t i = 0; i < shared_.size() && shared_[i].at < open_; ++i) {
    bytes += shared_[i].unsent.size() - 1;
  }
  return bytes;
}

// Consumes sent bytes up to the last shared value that they reach, and returns the rest.
size_t OutputQueue::pass_shared(size_t bytes) {
  while (has_shared_values() && bytes > shared_.front().at - sent_) {
    Shared& first = shared_.front();
    CHECK(first.at < open_);
    bytes -= first.at - std::exchange(sent_, first.at);
    if (bytes < first.unsent.size()) {
      first.unsent.remove_prefix(bytes);
      shared_bytes_ -= bytes;
      return 0;
    }
    bytes -= first.unsent.size();
    shared_bytes_ -= first.unsent.size() - 1;
    ++sent_;
    shared_.pop_front();
  }
  shared_.release_above(kKeptMarks);
  return bytes;
}

inline void OutputQueue::restart_buffer() {
  sent_ = open_ = sealed_ = 0;
  for (size_t i = 0; i < marks_.size(); ++i) marks_[i].end = 0;  // empty ones
  base::clear_for_reuse(buffer_, kKeptBytes);
}

void OutputQueue::sent(size_t bytes) {
  if (has_shared_values()) bytes = pass_shared(bytes);
  CHECK(bytes <= open_ - sent_);
  sent_ += bytes;
  if (sent_ == buffer_.size()) return restart_buffer();
  if (sent_ < kCompactBytes || sent_ < buffer_.size() / 2) return;
  buffer_.erase(0, sent_);
  open_ -= sent_;
  sealed_ -= sent_;
  for (size_t i = 0; i < marks_.size(); ++i) marks_[i].end -= sent_;
  for (size_t i = 0; i < shared_.size(); ++i) shared_[i].at -= sent_;
  sent_ = 0;
}

// --- Memory.

size_t OutputQueue::part_of_shared_bytes() const {
  size_t bytes = 0;
  for (size_t i = 0; i < shared_.size(); ++i) {
    bytes += shared_[i].unsent.size() / static_cast<size_t>(shared_[i].owner.use_count());
  }
  return bytes;
}

size_t OutputQueue::own_memory() const {
  const auto memory_of = [](const std::string& text) {
    // The pages that a long text has not grown into yet take no memory.
    if (text.capacity() > kKeptBytes && !has_spare_room(text)) return text.size();
    return text.capacity() - std::string().capacity();
  };
  return memory_of(buffer_) + memory_of(commands_) + marks_.capacity() * sizeof(Mark) +
         shared_.capacity() * sizeof(Shared);
}

void OutputQueue::free_spare_room() {
  if (has_spare_room(buffer_)) buffer_.shrink_to_fit();
  if (commands_.empty()) commands_.shrink_to_fit();
  marks_.release_above(0);
  shared_.release_above(0);
}

void OutputQueue::discard() {
  CHECK(!has_unsealed());
  forget_commands();
  shared_ = {};
  shared_bytes_ = 0;
  restart_buffer();
  free_spare_room();
}

}  // namespace kvorum::server
