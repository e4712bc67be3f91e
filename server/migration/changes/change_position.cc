#include "server/migration/changes/change_position.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace kvorum::server {

namespace {

// Behind these come hexadecimal numbers, each after a dash.
constexpr std::string_view kLogPositionPrefix = "c1", kSnapshotPositionPrefix = "s1",
                           kPartPositionPrefix = "p1";

template <size_t kCount>
std::string join_position(std::string_view prefix, const std::array<uint64_t, kCount>& numbers) {
  std::array<char, 2 + kCount * 17> text;
  char* end = text.data() + prefix.copy(text.data(), 2);
  for (const uint64_t number : numbers) {
    *end++ = '-';
    end = std::to_chars(end, end + 16, number, 16).ptr;
  }
  return {text.data(), end};
}

template <size_t kCount>
bool split_position(std::string_view text, std::string_view prefix,
                    std::array<uint64_t, kCount>& numbers) {
  if (!text.starts_with(prefix)) return false;
  const char* at = text.data() + prefix.size();
  const char* const end = text.data() + text.size();
  for (uint64_t& number : numbers) {
    if (at == end) return false;
    at = std::from_chars(at + 1, end, number, 16).ptr;
  }
  return join_position(prefix, numbers) == text;
}

}  // namespace

std::string text_of(const ChangePosition& position) {
  if (position.inside != 0) {
    return join_position<5>(kPartPositionPrefix,
                            {position.cluster, position.record.term.value(),
                             position.record.lsn.value(), position.stamp.value(), position.inside});
  }
  return join_position<4>(kLogPositionPrefix,
                          {position.cluster, position.record.term.value(),
                           position.record.lsn.value(), position.stamp.value()});
}

std::string text_of(const SnapshotPosition& position) {
  return join_position<2>(kSnapshotPositionPrefix, {position.reader, position.step});
}

std::optional<ChangePosition> parse_change_position(std::string_view text) {
  std::array<uint64_t, 5> numbers = {};
  if (std::array<uint64_t, 4> whole = {}; split_position(text, kLogPositionPrefix, whole)) {
    std::ranges::copy(whole, numbers.begin());
  } else if (!split_position(text, kPartPositionPrefix, numbers) || numbers[2] == 0 ||
             numbers[4] == 0) {
    return std::nullopt;
  }
  if (numbers[0] > UINT32_MAX) return std::nullopt;
  return ChangePosition{static_cast<uint32_t>(numbers[0]),
                        {storage::Term{numbers[1]}, storage::Lsn{numbers[2]}},
                        storage::Hlc{numbers[3]},
                        numbers[4]};
}

std::optional<SnapshotPosition> parse_snapshot_position(std::string_view text) {
  std::array<uint64_t, 2> numbers = {};
  if (!split_position(text, kSnapshotPositionPrefix, numbers)) return std::nullopt;
  return SnapshotPosition{numbers[0], numbers[1]};
}

}  // namespace kvorum::server
