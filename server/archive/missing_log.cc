#include "server/archive/missing_log.h"

#include <utility>

#include "absl/status/statusor.h"
#include "base/text.h"
#include "server/engine/persistence/cluster_storage.h"

namespace kvorum::server {

void MissingLog::start_borrowing(std::string_view reason) {
  if (!is_missing()) missing_since_us_ = now_us();
  borrow_reason_ = std::string(reason);
}

MissingLog::Answer MissingLog::borrow(storage::Lsn tip, storage::Lsn last) {
  absl::StatusOr<std::string> records = task_.cluster->storage().borrow_log(tip.next(), last);
  if (records.ok() && records->empty()) return {.step = Step::kAskAgain};
  const std::string reason = *std::exchange(borrow_reason_, std::nullopt);
  if (!records.ok())
    return {.step = wait_or_give_up(tip, reason, absl::IsUnavailable(records.status()))};
  missing_since_us_.reset();
  return {.step = Step::kUpload, .records = *std::move(records)};
}

MissingLog::Step MissingLog::wait_or_give_up(storage::Lsn tip, std::string_view reason,
                                             bool member_may_answer) {
  constexpr int64_t kPatienceUs = 30'000'000;  // a voter that has the records may be restarting
  hold_.note_lack_of(tip.next());
  const int64_t since_us = missing_since_us_.value_or(now_us());
  if (now_us() - since_us < kPatienceUs &&
      (task_.cluster->storage().hand_over_for_archive(tip.next()) || member_may_answer)) {
    missing_since_us_ = since_us;
    return Step::kWait;
  }
  missing_since_us_.reset();
  has_logged_gap_ = true;
  task_.host.log(LogLevel::kError,
                 base::concat("ALARM: the archive has a gap after lsn ", tip.value(),
                              ", and continues with a new snapshot: ", reason));
  return Step::kGiveUp;
}

}  // namespace kvorum::server
