// The file in which a node notes what its configuration said.
#include <gtest/gtest.h>

#include <string>

#include "server/cluster/settings/file_settings.h"
#include "storage/disk/crc32c.h"
#include "storage/disk/sized_bytes.h"

namespace kvorum::server {
namespace {

TEST(SettingsReadFile, OneOfAnOlderReleaseSaysNothingOfRequirepass) {
  const storage::InstanceId instance = {1};
  std::string body, older;
  for (const uint64_t serial : {uint64_t{7}, uint64_t{8}}) {
    storage::append_varint(serial, body);
    storage::append_sized(pack_settings(SettingValues()), body);
  }
  storage::append_sized(pack_settings(SettingValues()), body);
  storage::append_varint(
      storage::crc32c(body, storage::crc32c(std::string(instance.begin(), instance.end()))), older);

  const auto before = decode_settings_read(older + body, instance);
  ASSERT_TRUE(before.has_value());
  EXPECT_FALSE((*before)[kOptionSettings].notes_login_options);
  const auto after = decode_settings_read(encode_settings_read(*before, instance), instance);
  ASSERT_TRUE(after.has_value());
  EXPECT_TRUE((*after)[kOptionSettings].notes_login_options);
}

}  // namespace
}  // namespace kvorum::server
