#include "server/links/dialled_address.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/secret.h"
#include "base/text.h"
#include "server/cluster/links/challenge.h"
#include "server/links/old_partner.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

namespace {

constexpr resp::ReplyLimits kLinkUnitLimits = {.max_depth = 2,
                                               .max_elements = 16,
                                               .max_bulk_bytes = link_wire::kMaxUnitBytes,
                                               .max_line_bytes = 4096,
                                               .max_reply_bytes = link_wire::kMaxUnitBytes};
// An address is dialled often for as long as an election may take, and then less often.
constexpr int64_t kQuickRedialUs = 100'000, kSlowRedialUs = 1'000'000;
constexpr int64_t kQuickRedialsForUs = 10'000'000;
// For a trouble that keeps changing.
constexpr int kTroubleLinesPerWindow = 5;
constexpr int64_t kTroubleWindowUs = 60'000'000;

// What an unproven server has said. It goes into the log and into replies.
std::string shown_answer(std::string_view text) {
  constexpr size_t kShownBytes = 120;
  std::string shown(text.substr(0, kShownBytes));
  for (char& c : shown) c = c >= ' ' && c <= '~' ? c : '?';
  return text.size() > kShownBytes ? shown + "..." : shown;
}

// Why an answer to HELLO is no unit.
std::string why_no_challenge(const LinkSetting& setting, const resp::Reply& reply) {
  const std::string_view text = reply.text;
  if (reply.type != resp::Reply::Type::kError && text != "OK") {
    return "it is not kvorum: it gives an unknown answer";
  }
  // A build with such links lets this command pass without a login, and under its own name.
  if (text == "OK" || text.starts_with("NOAUTH") || text.starts_with("NOPERM") ||
      text.starts_with("ERR unknown command") || text.starts_with("ERR Unrecognized")) {
    return base::concat(setting.with_noun("it takes no links of $0s: it answers "),
                        shown_answer(text), ". If it is kvorum, ", how_to_upgrade_partner());
  }
  return base::concat("it refuses: ", shown_answer(text));
}

}  // namespace

DialledAddress::DialledAddress(const LinkSetting& setting, Dialler::Slot slot, std::string address)
    : setting_(setting),
      socket_(setting.host, setting.protocol.kind, slot, *this),
      address_(std::move(address)) {
  hurry();
}

void DialledAddress::hurry() {
  dial_at_us_ = std::min(dial_at_us_, setting_.clock.patience_us() + kQuickRedialUs);
  hurries_until_us_ = setting_.clock.patience_us() + kQuickRedialsForUs;
}

void DialledAddress::tick() {
  if (step_ == Step::kOpen) return;
  const int64_t now_us = setting_.clock.patience_us();
  if (step_ != Step::kIdle) {
    if (now_us < deadline_us_) return;
    return fail(step_ == Step::kConnecting ? "it cannot be reached: connecting takes too long"
                                           : "it accepts the connection, but does not answer");
  }
  if (!cluster_.empty() && !setting_.events.wanted(cluster_)) {
    trouble_.clear();
    return hurry();
  }
  if (now_us < std::max(dial_at_us_, paused_until_us_)) return;
  if (setting_.secret().empty()) return fail(setting_.with_noun("this node has no $0-secret"));
  begin(Step::kConnecting);
  socket_.dial(address_, kLinkUnitLimits);
}

void DialledAddress::begin(Step step) {
  step_ = step;
  deadline_us_ = setting_.clock.patience_us() + setting_.step_timeout_us();
}

void DialledAddress::connected() {
  using namespace link_wire;
  if (step_ != Step::kConnecting) return;
  begin(Step::kSaidHello);
  std::string unit;
  if (const std::string members = setting_.events.members(); members.empty()) {
    append_unit(setting_.protocol, End::kDialler, {kHello, link_wire::kVersion}, unit);
  } else {
    append_unit(setting_.protocol, End::kDialler, {kHello, link_wire::kVersion, members}, unit);
  }
  socket_.send(std::move(unit));
}

void DialledAddress::received(std::string_view bytes) {
  if (step_ < Step::kSaidHello) return;
  if (socket_.read_replies(bytes, [this](auto& reply) { take(reply); }).empty()) return;
  if (step_ == Step::kOpen) return channel_->fail("it sends something other than data");
  fail(setting_.tls() ? "it is not kvorum: its answer is not RESP"
                      : setting_.with_noun(
                            "its answer is not RESP: it is not kvorum, or its port needs $0-tls"));
}

void DialledAddress::take(const resp::Reply& reply) {
  std::vector<std::string_view> unit;
  for (const resp::Reply& element : reply.elements) unit.emplace_back(element.text);
  if (step_ == Step::kOpen) return channel_->receive(unit);
  if (unit.size() == 2 && unit[0] == link_wire::kRefused) {
    if (step_ == Step::kProved && secret_.try_next(setting_.secrets())) {
      rest();
      dial_at_us_ = 0;
      return;
    }
    return fail(base::concat("it refuses: ", shown_answer(unit[1])));
  }
  if (step_ == Step::kProved && (unit.size() == 3 || unit.size() == 4)) return check_answer(unit);
  if (step_ == Step::kSaidHello && unit.size() == 2 && unit[0] == link_wire::kChallenge) {
    return prove(unit[1]);
  }
  fail(why_no_challenge(setting_, reply));
}

void DialledAddress::prove(std::string_view challenge) {
  using namespace link_wire;
  begin(Step::kProved);
  const std::string nonce = peer::draw_nonce(setting_.host);
  proof_ = proof_of_dialler(setting_.protocol, secret_.current(setting_.secrets()), challenge,
                            nonce, setting_.name);
  std::string unit;
  append_unit(setting_.protocol, End::kDialler, {kProof, nonce, setting_.name, proof_}, unit);
  socket_.send(std::move(unit));
}

void DialledAddress::check_answer(resp::Arguments unit) {
  using namespace link_wire;
  const std::string_view role = unit[0], name = unit[1], leader = unit.size() > 3 ? unit[3] : "";
  const auto proves = [&](const std::string& secret) {
    return !secret.empty() &&
           base::same_secret(
               unit[2], proof_of_acceptor(setting_.protocol, secret, proof_, role, name, leader));
  };
  if (std::ranges::none_of(setting_.secrets(), proves))
    return fail(setting_.with_noun("its answer does not prove the $0-secret"));
  secret_ = {};
  cluster_.clear();
  if (role == kFollower && name.empty()) return rest();  // it is loading
  if (role == kNone || !storage::is_region_name(name)) {
    return fail(base::concat("its cluster is no ", setting_.protocol.noun, ": it needs ",
                             setting_.protocol.how_to_begin));
  }
  setting_.events.answered(address_, name, leader);
  if (name == setting_.name) {
    return fail(base::concat(
        setting_.with_noun("it is a node of this $0, or of another one named "), name));
  }
  cluster_ = name;
  trouble_.clear();
  logged_.clear();
  return role == kLeader ? open() : rest();
}

void DialledAddress::open() {
  step_ = Step::kOpen;
  ProvenChannel::Socket socket = {
      .unsent_bytes = [this] { return socket_.unsent_bytes(); },
      .write = [this](std::string bytes) { socket_.send(std::move(bytes)); },
      .end =
          [this](int64_t pause_us) {
            const int64_t now_us = setting_.clock.patience_us();
            paused_until_us_ = now_us + std::min(pause_us, INT64_MAX - now_us);
            hurry();
            rest();
          }};
  channel_ = std::make_shared<ProvenChannel>(setting_, link_wire::End::kDialler, address_,
                                             std::move(socket));
  setting_.events.opened(channel_);
}

void DialledAddress::closed(std::string_view reason) {
  if (step_ == Step::kOpen) return channel_->fail(reason);
  const bool tls = setting_.tls();
  if (step_ == Step::kConnecting) {
    return fail(base::concat(tls ? "it cannot be reached with TLS: " : "it cannot be reached: ",
                             shown_answer(reason)));
  }
  const bool may_need_tls = !tls && step_ == Step::kSaidHello;
  fail(base::concat(
      "it does not answer: ", shown_answer(reason),
      may_need_tls ? setting_.with_noun("; if its port takes only TLS, set $0-tls") : ""));
}

void DialledAddress::give_up(std::string_view reason) {
  hurry();
  return step_ == Step::kOpen ? channel_->fail(reason) : rest();
}

void DialledAddress::fail(std::string reason) {
  rest();
  trouble_ = std::move(reason);
  const int64_t now_us = setting_.clock.patience_us();
  if (now_us - log_window_us_ >= kTroubleWindowUs) {
    log_window_us_ = now_us;
    lines_in_window_ = 0;
  }
  if (trouble_ == logged_ || lines_in_window_ == kTroubleLinesPerWindow) return;
  ++lines_in_window_;
  logged_ = trouble_;
  setting_.host.log(LogLevel::kWarning, base::concat("no link to the ", setting_.protocol.noun,
                                                     " at ", address_, ": ", trouble_));
}

void DialledAddress::rest() {
  socket_.hang_up();
  step_ = Step::kIdle;
  channel_.reset();
  const int64_t now_us = setting_.clock.patience_us();
  dial_at_us_ = now_us + (now_us < hurries_until_us_ ? kQuickRedialUs : kSlowRedialUs);
}

}  // namespace kvorum::server
