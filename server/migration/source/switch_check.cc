#include "server/migration/source/switch_check.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/engine/shown_text.h"
#include "server/engine/usable_databases.h"
#include "server/migration/source/search_obstacles.h"

namespace kvorum::server {

namespace {

// A Sentinel says hello every 2 s.
constexpr int64_t kOneHelloUs = 3'000'000, kTwoHellosUs = 5'000'000;

}  // namespace

void SwitchCheck::heard_hello(std::string_view message) {
  constexpr size_t kLongestHello = 1024, kMostSentinels = 32;
  if (message.size() > kLongestHello) return;
  const std::vector<std::string_view> words = base::split(message, ",");
  if (words.size() != 8) return;
  std::string address = shown_text(base::concat(words[0], ":", words[1]));
  if (heard_us_.size() == kMostSentinels && !heard_us_.contains(address)) return;
  heard_us_[std::move(address)] = listened_us_;
  master_name_ = shown_text(words[4]);
  ever_watched_ = true;
}

void SwitchCheck::note_sentinel() {
  noted_us_ = listened_us_;
  ever_watched_ = true;
}

void SwitchCheck::tick(const std::string& address, bool listens) {
  constexpr int64_t kLongestTickUs = 500'000, kSoonUs = 1'000'000, kUsualUs = 10'000'000;
  const int64_t now_us = task_.clock.monotonic_us();
  const int64_t passed_us = std::min(now_us - std::exchange(ticked_us_, now_us), kLongestTickUs);
  if (!listens || probe_.has_value()) return;
  listened_us_ += passed_us;
  std::erase_if(heard_us_,
                [&](const auto& row) { return listened_us_ - row.second > kTwoHellosUs; });
  if (noted_us_.has_value() && listened_us_ - *noted_us_ > kTwoHellosUs) noted_us_.reset();
  // Each denial would be a line in the source's ACL LOG.
  if (answers_.denied && !answers_.sentinels && !answers_.time_of_day_us) return;
  // An operator may be waiting for the obstacle to go.
  const bool soon = (heard_us_.empty() && sentinels() > 0) || !clock_obstacle().empty();
  if (asked_us_ == 0 || now_us - asked_us_ >= (soon ? kSoonUs : kUsualUs)) ask(address);
}

void SwitchCheck::forget() {
  probe_.reset();
  answers_ = {};
  way_back_denied_ = false;
  asked_us_ = listened_us_ = 0;
  heard_us_.clear();
  noted_us_.reset();
}

void SwitchCheck::ask(const std::string& address) {
  asked_us_ = task_.clock.monotonic_us();
  probe_.emplace(task_, kSwitchProbeSlot, address, /*checks_way_back=*/!way_back_denied_);
}

bool SwitchCheck::finish_probe() {
  if (!probe_.has_value() || !probe_->over()) return false;
  answers_ = probe_->answers();
  way_back_denied_ |= answers_.way_back_denied;
  if (answers_.sentinels.value_or(0) > 0) note_sentinel();
  probe_.reset();
  return true;
}

size_t SwitchCheck::sentinels() const {
  const size_t counted = std::max<size_t>(heard_us_.size(), answers_.sentinels.value_or(0));
  return counted == 0 && noted_us_.has_value() ? 1 : counted;
}

// The answer gets old, so that a source that has died with a wrong clock prevents nothing for ever.
std::optional<int64_t> SwitchCheck::clock_ahead_ms() const {
  constexpr int64_t kValidUs = 60'000'000;
  const int64_t age_us = task_.clock.monotonic_us() - answers_.time_read_us;
  if (!answers_.time_of_day_us.has_value() || age_us > kValidUs) return std::nullopt;
  return (task_.clock.now_us() - *answers_.time_of_day_us - age_us) / 1000;
}

std::string SwitchCheck::clock_obstacle() const {
  constexpr int64_t kToleratedMs = 5000;  // more than a probe can take
  if (clock_ahead_ms().value_or(0) <= kToleratedMs) return {};
  return "this cluster's clock is more than 5 s ahead of the source's, so keys would expire early: "
         "correct the clock that is wrong";
}

std::string SwitchCheck::sentinel_obstacle() const {
  if (sentinels() == 0) return {};
  std::string addresses;
  for (const auto& [address, when] : heard_us_) {
    addresses += base::concat(addresses.empty() ? " (" : " ", address);
  }
  return base::concat(
      "Sentinels watch the source, and would promote a second master: send SENTINEL REMOVE ",
      master_name_.empty() ? "<name>" : master_name_, " to each of them", addresses,
      addresses.empty() ? "" : ")", ", and wait for source_sentinels:0 in INFO replication");
}

std::string SwitchCheck::search_obstacle() const {
  const std::string obstacles = describe_search_obstacles(task_.keyspace());
  if (obstacles.empty() || task_.options.source_skip_unsupported) return {};
  return base::concat("searches would differ from the source's: ", obstacles,
                      ". Change that at the source, or set source-skip-unsupported to yes and "
                      "switch by hand (docs/migrate/migrating.md)");
}

std::string SwitchCheck::way_back_obstacle() const {
  constexpr std::string_view kByHand =
      ", or switch by hand, without a way back (docs/migrate/migrating.md)";
  // The option stands for the skipped keys, as only the leader that met them has their list.
  if (task_.options.source_skip_unsupported) {
    return base::concat(
        "as a replica, the source would lose the keys that were skipped: move them "
        "elsewhere and set source-skip-unsupported to no",
        kByHand);
  }
  if (!answers_.missing_commands.empty()) {
    std::string names;
    for (const std::string_view name : answers_.missing_commands) names += base::concat(" ", name);
    return base::concat("the source lacks or has renamed", names,
                        ", and would drop writes as a replica: give it these commands", kByHand);
  }
  if (!answers_.lacks_databases) return {};
  return base::concat("the source has fewer than this cluster's ", usable_databases(task_),
                      " databases, and would put writes into the wrong one as a replica: give both "
                      "the same databases",
                      kByHand);
}

std::string SwitchCheck::obstacle() const {
  if (sentinels() > 0) return sentinel_obstacle();
  if (std::string why = search_obstacle(); !why.empty()) return why;
  // Around a failover, Sentinels reconnect, and for a moment the new master counts none.
  const bool expected = ever_watched_ || !task_.options.sentinel_name.empty();
  if (expected && listened_us_ < kTwoHellosUs) {
    return "it is not known yet whether Sentinels watch the source: wait 5 s";
  }
  if (!answers_.sentinels.has_value() && listened_us_ < kOneHelloUs) {
    return "it is not known yet whether Sentinels watch the source: wait 3 s";
  }
  const std::string clock = clock_obstacle();
  return clock.empty() ? way_back_obstacle() : clock;
}

}  // namespace kvorum::server
