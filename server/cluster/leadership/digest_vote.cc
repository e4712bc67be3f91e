#include "server/cluster/leadership/digest_vote.h"

#include <algorithm>
#include <utility>

namespace kvorum::server {

std::optional<DigestVote::Verdict> DigestVote::verdict(std::span<const storage::NodeId> voters,
                                                       std::span<const storage::NodeId> absent) {
  if (decided_ || asked_ == storage::Lsn{0}) return std::nullopt;
  std::map<storage::Digest, size_t> votes;
  bool awaits = false;
  for (const storage::NodeId voter : voters) {
    const auto report = reports_.find(voter);
    if (report != reports_.end() && report->second.lsn == asked_) {
      ++votes[report->second.digest];
    } else if (std::ranges::count(absent, voter) == 0) {
      awaits = true;
    }
  }
  Verdict verdict;
  verdict.lsn = asked_;
  bool majority = false;
  for (const auto& [digest, count] : votes) {
    if (count <= voters.size() / 2) continue;
    majority = true;
    verdict.majority = digest;
  }
  if (!majority) {
    if (awaits || votes.size() < 2 || std::exchange(split_, true)) return std::nullopt;
    verdict.split = true;
    return verdict;
  }
  for (const auto& [node, report] : reports_) {
    if (report.lsn == asked_ && report.digest != verdict.majority) {
      verdict.differing.push_back(node);
    }
  }
  if (verdict.differing.empty()) return std::nullopt;
  decided_ = true;
  return verdict;
}

}  // namespace kvorum::server
