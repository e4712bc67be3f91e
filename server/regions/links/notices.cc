#include "server/regions/links/notices.h"

#include <algorithm>
#include <string>
#include <utility>

#include "storage/keyspace/table.h"

namespace kvorum::server {

using link::Notice;

namespace {

constexpr int64_t kNoticeIntervalUs = 1'000'000;
// Within this time a region's evictions normally follow its writes, and a notice has arrived.
constexpr int64_t kEvictionTurnUs = 500'000;
// The longest that an eviction waits for a merge which does not lower the excess.
constexpr int64_t kEvictionWaitInMergeUs = 10'000'000;
// The most that the names in one notice take. Above it in a link's queue, records go first.
constexpr size_t kNoticeBytes = size_t{256} << 10;

}  // namespace

Notices::Notices(TaskContext& task, Eviction& eviction, const Ledger& ledger)
    : task_(task),
      eviction_(eviction),
      ledger_(ledger),
      told_limit_bytes_(eviction_.limit_bytes()) {}

Notices::~Notices() { eviction_.set_other_regions({}); }

void Notices::received(Notice notice, std::span<const Neighbour> neighbours) {
  if (notice.origin == ledger_.self() || ledger_.table().find(notice.origin) == nullptr) return;
  const int64_t now_us = task_.clock.patience_us();
  const auto [place, first] = heard_.try_emplace(notice.origin);
  Heard& heard = place->second;
  // In a ring a notice comes from both sides.
  if (!first && notice.term == heard.notice.term && notice.number <= heard.notice.number &&
      now_us - heard.at_us < 2 * kNoticeIntervalUs) {
    return;
  }
  const storage::Keyspace& keyspace = task_.keyspace();
  for (const Notice::Use& use : notice.uses) {
    const storage::Entry* const entry = keyspace.find(use.database, use.key);
    if (entry == nullptr) continue;
    eviction_.usage().note_of_region(keyspace, *entry,
                                     {.database = static_cast<uint16_t>(use.database),
                                      .frequency = use.frequency,
                                      .raised = use.raised});
  }
  pass_on(notice, neighbours);
  notice.uses = {};
  heard = {std::move(notice), now_us};
}

void Notices::pass_on(Notice notice, std::span<const Neighbour> neighbours) const {
  std::vector<LinkChannel*> channels;
  for (const auto& [region, channel] : neighbours) {
    if (std::ranges::count(notice.reached, region) != 0 || region == notice.origin) continue;
    if (notice.reached.size() < storage::kMaxRegions) notice.reached.push_back(region);
    channels.push_back(channel);
  }
  if (channels.empty()) return;
  const std::string whole = link::encode(notice);
  notice.uses = {};
  for (LinkChannel* const channel : channels) {
    channel->send(channel->queued_bytes() > kNoticeBytes ? link::encode(notice) : whole);
  }
}

// A cluster knows its used keys by their hashes, which mean nothing in another one.
std::vector<Notice::Use> Notices::take_uses() {
  std::vector<Notice::Use> uses;
  size_t bytes = 0;
  UsageSample& sample = eviction_.usage().for_regions();
  for (const UsedKey& used : sample.take_report(task_.clock.monotonic_us())) {
    task_.keyspace().table(used.database)->visit_at(used.prefix, [&](const storage::Entry& entry) {
      if (bytes + entry.key().size() > kNoticeBytes || uses.size() == kMaxUsedKeys) return;
      bytes += entry.key().size();
      uses.push_back({used.database, used.frequency, used.raised, entry.key()});
    });
  }
  return uses;
}

void Notices::tick(std::span<const Neighbour> neighbours, bool merging) {
  const int64_t now_us = task_.clock.patience_us();
  if (std::exchange(told_limit_bytes_, eviction_.limit_bytes()) != eviction_.limit_bytes()) {
    limit_is_new_until_us_ = now_us + 2 * kEvictionTurnUs;
    next_us_ = now_us;
  }
  if (std::exchange(told_neighbours_, neighbours.size()) < neighbours.size()) next_us_ = now_us;
  eviction_.set_other_regions(other_regions(merging));
  std::vector<Notice::Use> uses = take_uses();
  if (uses.empty() && now_us < next_us_) return;
  next_us_ = now_us + std::min(kNoticeIntervalUs, 250 * task_.options.region_timeout_ms);
  pass_on({.origin = ledger_.self(),
           .term = task_.log.term(),
           .number = static_cast<uint64_t>(task_.clock.monotonic_us()),
           .version = task_.cluster.status.version,
           .limit_bytes = told_limit_bytes_,
           .ranks_by_use = eviction_.ranks_by_use(),
           .uses = std::move(uses)},
          neighbours);
}

bool Notices::is_recent(const Heard& heard) const {
  const int64_t timeout_us = 1000 * task_.options.region_timeout_ms;
  return task_.clock.patience_us() - heard.at_us <= timeout_us;
}

// The regions take turns by their ids. One with a higher limit would not evict for this excess.
int64_t Notices::eviction_wait_us(bool limit_is_new, bool merging) const {
  bool any_evicts = false;
  int64_t earlier = 0;
  for (const auto& [region, heard] : heard_) {
    if (!is_recent(heard)) continue;
    // An operator may be setting this limit in all regions, and their notices be on the way.
    const bool evicts = limit_is_new || (heard.notice.limit_bytes != 0 &&
                                         heard.notice.limit_bytes <= told_limit_bytes_);
    any_evicts |= evicts;
    if (evicts && region < ledger_.self()) ++earlier;
  }
  if (!any_evicts || task_.regions().shared == 0) return 0;
  return (1 + 2 * earlier) * kEvictionTurnUs + (merging ? kEvictionWaitInMergeUs : 0);
}

Eviction::OtherRegions Notices::other_regions(bool merging) const {
  const auto ranks_by_use = [this](const auto& each) {
    return is_recent(each.second) && each.second.notice.ranks_by_use;
  };
  const bool limit_is_new = task_.clock.patience_us() < limit_is_new_until_us_;
  return {.rank_by_use = std::ranges::any_of(heard_, ranks_by_use),
          .wait_us = eviction_wait_us(limit_is_new, merging),
          .wait_at_new_limit_us = eviction_wait_us(/*limit_is_new=*/true, merging)};
}

uint32_t Notices::lowest_version() const {
  uint32_t lowest = task_.cluster.status.version;
  for (const storage::Region& region : ledger_.table().regions) {
    if (region.removed || region.id == ledger_.self()) continue;
    const auto heard = heard_.find(region.id);
    lowest = std::min(lowest, heard == heard_.end() ? 0 : heard->second.notice.version);
  }
  return lowest;
}

}  // namespace kvorum::server
