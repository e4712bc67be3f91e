// Options from option-dir and from memory-limit, at the start.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "server/engine/options/memory_limit.h"
#include "server/shell/config/config_rewrite.h"
#include "tests/unit/shell/config_directory.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::Not;

class OptionDir : public ConfigDirectory {
 protected:
  void SetUp() override {
    ConfigDirectory::SetUp();
    std::filesystem::create_directory("options");
  }
  std::string start_with_directory() { return start({"--option-dir", "options"}); }
};

TEST_F(OptionDir, FilesOverrideFlagsAndLoseOnlyTheirLineEnd) {
  put("options/requirepass", "\xef\xbb\xbf a \"b\" #c \r\n");
  put("options/peers", "1=a:1,2=b:1\n");
  put("options/requirepass~", "an editor's copy");
  ASSERT_EQ(start({"--requirepass", "flag", "--cluster-id", "c", "--option-dir", "options"}), "");
  EXPECT_EQ(value("requirepass"), " a \"b\" #c ");
  EXPECT_EQ(value("peers"), "1=a:1 2=b:1");
}

TEST_F(OptionDir, TheLayoutOfAKubernetesVolumeWorks) {
  std::filesystem::create_directory("options/..2026_01_01");
  put("options/..2026_01_01/cluster-secret", "secret");
  std::filesystem::create_symlink("..2026_01_01", "options/..data");
  std::filesystem::create_symlink("..data/cluster-secret", "options/cluster-secret");
  ASSERT_EQ(start_with_directory(), "");
  EXPECT_EQ(value("cluster-secret"), "secret");
}

TEST_F(OptionDir, AMistakeStopsTheStartAndNamesTheFile) {
  EXPECT_THAT(start({"--option-dir", "missing"}), HasSubstr("option-dir: cannot read missing"));
  put("options/requirepas", "hidden");
  EXPECT_THAT(start_with_directory(), HasSubstr("requirepas: no option can be set by a file of "
                                                "this name; the nearest is requirepass"));
  EXPECT_THAT(start_with_directory(), Not(HasSubstr("hidden")));
  std::filesystem::remove("options/requirepas");
  put("options/requirepass", "\n");
  EXPECT_THAT(start_with_directory(), HasSubstr("options/requirepass: it is empty"));
  std::filesystem::remove("options/requirepass");
  put("options/peers", "2=a:1");
  EXPECT_THAT(start_with_directory(), HasSubstr("options/peers: this node's id, 1, is not among"));
}

TEST_F(OptionDir, ARewriteLeavesDerivedValuesOutOfTheFile) {
  put("options/requirepass", "hidden");
  for (const auto& [name, text] :
       {std::pair{"r.conf", "option-dir options\nmemory-limit 256mb\n"},
        std::pair{"k.toml", "[node]\noption-dir = \"options\"\nmemory-limit = \"256mb\"\n"}}) {
    put(name, text);
    ASSERT_EQ(start({name, "--bind", "127.0.0.1"}), "");
    ASSERT_TRUE(options.set(*OptionTable::find("backlog-size"), "5242880").ok());
    ASSERT_TRUE(
        rewrite_config_file(name, command_line.syntax, options, {}, SystemConfigFiles()).ok());
    EXPECT_THAT(text_in(name), Not(HasSubstr("hidden")));
    EXPECT_THAT(text_in(name), Not(HasSubstr("maxmemory")));
    EXPECT_THAT(text_in(name), HasSubstr("backlog-size"));
  }
}

using MemoryLimit = ConfigDirectory;

TEST_F(MemoryLimit, BuffersShrinkWithASmallLimitAndNeverGrow) {
  ASSERT_EQ(start({"--memory-limit", "256mb"}), "");
  EXPECT_EQ(options.values().maxmemory, 89u << 20);
  EXPECT_EQ(options.values().backlog_size, 2u << 20);
  EXPECT_EQ(options.values().max_uncommitted_bytes, 4u << 20);
  EXPECT_EQ(allocator_delay_ms(options.values()), 64);
  ASSERT_EQ(start({"--memory-limit", "64gb"}), "");
  EXPECT_EQ(options.values().maxmemory >> 30, 48u);
  EXPECT_EQ(options.values().backlog_size, Options().backlog_size);
  EXPECT_EQ(options.values().max_uncommitted_bytes, Options().max_uncommitted_bytes);
  EXPECT_EQ(allocator_delay_ms(options.values()), std::nullopt);
}

TEST_F(MemoryLimit, DataGetsThreeQuartersOfALargeNode) {
  const auto percent = [&] {
    return 100 * options.values().maxmemory / options.values().memory_limit;
  };
  ASSERT_EQ(start({"--memory-limit", "1gb"}), "");
  EXPECT_EQ(percent(), 61u);
  ASSERT_EQ(start({"--memory-limit", "4gb"}), "");
  EXPECT_EQ(percent(), 75u);
  ASSERT_EQ(start({"--memory-limit", "4gb", "--archive", "s3:bucket"}), "");
  EXPECT_EQ(percent(), 71u);
}

TEST_F(MemoryLimit, GivenValuesStayAlsoIfTheyAreTheDefault) {
  ASSERT_EQ(start({"--memory-limit", "256mb", "--maxmemory", "0", "--backlog-size", "16mb"}), "");
  EXPECT_EQ(options.values().maxmemory, 0u);
  EXPECT_EQ(options.values().backlog_size, 16u << 20);
}

TEST_F(MemoryLimit, ALimitThatIsTooSmallIsRefused) {
  EXPECT_THAT(start({"--memory-limit", "256"}), HasSubstr("needs at least 96mb"));
  EXPECT_THAT(start({"--memory-limit", "128mb", "--archive", "s3:bucket"}),
              HasSubstr("needs at least 320mb"));
  EXPECT_THAT(start({"--memory-limit", "1gb", "--maxmemory", "1gb"}),
              HasSubstr("a node needs 32mb beside its maxmemory"));
}

}  // namespace
}  // namespace kvorum::server
