#include "server/links/proven_channel.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "server/cluster/links/challenge.h"
#include "server/cluster/links/secrets.h"

namespace kvorum::server {

namespace {

// What waits for the socket. The rest stays in its messages, so a long one is never copied whole.
constexpr size_t kChannelSocketBytes = 512 << 10;
constexpr int64_t kHeartbeatsPerTimeout = 4;

}  // namespace

ProvenChannel::ProvenChannel(const LinkSetting& setting, link_wire::End end, std::string address,
                             Socket socket)
    : setting_(setting),
      end_(end),
      address_(std::move(address)),
      socket_(std::move(socket)),
      heard_us_(setting.clock.patience_us()),
      wrote_us_(heard_us_) {}

void ProvenChannel::send(std::string message) {
  CHECK(!message.empty() && message.size() <= max_message_bytes_) << message.size();
  if (state_ == State::kOpen) outgoing_.add(std::move(message));
}

// It leaves the socket to flush(), so a destructor may call it when sessions and host are gone.
void ProvenChannel::close(int64_t pause_us) {
  if (state_ != State::kOpen) return;
  state_ = State::kClosing;
  pause_us_ = pause_us;
}

void ProvenChannel::fail(std::string_view reason) {
  if (state_ == State::kEnded) return;
  const auto alive = shared_from_this();
  const bool tells = state_ == State::kOpen;
  finish();
  if (tells) setting_.events.closed(*this, reason);
}

void ProvenChannel::finish() {
  const auto alive = shared_from_this();
  state_ = State::kEnded;
  outgoing_ = {};
  socket_.end(pause_us_);
}

void ProvenChannel::ask_for_proof() {
  if (state_ != State::kOpen || !nonce_.empty()) return;
  nonce_ = peer::draw_nonce(setting_.host);
  asked_us_ = setting_.clock.patience_us();
  write_unit(link_wire::kProve, nonce_);
}

void ProvenChannel::prove(std::string_view nonce) {
  std::string proofs;
  for (const std::string& secret : setting_.secrets()) {
    proofs += link_wire::proof_on_open_link(setting_.protocol, secret, end_, nonce);
  }
  write_unit(link_wire::kProven, proofs);
}

void ProvenChannel::check_proofs(std::string_view proofs) {
  const std::string nonce = std::exchange(nonce_, {});
  const link_wire::End other = dialled() ? link_wire::End::kAcceptor : link_wire::End::kDialler;
  for (const std::string& secret : setting_.secrets()) {
    const std::string proof =
        link_wire::proof_on_open_link(setting_.protocol, secret, other, nonce);
    if (!secret.empty() && proofs.find(proof) != std::string_view::npos) return;
  }
  fail(setting_.with_noun(kLinkSecretChanged));
}

void ProvenChannel::write_unit(std::string_view word, std::string_view field) {
  std::string unit;
  link_wire::append_unit(setting_.protocol, end_, {word, field}, unit);
  socket_.write(std::move(unit));
}

void ProvenChannel::receive(resp::Arguments unit) {
  const auto alive = shared_from_this();
  if (unit.size() == 2 && unit[0] == link_wire::kProve) return prove(unit[1]);
  if (unit.size() == 2 && unit[0] == link_wire::kProven && !nonce_.empty()) {
    return check_proofs(unit[1]);
  }
  const bool is_data = unit.size() == 3 && unit[0] == link_wire::kData;
  const int32_t timeout_ms = is_data ? base::parse_integer<int32_t>(unit[1]).value_or(0) : 0;
  if (timeout_ms <= 0) return fail("it sends something other than data");
  other_timeout_ms_ = timeout_ms;
  heard_us_ = setting_.clock.patience_us();
  std::string_view input = unit[2];
  while (state_ == State::kOpen) {
    std::string message;
    const IncomingMessages::Result result = incoming_.next(input, message);
    if (result == IncomingMessages::Result::kNeedMore) return;
    if (result == IncomingMessages::Result::kBadLength) {
      return fail("it sends a message that is empty or too long");
    }
    setting_.events.received(*this, std::move(message));
  }
}

void ProvenChannel::tick() {
  if (state_ != State::kOpen) return flush();
  const int64_t now_us = setting_.clock.patience_us();
  const int64_t timeout_ms = setting_.timeout_ms();
  if (std::exchange(own_timeout_ms_, timeout_ms) != timeout_ms) {
    heard_us_ = now_us;  // the other end has not heard of this timeout yet
    return write_units(0);
  }
  if (now_us - heard_us_ >= 1000 * timeout_ms) {
    return fail(base::concat("it has been silent for ", timeout_ms, " ms"));
  }
  if (!nonce_.empty() && now_us - asked_us_ >= 1000 * timeout_ms)
    return fail(setting_.with_noun(kLinkSecretChanged));
  const int64_t shorter_ms =
      other_timeout_ms_ == 0 ? timeout_ms : std::min(timeout_ms, other_timeout_ms_);
  if (now_us - wrote_us_ >= 1000 * shorter_ms / kHeartbeatsPerTimeout &&
      socket_.unsent_bytes() == 0) {
    write_units(0);
  }
}

void ProvenChannel::flush() {
  while (outgoing_.bytes() > 0) {
    const size_t unsent = socket_.unsent_bytes();
    if (unsent > kChannelSocketBytes / 2) break;
    write_units(std::min(outgoing_.bytes(), kChannelSocketBytes - unsent));
    if (outgoing_.bytes() > 0) base::keep_alive();
  }
  if (state_ == State::kClosing) finish();
}

// At least one unit.
void ProvenChannel::write_units(size_t bytes) {
  using namespace link_wire;
  std::string units;
  units.reserve(bytes + (bytes / kMaxDataBytes + 1) * (kMaxUnitBytes - kMaxDataBytes));
  do {
    const size_t count = std::min(bytes, kMaxDataBytes);
    append_data_head(setting_.protocol, end_, setting_.timeout_ms(), count, units);
    outgoing_.take(count, units);
    units += "\r\n";
    bytes -= count;
  } while (bytes > 0);
  wrote_us_ = setting_.clock.patience_us();
  socket_.write(std::move(units));
}

}  // namespace kvorum::server
