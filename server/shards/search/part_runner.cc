#include "server/shards/search/part_runner.h"

#include <algorithm>
#include <list>
#include <optional>
#include <string>

#include "base/text.h"
#include "server/engine/access/access.h"
#include "server/engine/node.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/search/index_upkeep.h"

namespace kvorum::server {

using shard_link::PartRequest;

class PartRunner::Part final : public SessionOwner {
 public:
  Part(PartRunner& runner, std::shared_ptr<LinkChannel> from, uint64_t call)
      : channel(std::move(from)), reply{call}, runner_(runner) {
    session.proxy.part = &state;
    // As for a follower's client: the strictest level, whatever the client has asked for.
    session.settings.consistency = Consistency::kLinearizable;
    session.settings.no_evict = true;  // a page is short, unless it has one long row
  }
  ~Part() {
    Node& node = runner_.parts_.context.node;
    all_parts().erase(place_);
    session.detach_owner();
    node.cluster_interface().session_closed(session);
    node.gates().forget(session);
    node.waits().forget(session);
  }

  [[nodiscard]] Key key() const { return {channel.get(), reply.call}; }
  void session_ready(Session&) override { runner_.schedule(*this); }

  const std::shared_ptr<LinkChannel> channel;
  ShardPart state;
  Session session{0, *this};
  shard_link::PartCommand command;
  std::optional<PartRequest::Kind> request;  // until it is executed
  shard_link::PartReply reply;               // without its bytes, which the session has
  bool owes_reply = false, is_scheduled = false;
  int64_t asked_us = 0;  // TurnClock::patience_us()
  std::string failure;   // the next reply, if it is not empty

 private:
  std::list<ShardPart*>& all_parts() {
    return runner_.parts_.context.node.index_upkeep().long_searches().parts();
  }

  PartRunner& runner_;
  const std::list<ShardPart*>::iterator place_ = all_parts().insert(all_parts().end(), &state);
};

PartRunner::PartRunner(LeaderParts parts, ReplyHere reply_here)
    : parts_(parts), reply_here_(std::move(reply_here)) {}

PartRunner::~PartRunner() = default;

void PartRunner::receive(std::shared_ptr<LinkChannel> from, PartRequest request) {
  using enum PartRequest::Kind;
  const Key key(from.get(), request.call);
  if (request.kind == kEnd && !all_.contains(key)) return;
  std::unique_ptr<Part>& part = all_[key];
  if (part == nullptr) part = std::make_unique<Part>(*this, std::move(from), request.call);
  if (request.kind != kEnd && std::exchange(part->owes_reply, true)) return;
  part->request = request.kind;
  part->state.idle_since_us.reset();
  part->asked_us = parts_.context.task.clock.patience_us();
  ++part->session.connection.inputs;
  if (request.kind == kRun) {
    part->command = std::move(request.command);
    part->state.job = nullptr;
  }
  if (request.kind == kLock) lock_queue_.push_back(part.get());
  schedule(*part);
}

void PartRunner::schedule(Part& part) {
  if (!std::exchange(part.is_scheduled, true)) scheduled_.push_back(part.key());
  parts_.context.status.has_parts_to_serve = true;
}

void PartRunner::serve() {
  scheduled_.append_range(std::exchange(waiting_for_room_, {}));
  if (scheduled_.empty()) return;
  parts_.context.node.refresh_clock();
  for (; !scheduled_.empty(); scheduled_.pop_front()) {
    if (const auto row = all_.find(scheduled_.front()); row != all_.end()) serve(*row->second);
  }
}

void PartRunner::serve(Part& part) {
  Session& session = part.session;
  part.is_scheduled = false;
  session.looked_at();
  if (part.request == PartRequest::Kind::kEnd) return end(part);
  if (part.request == PartRequest::Kind::kLock) {
    if (lock_queue_.front() != &part) return;
    part.request.reset();
    session.writer().ok();
    session.output.seal(std::nullopt, OutputKind::kRead);
  }
  // Otherwise the command would be forwarded. All parts end with this leadership.
  if (part.request.has_value() && session.open() && parts_.context.task.log.leading()) run(part);
  if (part.owes_reply && !session.waits() && !session.output.gated()) send_reply(part);
}

std::string PartRunner::obstacle_to(Part& part) const {
  const storage::ShardMap* const map = parts_.state.map();
  const ShardLink* const from =
      part.channel == nullptr ? nullptr : parts_.links.find(*part.channel);
  const bool is_of_deployment =
      map != nullptr && (part.channel == nullptr || (from != nullptr && map->serves_with_others() &&
                                                     from->status.serves_in(map->deployment)));
  if (!is_of_deployment) return "CLUSTERDOWN It has left the deployment";
  if (!part.failure.empty()) return part.failure;
  if (part.request == PartRequest::Kind::kNextPage && part.state.job == nullptr)
    return "OOM It has dropped its unread rows to stay within memory-limit";
  const Command* const command = parts_.context.commands.find(part.command.words.front());
  if (command == nullptr || command->group != "search" || !command->subcommands.empty())
    return "ERR Another shard does not know this search command";
  const std::string& user = part.command.user;
  if (!parts_.context.node.access().logins().log_in_by_name(part.session, user))
    return base::concat("NOPERM There is no user '", user, "': see SHARD ALIGN");
  // A user who is turned off keeps the connections at this shard, but gets no login from another.
  const bool is_off = from != nullptr && !part.session.login.account->user().enabled();
  return is_off ? base::concat("NOPERM The user '", user, "' is off") : "";
}

void PartRunner::run(Part& part) {
  Node& node = parts_.context.node;
  Session& session = part.session;
  const shard_link::PartCommand& command = part.command;
  part.state.outcome = PartOutcome::kLastPage;
  if (const std::string obstacle = obstacle_to(part); !obstacle.empty()) {
    part.request.reset();
    session.writer().error(obstacle);
    return session.output.seal(std::nullopt, OutputKind::kRead);
  }
  session.protocol = command.protocol;
  session.settings.no_touch = command.no_touch;
  part.state.options = command.options;
  if (part.state.patterns != nullptr) session.reads.patterns = std::move(part.state.patterns);
  const std::vector<std::string_view> words(command.words.begin(), command.words.end());
  if (node.execute(session, words) == Execution::kComeAgain) return;
  part.reply.slots.clear();
  if (std::exchange(part.request, std::nullopt) != PartRequest::Kind::kRun) return;
  part.command.options.counts = part.state.options.counts = {};
  // The handler has just run, so these are of the search's moment.
  const storage::ShardMap& map = *parts_.state.map();
  for (const storage::OwnedRange& range : map.ranges) {
    if (range.owner.shard == map.self) part.reply.slots.push_back(range.slots);
  }
  if (reads_index(*parts_.context.commands.find(words[0])))
    part.reply.digest = node.index_upkeep().digests().of_index(node.keyspace(), words[1]);
}

void PartRunner::send_reply(Part& part) {
  constexpr size_t kPieceBytes = 64 << 10, kMostQueuedBytes = 4 * kPieceBytes;
  OutputQueue& output = part.session.output;
  shard_link::PartReply piece = part.reply;
  piece.outcome = part.state.outcome;
  if (part.session.closing()) {
    piece.outcome = PartOutcome::kLastPage;
    piece.bytes = "-OOM The rows exceed client-output-buffer-limit\r\n";
  } else if (output.size() == 0) {
    return;
  }
  while (!part.session.closing()) {
    if (part.channel != nullptr && part.channel->queued_bytes() >= kMostQueuedBytes) {
      part.is_scheduled = true;
      return waiting_for_room_.push_back(part.key());
    }
    piece.bytes = output.sendable().substr(0, part.channel == nullptr ? SIZE_MAX : kPieceBytes);
    output.sent(piece.bytes.size());
    piece.has_more_pieces = output.size() != 0;
    if (!piece.has_more_pieces) break;
    part.channel->send(encode(piece));
  }
  part.owes_reply = false;
  // This shard's own part ends with its cursor.
  if (part.channel != nullptr) part.state.idle_since_us = parts_.context.task.clock.monotonic_us();
  const std::shared_ptr<LinkChannel> channel = part.channel;
  if (piece.outcome != PartOutcome::kPage) part.state.job = nullptr;
  const bool goes_on = piece.outcome == PartOutcome::kPage ||
                       piece.outcome == PartOutcome::kCounts ||
                       (!lock_queue_.empty() && lock_queue_.front() == &part);
  if (!goes_on) end(part);
  channel == nullptr ? reply_here_(std::move(piece)) : channel->send(encode(std::move(piece)));
}

void PartRunner::end(Part& part) {
  if (std::erase(lock_queue_, &part) != 0 && !lock_queue_.empty()) schedule(*lock_queue_.front());
  all_.erase(part.key());
}

// It gives up early, as the asked leader tries again until its own time is up.
bool PartRunner::is_held_too_long(const Part& part) const {
  const TaskContext& task = parts_.context.task;
  return part.request == PartRequest::Kind::kRun && part.session.reads.patterns == nullptr &&
         task.clock.patience_us() - part.asked_us > 1000 * task.options.shard_timeout_ms / 4;
}

void PartRunner::tick() {
  for (const auto& [key, part] : all_) {
    if (key.first != nullptr && parts_.links.find(*key.first) == nullptr) {
      part->request = PartRequest::Kind::kEnd;
      schedule(*part);
    }
    if (is_held_too_long(*part)) {
      part->failure =
          "TRYAGAIN The command has waited too long for CLIENT PAUSE, a move or an index build";
      parts_.context.node.waits().wake(part->session);
    }
    // The values that a cursor keeps may not fit, and its next read may come much later.
    if (const auto& job = part->state.job; !part->owes_reply && job && !job->status().ok()) {
      part->failure = base::view(job->status().message());
      part->state.job = nullptr;
    }
  }
}

}  // namespace kvorum::server
