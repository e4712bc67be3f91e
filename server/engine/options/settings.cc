#include "server/engine/options/settings.h"

#include "storage/disk/sized_bytes.h"

namespace kvorum::server {

std::string pack_settings(const SettingValues& settings) {
  std::string bytes;
  for (const auto& [name, value] : settings) {
    storage::append_sized(name, bytes);
    storage::append_sized(value, bytes);
  }
  return bytes;
}

std::optional<SettingValues> unpack_settings(std::string_view bytes) {
  SettingValues settings;
  for (std::string_view name, value; !bytes.empty(); settings.emplace(name, value)) {
    if (!storage::take_sized(bytes, name) || !storage::take_sized(bytes, value)) {
      return std::nullopt;
    }
  }
  return settings;
}

}  // namespace kvorum::server
