#include "server/cluster/members/original_search.h"

#include <algorithm>
#include <utility>

namespace kvorum::server {

std::optional<std::string> OriginalSearch::tick(const std::vector<std::string>& old_addresses,
                                                int64_t now_us) {
  // The original may be restarting, or electing a leader.
  constexpr int kMostRounds = 5;
  constexpr int64_t kRoundUs = 1'000'000;
  if (answers_.empty()) {
    if (now_us < next_round_us_) return std::nullopt;
    for (const std::string& address : old_addresses) answers_[address] = probe_.ask(address);
  }
  const auto has_come = [](const auto& each) { return each.second->has_value(); };
  if (!std::ranges::all_of(answers_, has_come)) return std::nullopt;
  next_round_us_ = now_us + kRoundUs;
  std::string original;
  for (const auto& [address, answer] : std::exchange(answers_, {})) {
    const StartProbe::Found found = answer->value_or(StartProbe::Found());
    if (found.start == 0) continue;
    // The addresses are only spelt anew.
    if (whereabouts_.knows_process(found.start)) return std::string();
    if (found.has_leader) original = address;
  }
  if (original.empty() && ++rounds_ < kMostRounds) return std::nullopt;
  return original;
}

}  // namespace kvorum::server
