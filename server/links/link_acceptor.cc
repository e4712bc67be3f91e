#include "server/links/link_acceptor.h"

#include <utility>

#include "base/secret.h"
#include "base/text.h"
#include "server/cluster/links/challenge.h"
#include "server/cluster/links/secrets.h"
#include "server/engine/node.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

namespace {

constexpr int64_t kLinkRefusalLogIntervalUs = 60'000'000;
constexpr std::string_view kNotALinkHandshake = "the handshake is malformed";

}  // namespace

void LinkAcceptor::handle(CommandContext& context) {
  Session& session = context.session;
  if (session.inside.any() || session.proxy.client != nullptr || session.peer != storage::kNobody) {
    return context.reply.error(
        base::concat("ERR REPLCONF ", setting_.protocol.word, " needs a connection of its own"));
  }
  // It is about to be counted as a client's command.
  --context.node.statistics().commands_processed;
  const resp::Arguments unit = context.arguments.subspan(2);
  Caller& caller = callers_[session.id];
  caller.session = &session;
  if (caller.channel != nullptr) return caller.channel->receive(unit);
  if (setting_.secret().empty()) return refuse(caller, "no $0-secret is set");
  // Any other command may have left a state behind, such as a subscription or CLIENT REPLY OFF.
  const uint64_t earlier = session.activity.commands_processed;
  if (earlier == 0) return challenge(caller, unit);
  if (earlier > 1 || caller.challenge.empty()) return refuse(caller, kNotALinkHandshake);
  check_proof(caller, unit, context.node.loaded() && !setting_.events.takes_part());
}

// A later build may add fields to its HELLO.
void LinkAcceptor::challenge(Caller& caller, resp::Arguments unit) {
  if (unit.size() < 2 || unit[0] != link_wire::kHello) return refuse(caller, kNotALinkHandshake);
  if (unit[1] != link_wire::kVersion) {
    return refuse(caller, "the builds speak different versions of the link's protocol");
  }
  const std::string name = setting_.events.configured_name();
  caller.counts_this_name =
      unit.size() > 2 && !name.empty() &&
      base::concat(",", unit[2], ",").find(base::concat(",", name, ",")) != std::string::npos;
  caller.challenge = peer::draw_nonce(setting_.host);
  caller.deadline_us = setting_.clock.patience_us() + setting_.step_timeout_us();
  answer(caller, {link_wire::kChallenge, caller.challenge});
}

void LinkAcceptor::check_proof(Caller& caller, resp::Arguments unit, bool may_be_none) {
  using namespace link_wire;
  if (unit.size() != 4 || unit[0] != kProof) return refuse(caller, kNotALinkHandshake);
  const Secrets valid = setting_.secrets();
  const std::string_view name = unit[2], proof = unit[3];
  const auto secret = std::ranges::find_if(valid, [&](const std::string& each) {
    return base::same_secret(
        proof, proof_of_dialler(setting_.protocol, each, caller.challenge, unit[1], name));
  });
  if (secret == valid.end()) {
    return refuse(caller, "the two nodes have different values of $0-secret");
  }
  caller.challenge.clear();
  // A node that is loading does not know yet whether it takes part.
  const std::string_view role = setting_.name.empty() ? (may_be_none ? kNone : kFollower)
                                : setting_.leads      ? kLeader
                                                      : kFollower;
  const std::string leader = role == kFollower ? setting_.events.leader_address() : "";
  const std::string own_proof =
      proof_of_acceptor(setting_.protocol, *secret, proof, role, setting_.name, leader);
  if (leader.empty()) {
    answer(caller, {role, setting_.name, own_proof});
  } else {
    answer(caller, {role, setting_.name, own_proof, leader});
  }
  if (role == kNone) {
    log_refusal(*caller.session, "this cluster is no $0");
    if (caller.counts_this_name && storage::is_region_name(name)) {
      setting_.events.counted_as_member(name);
    }
  } else if (name == setting_.name) {
    log_refusal(*caller.session, "it comes from this $0, or from one with the same name");
  } else if (role == kLeader) {
    return open(caller);
  }
  dismiss(caller);
}

void LinkAcceptor::open(Caller& caller) {
  Session* session = caller.session;
  // It is no user: it may run no other command, and no change of users concerns it.
  session->link = &setting_.protocol;
  session->authenticated = false;
  session->login = {};
  ProvenChannel::Socket socket = {
      .unsent_bytes = [session] { return session->output.size(); },
      .write =
          [session](const std::string& bytes) {
            session->output.buffer() += bytes;
            session->output.seal(std::nullopt, OutputKind::kRead);
            session->make_ready();
          },
      .end = [this, id = session->id](int64_t) { dismiss(callers_.at(id)); }};
  caller.channel = std::make_shared<ProvenChannel>(setting_, link_wire::End::kAcceptor,
                                                   session->connection.address, std::move(socket));
  setting_.events.opened(caller.channel);
}

void LinkAcceptor::answer(Caller& caller, std::initializer_list<std::string_view> fields) const {
  link_wire::append_unit(setting_.protocol, link_wire::End::kAcceptor, fields,
                         caller.session->output.buffer());
}

void LinkAcceptor::refuse(Caller& caller, std::string_view reason) {
  answer(caller, {link_wire::kRefused, setting_.with_noun(reason)});
  log_refusal(*caller.session, reason);
  dismiss(caller);
}

void LinkAcceptor::log_refusal(const Session& session, std::string_view reason) {
  const int64_t now_us = setting_.clock.patience_us();
  const auto [logged, is_new] = logged_us_.emplace(reason, now_us);
  if (!is_new && now_us - logged->second < kLinkRefusalLogIntervalUs) return;
  logged->second = now_us;
  setting_.host.log(LogLevel::kWarning,
                    base::concat("refused a ", setting_.protocol.noun, "'s link from ",
                                 session.connection.address, ": ", setting_.with_noun(reason)));
}

void LinkAcceptor::dismiss(Caller& caller) {
  caller.challenge.clear();
  caller.channel.reset();
  caller.deadline_us = setting_.clock.patience_us() + setting_.step_timeout_us();
  caller.session->close_when_sent();
  caller.session->make_ready();
}

void LinkAcceptor::session_closed(const Session& session) {
  const auto found = callers_.find(session.id);
  if (found == callers_.end()) return;
  if (found->second.channel != nullptr) found->second.channel->fail("the connection has ended");
  callers_.erase(session.id);
}

void LinkAcceptor::tick() {
  const int64_t now_us = setting_.clock.patience_us();
  for (const auto& [id, caller] : callers_) {
    if (caller.channel == nullptr && now_us >= caller.deadline_us) caller.session->close_now();
  }
}

void LinkAcceptor::add_channels(std::vector<std::shared_ptr<ProvenChannel>>& channels) const {
  for (const auto& [id, caller] : callers_) {
    if (caller.channel != nullptr) channels.push_back(caller.channel);
  }
}

}  // namespace kvorum::server
