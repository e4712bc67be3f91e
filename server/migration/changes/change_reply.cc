#include "server/migration/changes/change_reply.h"

#include <algorithm>

#include "base/long_work.h"
#include "server/engine/access/account.h"
#include "server/engine/options/glob.h"

namespace kvorum::server {

ChangeReply::ChangeReply(Session& session, const ChangeRequest& request)
    : session_(session), request_(request) {
  if (!session.login.restricted && !session.login.revoked) return;
  selectors_.emplace();
  if (session.login.revoked) return;
  for (const Selector& selector : session.login.account->user().selectors()) {
    if (selector.verdict_on(*request.command).allowed) selectors_->push_back(&selector);
  }
}

bool ChangeReply::wants(uint8_t database, std::string_view key) const {
  if (request_.database.value_or(database) != database) return false;
  if (request_.pattern.has_value() && !glob_matches(*request_.pattern, key)) return false;
  return !selectors_.has_value() ||
         std::any_of(selectors_->begin(), selectors_->end(),
                     [key](const Selector* each) { return each->allows_key(key, kReadsKey); });
}

void ChangeReply::add(const storage::Change& change) {
  if (change.event == "flushdb" &&
      request_.database.value_or(*change.database) != change.database) {
    return;
  }
  if (too_long()) return;
  if (position_.has_value() && position_text_.empty()) position_text_ = text_of(*position_);
  resp::ReplyWriter out(changes_, session_.protocol);
  out.array(6);
  position_.has_value() ? out.bulk(position_text_) : out.null();
  out.integer(static_cast<int64_t>(unix_ms_));
  change.database.has_value() ? out.integer(*change.database) : out.null();
  change.key.has_value() ? out.bulk(*change.key) : out.null();
  out.bulk(change.event);
  out.array(change.command.size());
  for (const std::string_view word : change.command) out.bulk(word);
  ++count_;
}

bool ChangeReply::full() const {
  constexpr size_t kLongReplyBytes = size_t{1} << 20;
  return count_ >= request_.count ||
         changes_.size() >= std::min(kLongReplyBytes, request_.max_bytes / 2);
}

void ChangeReply::send(std::string_view next) {
  resp::ReplyWriter out = session_.writer();
  if (too_long()) {
    return out.error("ERR the changes of one record or key are longer than max-reply-bytes");
  }
  out.array(2);
  out.bulk(next);
  out.array(count_);
  base::append_long(session_.output.buffer(), changes_);
}

}  // namespace kvorum::server
