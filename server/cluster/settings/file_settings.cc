#include "server/cluster/settings/file_settings.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/engine/access/password.h"
#include "storage/disk/crc32c.h"
#include "storage/disk/sized_bytes.h"

namespace kvorum::server {
namespace {

uint32_t checksum_of_settings(std::string_view bytes, const storage::InstanceId& instance) {
  return storage::crc32c(bytes, storage::crc32c(std::string(instance.begin(), instance.end())));
}

}  // namespace

std::string digest_of_setting(std::string_view value) {
  return hex_of_password(hash_password(value));
}

std::string encode_settings_read(const AllSettingsRead& read, const storage::InstanceId& instance) {
  std::string body, checksum;
  for (const SettingsRead& each : read) {
    storage::append_varint(each.serial, body);
    storage::append_sized(pack_settings(each.digests), body);
  }
  storage::append_varint(checksum_of_settings(body, instance), checksum);
  return checksum + body;
}

std::optional<AllSettingsRead> decode_settings_read(std::string_view bytes,
                                                    const storage::InstanceId& instance) {
  uint64_t checksum = 0;
  if (!storage::take_varint(bytes, checksum) || checksum != checksum_of_settings(bytes, instance)) {
    return std::nullopt;
  }
  AllSettingsRead read;
  for (SettingsRead& each : read) {
    std::string_view packed;
    if (!storage::take_varint(bytes, each.serial) || !storage::take_sized(bytes, packed)) {
      return std::nullopt;
    }
    std::optional<SettingValues> digests = unpack_settings(packed);
    if (!digests.has_value()) return std::nullopt;
    each.digests = *std::move(digests);
  }
  return read;
}

std::vector<std::string> edited_names(const SettingValues& digests_before,
                                      const SettingValues& now) {
  std::vector<std::string> names;
  for (const auto& [name, value] : now) {
    const auto before = digests_before.find(name);
    if (before == digests_before.end() || before->second != digest_of_setting(value)) {
      names.push_back(name);
    }
  }
  for (const auto& [name, digest] : digests_before) {
    if (!now.contains(name)) names.push_back(name);
  }
  return names;
}

std::string list_of_names(const std::vector<std::string>& names) {
  const size_t shown = std::min<size_t>(names.size(), 20);
  std::string text;
  for (size_t i = 0; i < shown; ++i) text += base::concat(i == 0 ? "" : ", ", names[i]);
  return shown == names.size() ? text : base::concat(text, " and ", names.size() - shown, " more");
}

}  // namespace kvorum::server
