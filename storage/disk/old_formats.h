// What tells the formats below kOldestRunningVersion apart (cluster_version.h). Only two kinds of
// code may ask: what reads or migrates stored data, and the few writers that a node runs before its
// format is raised. tests/tidy/rules.py lists their files. Pure, any thread.
#pragma once

#include <cstdint>

namespace kvorum::storage {

// Since when the identity file has a birthmark.
inline constexpr uint32_t kBirthmarkVersion = 2;
// Since when records and answers to candidates carry the time of day.
inline constexpr uint32_t kTimeOfDayVersion = 3;
// Since when the log holds more than keys (kSystemDatabase).
inline constexpr uint32_t kSystemDatabaseVersion = 6;
// Since when a directory without an end mark has lost it.
inline constexpr uint32_t kEndMarkVersion = 13;
// Since when the options in the membership can change, so that a restore has to keep them.
inline constexpr uint32_t kMembershipOptionsVersion = 13;
// Since when a snapshot says where earlier terms ended.
inline constexpr uint32_t kTermEndsVersion = 13;
// Since when an archive is compressed, and its log lies in a folder for each hour.
inline constexpr uint32_t kArchiveHoursVersion = 15;
// Since when scripts spell numbers in the shortest form, unless the data says otherwise.
inline constexpr uint32_t kShortestNumbersVersion = 15;

}  // namespace kvorum::storage
