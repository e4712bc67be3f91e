// The users and cluster-wide options in a node's files and flags, and how two readings of them
// compare. docs/internals/wal-format.md has the encoding. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/access/password.h"
#include "server/engine/access/user_files.h"
#include "server/engine/options/options.h"
#include "server/engine/options/settings.h"
#include "storage/disk/types.h"
#include "storage/log/identity.h"

namespace kvorum::server {

enum SettingKind : uint8_t { kUserSettings = 0, kOptionSettings = 1 };
inline constexpr std::array kSettingKinds = {kUserSettings, kOptionSettings};
template <typename T>
using ByKind = std::array<T, kSettingKinds.size()>;

// In place of the digest of a setting that the files do not have.
inline constexpr std::string_view kNoSetting = "-";

struct FileSetting {
  std::string value;    // not kept in the data directory; of requirepass, the hash in hex
  std::string digest;   // of the value
  std::string written;  // see UserFile; empty for an option
};
using FileSettings = std::map<std::string, FileSetting, std::less<>>;

// What a node tells the others, as digests.
struct NodeFiles {
  ByKind<SettingValues> on_disk;  // when it last read its files
  SettingValues own_options;      // that it runs with
  bool has_requirepass = false;
  uint64_t usable_memory = 0;  // see usable_memory()
  bool lacks_shard_secret = false;
  // With shard-secret: a few bits that differ if requirepass does. Otherwise 0.
  uint32_t password_mark = 0;
  // The login that it offers to a cluster without one. Not told before kClusterPasswordVersion.
  Requirepass requirepass = {};
  bool has_users = false;
  bool operator==(const NodeFiles&) const = default;
};
using FilesOfNodes = std::map<storage::NodeId, const NodeFiles*>;

[[nodiscard]] FileSettings settings_in(const UserFile& users);
[[nodiscard]] FileSettings settings_in(const OptionTable& options);
[[nodiscard]] bool is_login_option(std::string_view name);
[[nodiscard]] SettingValues fields_of(const FileSettings& settings,
                                      std::string FileSetting::*field);
[[nodiscard]] std::string_view digest_in(const SettingValues& digests, std::string_view name);
[[nodiscard]] std::string_view digest_in(const FileSettings& settings, std::string_view name);
// Removes the setting from `to` if `from` lacks it.
void copy_setting(const FileSettings& from, const std::string& name, FileSettings& to);

// The settings that somebody has added, changed or removed between two readings.
[[nodiscard]] std::vector<std::string> edited_names(SettingKind kind, const FileSettings& before,
                                                    const FileSettings& now);

// What the files said when the cluster last took note of them.
struct SettingsRead {
  uint64_t serial = 0;  // random: tells a repeated report of an edit from a new edit
  FileSettings settings;
  bool notes_login_options = true;  // release 0.7.0 and older ones left them out
};
[[nodiscard]] std::string encode_settings_read(const ByKind<SettingsRead>& read,
                                               const storage::InstanceId& instance);
// nullopt: damaged, or written for another data directory (`instance`).
[[nodiscard]] std::optional<ByKind<SettingsRead>> decode_settings_read(
    std::string_view bytes, const storage::InstanceId& instance);

// For a log line: the first few, separated by commas.
[[nodiscard]] std::string list_of_names(const std::vector<std::string>& names);

}  // namespace kvorum::server
