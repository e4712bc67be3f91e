#include "server/migration/source/source_connection.h"

#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "resp/request.h"
#include "server/engine/options/tls_options.h"
#include "server/migration/feed/feed_id.h"

namespace kvorum::server {

namespace {

constexpr std::string_view kIsOurReplica =
    "it is a replica of this cluster. Correct the address or, if a switch was interrupted, send "
    "REPLICAOF NO ONE to this cluster's leader";
constexpr std::string_view kHowToStartOver =
    ". The data here is kept. To replace it with a new copy: REPLICAOF START OVER";

SourceWire::Greeting greeting_for_source(Node& node, const std::string& id, int64_t offset) {
  const Options& options = node.options().values();
  const bool by_tls = dials_source_with_tls(options) && options.tls_port != 0;
  const int64_t own_port = by_tls ? options.tls_port : main_port(options);
  return {.user = options.master_user,
          .password = options.master_auth,
          .port = options.replica_announce_port != 0 ? options.replica_announce_port : own_port,
          .id = id,
          .offset = offset,
          .host = options.replica_announce_ip,
          .asks_for_info = id != "?",
          .mark = own_cluster_mark(node)};
}

}  // namespace

SourceConnection::SourceConnection(Node& node, ChannelListener& listener,
                                   const std::string& address, SourcePosition position,
                                   bool allows_new_copy)
    : node_(node),
      channel_(node.host(), LinkKind::kMigration, kSourceSlot, listener),
      position_(std::move(position)),
      allows_new_copy_(allows_new_copy),
      wire_(greeting_for_source(node, position_.id, position_.offset)),
      takes_copy_(position_.id == "?"),
      heard_us_(node.clock().patience_us()) {
  channel_.dial(address);
}

void SourceConnection::fail(std::string text, SourceFailure::Kind kind) {
  if (!failure_.has_value()) failure_ = {std::move(text), kind};
}

bool SourceConnection::streams() const {
  return wire_.stage() == SourceWire::Stage::kCommands && !failure_.has_value();
}

void SourceConnection::connected() {
  open_ = true;
  channel_.send(wire_.take_output());
}

// A server that speaks the other protocol hangs up without a word, or waits for more.
std::string_view SourceConnection::advice_on_tls() const {
  if (heard_) return {};
  return dials_source_with_tls(node_.options().values())
             ? ". It is dialled with TLS: if that port has none, set source-tls no"
             : ". It is dialled without TLS: if that port needs it, set source-tls yes";
}

void SourceConnection::closed(std::string_view reason) {
  const bool was_open = std::exchange(open_, false);
  const bool nobody_listens = reason.find("refused") != std::string_view::npos;
  const bool may_be_tls =
      was_open || (dials_source_with_tls(node_.options().values()) && !nobody_listens);
  fail(base::concat(was_open ? "the link is lost: " : "it cannot be reached: ", reason,
                    may_be_tls ? advice_on_tls() : ""));
}

std::string SourceConnection::doubt() const {
  constexpr int64_t kUsualAnswerUs = 2'000'000;
  if (heard_ || silent_us() < kUsualAnswerUs) return {};
  return base::concat("it does not answer", advice_on_tls());
}

std::string_view SourceConnection::take(std::string_view& bytes) {
  using Stage = SourceWire::Stage;
  heard_ = true;
  heard_us_ = node_.clock().patience_us();
  const Stage before = wire_.stage();
  if (before == Stage::kCommands || failure_.has_value()) return {};
  const std::string_view piece = wire_.take(bytes);
  if (wire_.stage() == Stage::kFailed) {
    fail(wire_.failure());
  } else if (before != wire_.stage()) {
    if (before == Stage::kGreeting) judge_history();
    if (before == Stage::kAsking) judge_answer();
    if (!failure_.has_value()) channel_.send(wire_.take_output());
  }
  return piece;
}

// Only an operator may give up data that the source does not have.
void SourceConnection::judge_history() {
  using enum SourceFailure::Kind;
  const auto stop = [this](std::string_view why) {
    fail(base::concat("it cannot give a partial resync: ", why, kHowToStartOver), kFinal);
  };
  switch (judge_source_history(wire_.info(), position_, own_feed_prefix(node_))) {
    case SourceHistory::kAsk:
      return;
    case SourceHistory::kFailingOver:
      return fail("it is in a FAILOVER, and takes no writes. If that lasts: FAILOVER ABORT there");
    case SourceHistory::kSwitched:
      return fail("it has switched to this cluster", kSwitched);
    case SourceHistory::kOurReplica:
      return fail(std::string(kIsOurReplica), kFinal);
    case SourceHistory::kCatchesUp:
      return fail("it is a replica that is still behind this cluster");
    case SourceHistory::kUnrelated:
      return stop("it has restarted, or is another server");
    case SourceHistory::kLacksWrites:
      return stop("it lacks writes of the earlier source that this cluster has");
    case SourceHistory::kPromotedLacksWrites:
      if (!node_.options().values().source_accept_loss) {
        return fail(
            "it lacks writes of the earlier source that this cluster has. To drop them and go on, "
            "set source-accept-loss yes on every node, and repeat REPLICAOF",
            kFinal);
      }
      if (allows_new_copy_) {
        node_.host().log(
            LogLevel::kWarning,
            base::concat("the new source lacks writes that this cluster has, up to offset ",
                         position_.last_write_offset,
                         ": its copy replaces them, as source-accept-loss allows"));
      }
      [[fallthrough]];
    case SourceHistory::kPromoted:
      takes_copy_ = allows_new_copy_;
      if (takes_copy_) return;
      return fail("a new full copy is needed", kFinal);  // only for this link: the next takes it
    case SourceHistory::kBacklogGone:
      return stop("its repl-backlog-size is too small");
  }
}

// Checks the reply to PSYNC, as INFO may have been inconclusive.
void SourceConnection::judge_answer() {
  if (position_.id == "?") return;
  if (is_own_feed_id(node_, wire_.id()) && !is_own_feed_id(node_, position_.id)) {
    fail(std::string(kIsOurReplica), SourceFailure::Kind::kFinal);
  } else if (wire_.copies() && !takes_copy_) {
    fail(base::concat("it refuses a partial resync: it has restarted, or its repl-backlog-size is "
                      "too small",
                      kHowToStartOver),
         SourceFailure::Kind::kFinal);
  }
}

void SourceConnection::tick() {
  if (input_paused_) heard_us_ = node_.clock().patience_us();
  if (silent_us() > 1'000'000 * node_.options().values().repl_timeout_s) {
    fail(base::concat("it has been silent for repl-timeout", advice_on_tls()));
  }
}

void SourceConnection::pause_input(bool pause) {
  if (open_ && std::exchange(input_paused_, pause) != pause) {
    channel_.pause_input(pause);
  }
}

void SourceConnection::acknowledge(int64_t offset) {
  CHECK(streams());
  std::string command;
  resp::append_request(command, {"REPLCONF", "ACK", std::to_string(offset)});
  channel_.send(std::move(command));
}

}  // namespace kvorum::server
