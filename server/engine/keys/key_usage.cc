#include "server/engine/keys/key_usage.h"

#include <algorithm>
#include <utility>

#include "storage/keyspace/table.h"

namespace kvorum::server {

using storage::AccessClock;
using storage::Entry;

namespace {

constexpr int64_t kUsageReportIntervalUs = 20'000;
// Uses that leave the access bits unchanged are reported only once in this many times. That is
// enough for other nodes to learn of hot keys after a report was full or lost.
constexpr uint64_t kRepeatedUsesPerReport = 32;

void repeat_use(const AccessClock& clock, const Entry& entry, const UsedKey& used) {
  if (!clock.counts_frequency()) return entry.touch(clock.seconds());
  // A node that has missed reports catches up to one below the reported frequency. Nodes lower
  // frequencies at different times, and would otherwise undo each other's decay.
  const int frequency =
      std::max(clock.frequency(entry) + (used.raised ? 1 : 0), used.frequency - 1);
  clock.set_frequency(entry, static_cast<uint8_t>(std::min(frequency, UINT8_MAX)));
}

}  // namespace

// The higher a frequency is, the less likely it rises: eight bits are enough for a million uses.
bool KeyUsage::raises(uint8_t frequency) {
  if (frequency <= AccessClock::kFirstFrequency) return true;
  const int64_t odds = (frequency - AccessClock::kFirstFrequency) * options_.lfu_log_factor + 1;
  return frequency < UINT8_MAX && random_.below(static_cast<uint64_t>(odds)) == 0;
}

void KeyUsage::note(const storage::Keyspace& keyspace, int database, const Entry& entry) {
  if (database == storage::kSystemDatabase) return;
  const AccessClock& clock = keyspace.access_clock();
  const uint32_t before = entry.access_bits();
  UsedKey used{.database = static_cast<uint16_t>(database)};
  if (clock.counts_frequency()) {
    used.frequency = clock.frequency(entry);
    used.raised = raises(used.frequency);
    if (used.raised) ++used.frequency;
    clock.set_frequency(entry, used.frequency);
  } else {
    entry.touch(clock.seconds());
  }
  if (!for_nodes_.wanted() && !for_regions_.wanted()) return;
  if (entry.access_bits() == before && random_.below(kRepeatedUsesPerReport) != 0) return;
  used.prefix = keyspace.prefix_of(entry);
  for_nodes_.offer(used);
  for_regions_.offer(used);
}

void KeyUsage::note_reported(const storage::Keyspace& keyspace, std::span<const UsedKey> keys) {
  for (const UsedKey& used : keys) {
    keyspace.table(used.database)->visit_at(used.prefix, [&](const Entry& entry) {
      repeat_use(keyspace.access_clock(), entry, used);
    });
    for_regions_.offer(used);
  }
}

void KeyUsage::note_of_region(const storage::Keyspace& keyspace, const Entry& entry, UsedKey used) {
  const AccessClock& clock = keyspace.access_clock();
  // A region with another policy counts no frequencies.
  if (clock.counts_frequency() && used.frequency == 0) used.raised = raises(clock.frequency(entry));
  repeat_use(clock, entry, used);
  used.prefix = keyspace.prefix_of(entry);
  for_nodes_.offer(used);
}

// Reservoir sampling: each use has the same chance to be in the report.
void UsageSample::offer(const UsedKey& used) {
  if (!wanted_) return;
  ++offered_;
  if (sample_.size() < kMaxUsedKeys) return sample_.push_back(used);
  const uint64_t place = random_.below(offered_);
  if (place < kMaxUsedKeys) sample_[place] = used;
}

std::vector<UsedKey> UsageSample::take_report(int64_t monotonic_us) {
  if (sample_.empty() || monotonic_us < next_report_us_) return {};
  next_report_us_ = monotonic_us + kUsageReportIntervalUs;
  offered_ = 0;
  return std::exchange(sample_, {});
}

}  // namespace kvorum::server
