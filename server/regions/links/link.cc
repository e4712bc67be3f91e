#include "server/regions/links/link.h"

namespace kvorum::server {

using storage::RegionId;

Link::Link(TaskContext& task, Ledger& ledger, const Merger& merger, LinkChannel& channel,
           RegionId region)
    : task_(task),
      ledger_(ledger),
      channel_(channel),
      region_(region),
      sender_(task, ledger, channel, region),
      key_check_(task, ledger, merger, channel) {}

void Link::ask_for_records(std::vector<RegionId> direct) {
  std::erase(direct, region_);
  if (direct_ == direct) return;
  direct_ = direct;
  channel_.send(link::encode(link::Start{queue_.restart(), ledger_.vector(), std::move(direct)}));
}

std::vector<RegionId> Link::overdue(bool takes, int64_t longest_us) {
  const int64_t now_us = task_.clock.patience_us();
  std::vector<RegionId> lacking;
  storage::VersionVector progress;
  for (const auto& [origin, stamp] : queue_.awaited()) {
    if (ledger_.progress().logged[origin] >= stamp) continue;
    lacking.push_back(origin);
    progress.raise(origin, ledger_.progress().logged[origin]);
  }
  if (std::exchange(awaited_progress_, progress) != progress || lacking.empty() || !takes) {
    progress_us_ = now_us;
  }
  if (now_us - progress_us_ < longest_us) lacking.clear();
  return lacking;
}

std::optional<int64_t> Link::received(const link::Status& status) {
  committed_ = status.committed;
  their_round_ = status.asks;
  sender_.acknowledged(status);
  if (status.answers <= newest_answer_) return std::nullopt;
  newest_answer_ = status.answers;
  storage::VersionVector needed = status.committed;
  needed.erase(ledger_.self());
  logged_here_.add(status.answers, needed);
  shown_here_.add(status.answers, std::move(needed));
  if (!asked_.has_value() || status.answers < asked_->first) return std::nullopt;
  return std::exchange(asked_, std::nullopt)->second;
}

LoggedAndShown<uint64_t> Link::answered_rounds() {
  if (!sender_.may_have_lost_records()) {
    logged_here_.follow(ledger_.progress().logged);
    shown_here_.follow(ledger_.progress().shown);
  }
  return {logged_here_.reached(), shown_here_.reached()};
}

void Link::send_status(uint64_t round, link::Clocks clocks) {
  constexpr int64_t kLongestPauseUs = 1'000'000;
  const int64_t now_us = task_.clock.patience_us();
  if (sender_.may_have_lost_records()) return;  // its answers must not count for a quorum
  const storage::VersionVector& committed = ledger_.committed()->logged;
  const storage::VersionVector& shown = ledger_.committed()->shown;
  if (sent_.clocks.own_ms != 0 && now_us - sent_us_ < kLongestPauseUs && sent_.asks == round &&
      sent_.answers == their_round_ && sent_.taken_bytes == queue_.taken_bytes() &&
      sent_.committed == committed && sent_.shown == shown) {
    return;
  }
  if (round > sent_.asks && !asked_.has_value()) asked_ = {round, task_.clock.monotonic_us()};
  sent_ = {committed, shown, queue_.taken_bytes(), clocks, round, their_round_};
  sent_us_ = now_us;
  channel_.send(link::encode(sent_));
}

}  // namespace kvorum::server
