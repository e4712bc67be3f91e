// The real programs with the files, pipes and file systems that people bring.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <string_view>

#include "base/text.h"
#include "tests/integration/process.h"
#include "tests/integration/server_process.h"

namespace kvorum::integration {
namespace {

using ::testing::HasSubstr;

// A dump with the key k, and a command behind it that is longer than a pipe holds.
std::string dump_and_command() {
  using namespace std::string_view_literals;
  return base::concat("REDIS0004\0\x01k\x01v\xff*3\r\n$6\r\nAPPEND\r\n$1\r\nk\r\n$3000000\r\n"sv,
                      std::string(3'000'000, 'x'), "\r\n");
}

class RedisFilesTest : public ::testing::Test {
 protected:
  std::string put_in_data_directory(const std::string& name, const std::string& bytes) {
    std::filesystem::create_directories(server_.data_directory());
    std::string path = base::concat(server_.data_directory(), "/", name);
    std::ofstream(path, std::ios::binary) << bytes;
    return path;
  }
  void expect_the_data() {
    ASSERT_TRUE(server_.start()) << server_.log() << server_.error();
    EXPECT_EQ(server_.ask({"STRLEN", "k"}), "3000001");
    EXPECT_EQ(server_.stop(SIGTERM), (Exit{0, 0}));
  }

  ServerProcess server_;
};

TEST_F(RedisFilesTest, AnImportTakesStandardInputPipesAndGzip) {
  const std::string file = server_.root() + "/file";
  std::ofstream(file, std::ios::binary) << dump_and_command();
  for (const char* script : {R"("$0" import - "$2" < "$1")", R"(cat "$1" | "$0" import - "$2")",
                             R"(gzip < "$1" | "$0" import /dev/stdin "$2")"}) {
    server_.wipe();
    std::filesystem::create_directories(server_.data_directory() + "/lost+found");
    const Outcome outcome =
        run_program({"/bin/sh", "-c", script, KVORUM_WAL, file, server_.data_directory()});
    ASSERT_EQ(outcome.exit, (Exit{0, 0})) << script << outcome.error;
    expect_the_data();
  }
}

TEST_F(RedisFilesTest, AFirstStartImportsOnce) {
  const std::string file = put_in_data_directory("appendonly.aof", dump_and_command());
  put_in_data_directory("redis.log", "");
  ASSERT_TRUE(server_.start({"--appendonly", "yes"})) << server_.log() << server_.error();
  EXPECT_EQ(server_.ask({"DEL", "k"}), "1");
  server_.stop(SIGKILL);
  ASSERT_TRUE(server_.start({"--appendonly", "yes"})) << server_.log() << server_.error();
  EXPECT_EQ(server_.ask({"DBSIZE"}), "0");
  EXPECT_TRUE(server_.logs("only a first start imports"));
  EXPECT_TRUE(read_file(file) == dump_and_command());
}

TEST_F(RedisFilesTest, AFirstStartThatIsKilledOrFindsNoRoomIsMadeAgain) {
  for (const char* fail_point : {"snapshot.write=kill-half", "snapshot.rename=kill-after",
                                 "identity.rename=kill-after", "snapshot.write=enospc"}) {
    server_.wipe();
    put_in_data_directory("appendonly.aof", dump_and_command());
    EXPECT_FALSE(server_.start({}, fail_point)) << fail_point;
    expect_the_data();
  }
}

TEST_F(RedisFilesTest, NothingIsImportedWhileThePortIsTaken) {
  ServerProcess other;
  ASSERT_TRUE(other.start()) << other.error();
  put_in_data_directory("appendonly.aof", dump_and_command());
  const Outcome outcome = run_program(server_.arguments({"--port", std::to_string(other.port())}));
  EXPECT_THAT(outcome.error, HasSubstr("cannot listen on"));
  EXPECT_FALSE(std::filesystem::exists(server_.data_directory() + "/identity"));
}

TEST_F(RedisFilesTest, NothingIsImportedWhileTheUnixSocketAnswers) {
  ServerProcess other;
  const std::string path = other.root() + "/socket";
  ASSERT_TRUE(other.start({"--unix-socket", path})) << other.error();
  put_in_data_directory("appendonly.aof", dump_and_command());
  const Outcome outcome = run_program(server_.arguments({"--unix-socket", path}));
  EXPECT_THAT(outcome.error, HasSubstr(path + ": another server answers there"));
  EXPECT_FALSE(std::filesystem::exists(server_.data_directory() + "/identity"));
  other.stop(SIGKILL);
  ASSERT_TRUE(std::filesystem::exists(path));
  ASSERT_TRUE(server_.start({"--unix-socket", path})) << server_.log() << server_.error();
  EXPECT_EQ(server_.ask({"STRLEN", "k"}), "3000001");
}

TEST_F(RedisFilesTest, AFileSystemWithoutSizeAndDirectorySyncIsUsed) {
  Surroundings surroundings;
  surroundings.environment = {{"LD_PRELOAD", KVORUM_ODD_FILE_SYSTEM_LIBRARY}};
  server_.place(surroundings);
  ASSERT_TRUE(server_.start({"--fsync", "never"})) << server_.log() << server_.error();
  EXPECT_TRUE(server_.logs("this file system does not sync directories"));
  const std::unique_ptr<Client> client = server_.connect();
  for (int i = 0; i < 1000; ++i) ASSERT_EQ(client->ask({"SET", "k", std::string(1000, 'v')}), "OK");
  const std::string info = client->ask({"INFO", "everything"});
  EXPECT_THAT(info, HasSubstr("disk_free_bytes:1152921504606846976"));
  EXPECT_THAT(info, HasSubstr("rdb_saves:0"));
}

}  // namespace
}  // namespace kvorum::integration
