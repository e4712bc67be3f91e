// A map of ACL rules or option values by name, and its encoding for peers and the disk. Pure.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "storage/disk/sized_bytes.h"

namespace kvorum::server {

using SettingValues = std::map<std::string, std::string, std::less<>>;

[[nodiscard]] inline std::string pack_settings(const SettingValues& settings) {
  std::string bytes;
  for (const auto& [name, value] : settings) {
    storage::append_sized(name, bytes);
    storage::append_sized(value, bytes);
  }
  return bytes;
}

[[nodiscard]] inline std::optional<SettingValues> unpack_settings(std::string_view bytes) {
  SettingValues settings;
  for (std::string_view name, value; !bytes.empty(); settings.emplace(name, value)) {
    if (!storage::take_sized(bytes, name) || !storage::take_sized(bytes, value)) {
      return std::nullopt;
    }
  }
  return settings;
}

}  // namespace kvorum::server
