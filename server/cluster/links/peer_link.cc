#include "server/cluster/links/peer_link.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/links/hello_check.h"
#include "server/cluster/wire/peer_fields.h"
#include "server/engine/shown_text.h"

namespace kvorum::server {
namespace {

// An answer is one array of short strings, or a line: a challenge or an error.
constexpr resp::ReplyLimits kAnswerLimits = {.max_depth = 2,
                                             .max_elements = 64,
                                             .max_bulk_bytes = 4096,
                                             .max_line_bytes = 4096,
                                             .max_reply_bytes = 16384};
// Shorter messages are copied into one buffer, so that several take one write.
constexpr size_t kCopiedBytes = 4096;

}  // namespace

PeerLink::PeerLink(Host& host, Identity identity, Events events)
    : host_(host),
      channel_(host, LinkKind::kPeer, identity.peer.value(), *this),
      identity_(std::move(identity)),
      events_(std::move(events)),
      logged_(identity_.addresses.size()),
      down_since_us_(host.monotonic_us()) {}

void PeerLink::tick(int64_t now_us) {
  switch (state_) {
    case State::kDown:
      if (now_us >= dial_at_us_) dial(now_us);
      return;
    case State::kDialling:
      if (now_us >= deadline_us_) fail_unreachable("connecting took too long");
      return;
    case State::kHandshake:
      if (now_us >= deadline_us_) fail("no answer to HELLO");
      return;
    case State::kReady:
      if (now_us - ready_at_us_ >= kProvenAfterUs) backoff_.reset();
      if (stuck_) fail("it does not read what this node sends, and may be hung; reconnecting");
      return;
  }
}

void PeerLink::dial(int64_t now_us) {
  state_ = State::kDialling;
  deadline_us_ = now_us + kConnectTimeoutUs;
  channel_.dial(address(), kAnswerLimits);
}

void PeerLink::set_addresses(std::vector<std::string> addresses) {
  const auto same = std::find(addresses.begin(), addresses.end(), address());
  const bool moved = same == addresses.end();
  if (moved && state_ != State::kDown) fail("its address has changed");
  if (moved || addresses.front() != identity_.addresses.front()) retried_first_ = false;
  address_ = moved ? 0 : static_cast<size_t>(same - addresses.begin());
  identity_.addresses = std::move(addresses);
  logged_.assign(identity_.addresses.size(), {});
  if (!moved) return;
  backoff_.reset();
  dial_at_us_ = 0;
}

void PeerLink::set_hello(const peer::Hello& hello) {
  identity_.hello = hello;
  if (state_ == State::kDown) return;
  go_down("");
  backoff_.reset();
  dial_at_us_ = 0;
}

absl::Status PeerLink::admit(const peer::Hello& theirs) {
  absl::Status status = sightings_.admit(theirs, ready(), host_.monotonic_us());
  if (absl::IsAborted(status) && state_ != State::kDown) fail(base::view(status.message()));
  if (status.ok()) dial_at_us_ = 0;
  return status;
}

void PeerLink::connected() {
  CHECK(state_ == State::kDialling);
  state_ = State::kHandshake;
  deadline_us_ = host_.monotonic_us() + kHandshakeTimeoutUs;
  identity_.hello.secret = secret_.current(secrets());
  proof_.reset();
  channel_.send(peer::encode_without_secret(identity_.hello));
}

void PeerLink::received(std::string_view bytes) {
  const std::string error = channel_.read_replies(bytes, [this](auto& reply) { answer(reply); });
  if (!error.empty()) fail(base::concat("its answer is not RESP: ", peer::quoted(error)));
}

// After the answer to HELLO only an error may come: why the peer is about to hang up.
void PeerLink::answer(const resp::Reply& reply) {
  if (reply.type == resp::Reply::Type::kError) return refused(reply.text);
  if (state_ == State::kReady) return fail("it sent an unexpected reply");
  if (!proof_.has_value() && reply.text.starts_with(peer::kChallenge)) {
    return prove(std::string_view(reply.text).substr(peer::kChallenge.size()));
  }
  peer::Hello theirs;
  if (const absl::Status status = check(reply, theirs); !status.ok()) {
    return fail(base::view(status.message()));
  }
  // The first address may have failed only because the peer was still down.
  if (address_ != 0 && !std::exchange(retried_first_, true)) {
    address_ = 0;
    return dial_again_now();
  }
  secret_ = {};
  come_up(theirs);
}

// REQUIRES: the link has not come up.
void PeerLink::dial_again_now() {
  channel_.hang_up();
  state_ = State::kDown;
  dial_at_us_ = 0;
}

void PeerLink::prove(std::string_view challenge) {
  deadline_us_ = host_.monotonic_us() + kHandshakeTimeoutUs;
  proof_ = peer::Proof::make(identity_.hello, identity_.peer, challenge, peer::draw_nonce(host_));
  peer::Hello proving = identity_.hello;
  proving.secret = proof_->field();
  channel_.send(peer::encode(proving));
}

void PeerLink::refused(std::string_view error) {
  if (state_ == State::kHandshake) {
    if (error.ends_with(peer::kStillLoading)) return fail("it is still loading", LogLevel::kInfo);
    // Only a program that wants the secret itself says this before it has seen a proof.
    if (!proof_.has_value() && error.ends_with(peer::kWrongSecret)) {
      return fail(peer::release_too_old(identity_.peer, "it asks for the secret in clear text"));
    }
    if (error.ends_with(peer::kWrongSecret) && secret_.try_next(secrets())) {
      return dial_again_now();
    }
    const auto proven = proof_.has_value() ? proof_->proven_refusal(error) : std::nullopt;
    error = proven.value_or(error);
    if (proven.has_value() && events_.refused) events_.refused(error);
  }
  fail(base::concat("it refuses: \"", shown_text(error), "\""));
}

absl::Status PeerLink::check(const resp::Reply& reply, peer::Hello& theirs) {
  std::vector<std::string_view> fields;
  for (const resp::Reply& element : reply.elements) fields.push_back(element.text);
  if (absl::Status status = peer::check_release(fields); !status.ok()) return status;
  const absl::StatusOr<peer::Message> message = peer::decode({}, fields);
  if (!message.ok() || !std::holds_alternative<peer::Hello>(*message)) {
    return absl::InvalidArgumentError(
        base::concat("its answer to HELLO is invalid: ",
                     message.ok() ? "another message" : base::view(message.status().message())));
  }
  if (!proof_.has_value() || !proof_->proves_answer(fields)) {
    return absl::UnauthenticatedError(
        "its answer does not prove the cluster's secret: check its cluster-secret, and which "
        "server has that address");
  }
  theirs = std::get<peer::Hello>(*message);
  absl::Status status = peer::check_answer(identity_.hello, theirs, identity_.peer);
  if (status.ok() && events_.check) status = events_.check(theirs);
  if (status.ok()) status = sightings_.admit(theirs, /*connected=*/false, host_.monotonic_us());
  return status;
}

void PeerLink::come_up(const peer::Hello& theirs) {
  state_ = State::kReady;
  ready_at_us_ = host_.monotonic_us();
  last_error_.clear();
  logged_.assign(identity_.addresses.size(), {});
  version_ = std::min(identity_.hello.version, theirs.version);
  const std::string other_build =
      theirs.version == identity_.hello.version
          ? ""
          : base::concat(", speaking version ", version_, " (", identity_.hello.version, " here, ",
                         theirs.version, " there)");
  host_.log(LogLevel::kInfo, base::concat("peer ", identity_.peer.value(), " (", address(),
                                          "): connected", other_build));
  if (events_.ready) events_.ready(theirs);
}

void PeerLink::fail(std::string_view reason, LogLevel level) {
  log_once(reason, level);
  go_down(reason);
}

void PeerLink::fail_unreachable(std::string_view reason) {
  const bool lasts = !ready() && host_.monotonic_us() - down_since_us_ >= kRestartUs;
  fail(reason, lasts ? LogLevel::kWarning : LogLevel::kInfo);
}

// The same reason at every attempt is told once for each address.
void PeerLink::log_once(std::string_view reason, LogLevel level) {
  std::pair line{std::string(reason), level};
  if (std::exchange(logged_[address_], line) == line) return;
  host_.log(level, base::concat("peer ", identity_.peer.value(), " (", address(), "): ", reason));
}

bool PeerLink::met_other_incarnation() const {
  return last_error_.find(peer::kOtherIncarnation) != std::string::npos;
}

void PeerLink::go_down(std::string_view reason) {
  channel_.hang_up();
  const bool was_ready = ready();
  if (!was_ready) {
    address_ = (address_ + 1) % identity_.addresses.size();
  } else if (!retried_first_) {
    address_ = 0;
  }
  if (address_ == 0) retried_first_ = false;
  const int64_t now_us = host_.monotonic_us();
  if (was_ready) down_since_us_ = now_us;
  if (was_ready && now_us - ready_at_us_ >= kProvenAfterUs) backoff_.reset();
  last_error_ = reason;
  const bool unreached = state_ == State::kDialling || met_other_incarnation();
  const int64_t backoff_us =
      std::min(backoff_.next_us(), unreached ? kMaxUnreachedBackoffUs : kMaxBackoffUs);
  // At random between half the backoff and all of it, so that two nodes that lost each other do not
  // always dial at the same moment.
  const auto half = static_cast<uint64_t>(backoff_us / 2);
  dial_at_us_ = now_us + static_cast<int64_t>(half + host_.random() % (half + 1));
  state_ = State::kDown;
  control_.clear();
  bulk_.clear();
  replies_.clear();
  control_bytes_ = bulk_bytes_ = reply_bytes_ = 0;
  was_full_ = stuck_ = false;
  if (was_ready && events_.lost) events_.lost();
}

void PeerLink::send(const peer::Message& message) {
  CHECK(ready());
  if (stuck_) return;
  control_.push_back(peer::encode(message));
  control_bytes_ += control_.back().size();
  pump();
  stuck_ = control_bytes_ > kStuckBytes;
}

void PeerLink::send_bulk(const peer::Message& message) {
  enqueue({.head = peer::encode(message), .records = nullptr, .tail = {}});
}

void PeerLink::send_reply(const peer::Message& message) {
  CHECK(ready());
  replies_.push_back(peer::encode(message));
  reply_bytes_ += replies_.back().size();
  pump();
}

void PeerLink::send_append(const replication::Message& message,
                           std::shared_ptr<const std::string> records) {
  peer::EncodedAppend append = peer::encode_append(message, records->size());
  CHECK(append.tail == "\r\n");
  enqueue({.head = std::move(append.head), .records = std::move(records), .tail = "\r\n"});
}

void PeerLink::enqueue(Bulk bulk) {
  CHECK(ready());
  bulk_bytes_ += bulk.bytes();
  bulk_.push_back(std::move(bulk));
  pump();
  was_full_ = was_full_ || full();
}

void PeerLink::sent() {
  if (!ready()) return;
  pump();
  if (was_full_ && !full()) {
    was_full_ = false;
    if (events_.room) events_.room();
  }
}

// If the socket takes everything at once, sent() is not called later. So this goes on as long as
// there is room.
void PeerLink::pump() {
  while (!control_.empty() || !bulk_.empty() || !replies_.empty()) {
    const size_t unsent = channel_.unsent_bytes();
    if (unsent >= kHostBytes) return;
    pump_once(kHostBytes - unsent);
  }
}

// Gives the host `room` bytes, or a little more: the last message or part is not split.
void PeerLink::pump_once(size_t room) {
  std::string batch;
  size_t given = 0;  // without the batch
  while (given + batch.size() < room) {
    if (!control_.empty()) {
      batch += control_.front();
      control_bytes_ -= control_.front().size();
      control_.pop_front();
    } else if (!replies_.empty() && (bulk_.empty() || reply_turn_bytes_ < peer::kPartBytes)) {
      batch += replies_.front();
      reply_bytes_ -= replies_.front().size();
      reply_turn_bytes_ += replies_.front().size();
      replies_.pop_front();
    } else if (!bulk_.empty()) {
      reply_turn_bytes_ = 0;
      send_next_bulk(batch, given);
    } else {
      break;
    }
  }
  if (!batch.empty()) channel_.send(std::move(batch));
}

// One message, or one part of it, behind what the batch has. Records are shared where they are
// many.
void PeerLink::send_next_bulk(std::string& batch, size_t& given) {
  Bulk& bulk = bulk_.front();
  const size_t all = bulk.bytes();
  size_t bytes = all;
  if (all > peer::kMaxWholeBytes) {
    bytes = std::min(peer::kPartBytes, all - bulk.taken);
    std::string piece;
    bulk.copy(bulk.taken, bytes, piece);
    batch += peer::encode_part(piece, bulk.taken + bytes == all);
  } else if (bulk.records != nullptr && bulk.records->size() > kCopiedBytes) {
    batch += bulk.head;
    given += batch.size() + bulk.records->size();
    channel_.send_shared(std::move(batch), bulk.records);
    batch = bulk.tail;
  } else {
    bulk.copy(0, all, batch);
  }
  bulk_bytes_ -= bytes;
  bulk.taken += bytes;
  if (bulk.taken == all) bulk_.pop_front();
}

void PeerLink::Bulk::copy(size_t from, size_t bytes, std::string& out) const {
  const std::string_view pieces[] = {head, records == nullptr ? std::string_view() : *records,
                                     tail};
  for (const std::string_view piece : pieces) {
    if (from >= piece.size()) {
      from -= piece.size();
      continue;
    }
    const std::string_view taken = piece.substr(from, bytes);
    out += taken;
    bytes -= taken.size();
    from = 0;
  }
}

std::string_view PeerLink::state_text() const {
  switch (state_) {
    case State::kDown:
      return "down";
    case State::kDialling:
      return "connecting";
    case State::kHandshake:
      return "handshake";
    case State::kReady:
      return "up";
  }
  return "down";
}

}  // namespace kvorum::server
