#include "server/migration/changes/change_reply.h"

#include <algorithm>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/access/account.h"
#include "server/engine/options/glob.h"
#include "server/engine/shown_text.h"
#include "storage/changes/server_scripts.h"
#include "storage/values/field_expiry.h"

namespace kvorum::server {

namespace {

// The index of the word that is the expiry of a key or of fields; 0: there is none.
size_t expiry_word_of(std::span<const std::string_view> command) {
  if (command.size() < 3) return 0;
  if (command[0] == "SET") return command.size() == 5 ? 4 : 0;
  if (command[0] == "PEXPIREAT" || command[0] == "HPEXPIREAT") return 2;
  // In other scripts the fifth word is a name that a client has chosen.
  const bool tries = command[0] == "EVAL" && command[1] == storage::kTryScript;
  return tries && command[4] == "HPEXPIREAT" ? 5 : 0;
}

uint64_t expiry_with_grace(std::string_view expiry, uint64_t grace_ms) {
  const std::optional<uint64_t> unix_ms = base::parse_integer<uint64_t>(expiry);
  CHECK(unix_ms.has_value());
  return std::max(*unix_ms, std::min<uint64_t>(*unix_ms + grace_ms, storage::kLatestFieldExpiryMs));
}

}  // namespace

ChangeReply::ChangeReply(Session& session, const ChangeRequest& request)
    : session_(session), request_(request) {
  if (!session.login.restricted && !session.login.revoked) return;
  selectors_.emplace();
  if (session.login.revoked) return;
  for (const Selector& selector : session.login.account->user().selectors()) {
    if (selector.verdict_on(*request.command).allowed) selectors_->push_back(&selector);
  }
}

bool ChangeReply::wants(int database, std::string_view key) const {
  if (request_.database.value_or(database) != database) return false;
  if (request_.pattern.has_value() && !glob_matches(*request_.pattern, key)) return false;
  return !selectors_.has_value() ||
         std::any_of(selectors_->begin(), selectors_->end(),
                     [key](const Selector* each) { return each->allows_key(key, kReadsKey); });
}

bool ChangeReply::wants_functions() const {
  static const Command* const kDump = find_subcommand(*find_command("function"), "dump");
  const auto allows = [](const Selector* each) { return each->verdict_on(*kDump).allowed; };
  return request_.for_server &&
         (!selectors_.has_value() || std::ranges::any_of(*selectors_, allows));
}

void ChangeReply::add(const storage::Change& change) {
  constexpr size_t kRoomForChange = 512;
  if (change.event == "flushdb" &&
      request_.database.value_or(*change.database) != change.database) {
    return;
  }
  // A consumer that filters keys has to read those that come from outside its filter. A server
  // cannot do that.
  if (change.command.empty() && (request_.for_server || !change.source_is_filtered)) {
    key_without_command_ = std::string(shown_text(change.key.value_or("")));
    return;
  }
  if (origin_bytes() > most_origin_bytes_) return;
  loop_.step(1 + change.command.size() / 8);
  base::reserve_long(changes_, kRoomForChange);  // a string that grows by itself sends no heartbeat
  if (position_.has_value() && position_text_.empty()) position_text_ = text_of(*position_);
  resp::ReplyWriter out(changes_, session_.protocol);
  out.array(6);
  position_.has_value() ? out.bulk(position_text_) : out.null();
  out.integer(static_cast<int64_t>(unix_ms_));
  change.database.has_value() ? out.integer(*change.database) : out.null();
  change.key.has_value() ? out.bulk(*change.key) : out.null();
  out.bulk(change.event);
  out.array(change.command.size());
  const size_t expiry = request_.grace_ms == 0 ? 0 : expiry_word_of(change.command);
  for (size_t i = 0; i < change.command.size(); ++i) {
    if (i == 0 || i != expiry) {
      out.bulk(change.command[i]);
    } else {
      out.bulk(std::to_string(expiry_with_grace(change.command[i], request_.grace_ms)));
    }
  }
  if (count_++ == 0) first_unix_ms_ = unix_ms_;
}

bool ChangeReply::add_whole_record(const ChangePosition& position, uint64_t unix_ms,
                                   absl::FunctionRef<void()> add_all) {
  const uint64_t count_before = count_;
  set_origin(position, unix_ms);
  most_origin_bytes_ = kLargeRecordBytes;
  add_all();
  if (origin_bytes() <= kLargeRecordBytes) return true;
  changes_.resize(origin_begin_);
  count_ = count_before;
  return false;
}

bool ChangeReply::full() const {
  constexpr size_t kLongReplyBytes = size_t{1} << 20;
  return count_ >= request_.count ||
         changes_.size() >= std::min(kLongReplyBytes, request_.max_bytes / 2);
}

void ChangeReply::send(std::string_view next) {
  resp::ReplyWriter out = session_.writer();
  if (origin_bytes() > request_.max_bytes) {
    return out.error("ERR the changes of one record or key are longer than max-reply-bytes");
  }
  out.array(2);
  out.bulk(next);
  out.array(count_);
  base::append_long(session_.output.buffer(), changes_);
}

}  // namespace kvorum::server
