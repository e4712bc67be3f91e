#include "server/migration/feed/outside_replica.h"

#include <utility>

#include "base/text.h"
#include "server/engine/host/random_hex.h"
#include "server/engine/keys/number_spelling.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/shown_text.h"
#include "server/migration/feed/feed_id.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::server {

namespace {

constexpr size_t kReplicaOutputBytes = size_t{1} << 20;
constexpr size_t kEndMarkDigits = 40;

}  // namespace

OutsideReplica::OutsideReplica(Node& node, Session& session, ReplconfOptions options)
    : node_(node),
      session_(session),
      options_(std::move(options)),
      began_us_(node.clock().patience_us()),
      progress_us_(began_us_),
      pinged_us_(began_us_) {
  session.is_replica = true;
  session.reply_mode = ReplyMode::kOff;
}

void OutsideReplica::begin_with_copy(bool uses_psync) {
  uses_psync_ = uses_psync;
  id_ = new_feed_id(node_);
  if (uses_psync) first_line_ = base::concat("+FULLRESYNC ", id_, " 0\r\n");
  CopyForm form{.reader = options_.reader, .end_mark = {}, .contents = options_.contents};
  form.script_numbers = script_numbers(node_.tasks());
  if (options_.takes_end_mark) form.end_mark = random_hex(node_.host(), kEndMarkDigits);
  copy_.emplace(node_.host(), node_.log(), node_.persistence(),
                newest_settled(node_.log()).position.lsn,
                [&files = node_.host().file_system(), form](const std::string& path) {
                  return open_rdb_copy(files, path, form);
                });
  if (options_.only_copy) copy_->release_log();
  ++node_.statistics().full_syncs;
  log(LogLevel::kInfo, "gets a full copy");
  if (storage::find_index_definitions(node_.keyspace()) != nullptr)
    log(LogLevel::kWarning, "gets no search indexes: create them there");
}

void OutsideReplica::go_on_with(std::shared_ptr<Feed> feed) {
  feed_ = std::move(feed);
  first_line_ = base::concat("+CONTINUE ", feed_->id(), "\r\n");
  ++node_.statistics().partial_syncs;
  log(LogLevel::kInfo, "resumes without a full copy");
}

void OutsideReplica::confirm(std::function<void()> then) {
  confirmed_ = std::move(then);
  feed_->say({"REPLCONF", "GETACK", "*"}, first_line_);
}

void OutsideReplica::acknowledged(int64_t offset) {
  if (feed_ == nullptr) return;
  awaits_acknowledgement_ = false;
  feed_->acknowledged(offset);
  if (confirmed_) std::exchange(confirmed_, nullptr)();
}

void OutsideReplica::write(TimeSlice& time) {
  if (session_.closing()) return;
  OutputQueue& output = session_.output;
  if (!first_line_.empty()) output.buffer() += std::exchange(first_line_, {});
  if (output.size() >= kReplicaOutputBytes) {
    more_ = true;
  } else if (copy_.has_value()) {
    write_copy();
  } else if (!awaits_acknowledgement_) {
    more_ = feed_->write(output.buffer(), kReplicaOutputBytes - output.size(), time);
    if (!uses_psync_) feed_->release_log(feed_->position());
    if (!feed_->failure().empty()) drop(base::concat("it needs a new copy: ", feed_->failure()));
  }
  flush();
}

bool OutsideReplica::has_more() const {
  return more_ && !session_.closing() && session_.output.size() < kReplicaOutputBytes;
}

void OutsideReplica::write_copy() {
  const std::optional<std::string> part = copy_->next();
  more_ = part.has_value();
  copy_begun_ |= more_;
  if (more_) base::append_long(session_.output.buffer(), *part);
  if (!copy_->status().ok()) return refuse_copy();
  if (!copy_->finished()) return;
  feed_ = std::make_shared<Feed>(node_.tasks(), id_, copy_->cut(), /*offset=*/0);
  if (options_.only_copy) feed_->release_log();
  copy_.reset();
  awaits_acknowledgement_ = options_.takes_end_mark;
  more_ = !awaits_acknowledgement_;
  pinged_us_ = node_.clock().patience_us();
  log(LogLevel::kInfo, "was sent its copy");
  if (options_.only_copy) session_.close_when_sent();
}

void OutsideReplica::refuse_copy() {
  // A replica asks again at once, and each copy may cost a snapshot.
  constexpr int64_t kShortestAttemptUs = 2'000'000;
  const std::string cause = shown_text(std::string(copy_->status().message()));
  const std::string reason = "its copy has failed: " + cause;
  if (copy_begun_) return drop(reason);
  if (!options_.only_copy && node_.clock().patience_us() - began_us_ < kShortestAttemptUs) return;
  log(LogLevel::kWarning, base::concat("is dropped: ", reason));
  session_.output.buffer() += base::concat("-ERR no copy can be made: ", cause, "\r\n");
  session_.close_when_sent();
}

void OutsideReplica::flush() {
  if (!session_.output.has_unsealed()) return;
  node_.statistics().replication_output_bytes += session_.output.unsealed().size();
  node_.gates().seal_now(session_);
  session_.make_ready();
}

void OutsideReplica::tick() {
  constexpr int64_t kSecondUs = 1'000'000;
  if (session_.closing() || !first_line_.empty()) return;
  const Options& options = node_.options().values();
  const int64_t now_us = node_.clock().patience_us();
  // After PSYNC a replica shows progress by its ACKs; the others by reading.
  const bool speaks = feed_ != nullptr && uses_psync_ && !awaits_acknowledgement_;
  const ConnectionFacts& facts = session_.connection;
  const uint64_t bytes = facts.received_bytes + (speaks ? 0 : facts.sent_bytes);
  const bool owes_nothing = !speaks && !awaits_acknowledgement_ && session_.output.size() == 0;
  if (std::exchange(progress_bytes_, bytes) != bytes || owes_nothing) progress_us_ = now_us;
  if (now_us - progress_us_ > options.repl_timeout_s * kSecondUs) {
    return drop("it has been silent for repl-timeout");
  }
  const bool streams = feed_ != nullptr && !awaits_acknowledgement_;
  if (now_us - pinged_us_ < (streams ? options.repl_ping_period_s : 1) * kSecondUs) return;
  pinged_us_ = now_us;
  if (streams && session_.output.size() < kReplicaOutputBytes) {
    feed_->say({"PING"}, session_.output.buffer());
  }
  if (copy_.has_value() && !copy_begun_) session_.output.buffer() += '\n';
  flush();
}

void OutsideReplica::drop(std::string_view reason) {
  log(LogLevel::kWarning, base::concat("is dropped: ", reason));
  session_.close_now();
}

storage::Lsn OutsideReplica::position() const {
  if (feed_ == nullptr || awaits_acknowledgement_ || options_.only_copy) return storage::Lsn::max();
  return uses_psync_ ? feed_->acknowledged_lsn() : feed_->position();
}

bool OutsideReplica::is_good() const {
  const int64_t most_s = node_.options().values().replica_max_lag_s;
  const int64_t silent_s = (node_.clock().patience_us() - progress_us_) / 1'000'000;
  return uses_psync_ && position() != storage::Lsn::max() && (most_s == 0 || silent_s <= most_s);
}

FollowerView OutsideReplica::view() const {
  FollowerView view;
  view.address = {
      options_.host.empty() ? address_of(session_.connection.address).host : options_.host,
      options_.port};
  view.state = feed_ != nullptr ? "online" : copy_begun_ ? "send_bulk" : "wait_bgsave";
  if (feed_ != nullptr && !awaits_acknowledgement_) view.durable_lsn = feed_->acknowledged_lsn();
  view.silent_us = node_.clock().patience_us() - progress_us_;
  return view;
}

void OutsideReplica::log(LogLevel level, std::string_view text) const {
  node_.host().log(level, base::concat("the replica at ", session_.connection.address, " ", text));
}

}  // namespace kvorum::server
