#include "server/regions/links/key_check.h"

#include <algorithm>
#include <utility>

#include "storage/regions/content_digest.h"

namespace kvorum::server {

using link::Check;

void KeyCheck::received(Check check) { (check.is_answer ? answer_ : question_) = std::move(check); }

bool KeyCheck::shows(storage::VersionVector has) const {
  has.erase(ledger_.self());
  return !merger_.merging() && ledger_.progress().shown.covers(has);
}

std::optional<uint64_t> KeyCheck::digest_at_rest(int database, std::string_view key,
                                                 storage::Hlc until) const {
  if (ledger_.table().is_shared(database) && !merger_.is_settled(database, key))
    return std::nullopt;
  const storage::Entry* const entry = task_.keyspace().find(database, key);
  if (entry == nullptr) return 0;
  if (entry->stamp().hlc > until) return std::nullopt;
  return storage::quick_content_digest(*entry);
}

std::optional<Check::Key> KeyCheck::tick(KeyCheckCounts& counts) {
  constexpr int64_t kIntervalUs = 1'000'000;
  if (question_.has_value() && shows(question_->has))
    answer(*std::exchange(question_, std::nullopt));
  if (answer_.has_value() && shows(answer_->has)) {
    return judge(*std::exchange(answer_, std::nullopt), counts);
  }
  if (!asked_ && !merger_.merging() && task_.clock.monotonic_us() >= next_us_) {
    next_us_ = task_.clock.monotonic_us() + kIntervalUs;
    ask(counts);
  }
  return std::nullopt;
}

void KeyCheck::ask(KeyCheckCounts& counts) {
  constexpr size_t kKeysAtOnce = 256, kBytesAtOnce = size_t{256} << 10, kLongestKey = 4096;
  const storage::Keyspace& keyspace = task_.keyspace();
  asked_until_ = ledger_.horizon();
  asked_at_ = task_.log.last().lsn;
  Check check{.has = ledger_.vector(), .keys = suspects_};
  size_t bytes = 0;
  // Begins anywhere, or links that are often lost would never get to the end.
  if (!cursor_.has_value()) cursor_ = task_.host.random() >> 32;
  for (size_t i = 0, ends = 0;
       i < kKeysAtOnce && bytes < kBytesAtOnce && ends < storage::kLowDatabases; ++i) {
    cursor_ = keyspace.scan(database_, *cursor_, 1, [&](const storage::Entry& entry) {
      if (entry.key().size() > kLongestKey) return;
      const auto digest = digest_at_rest(database_, entry.key(), asked_until_);
      if (!digest.has_value()) return;
      check.keys.push_back({database_, std::string(entry.key()), *digest});
      bytes += entry.key().size() + entry.value_bytes();
      ++counts.checked;
    });
    if (*cursor_ != 0) continue;
    database_ = (database_ + 1) % storage::kLowDatabases;
    ++ends;
  }
  asked_ = !check.keys.empty();
  if (asked_) channel_.send(link::encode(check));
}

void KeyCheck::answer(Check check) {
  const storage::Hlc until = ledger_.horizon();
  std::erase_if(check.keys, [&](const Check::Key& key) {
    return digest_at_rest(key.database, key.name, until).value_or(key.digest) == key.digest;
  });
  check.is_answer = true;
  check.has = ledger_.vector();
  channel_.send(link::encode(check));
}

// This region has all that the other had when it compared. If the key is still as it was asked
// about, then no change explains the difference.
std::optional<Check::Key> KeyCheck::judge(const Check& answer, KeyCheckCounts& counts) {
  constexpr size_t kMostSuspects = 64;
  asked_ = false;
  const std::vector<Check::Key> earlier = std::exchange(suspects_, {});
  std::optional<Check::Key> found;
  if (task_.log.newest_swap() > asked_at_) return found;  // a swap leaves the stamps alone
  for (const Check::Key& key : answer.keys) {
    if (suspects_.size() == kMostSuspects) break;
    if (digest_at_rest(key.database, key.name, asked_until_) != key.digest ||
        std::find(suspects_.begin(), suspects_.end(), key) != suspects_.end()) {
      continue;
    }
    suspects_.push_back(key);
    if (std::find(earlier.begin(), earlier.end(), key) != earlier.end()) found = key;
  }
  if (found.has_value()) counts.differing = std::max<uint64_t>(counts.differing, suspects_.size());
  return found;
}

}  // namespace kvorum::server
