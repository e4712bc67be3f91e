#include "server/cluster/settings/file_settings.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/engine/access/cluster_password.h"
#include "server/engine/option_changes.h"
#include "server/engine/options/membership_options.h"
#include "storage/disk/crc32c.h"
#include "storage/disk/sized_bytes.h"

namespace kvorum::server {
namespace {

uint32_t checksum_of_settings(std::string_view bytes, const storage::InstanceId& instance) {
  return storage::crc32c(bytes, storage::crc32c(std::string(instance.begin(), instance.end())));
}

std::optional<SettingValues> take_packed_settings(std::string_view& bytes) {
  std::string_view packed;
  return storage::take_sized(bytes, packed) ? unpack_settings(packed) : std::nullopt;
}

bool has_same_text(const FileSetting& before, const FileSetting& now) {
  // Release 0.4.0 noted only the digest, of one of the ways to read the line.
  return before.written.empty() ? now.written.find(before.digest) != std::string::npos
                                : now.written == before.written;
}

bool had_default_value(const std::string& name, const FileSetting& before) {
  const Option* option = OptionTable::find(name);
  return option == nullptr ||
         before.digest == digest_of_setting(OptionTable::default_value(*option));
}

}  // namespace

FileSettings settings_in(const UserFile& users) {
  FileSettings settings;
  for (const auto& [name, rules] : users.rules)
    settings[name] = {rules, digest_of_setting(rules), {}};
  for (const auto& [name, written] : users.written) settings.at(name).written = written;
  return settings;
}

FileSettings settings_in(const OptionTable& options) {
  FileSettings settings;
  for (const Option& option : OptionTable::options()) {
    if (!is_shared(option) && !is_membership_option(option.name) && !is_login_option(option.name))
      continue;
    if (!options.has_origin(option) && options.is_default(option)) continue;
    std::string value = options.get(option);
    if (option.name == kPasswordOption) {
      if (value.empty()) continue;
      value = hex_of_password(hash_password(value));
    }
    settings[std::string(option.name)] = {value, digest_of_setting(value), {}};
  }
  return settings;
}

bool is_login_option(std::string_view name) {
  return name == kPasswordOption || name == kOverlapOption;
}

SettingValues fields_of(const FileSettings& settings, std::string FileSetting::*field) {
  SettingValues fields;
  for (const auto& [name, setting] : settings) fields.emplace(name, setting.*field);
  return fields;
}

std::string_view digest_in(const SettingValues& digests, std::string_view name) {
  const auto found = digests.find(name);
  return found == digests.end() ? kNoSetting : found->second;
}

std::string_view digest_in(const FileSettings& settings, std::string_view name) {
  const auto found = settings.find(name);
  return found == settings.end() ? kNoSetting : found->second.digest;
}

void copy_setting(const FileSettings& from, const std::string& name, FileSettings& to) {
  to.erase(name);
  if (const auto found = from.find(name); found != from.end()) to.insert(*found);
}

std::vector<std::string> edited_names(SettingKind kind, const FileSettings& before,
                                      const FileSettings& now) {
  std::vector<std::string> names;
  for (const auto& [name, setting] : now) {
    if (digest_in(before, name) == setting.digest) continue;
    if (!before.contains(name) || !has_same_text(before.at(name), setting)) names.push_back(name);
  }
  for (const auto& [name, setting] : before) {
    if (now.contains(name)) continue;
    if (kind == kUserSettings || !had_default_value(name, setting)) names.push_back(name);
  }
  return names;
}

std::string encode_settings_read(const ByKind<SettingsRead>& read,
                                 const storage::InstanceId& instance) {
  std::string body, checksum;
  for (const SettingsRead& each : read) {
    storage::append_varint(each.serial, body);
    storage::append_sized(pack_settings(fields_of(each.settings, &FileSetting::digest)), body);
  }
  storage::append_sized(
      pack_settings(fields_of(read[kUserSettings].settings, &FileSetting::written)), body);
  storage::append_varint(1, body);  // see notes_login_options
  storage::append_varint(checksum_of_settings(body, instance), checksum);
  return checksum + body;
}

std::optional<ByKind<SettingsRead>> decode_settings_read(std::string_view bytes,
                                                         const storage::InstanceId& instance) {
  uint64_t checksum = 0;
  if (!storage::take_varint(bytes, checksum) || checksum != checksum_of_settings(bytes, instance)) {
    return std::nullopt;
  }
  ByKind<SettingsRead> read;
  for (SettingsRead& each : read) {
    if (!storage::take_varint(bytes, each.serial)) return std::nullopt;
    const std::optional<SettingValues> digests = take_packed_settings(bytes);
    if (!digests.has_value()) return std::nullopt;
    for (const auto& [name, digest] : *digests) each.settings[name].digest = digest;
  }
  for (const auto& [name, written] : take_packed_settings(bytes).value_or(SettingValues())) {
    read[kUserSettings].settings[name].written = written;
  }
  read[kOptionSettings].notes_login_options = !bytes.empty();
  return read;
}

std::string list_of_names(const std::vector<std::string>& names) {
  const size_t shown = std::min<size_t>(names.size(), 20);
  std::string text;
  for (size_t i = 0; i < shown; ++i) text += base::concat(i == 0 ? "" : ", ", names[i]);
  return shown == names.size() ? text : base::concat(text, " and ", names.size() - shown, " more");
}

}  // namespace kvorum::server
