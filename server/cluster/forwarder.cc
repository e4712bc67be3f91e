#include "server/cluster/forwarder.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "server/cluster/cluster.h"
#include "server/cluster/forwarded_command.h"
#include "server/cluster/reply_span.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/write_timeout.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server {

using storage::NodeId;

namespace {

constexpr std::string_view kLeaderCannotRollBack =
    "EXECABORT Transaction discarded because of: CLIENT ROLLBACK needs version 6 at the leader";

size_t bytes_of(const peer::Forward& forward) {
  size_t bytes = sizeof(peer::Forward);
  for (const std::vector<std::string>& command : forward.commands) {
    for (const std::string& argument : command) bytes += sizeof(std::string) + argument.size();
  }
  return bytes;
}

// By the last SELECT that will succeed.
std::optional<int> database_selected(const std::vector<QueuedCommand>& transaction) {
  std::optional<int> selected;
  for (const QueuedCommand& queued : transaction) {
    int64_t database = 0;
    if ((queued.command->flags & command_flag::kSelects) &&
        parse_integer(queued.arguments[1], database) && database >= 0 &&
        database < storage::kDatabaseCount) {
      selected = static_cast<int>(database);
    }
  }
  return selected;
}

bool exec_has_run(std::string_view answer) {
  return (answer.starts_with('*') && !answer.starts_with("*-1")) || answer == kTooLongToRelay;
}

}  // namespace

// Messages of an earlier run of this node may still be on their way, so stream ids begin at a
// random number.
Forwarder::Forwarder(Node& node) : node_(node), newest_stream_(node.host().random() >> 1) {}

Forwarder::~Forwarder() = default;

Forwarder::Client& Forwarder::client_of(Session& session) {
  std::unique_ptr<Client>& client = clients_[session.id];
  if (client == nullptr) client = std::make_unique<Client>(session);
  return *client;
}

// --- For dispatch.

bool Forwarder::has_room(const Session& session) const {
  const auto row = clients_.find(session.id);
  if (row == clients_.end() || row->second->items.empty()) return true;
  const Client& client = *row->second;
  return client.items.size() < kMaxCommands && client.bytes < kMaxBytes &&
         !client.items.back().selects.has_value();
}

peer::Forward Forwarder::forward_of(const Session& session) const {
  peer::Forward forward;
  forward.database = static_cast<uint8_t>(session.database);
  forward.protocol = static_cast<uint8_t>(session.protocol);
  forward.write_quorum =
      session.write_quorum.value_or(node_.cluster().membership().write_quorum).setting();
  return forward;
}

Forwarder::Item Forwarder::make_item(peer::Forward forward, const Traits& traits) const {
  Item item;
  item.bytes = bytes_of(forward);
  item.message = std::move(forward);
  item.taken_us = node_.clock().monotonic_us();
  begin_wait(item);
  item.deadline_us = deadline_us();
  item.traits = traits;
  return item;
}

void Forwarder::take(Session& session, resp::Arguments arguments, const Traits& traits) {
  Client& client = client_of(session);
  peer::Forward forward = forward_of(session);
  forward.transaction = session.in_transaction;
  std::vector<const Command*> queued_commands;
  const std::optional<int> selects = database_selected(session.queued);
  std::unique_ptr<ForwardedRead> tracked;
  if (node_.tracking().anyone()) {
    tracked =
        node_.tracking().command_forwarded(session, *traits.command, arguments, /*again=*/false);
  }
  if (forward.transaction) {
    for (QueuedCommand& queued : session.queued) {
      queued_commands.push_back(queued.command);
      forward.commands.push_back(std::move(queued.arguments));
    }
    node_.transactions().discard(session);
  } else {
    std::vector<std::string>& command = forward.commands.emplace_back();
    command.reserve(arguments.size());
    base::LongLoop loop;
    for (const std::string_view each : arguments) {
      command.push_back(base::copy_of_long(each));
      loop.step_over(each.size());
    }
  }
  client.items.push_back(make_item(std::move(forward), traits));
  client.items.back().queued = std::move(queued_commands);
  client.items.back().selects = selects;
  client.items.back().tracked = std::move(tracked);
  added(client, client.items.back());
}

void Forwarder::take_wait(Session& session, Blocked wait, bool silent) {
  Client& client = client_of(session);
  CHECK_EQ(client.sent, size_t{0}) << "a session that waited has sent something";
  peer::Forward forward = forward_of(session);
  forward.commands.push_back(std::move(wait.elsewhere));
  const bool on_keys = wait.command != nullptr;
  const std::vector<std::string_view> arguments(forward.commands[0].begin(),
                                                forward.commands[0].end());
  Traits traits{.at_most_once = on_keys && (wait.command->flags & command_flag::kWrite) != 0,
                .timeout = TimeoutForm::kMilliseconds,
                .timeout_index = arguments.size() - 1,
                .runs_scripts = on_keys && (wait.command->flags & command_flag::kScript) != 0,
                .silent = silent};
  if (on_keys) find_timeout(session, *wait.command, arguments, traits);
  client.items.push_front(make_item(std::move(forward), traits));
  Item& item = client.items.front();
  item.waits_since_us = wait.since_us;
  item.taken_us = item.came_us = wait.came_us;
  if (on_keys) {
    item.tracked =
        node_.tracking().command_forwarded(session, *wait.command, arguments, /*again=*/true);
  }
  item.keeps_its_place = true;
  added(client, item);
}

void Forwarder::added(Client& client, const Item& item) {
  note_oldest(client);
  client.bytes += item.bytes;
  client.session.forwarded = static_cast<uint32_t>(client.items.size());
  schedule(client);
}

bool Forwarder::watches(const Session& session) const {
  const auto row = clients_.find(session.id);
  return row != clients_.end() && row->second->watch_stream != 0;
}

void Forwarder::unwatch(Session& session) {
  const auto row = clients_.find(session.id);
  if (row == clients_.end() || row->second->watch_stream == 0) return;
  row->second->watch_stream = 0;
  if (row->second->sent == 0) close_stream(*row->second);
}

bool Forwarder::anything_under_way() const {
  return std::any_of(clients_.begin(), clients_.end(), [](const auto& row) {
    const auto& items = row.second->items;
    return !items.empty() && !waits_for_key(items.front());
  });
}

// --- Sending.

bool Forwarder::current(const Client& client) const {
  return !client.closed && client.leader == node_.cluster().leader() &&
         client.term == node_.cluster().term();
}

// False: not now. What was sent in the old stream has to be answered first: replies keep their
// order, and no command overtakes a write whose outcome is not known yet.
bool Forwarder::begin_stream(Client& client) {
  if (client.sent > 0) return false;
  close_stream(client);
  const NodeId leader = node_.cluster().leader();
  if (leader == NodeId{0} || node_.cluster().ready_link(leader) == nullptr) return false;
  client.stream = ++newest_stream_;
  client.leader = leader;
  client.term = node_.cluster().term();
  client.sequence = 0;
  client.scripts = {};
  client.closed = false;
  client.give_up_us = kNever;
  // A command is executed in its term or not at all.
  client.trace = {};
  client.trace.end = {client.term.next(), storage::Lsn{0}};
  streams_[client.stream] = &client;
  return true;
}

void Forwarder::close_stream(Client& client) {
  if (client.stream == 0) return;
  if (PeerLink* link = node_.cluster().ready_link(client.leader)) {
    link->send_bulk(peer::Gone{client.stream});
  }
  streams_.erase(client.stream);
  client.trace.answers.clear();
  client.stream = 0;
  client.closed = true;
}

void Forwarder::send_waiting(Client& client) {
  for (Item& item : client.items) {
    if (item.state != State::kWaiting) continue;
    if (!current(client) && !begin_stream(client)) return;
    PeerLink* link = node_.cluster().ready_link(client.leader);
    if (link == nullptr || link->full()) return;
    peer::Forward& forward = item.forward();
    const bool watch_lost = client.session.watch_touched ||
                            (client.watch_stream != 0 && client.watch_stream != client.stream);
    if (forward.transaction && watch_lost) {
      answer_nil(client, item);  // the leader that executed WATCH is gone
      continue;
    }
    forward.rolls_back =
        client.session.rolls_back && link->version() >= peer::Forward::kRollsBackSince;
    if (forward.transaction && forward.rolls_back != client.session.rolls_back) {
      answer(client, item, kLeaderCannotRollBack);
      if (client.sent == 0) close_stream(client);  // ends its WATCH
      continue;
    }
    if (item.traits.runs_scripts) client.scripts.add_bodies(node_, forward);
    const bool oldest = &item == &client.items.front();
    if (oldest) shorten_wait(item);
    forward.waited_us =
        oldest && link->version() >= peer::Forward::kWaitedSince ? waited_us(item) : 0;
    forward.client = client.stream;
    forward.sequence = ++client.sequence;
    forward.term = client.term;
    // A reply about the node is not recorded: CONFIG GET in a transaction may show a password.
    const bool records_reply = node_.cluster_status().version >= storage::kRecordOutputVersion &&
                               !(item.traits.unlogged && item.traits.at_most_once);
    forward.oldest_unanswered = records_reply ? client.trace.relayed_through + 1 : 0;
    if (item.traits.at_most_once && !shows_in_log(item))
      client.trace.in_doubt_through = client.sequence;
    item.state = State::kSent;
    item.sent_us = node_.clock().monotonic_us();
    move_deadline(item);
    ++client.sent;
    link->send_bulk(item.message);
  }
}

void Forwarder::send_again(Client& client, Item& item) {
  item.state = State::kWaiting;
  item.to_recall = false;
  item.keeps_its_place = true;
  --client.sent;
  move_deadline(item);
}

// This node is the leader by now: executes the commands here.
void Forwarder::run_here(Client& client) {
  Session& session = client.session;
  while (!client.items.empty() && client.items.front().state == State::kWaiting) {
    if (session.waits_for != nullptr || session.state() == SessionState::kClosed) return;
    Item& item = client.items.front();
    shorten_wait(item);
    item.forward().waited_us = waited_us(item);
    // Otherwise dispatch would make the command wait for those under way, of which it is the first.
    session.forwarded = 0;
    const ReplyMode mode =
        std::exchange(session.reply_mode, item.traits.silent ? ReplyMode::kOff : ReplyMode::kOn);
    const Execution execution = execute_forwarded(node_, session, item.forward());
    // What waits now is answered later, and dropped then.
    const bool drops_later = item.traits.silent && session.waits_for != nullptr;
    session.reply_mode = drops_later && mode == ReplyMode::kOn ? ReplyMode::kSkip : mode;
    session.forwarded = static_cast<uint32_t>(client.items.size());
    if (execution == Execution::kComeAgain) return;
    pop(client);
    deliver(client);
  }
}

void Forwarder::pump(Client& client) {
  if (client.session.waits_for != nullptr) return;
  end_unblocked(client);
  const bool departed = client.input_ended || client.session.closing();
  if (departed && client.session.awaits_key()) return end_wait_of_departed(client);
  if (node_.cluster().leads()) {
    run_here(client);
  } else {
    send_waiting(client);
    refuse_waiting(client);
    deliver(client);
  }
}

// --- Answers.

void Forwarder::answered(Client& client, Item& item) {
  if (item.state == State::kSent) --client.sent;
  item.state = State::kAnswered;
  count(client, item);
  if (item.forward().transaction) {
    // EXEC ends WATCH, whatever its result is.
    client.watch_stream = 0;
    client.session.watch_touched = false;
    if (item.selects && exec_has_run(item.answer)) client.session.database = *item.selects;
  }
}

// Forwarded commands count in the statistics of the client's node, not in the leader's.
void Forwarder::count(Client& client, const Item& item) {
  if (item.traits.command == nullptr) return;
  Statistics& statistics = node_.statistics();
  const bool failed = item.answer.starts_with('-');
  statistics.commands[item.traits.command].count_call(node_.clock().monotonic_us() - item.taken_us,
                                                      failed);
  if (failed) statistics.count_error(item.answer);
  // EXEC's time includes that of its commands.
  const size_t queued = exec_has_run(item.answer) ? item.queued.size() : 0;
  for (size_t i = 0; i < queued; ++i) statistics.commands[item.queued[i]].count_call(0, false);
  client.session.commands_processed += 1 + queued;
  statistics.commands_processed += 1 + queued;
  statistics.commands_forwarded += 1 + queued;
}

void Forwarder::answer(Client& client, Item& item, std::string_view error) {
  resp::ReplyWriter(item.answer, client.session.protocol).error(error);
  answered(client, item);
}

void Forwarder::answer_nil(Client& client, Item& item) {
  resp::ReplyWriter(item.answer, client.session.protocol).null_array();
  answered(client, item);
}

void Forwarder::pop(Client& client) {
  if (const auto& tracked = client.items.front().tracked) {
    node_.tracking().reply_relayed(client.session, *tracked);
  }
  client.bytes -= client.items.front().bytes;
  client.items.pop_front();
  client.session.leader_wait.unblock = LeaderWait::Unblock::kNo;
  note_oldest(client);
  if (!client.items.empty()) begin_wait(client.items.front());
}

void Forwarder::deliver(Client& client) {
  Session& session = client.session;
  // Not before the reply of an earlier command that waits here.
  while (session.waits_for == nullptr && !client.items.empty() &&
         client.items.front().state == State::kAnswered) {
    const Item& item = client.items.front();
    if (!item.traits.silent) {
      session.output.buffer().append(item.answer);
      node_.gates().seal_now(session);
    }
    pop(client);
  }
  session.forwarded = static_cast<uint32_t>(client.items.size());
  if (session.state() == SessionState::kPostponed && has_room(session)) node_.waits().wake(session);
}

void Forwarder::receive(NodeId from, const peer::Relay& relay) {
  const auto row = streams_.find(relay.client);
  if (row == streams_.end() || row->second->leader != from) return;  // given up long ago
  Client& client = *row->second;
  if (relay.sequence == peer::Relay::kEnded) {
    client.trace.end = std::min(client.trace.end, relay.reflects);
    return;
  }
  if (client.trace.lost) return;  // the replies before these may be missing
  if (relay.refused) {
    refused(client, relay.sequence);
    return;
  }
  client.session.see(relay.reflects);
  size_t begin = 0;
  for (Item& item : client.items) {
    if (item.state != State::kSent) continue;
    if (item.forward().sequence > relay.sequence) break;
    const size_t end = reply_end(relay.bytes, begin);
    if (end == std::string_view::npos) {
      settle_unanswered(client);
      break;
    }
    take_reply(client, item, std::string_view(relay.bytes).substr(begin, end - begin));
    begin = end;
    client.trace.relayed_through = item.forward().sequence;
    client.trace.answers.erase(item.forward().sequence);
  }
  deliver(client);
  recall_if_due(client);
}

void Forwarder::take_reply(Client& client, Item& item, std::string_view reply) {
  item.answer = reply;
  if (item.traits.runs_scripts && reply.starts_with("-NOSCRIPT")) client.scripts = {};
  if (item.traits.watches) watch_answered(client);
  answered(client, item);
}

void Forwarder::watch_answered(Client& client) {
  if (node_.cluster().leads()) {
    // The leader that executed WATCH was deposed, and this node leads now. It does not know what
    // has changed in between, so EXEC will answer nil.
    client.session.watch_touched = true;
  } else if (client.watch_stream == 0) {
    client.watch_stream = client.stream;
  }
}

// The commands from `sequence` on wait again, for the next tick or the next leader: sent at once
// they would be refused again.
void Forwarder::refused(Client& client, uint64_t sequence) {
  client.closed = true;
  for (Item& item : client.items) {
    if (item.state == State::kSent && item.forward().sequence >= sequence) send_again(client, item);
  }
}

void Forwarder::leader_changed() {
  const bool leads = node_.cluster().leads();
  std::vector<Client*> busy;
  for (const auto& [id, client] : clients_) {
    if (leads && client->watch_stream != 0) {
      client->session.watch_touched = true;
      client->watch_stream = 0;
    }
    for (Item& item : client->items) move_deadline(item);
    if (!client->items.empty()) busy.push_back(client.get());
  }
  // Those that wait for a key keep their order.
  std::stable_sort(busy.begin(), busy.end(), [](const Client* a, const Client* b) {
    return a->items.front().taken_us < b->items.front().taken_us;
  });
  for (Client* client : busy) schedule(*client);
}

void Forwarder::session_closed(Session& session) {
  const auto row = clients_.find(session.id);
  if (row == clients_.end()) return;
  close_stream(*row->second);
  clients_.erase(row);
}

// --- Time.

void Forwarder::schedule(Client& client) {
  if (client.scheduled) return;
  client.scheduled = true;
  scheduled_.push_back(client.session.id);
}

void Forwarder::end_turn() {
  for (const uint64_t id : std::exchange(scheduled_, {})) {
    const auto row = clients_.find(id);
    if (row == clients_.end()) continue;
    row->second->scheduled = false;
    pump(*row->second);
  }
}

// Long commands of other clients may be ahead of it on the link.
int64_t Forwarder::deadline_us() const {
  const PeerLink* link = node_.cluster().ready_link(node_.cluster().leader());
  const size_t before = link == nullptr ? 0 : link->queued_bytes();
  return node_.clock().patience_us() + write_timeout_us(node_.options().values(), before);
}

void Forwarder::move_deadline(Item& item) const {
  const bool at_leader = item.state == State::kSent || node_.cluster().leads();
  if (at_leader == (item.deadline_us == kNever)) return;
  if (at_leader) {
    item.left_us = item.deadline_us - node_.clock().patience_us();
    item.deadline_us = kNever;
  } else {
    // An idle worker outlives any number of failovers: their times do not add up.
    item.deadline_us =
        waits_for_key(item) ? deadline_us() : node_.clock().patience_us() + item.left_us;
  }
}

std::string_view Forwarder::why_not_sent() const {
  const NodeId leader = node_.cluster().leader();
  if (leader == NodeId{0}) return "CLUSTERDOWN The cluster has no leader";
  return node_.cluster().ready_link(leader) == nullptr
             ? "CLUSTERDOWN The leader cannot be reached from this node"
             : "CLUSTERDOWN The leader takes no more commands from this node";
}

// Refuses commands that have waited too long to be sent. During an outage it refuses all that wait.
void Forwarder::refuse_waiting(Client& client) {
  if (node_.cluster().leads()) return;
  const int64_t now_us = node_.clock().patience_us();
  const bool outage = node_.cluster().outage();
  for (Item& item : client.items) {
    if (item.state != State::kWaiting) continue;
    if (outage || now_us >= item.deadline_us) answer(client, item, why_not_sent());
  }
}

void Forwarder::look_at_deadlines(Client& client) {
  if (client.sent > 0) look_at_unanswered(client);
  refuse_waiting(client);
  deliver(client);
}

void Forwarder::tick() {
  look_at_version();
  for (const auto& [id, client] : clients_) {
    if (client->items.empty()) continue;
    // A command of the session waits at this node: those after it have not begun.
    if (client->session.waits_for != nullptr) {
      begin_wait(client->items.front());
      continue;
    }
    look_at_deadlines(*client);
    pump(*client);
  }
}

}  // namespace kvorum::server
