#include "server/cluster/requests/node_requests.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/cluster/links/challenge.h"
#include "server/cluster/links/secrets.h"
#include "server/cluster/wire/peer_words.h"
#include "server/engine/interfaces/script_interface.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

using storage::NodeId;

namespace {

// They touch no keys, so they need nothing of Dispatch but their handler.
constexpr std::string_view kRequestedCommands[] = {
    "client|kill",    "client|list", "client|unblock", "failover",         "function|kill",
    "function|stats", "replicaof",   "script|kill",    "sentinel|failover"};

}  // namespace

// --- Asking.

bool NodeRequests::fits(resp::Arguments words) {
  return words.size() <= peer::Request::kMaxWords &&
         std::all_of(words.begin(), words.end(), [](std::string_view word) {
           return word.size() <= peer::Request::kMaxWordBytes;
         });
}

std::shared_ptr<const NodeRequests::Call> NodeRequests::expect_answer(NodeId from) {
  while (!calls_.empty() && calls_.begin()->second.expired()) calls_.erase(calls_.begin());
  auto call = std::make_shared<Call>(Call{.number = ++number_, .to = from});
  calls_[call->number] = call;
  return call;
}

std::shared_ptr<const NodeRequests::Call> NodeRequests::ask(NodeId to, resp::Arguments words,
                                                            resp::Protocol protocol) {
  std::shared_ptr<const Call> call = expect_answer(to);
  cluster_.ready_link(to)->send(
      peer::Request{call->number, protocol == resp::Protocol::kResp3,
                    std::vector<std::string>(words.begin(), words.end())});
  return call;
}

NodeRequests::Calls NodeRequests::ask_all(resp::Arguments words) {
  Calls calls;
  for (const auto& [peer, link] : cluster_.links()) {
    if (link->ready()) calls.push_back(ask(peer, words, resp::Protocol::kResp2));
  }
  return calls;
}

bool NodeRequests::pass_on(CommandContext& context, NodeId to, int64_t more_ms) {
  if (!fits(context.arguments)) {
    context.reply.error(
        base::concat("ERR the command is too long to be passed on to node ", to.value()));
    return false;
  }
  const std::shared_ptr<const Call> call = ask(to, context.arguments, context.session.protocol);
  if (context.session.inside.any()) return true;
  constexpr int64_t kLongestMs = 3'600'000;
  const int64_t wait_ms = node_.options().values().write_timeout_ms + std::min(more_ms, kLongestMs);
  relay_answer(context.session, call, wait_ms);
  return true;
}

void NodeRequests::relay_answer(Session& client, const std::shared_ptr<const Call>& call,
                                int64_t wait_ms) {
  auto blocked = std::make_unique<Blocked>();
  blocked->unblockable = false;
  blocked->deadline_us = node_.clock().monotonic_us() + 1000 * wait_ms;
  blocked->on_timeout = [to = call->to](Session& session) { reply_timeout(session, to); };
  blocked->try_finish = [call, give_up = blocked->on_timeout](Session& session) {
    if (call->reply.has_value()) {
      session.output.buffer().append(*call->reply);
    } else if (call->lost) {
      give_up(session);
    }
    return call->over();
  };
  node_.waits().block(client, std::move(blocked));
}

void NodeRequests::reply_timeout(Session& client, NodeId silent) {
  client.writer().error(base::concat("TIMEOUT The command was passed on to node ", silent.value(),
                                     ", which has not answered. It may have been executed."));
}

void NodeRequests::receive(const Session& from, const peer::Answer& answer) {
  const auto row = calls_.find(answer.number);
  const std::shared_ptr<Call> call = row == calls_.end() ? nullptr : row->second.lock();
  if (call == nullptr || call->to != from.peer) return;
  calls_.erase(row);
  call->reply = answer.reply;
  node_.waits().check();
}

// --- Answering.

void NodeRequests::receive(const Session& from, const peer::Request& request) {
  std::erase_if(waiting_, [](const auto& guest) { return !guest->session.waits(); });
  serve(from, request, /*busy=*/false);
}

void NodeRequests::look_while_busy(const Session& from, resp::Arguments message) {
  if (message.size() < 2 || !base::equal_ignoring_case(message[1], peer::kRequest)) return;
  const absl::StatusOr<peer::Message> request = peer::decode({}, message);
  if (!request.ok()) return;  // the loop will close the connection
  serve(from, std::get<peer::Request>(*request), /*busy=*/true);
  node_.host().dialler(LinkKind::kPeer).flush_now();
}

void NodeRequests::serve(const Session& from, const peer::Request& request, bool busy) {
  uint64_t& served = served_[from.id];
  if (request.number <= served) return;
  served = request.number;
  if (request.words.size() == 2 && request.words[0] == peer::kProveAgain) {
    return answer(from.peer, request.number, prove_secrets(from.peer, request.words[1]));
  }
  SessionOwner& owner = *this;
  auto guest = std::make_unique<Guest>(owner, from.peer, request.number);
  Session& session = guest->session;
  session.protocol = request.resp3 ? resp::Protocol::kResp3 : resp::Protocol::kResp2;
  const std::vector<std::string_view> arguments(request.words.begin(), request.words.end());
  execute(session, arguments, busy);
  if (session.waits()) return waiting_.push_back(std::move(guest));
  // The script is killed. Said before the answer, so that the client's next command is not refused.
  if (busy && node_.keys().refused()) busy_nodes_.script_ended();
  std::string reply(session.output.unsealed());
  // A list of clients may be long. Only a node that is not busy can send it in parts.
  PeerLink* link = cluster_.ready_link(from.peer);
  if (link != nullptr && !busy && reply.size() > peer::kPartBytes)
    return link->send_bulk(peer::Answer{request.number, std::move(reply)});
  answer(from.peer, request.number, std::move(reply));
}

// The other node has withdrawn a secret (secret_check.h).
std::string NodeRequests::prove_secrets(NodeId asker, std::string_view nonce) const {
  std::string proofs;
  for (const std::string& secret : cluster_secrets(node_.options().values())) {
    proofs += peer::repeated_proof(secret, nonce, cluster_.identity().node, asker);
  }
  return base::concat("+", proofs, "\r\n");
}

void NodeRequests::execute(Session& session, resp::Arguments arguments, bool busy) {
  std::string error;
  const Command* command = node_.commands().resolve(session, arguments, error);
  if (!error.empty()) return session.writer().error(error);
  if (std::ranges::count(kRequestedCommands, command->name) == 0) {
    return session.writer().error("ERR this command is not taken from another node");
  }
  if (!node_.loaded()) return session.writer().error(node_.cluster_interface().why_not_serving());
  if (busy && !(command->flags & command_flag::kAllowBusy)) {
    return session.writer().error(node_.scripts().busy_error().text());
  }
  CommandContext context{node_, node_.keys(), session, *command, arguments, session.writer()};
  serving_ = &session;
  command->handler(context);
  serving_ = nullptr;
}

void NodeRequests::session_ready(Session& session) {
  session.looked_at();
  const std::string reply(session.output.sendable());
  if (reply.empty()) return;
  session.output.sent(reply.size());
  for (const auto& guest : waiting_) {
    if (&guest->session == &session) answer(guest->node, guest->number, reply);
  }
}

void NodeRequests::answer(NodeId to, uint64_t number, std::string reply) {
  // FUNCTION STATS shows the function's arguments, which may be too long for the short queue.
  if (reply.size() > peer::kPartBytes) {
    reply = base::concat("-ERR the reply is too long to be passed on: ask node ",
                         node_.options().values().id, "\r\n");
  }
  if (PeerLink* link = cluster_.ready_link(to)) link->send(peer::Answer{number, std::move(reply)});
}

// --- Connections.

void NodeRequests::link_lost(NodeId peer) {
  for (const auto& [number, pointer] : calls_) {
    const std::shared_ptr<Call> call = pointer.lock();
    if (call != nullptr && call->to == peer) call->lost = true;
  }
}

void NodeRequests::peer_session_closed(const Session& session) {
  served_.erase(session.id);
  link_lost(session.peer);
}

}  // namespace kvorum::server
