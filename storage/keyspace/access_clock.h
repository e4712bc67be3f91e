// What the 20 access bits of an entry mean. Usually they are the second of its last use. For the
// LFU policies they are a frequency of 8 bits, which falls by one in every period, and the number
// of the period in which it was stored. Entries are not converted when the meaning changes: their
// bits are wrong until they are used again. A plain value.
#pragma once

#include <cstdint>

#include "storage/keyspace/entry.h"

namespace kvorum::storage {

class AccessClock {
 public:
  // Above zero, so that a new key outlasts those that have not been used for some periods.
  static constexpr uint8_t kFirstFrequency = 5;

  void set_time(uint64_t monotonic_seconds) {
    seconds_ = monotonic_seconds;
    if (counts_frequency_) period_ = period_s_ == 0 ? 0 : seconds_ / period_s_ % kPeriods;
    first_bits_ = counts_frequency_ ? frequency_bits(kFirstFrequency) : seconds_;
  }
  // `period_s` 0: frequencies never fall.
  void count_frequency(bool count, uint64_t period_s) {
    counts_frequency_ = count;
    period_s_ = period_s;
    set_time(seconds_);
  }
  bool counts_frequency() const { return counts_frequency_; }
  uint64_t seconds() const { return seconds_; }

  void created(const Entry& entry) const { entry.set_access_bits(first_bits_); }
  // A change keeps the frequency: the look-up before it has counted as the use.
  void changed(const Entry& entry) const {
    if (!counts_frequency_) entry.touch(seconds_);
  }
  // The key was overwritten or renamed: the new `entry` inherits the frequency of `old`.
  void replaced(const Entry& old, const Entry& entry) const {
    if (counts_frequency_) entry.set_access_bits(old.access_bits());
  }

  // REQUIRES of both: counts_frequency().
  uint8_t frequency(const Entry& entry) const {
    const uint64_t stored = entry.access_bits() / kPeriods;
    const uint64_t periods = (period_ - entry.access_bits()) % kPeriods;
    return static_cast<uint8_t>(stored > periods ? stored - periods : 0);
  }
  void set_frequency(const Entry& entry, uint8_t frequency) const {
    entry.set_access_bits(frequency_bits(frequency));
  }

 private:
  static constexpr uint64_t kPeriods = 4096;

  uint64_t frequency_bits(uint8_t frequency) const { return frequency * kPeriods + period_; }

  bool counts_frequency_ = false;
  uint64_t period_s_ = 0;
  uint64_t seconds_ = 0;
  uint64_t period_ = 0;
  uint64_t first_bits_ = 0;  // of a new entry
};

}  // namespace kvorum::storage
