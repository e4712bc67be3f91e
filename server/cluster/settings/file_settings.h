// Digests of the users and cluster-wide options in a node's files and flags, to detect edits since
// they were last read. docs/internals/wal-format.md has the encoding. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/options/settings.h"
#include "storage/log/identity.h"

namespace kvorum::server {

enum class SettingKind : uint8_t { kUsers = 0, kOptions = 1 };
inline constexpr std::array kSettingKinds = {SettingKind::kUsers, SettingKind::kOptions};

[[nodiscard]] std::string digest_of_setting(std::string_view value);

// One reading of the files, for one kind.
struct SettingsRead {
  uint64_t serial = 0;  // random: tells a repeated report of an edit from a new edit
  SettingValues digests;
};
using AllSettingsRead = std::array<SettingsRead, kSettingKinds.size()>;
[[nodiscard]] std::string encode_settings_read(const AllSettingsRead& read,
                                               const storage::InstanceId& instance);
// nullopt: damaged, or written for another data directory (`instance`).
[[nodiscard]] std::optional<AllSettingsRead> decode_settings_read(
    std::string_view bytes, const storage::InstanceId& instance);

// The names that were added, changed or removed.
[[nodiscard]] std::vector<std::string> edited_names(const SettingValues& digests_before,
                                                    const SettingValues& now);
// For a log line: the first few, separated by commas.
[[nodiscard]] std::string list_of_names(const std::vector<std::string>& names);

}  // namespace kvorum::server
