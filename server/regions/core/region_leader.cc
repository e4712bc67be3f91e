#include "server/regions/core/region_leader.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/persistence.h"
#include "server/regions/state/stored_state.h"
#include "storage/regions/table_change.h"

namespace kvorum::server {

using storage::RegionId;
using storage::RegionStage;

RegionLeader::RegionLeader(Node& node, storage::RegionTable table, RegionAlarms& alarms,
                           RegionTime& time, DiskReserve& reserve, uint64_t& round,
                           bool& directory_checked, std::function<void()> saved)
    : node_(node),
      alarms_(alarms),
      time_(time),
      reserve_(reserve),
      fence_(node.log()),
      began_copying_(table.stage == RegionStage::kCopying),
      began_serving_(node.cluster_status().serves()),
      ledger_(node.tasks(), std::move(table), std::move(saved)),
      note_(node.tasks(), ledger_),
      merger_(node.tasks(), ledger_, note_, alarms),
      expiry_(node.tasks(), ledger_, merger_, time),
      links_({node.tasks(), node, node.eviction(), node.persistence(), ledger_, note_, merger_,
              time, alarms},
             directory_checked),
      intake_(node.tasks(), node.access(), ledger_, merger_, links_),
      quorums_(node, ledger_, merger_, links_, round),
      room_(node.tasks(), node.persistence(), ledger_, reserve) {}

// The RegionLeader is replaced after the raise. Otherwise the wait for that would count as the
// other regions' absence, and region-auto-remove might remove them before they could link.
bool RegionLeader::is_current() const {
  return fence_.holds() && began_serving_ == node_.cluster_status().serves() &&
         began_copying_ == (ledger_.table().stage == RegionStage::kCopying);
}

bool RegionLeader::links_wanted() const {
  return began_serving_ && ledger_.committed() != nullptr && !links_.verdict().has_value() &&
         cluster_of(node_).copy_check().use_of_regions() == OutsideUse::kAllowed;
}

bool RegionLeader::awaits_first_links() const {
  constexpr int64_t kLinkingUs = 1'500'000, kLongestUs = 2 * kLinkingUs;
  const int64_t age_us = node_.clock().patience_us() - began_us_;
  if (age_us < kLinkingUs) return true;
  return age_us < kLongestUs && std::ranges::any_of(links_.all(), &Link::awaits_first_answer);
}

storage::VersionVector RegionLeader::vector_of(RegionId region) const {
  storage::VersionVector has = ledger_.known_of(region);
  if (const Link* const link = links_.find(region)) has.raise(link->committed());
  return has;
}

void RegionLeader::remove(RegionId region) {
  note_.change_table(storage::ItemKind::kRemoved, storage::removed_text(region));
  links_.follow_table();
  node_.host().log(LogLevel::kWarning, base::concat("region '", ledger_.table().name_of(region),
                                                    "' with id ", region.value(), " is removed"));
}

bool RegionLeader::may_write() const {
  constexpr uint64_t kUsualRecordBytes = 4096;
  return node_.tasks().may_write({.bytes = kUsualRecordBytes});
}

// Clients and regions share the loop: work goes on for as long as the clients' last turn took,
// within bounds, and after longer work the clients get some time to themselves.
void RegionLeader::end_turn() {
  constexpr int64_t kShortestSliceUs = 2000, kLongestSliceUs = 8000;
  // The shell ends a turn again as long as that gives it something to send, which each slice does.
  // A second slice would keep it from reading what clients have sent.
  if (!node_.tasks().budget.claim_turn(turn_) && busy_) return;
  Host& host = node_.host();
  const int64_t now_us = host.monotonic_us();
  const uint64_t commands =
      node_.statistics().commands_processed + node_.statistics().commands_for_other_nodes;
  pausing_ = commands != commands_ && now_us < pause_until_us_;
  const int64_t slice_us =
      busy_ ? std::clamp(now_us - worked_until_us_, kShortestSliceUs, kLongestSliceUs)
            : kShortestSliceUs;
  const bool writes = may_write();
  if (!pausing_) {
    const int64_t begin_us = host.stopwatch_us();
    busy_ = writes ? work(slice_us) : work_without_writing(slice_us);
    const int64_t spent_us = host.stopwatch_us() - begin_us;
    worked_until_us_ = host.monotonic_us();
    pause_until_us_ = worked_until_us_ + (spent_us > kShortestSliceUs / 2 ? spent_us / 2 : 0);
    commands_ = commands;
  }
  if (!is_current()) return;
  ledger_.follow_commit();
  TimeSlice time(node_.tasks().budget, slice_us);
  busy_ |= links_.send(quorums_.begin_round(), writes, time);
}

bool RegionLeader::work_without_writing(int64_t slice_us) {
  if (!ledger_.is_member() || ledger_.newest_own() != storage::Hlc{0}) {
    search_ = nullptr;
    return false;
  }
  if (search_ == nullptr) search_ = std::make_unique<OwnRecordSearch>(node_.tasks(), ledger_);
  TimeSlice time(node_.tasks().budget, slice_us);
  return search_->step(time);
}

bool RegionLeader::work(int64_t slice_us) {
  search_ = nullptr;
  if (ledger_.table().stage == RegionStage::kCopying) return links_.take_copy();
  follow_table();
  if (ledger_.table().stopped()) return false;
  links_.directory_check().save();
  beat();
  if (must_wait_for_commit()) return false;
  const storage::Lsn last = node_.log().last().lsn;
  const size_t used_bytes = node_.eviction().limit_bytes() == 0 ? 0 : node_.used_bytes();
  const bool more = merge(slice_us);
  node_.eviction().note_arrivals(used_bytes);
  if (node_.log().last().lsn != last) merged_lsn_ = node_.log().last().lsn;
  return more;
}

// Clients' writes queue behind what is merged, for the disk and the followers. But if clients fill
// that queue by themselves, merging still gets a turn for each commit.
bool RegionLeader::must_wait_for_commit() const {
  constexpr size_t kMostQueuedBytes = size_t{1} << 20;
  const RecordLog& log = node_.log();
  return log.commit().lsn < merged_lsn_ && log.uncommitted_record_bytes() > kMostQueuedBytes;
}

// Each of the three has a slice of its own, or memory would grow while another one is busy.
bool RegionLeader::merge(int64_t slice_us) {
  bool more = false;
  TimeSlice taking(node_.tasks().budget, slice_us);
  if (merger_.takes_arrivals() && !links_.directory_unverified() && intake_.step(taking)) {
    if (ledger_.table().stopped()) return false;
    more = std::any_of(links_.all().begin(), links_.all().end(),
                       [](const Link* each) { return !each->queue().empty(); });
  }
  TimeSlice merging(node_.tasks().budget, slice_us);
  more |= merger_.work(links_.any_behind(), merging);
  if (!ledger_.is_member() || links_.directory_unverified()) return more;
  TimeSlice freeing(node_.tasks().budget, slice_us);
  const bool caught_up = !more && !links_.any_behind() && !merger_.merging();
  return expiry_.work(caught_up, freeing) || more;
}

void RegionLeader::follow_table() {
  const storage::RegionTable& table = ledger_.table();
  if (const auto& verdict = links_.verdict(); verdict.has_value()) {
    node_.host().log(LogLevel::kError, base::concat("ALARM: ", verdict->reason));
    ledger_.set_stage(verdict->stage);
    node_.keys().changes().seal();
  } else if (table.stage == RegionStage::kCatchingUp &&
             ledger_.progress().shown.covers(table.copied)) {
    ledger_.set_stage(RegionStage::kMember);
    note_.open();
    node_.keys().changes().seal();
    node_.host().log(LogLevel::kInfo,
                     base::concat("region '", table.name_of(table.self), "' has joined"));
  }
  if (!ledger_.is_member()) return;
  // Without its copy it cannot confirm the primary's removal, and only a new primary could give it
  // one. It has no data to lose, and is admitted again afterwards.
  if (const auto joiner = links_.take_stranded_joiner(); joiner && !table.find(*joiner)->removed) {
    remove(*joiner);
    node_.keys().changes().seal();
  }
  for (const RegionId region : storage::unconfirmed_removals(table)) {
    remove(region);
    node_.keys().changes().seal();
  }
}

// An empty record tells the others what this region has, and that it writes nothing older.
void RegionLeader::beat() {
  constexpr int64_t kSoonUs = 50'000, kIdleUs = 1'000'000;
  if (!ledger_.is_member()) return;
  // Nobody would get it, and the last room is needed when a region returns.
  if (beat_us_ != 0 && room_.full() && links_.all().empty()) return;
  const int64_t now_us = node_.clock().monotonic_us();
  const bool has_news = ledger_.data_lsn() != beat_data_lsn_ || beat_was_merging_;
  const int64_t idle_us = std::min(kIdleUs, 250 * node_.options().values().region_timeout_ms);
  if (beat_us_ != 0 && now_us - beat_us_ < (has_news ? std::min(kSoonUs, idle_us) : idle_us))
    return;
  note_.open();
  time_.save();
  node_.keys().changes().seal();
  ledger_.add_checkpoint();
  beat_us_ = now_us;
  beat_data_lsn_ = ledger_.data_lsn();
  beat_was_merging_ = merger_.merging();
}

void RegionLeader::tick() {
  constexpr int64_t kWatchIntervalUs = 250'000, kClockIntervalUs = 1'000'000;
  const bool writes = may_write();
  links_.tick(writes && merger_.takes_arrivals());
  merger_.tick();
  note_absent_clocks();
  // The answers to a round bring the other regions' clocks.
  if (node_.clock().monotonic_us() - clocks_asked_us_ >= kClockIntervalUs) {
    clocks_asked_us_ = node_.clock().monotonic_us();
    quorums_.want_round();
  }
  if (cluster_of(node_).copy_check().use_of_regions() == OutsideUse::kOfOriginal) {
    alarms_.raise("copied cluster",
                  "this cluster is a copy of a region, and links with no other: REGION LEAVE makes "
                  "it an ordinary cluster");
  }
  if (!ledger_.is_member()) return;
  if (writes && !links_.directory_unverified()) raise_common_version();
  room_.tick();
  if (node_.clock().monotonic_us() - watched_us_ < kWatchIntervalUs) return;
  watched_us_ = node_.clock().monotonic_us();
  watch_others();
  tend_reserve(writes);
  if (!writes || !room_.stalled_for_others() || links_.directory_unverified()) return;
  note_resume();
  if (!room_.full() || !node_.options().values().region_auto_remove) return;
  for (const RegionId region : room_.removable()) {
    remove(region);
    node_.keys().changes().seal();
  }
}

// Shorter than a clock's reading lasts, so that a region that is cut off always counts as one or
// the other.
void RegionLeader::note_absent_clocks() {
  constexpr int64_t kAbsentAfterUs = 5'000'000;
  std::vector<RegionId> absent;
  for (const storage::Region& region : ledger_.table().regions) {
    if (region.removed || region.id == ledger_.self() ||
        !ledger_.progress().has_joined(region.id) ||
        (ledger_.was_heard(region.id) && ledger_.silent_us(region.id) < kAbsentAfterUs)) {
      continue;
    }
    absent.push_back(region.id);
  }
  time_.set_absent(std::move(absent));
}

// In a region of several nodes another one leads when this one's disk is full.
void RegionLeader::tend_reserve(bool writes) {
  if (!node_.cluster_status().only_voter) return;
  if (writes) return reserve_.keep();
  if (node_.log().disk().full() && room_.stalled()) reserve_.release();
}

// Only the primary knows of every region that is admitted. While it is alone, it lets older ones
// join.
void RegionLeader::raise_common_version() {
  const uint32_t lowest = links_.notices().lowest_version();
  if (ledger_.table().primary() != ledger_.self() || ledger_.table().count() == 1 ||
      lowest <= stored_common_version(node_.keyspace())) {
    return;
  }
  const std::string value = std::to_string(lowest);
  note_.apply_as_item(
      {.database = storage::kSystemDatabase, .key = storage::kRegionVersionKey, .value = value},
      static_cast<uint8_t>(storage::ItemKind::kEffect), 0);
  node_.keys().changes().seal();
}

// Without this the next leader would read the whole absence before its links carry anything new.
void RegionLeader::note_resume() {
  constexpr int64_t kIntervalUs = 5'000'000;
  if (watched_us_ - resume_us_ < kIntervalUs) return;
  resume_us_ = watched_us_;
  const storage::Checkpoint* resume = nullptr;
  for (const storage::Region& region : ledger_.table().regions) {
    if (region.removed || region.id == ledger_.self() || !ledger_.is_present(region.id)) continue;
    const storage::Checkpoint* const place = ledger_.checkpoint_for(ledger_.known_of(region.id));
    if (place != nullptr && (resume == nullptr || place->lsn < resume->lsn)) resume = place;
  }
  if (resume == nullptr ||
      resume->lsn <= std::max(ledger_.mark().resume.lsn, ledger_.mark().floor.lsn))
    return;
  storage::RegionMark mark = ledger_.mark();
  mark.resume = *resume;
  ledger_.set_mark(std::move(mark));
  node_.keys().changes().seal();
}

void RegionLeader::watch_others() {
  constexpr int64_t kLastsUs = 600'000;
  time_.raise_alarms(ledger_.table(), alarms_);
  // The others are silent then, but not to blame.
  if (node_.log().disk().full()) {
    return alarms_.raise("disk",
                         "this region's disk is full, so it takes no records of the others: make "
                         "room for about twice what it has missed",
                         kLastsUs);
  }
  const storage::RegionTable& table = ledger_.table();
  const bool removes =
      std::any_of(table.regions.begin(), table.regions.end(),
                  [](const storage::Region& each) { return each.removed && !each.gone; });
  for (const storage::Region& region : table.regions) {
    if (region.removed || region.id == table.self) continue;
    if (!ledger_.is_present(region.id) && !links_.is_joining(region.id)) {
      alarms_.raise(
          base::concat("absent ", region.name),
          base::concat("no record of region '", region.name, "' has arrived for ",
                       duration_in_words(ledger_.silent_us(region.id) / 1'000'000),
                       ": it is down or unreachable; check it and region-sources",
                       removes ? "; a removal waits for it, unless it is removed too" : ""),
          kLastsUs);
    }
  }
  if (room_.full()) {
    alarms_.raise("backlog full",
                  "the backlog for other regions has no room left, and writes are refused: bring "
                  "the absent region back, REGION REMOVE it, or make room",
                  kLastsUs);
  } else if (room_.room_seconds() >= 0) {
    alarms_.raise("backlog",
                  base::concat("the backlog for other regions has ", backlog_bytes(node_.tasks()),
                               " bytes and grows; at this rate the room lasts for ",
                               duration_in_words(room_.room_seconds())),
                  kLastsUs);
  }
}

}  // namespace kvorum::server
