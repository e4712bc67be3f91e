// A map of ACL rules or option values by name, and its encoding for peers and the disk. Pure.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace kvorum::server {

using SettingValues = std::map<std::string, std::string, std::less<>>;

[[nodiscard]] std::string pack_settings(const SettingValues& settings);
[[nodiscard]] std::optional<SettingValues> unpack_settings(std::string_view bytes);

}  // namespace kvorum::server
