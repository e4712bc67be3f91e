#include "server/engine/access/denial_log.h"

#include <algorithm>
#include <utility>

#include "storage/disk/sized_bytes.h"

namespace kvorum::server {

std::string pack_denied_attempt(const DeniedAttempt& attempt) {
  std::string bytes;
  storage::append_varint(static_cast<uint64_t>(attempt.reason), bytes);
  storage::append_varint(static_cast<uint64_t>(attempt.place), bytes);
  storage::append_sized(attempt.object, bytes);
  storage::append_sized(attempt.user, bytes);
  return bytes;
}

std::optional<DeniedAttempt> unpack_denied_attempt(std::string_view bytes) {
  using Reason = Denial::Reason;
  uint64_t reason = 0, place = 0;
  std::string_view object, user;
  const bool whole = storage::take_varint(bytes, reason) && storage::take_varint(bytes, place) &&
                     storage::take_sized(bytes, object) && storage::take_sized(bytes, user);
  if (!whole || reason < static_cast<uint64_t>(Reason::kCommand) ||
      reason > static_cast<uint64_t>(Reason::kSortPattern) ||
      place > static_cast<uint64_t>(DeniedAttempt::Place::kScript)) {
    return std::nullopt;
  }
  return DeniedAttempt{static_cast<Reason>(reason), static_cast<DeniedAttempt::Place>(place),
                       std::string(object), std::string(user)};
}

void DenialLog::add(DeniedAttempt attempt, std::string client, int64_t now_ms) {
  constexpr int64_t kSimilarMs = 60'000;
  constexpr size_t kComparedEntries = 10;
  const auto end =
      entries_.begin() + static_cast<ptrdiff_t>(std::min(kComparedEntries, entries_.size()));
  const auto similar = std::find_if(entries_.begin(), end, [&](const Entry& each) {
    return each.attempt == attempt && now_ms - each.updated_ms <= kSimilarMs;
  });
  if (similar == end) {
    entries_.push_front({std::move(attempt), {}, next_id_++, 0, now_ms, now_ms});
  } else {
    std::rotate(entries_.begin(), similar, similar + 1);
  }
  Entry& newest = entries_.front();
  newest.client = std::move(client);
  newest.updated_ms = now_ms;
  ++newest.count;
  while (entries_.size() > static_cast<size_t>(options_.acllog_max_len)) entries_.pop_back();
}

}  // namespace kvorum::server
