#include "server/regions/time/region_time.h"

#include <algorithm>
#include <cstdlib>

#include "base/text.h"
#include "server/regions/state/stored_state.h"

namespace kvorum::server {

namespace {

// A clock that is no further from the log is believed: that is what an ordinary restart looks like.
constexpr int64_t kBelievedGapUs = 60'000'000;
// Stamps that are ahead by less just wait for the time of day.
constexpr int64_t kStampSlackMs = 5000;
// A longer step of the time is taken for the correction of a clock, and uses up the stamps' lead.
constexpr int64_t kCorrectionMs = int64_t{30} * 24 * 3600 * 1000;

std::string distance_in_words(int64_t ahead_us) {
  return base::concat(duration_in_words(std::abs(ahead_us) / 1'000'000),
                      ahead_us > 0 ? " ahead of" : " behind");
}

}  // namespace

void RegionTime::follow_log(const storage::RegionTable* table) {
  RecordLog& log = task_.log;
  const auto remains = [](const storage::Region& each) { return !each.removed; };
  const bool joining = table != nullptr && table->stage < storage::RegionStage::kMember;
  if (joining && !joining_) vote_ = {};
  joining_ = joining;
  alone_ = table == nullptr ||
           (!joining && std::count_if(table->regions.begin(), table->regions.end(), remains) < 2);
  if (table == nullptr) {
    task_.features.regions.doubt = {};
    return log.builder().set_stamp_offset(0);
  }
  for (const storage::Region& each : table->regions) {
    if (each.removed) vote_.forget(each.id);
  }
  const int64_t monotonic_us = task_.clock.monotonic_us();
  const int64_t own_us = own_offset_us_ ? monotonic_us + *own_offset_us_ : task_.clock.now_us();
  const std::string_view bytes = system_string(task_.keyspace(), storage::kRegionTimeKey);
  const bool is_news = bytes != stored_;
  if (is_news) stored_ = bytes;
  // The only node's log cannot know better than the node does.
  if (!joining && !(vote_.agreed() && task_.cluster.status.only_voter)) {
    const auto stored = is_news ? storage::decode_stored_time(bytes) : std::nullopt;
    if (stored.has_value()) {
      vote_.remember(monotonic_us, 1000 * stored->time_ms);
      stamps_ahead_ms_ = stored->stamps_ahead_ms;
      stamp_base_ms_.reset();
      adopt_doubt(*stored, monotonic_us, own_us);
    } else if (bytes.empty() && !log.leading() && log.time_ms() != 0) {
      vote_.remember(monotonic_us, 1000 * static_cast<int64_t>(log.time_ms()));
    }
  }
  // This node may begin to lead before the clocks are read again.
  judge(monotonic_us, own_us);
}

// The keys that the leader has written by the same clock as this node's are not in doubt here
// either, even if this node has started after they were written.
void RegionTime::adopt_doubt(const storage::StoredTime& stored, int64_t monotonic_us,
                             int64_t own_us) {
  if (stored.doubted_until == storage::Hlc{0}) return;
  if (std::abs(own_us - 1000 * stored.unconfirmed_ms) > ClockVote::kToleranceUs) return;
  doubted_until_ = stored.doubted_until;
  doubted_offset_us_ = own_us - monotonic_us;
}

int64_t RegionTime::judge(int64_t monotonic_us, int64_t own_us) {
  own_offset_us_ = own_us - monotonic_us;
  // The removal of the last other region confirms nothing. It is the usual step after a disaster,
  // which may have changed the clock too.
  const bool stays_in_doubt =
      task_.log.leading() && in_doubt() && vote_.own_us() > vote_.floor_us();
  vote_.read(monotonic_us, own_us, alone_ && !stays_in_doubt);
  pace_stamps();
  doubt_keys();
  review_own_expiries(monotonic_us);
  return vote_.now_us();
}

bool RegionTime::in_doubt() const { return vote_.now_us() - vote_.earliest_us() > kBelievedGapUs; }

void RegionTime::doubt_keys() {
  const RecordLog& log = task_.log;
  const int64_t own_offset_us = own_offset_us_.value_or(0);
  if (!is_range()) {
    doubted_until_.reset();
  } else if (vote_.is_contradicted()) {
    doubted_until_ = storage::Hlc::max();  // newer keys, too, may be of another clock
  } else if (!doubted_until_.has_value() ||
             std::abs(own_offset_us - doubted_offset_us_) > ClockVote::kToleranceUs) {
    const auto next_ms =
        static_cast<uint64_t>(std::max<int64_t>(vote_.now_us() / 1000 + stamps_ahead_ms_, 1));
    doubted_until_ =
        std::max(log.last_hlc(), storage::Hlc{(next_ms << storage::kHlcLogicBits) - 1});
    doubted_offset_us_ = own_offset_us;
  }
  const storage::Hlc none{0}, until = doubted_until_.value_or(none);
  task_.features.regions.doubt = {.due_ms = is_range() ? vote_.earliest_us() / 1000 : INT64_MAX,
                                  .hides_up_to = log.leading() ? until : none,
                                  .refuses_up_to = in_doubt() ? until : none};
}

// After a step of the time, the expiries from before it are those of another clock.
void RegionTime::review_own_expiries(int64_t monotonic_us) {
  const int64_t offset_us = vote_.now_us() - monotonic_us;
  const bool stepped = std::abs(offset_us - expiries_offset_us_) > ClockVote::kToleranceUs;
  if (stepped || !is_range() || !task_.log.leading()) {
    own_expiries_.clear();
    expiries_offset_us_ = offset_us;
  }
  own_expiries_.forget_before(vote_.earliest_us() / 1000);
}

// Stamps that are ahead would only count records until the time has caught up, and the busier
// region would win every conflict. So they go on from where they are, at the pace of the time. With
// right clocks no stamp is ahead of the time, and there is no lead.
void RegionTime::pace_stamps() {
  RecordLog& log = task_.log;
  if (!in_doubt() || !log.leading()) wrote_in_doubt_ = false;
  const int64_t now_ms = vote_.now_us() / 1000;
  const int64_t base_ms = in_doubt() && !wrote_in_doubt_ ? vote_.floor_us() / 1000 : now_ms;
  if (const int64_t step_ms = base_ms - stamp_base_ms_.value_or(base_ms); step_ms > kCorrectionMs) {
    stamps_ahead_ms_ = std::max<int64_t>(stamps_ahead_ms_ - step_ms, 0);
  }
  stamp_base_ms_ = base_ms;
  const int64_t newest_ahead_ms =
      static_cast<int64_t>(storage::HybridLogicalClock::wall_ms(log.last_hlc())) - now_ms;
  if (log.leading() && (stamps_ahead_ms_ > 0 || newest_ahead_ms > kStampSlackMs)) {
    stamps_ahead_ms_ = std::max(stamps_ahead_ms_, newest_ahead_ms);
  }
  log.builder().set_stamp_offset(base_ms + stamps_ahead_ms_ - now_ms);
}

void RegionTime::hear(storage::RegionId region, int64_t asked_us, link::Clocks clocks) {
  vote_.hear(region, asked_us, task_.clock.monotonic_us(), 1000 * clocks.own_ms,
             1000 * clocks.agreed_ms);
  // The same answer may complete a read quorum.
  if (!vote_.confirmed()) refresh_clock_();
}

void RegionTime::write_begins() {
  if (!in_doubt() || wrote_in_doubt_) return;
  wrote_in_doubt_ = true;
  pace_stamps();
}

void RegionTime::save() {
  constexpr int64_t kIntervalUs = 500'000;
  const int64_t monotonic_us = task_.clock.monotonic_us();
  if (!stored_.empty() && monotonic_us - saved_us_ < kIntervalUs) return;
  saved_us_ = monotonic_us;
  storage::StoredTime time{vote_.floor_us() / 1000, stamps_ahead_ms_};
  // Whether another region contradicts the clock is for each leader to find out.
  if (doubted_until_.has_value() && *doubted_until_ != storage::Hlc::max()) {
    time.doubted_until = *doubted_until_;
    time.unconfirmed_ms = vote_.now_us() / 1000;
  }
  stored_ = encode(time);
  task_.changes.set_system_key(storage::kRegionTimeKey, stored_);
}

link::Clocks RegionTime::clocks() const {
  const int64_t monotonic_us = task_.clock.monotonic_us();
  return {.own_ms = (monotonic_us + own_offset_us_.value_or(0)) / 1000,
          .agreed_ms = vote_.confirmed() ? task_.clock.now_ms() : 0};
}

int64_t RegionTime::due_everywhere_ms() const {
  return (vote_.earliest_us() - vote_.lag_of_others_us()) / 1000;
}

int64_t RegionTime::ahead_ms(storage::RegionId region) const {
  return vote_.ahead_us(region).value_or(0) / 1000;
}

void RegionTime::raise_alarms(const storage::RegionTable& table, RegionAlarms& alarms) const {
  constexpr int64_t kLastsUs = 600'000;
  for (const storage::Region& region : table.regions) {
    const int64_t ahead_us = vote_.ahead_us(region.id).value_or(0);
    if (region.removed || std::abs(ahead_us) <= ClockVote::kToleranceUs) continue;
    alarms.raise(base::concat("clock ", region.name),
                 base::concat("the clock of region '", region.name, "' is ",
                              distance_in_words(ahead_us), " this one's"),
                 kLastsUs);
  }
  const int64_t own_ahead_us = vote_.own_us() - vote_.floor_us();
  if (in_doubt()) {
    alarms.raise(
        "own clock",
        base::concat("this region's clock is ", distance_in_words(own_ahead_us),
                     " its last trusted time, and no other region has confirmed it: commands on "
                     "keys that expire in between are refused",
                     alone_ ? "; correct the clock, or restart this node if it is right" : ""),
        kLastsUs);
  } else if (vote_.agreed() && std::abs(own_ahead_us) > ClockVote::kToleranceUs) {
    alarms.raise("own clock",
                 base::concat("this region's clock is ", distance_in_words(own_ahead_us),
                              " the time that the regions have agreed on, and is not used"),
                 kLastsUs);
  }
}

}  // namespace kvorum::server
