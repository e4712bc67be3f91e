#include "server/regions/state/alarms.h"

#include <utility>

#include "base/text.h"

namespace kvorum::server {

std::string duration_in_words(int64_t seconds) {
  constexpr int64_t kMinute = 60, kHour = 60 * kMinute, kDay = 24 * kHour;
  if (seconds >= 2 * kDay) return base::concat(seconds / kDay, " days");
  if (seconds >= 2 * kHour) return base::concat(seconds / kHour, " hours");
  if (seconds >= 2 * kMinute) return base::concat(seconds / kMinute, " minutes");
  return base::concat(seconds, seconds == 1 ? " second" : " seconds");
}

void RegionAlarms::raise(std::string_view subject, std::string text, int64_t lasts_us,
                         std::string_view only_logged) {
  constexpr int64_t kRepeatUs = 60'000'000;
  const int64_t now_us = clock_.monotonic_us();
  absl::erase_if(alarms_, [now_us](const auto& each) {
    return each.second.until_us <= now_us && each.second.next_line_us <= now_us;
  });
  const auto [row, added] = alarms_.try_emplace(std::string(subject));
  Alarm& alarm = row->second;
  alarm.text = std::move(text);
  alarm.until_us = now_us + lasts_us;
  if (!added && now_us < alarm.next_line_us) return;
  alarm.next_line_us = now_us + kRepeatUs;
  host_.log(LogLevel::kError, base::concat("ALARM: ", alarm.text, only_logged));
}

void RegionAlarms::end(std::string_view subject) {
  const auto row = alarms_.find(std::string(subject));
  if (row != alarms_.end()) row->second.until_us = INT64_MIN;
}

std::vector<std::string> RegionAlarms::current() const {
  std::vector<std::string> texts;
  for (const auto& [subject, alarm] : alarms_) {
    if (alarm.until_us > clock_.monotonic_us()) texts.push_back(alarm.text);
  }
  return texts;
}

}  // namespace kvorum::server
