// What service managers, logrotate, shells and terminals do to a process that runs for months.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <pty.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "base/text.h"
#include "tests/integration/server_process.h"

namespace kvorum::integration {
namespace {

using ::testing::Gt;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

// The shell runs the server with its standard files as `redirections` say.
Surroundings redirected(const std::string& redirections) {
  Surroundings surroundings;
  surroundings.launcher = {"/bin/sh", "-c", "exec \"$@\" " + redirections, "sh"};
  return surroundings;
}

class DaemonTest : public ::testing::Test {
 protected:
  // Waits until it serves without reading its log, which goes elsewhere.
  void launch(const ServerProcess::Flags& flags = {}) {
    server_.launch(flags);
    ASSERT_TRUE(eventually([&] {
      return !server_.running() ||
             server_.ask({"DBSIZE"}).find_first_not_of("0123456789") == std::string::npos;
    })) << server_.log()
        << server_.error();
    ASSERT_TRUE(server_.running()) << server_.log() << server_.error();
  }

  // Each is a line of the log.
  void break_protocol(int times) {
    for (int i = 0; i < times; ++i) {
      RawConnection connection(server_.port());
      connection.send("*abc\r\n");
      ASSERT_THAT(connection.read_to_end().value_or("(not closed)"), StartsWith("-ERR Protocol"));
    }
  }

  ServerProcess server_{{"--log-level", "debug"}, lasting_ports(1).front()};
};

TEST_F(DaemonTest, ClientsNoticeNothingWhenNobodyReadsTheLog) {
  const std::string pipe = server_.root() + "/pipe";
  ASSERT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
  const int reader = ::open(pipe.c_str(), O_RDWR | O_CLOEXEC);
  ASSERT_GT(::fcntl(reader, F_SETPIPE_SZ, 4096), 0);
  server_.place(redirected(">" + pipe + " 2>&1"));
  ASSERT_NO_FATAL_FAILURE(launch());
  ASSERT_NO_FATAL_FAILURE(break_protocol(300));
  int waiting_bytes = 0;
  ASSERT_EQ(::ioctl(reader, FIONREAD, &waiting_bytes), 0);
  EXPECT_THAT(waiting_bytes, Gt(3000)) << "the pipe is full";
  EXPECT_EQ(server_.ask({"SET", "a", "1"}), "OK");
  EXPECT_EQ(server_.stop(SIGTERM), (Exit{0, 0}));
  ::close(reader);
}

TEST_F(DaemonTest, ANewLogFileIsBegunWhenTheOldOneWasMovedAway) {
  const std::string file = server_.root() + "/node.log";
  ASSERT_NO_FATAL_FAILURE(launch({"--log-file", file}));
  for (const int signal : {SIGHUP, SIGUSR1}) {
    const std::string moved = base::concat(file, ".", signal);
    std::filesystem::rename(file, moved);
    server_.send_signal(signal);
    EXPECT_TRUE(eventually(
        [&] { return read_file(file).find("the log file was reopened") != std::string::npos; }));
    break_protocol(1);
    EXPECT_TRUE(eventually(
        [&] { return read_file(file).find("invalid multibulk length") != std::string::npos; }));
    EXPECT_THAT(read_file(moved), Not(HasSubstr("invalid multibulk length")));
    std::filesystem::remove(file);  // so that the next one has only what comes then
    server_.send_signal(signal);
    EXPECT_TRUE(eventually([&] { return std::filesystem::exists(file); }));
  }
  EXPECT_EQ(server_.stop(SIGTERM), (Exit{0, 0}));
  EXPECT_THAT(read_file(file), HasSubstr("stopping"));
}

TEST_F(DaemonTest, TheLoopsTimeIncludesThatOfCommands) {
  ASSERT_NO_FATAL_FAILURE(launch());
  EXPECT_EQ(server_.ask({"EVAL", "for i = 1, 1e7 do end return 'done'", "0"}), "done");
  const auto figure = [&](const std::string& name) {
    const std::string info = server_.ask({"INFO", "stats"});
    return std::stoll(info.substr(info.find(name + ":") + name.size() + 1));
  };
  const int64_t commands_us = figure("eventloop_duration_cmd_sum");
  EXPECT_THAT(commands_us, Gt(0));
  EXPECT_TRUE(eventually([&] { return figure("eventloop_duration_sum") >= commands_us; }));
}

TEST_F(DaemonTest, TheTimeOfCommandsCountsThoseInsideAScriptOnce) {
  ASSERT_NO_FATAL_FAILURE(launch());
  server_.ask({"CONFIG", "RESETSTAT"});
  server_.ask({"EVAL", "for i = 1, 1e4 do redis.call('GET', 'a') end", "0"});
  const std::string info = server_.ask({"INFO", "stats", "commandstats"});
  const auto number_after = [&](const std::string& text) {
    return std::stoll(info.substr(info.find(text) + text.size()));
  };
  EXPECT_THAT(number_after("cmdstat_get:calls=10000,usec="), Gt(0));
  EXPECT_EQ(number_after("eventloop_duration_cmd_sum:"),
            number_after("cmdstat_eval:calls=1,usec=") + number_after("resetstat:calls=1,usec="));
}

TEST_F(DaemonTest, OnlyTerminationSignalsStopTheServer) {
  ASSERT_NO_FATAL_FAILURE(launch());
  const std::unique_ptr<Client> client = server_.connect();
  for (const int signal : {SIGHUP, SIGUSR1, SIGUSR2, SIGPIPE, SIGXFSZ}) {
    server_.send_signal(signal);
    EXPECT_EQ(client->ask({"SET", "a", std::to_string(signal)}), "OK") << signal;
  }
  EXPECT_EQ(server_.stop(SIGTERM), (Exit{0, 0})) << server_.log();
}

TEST_F(DaemonTest, AClosedTerminalStopsItCleanly) {
  std::vector<std::string> words = server_.arguments();
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  int terminal = -1;
  const pid_t pid = ::forkpty(&terminal, nullptr, nullptr, nullptr);
  if (pid == 0) {
    ::execv(pointers[0], pointers.data());
    ::_exit(127);
  }
  ASSERT_TRUE(eventually([&] { return server_.ask({"SET", "a", "1"}) == "OK"; }));
  ::close(terminal);
  int status = -1;
  EXPECT_TRUE(eventually([&] { return ::waitpid(pid, &status, WNOHANG) == pid; }));
  EXPECT_TRUE(WIFEXITED(status)) << status;
  EXPECT_EQ(WEXITSTATUS(status), 0);
  const Outcome verified = run_program({KVORUM_WAL, "verify", server_.data_directory()});
  EXPECT_THAT(verified.output, HasSubstr("cleanly stopped"));
}

TEST_F(DaemonTest, ClosedStandardFilesDoNotPutTheLogIntoTheData) {
  server_.place(redirected("<&- >&- 2>&-"));
  ASSERT_NO_FATAL_FAILURE(launch({"--segment-size", "65536"}));
  for (int i = 0; i < 100; ++i) {
    ASSERT_EQ(server_.ask({"SET", base::concat("key", i), std::string(1000, 'x')}), "OK");
    break_protocol(1);
  }
  EXPECT_EQ(server_.ask({"SAVE"}), "OK");
  EXPECT_EQ(server_.stop(SIGKILL), (Exit{-1, SIGKILL}));
  const Outcome verified = run_program({KVORUM_WAL, "verify", server_.data_directory()});
  EXPECT_EQ(verified.exit, (Exit{0, 0})) << verified.output << verified.error;
  ASSERT_NO_FATAL_FAILURE(launch());
  EXPECT_EQ(server_.ask({"DBSIZE"}), "100");
}

TEST_F(DaemonTest, TheLogBeginsWithTheNodeAndItsFilesAndAFailedStartIsAlsoOnStandardError) {
  const std::string file = server_.root() + "/kvorum.toml", log = server_.root() + "/own.log";
  std::ofstream(file) << "[node]\nid = 7\ndata-dir = \"" << file << "/./data\"\n";
  const Outcome outcome = run_program({KVORUM_SERVER, "--config", file, "--log-file", log});
  EXPECT_EQ(outcome.exit, (Exit{1, 0}));
  EXPECT_THAT(outcome.error, testing::HasSubstr("cannot create directory " + file));
  std::ifstream lines(log);
  std::string first;
  std::getline(lines, first);
  EXPECT_THAT(first, testing::EndsWith(base::concat("node 7, data directory ", file,
                                                    "/data, configuration file ", file)));
}

TEST_F(DaemonTest, AFileSizeLimitIsTreatedAsAFullDisk) {
  Surroundings surroundings;
  surroundings.launcher = {"/usr/bin/prlimit", "--fsize=100000"};
  server_.place(surroundings);
  ASSERT_NO_FATAL_FAILURE(launch({"--segment-size", "65536"}));
  for (int i = 0; i < 300; ++i) {
    ASSERT_EQ(server_.ask({"SET", base::concat("key", i), std::string(1000, 'x')}), "OK");
  }
  EXPECT_THAT(server_.ask({"SAVE"}), StartsWith("-ERR")) << "a snapshot is longer";
  EXPECT_THAT(server_.ask({"SET", "long", std::string(200'000, 'x')}), StartsWith("-MISCONF"));
  EXPECT_TRUE(eventually([&] { return server_.ask({"SET", "a", "1"}) == "OK"; })) << server_.log();
  EXPECT_EQ(server_.ask({"DBSIZE"}), "301");
  EXPECT_EQ(server_.stop(SIGTERM), (Exit{0, 0})) << server_.log();
}

}  // namespace
}  // namespace kvorum::integration
