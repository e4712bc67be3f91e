#include "server/cluster/members/original_search.h"

#include <algorithm>
#include <utility>

namespace kvorum::server {

OriginalSearch::Result OriginalSearch::tick(const std::vector<std::string>& old_addresses,
                                            int64_t now_us) {
  // The original may be restarting, or electing a leader.
  constexpr int kMostRounds = 5;
  constexpr int64_t kRoundUs = 1'000'000;
  if (answers_.empty()) {
    if (now_us < next_round_us_) return {Outcome::kSearching};
    for (const std::string& address : old_addresses) answers_[address] = probe_.ask(address);
  }
  const auto has_come = [](const auto& each) { return each.second->has_value(); };
  if (!std::ranges::all_of(answers_, has_come)) return {Outcome::kSearching};
  next_round_us_ = now_us + kRoundUs;
  std::string original;
  for (const auto& [address, answer] : std::exchange(answers_, {})) {
    const StartProbe::Found found = answer->value_or(StartProbe::Found());
    if (found.start == 0) continue;
    // One of this cluster's own processes answers there, so the old address is another name for it.
    if (whereabouts_.knows_process(found.start)) return {Outcome::kMoved};
    if (found.has_leader) original = address;
  }
  if (!original.empty()) return {Outcome::kCopy, std::move(original)};
  return {++rounds_ < kMostRounds ? Outcome::kSearching : Outcome::kMoved};
}

}  // namespace kvorum::server
