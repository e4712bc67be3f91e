#include "server/shell/logging/log_writer.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

#include "base/text.h"

namespace kvorum::server {
namespace {

using testing::AnyOf;
using testing::HasSubstr;
using testing::MatchesRegex;
using testing::StartsWith;

constexpr int kPatienceMs = 30'000;

// A writer lives as long as the process, and what it writes to has to live as long.
class LogWriterTest : public testing::Test {
 protected:
  LogWriterTest() {
    std::string pattern = (std::filesystem::temp_directory_path() / "kvorum-XXXXXX").string();
    directory_ = ::mkdtemp(pattern.data());
    ::signal(SIGPIPE, SIG_IGN);
  }
  ~LogWriterTest() override { std::filesystem::remove_all(directory_); }

  std::string file(const std::string& name) const { return directory_ + "/" + name; }
  static std::string text_of(const std::string& path) {
    std::ostringstream text;
    text << std::ifstream(path).rdbuf();
    return text.str();
  }
  // The same without the date, time and process id of each line.
  static std::string messages_of(const std::string& path) {
    std::string messages;
    std::ifstream lines(path);
    for (std::string date, time, process, rest;
         std::getline(lines >> date >> time >> process >> std::ws, rest);) {
      messages += rest + "\n";
    }
    return messages;
  }
  static LogWriter& start(LogFile::Settings settings) {
    LogWriter* writer = nullptr;
    const absl::Status status = LogWriter::start(std::move(settings), writer);
    EXPECT_TRUE(status.ok()) << status.message();
    return *writer;
  }

  std::string directory_;
};

TEST_F(LogWriterTest, LinesArriveInOrder) {
  LogWriter& writer = start({file("log")});
  std::string all;
  for (int i = 0; i < 1000; ++i) {
    all += base::concat("info line ", i, "\n");
    writer.write(LogLevel::kInfo, base::concat("line ", i));
  }
  EXPECT_TRUE(writer.drain(kPatienceMs));
  EXPECT_EQ(messages_of(file("log")), all);
}

TEST_F(LogWriterTest, ALineHasTimeProcessLevelAndText) {
  LogWriter& writer = start({file("log")});
  std::string expected;
  for (const auto& [level, name] :
       {std::pair(LogLevel::kDebug, "debug"), std::pair(LogLevel::kInfo, "info"),
        std::pair(LogLevel::kWarning, "warning"), std::pair(LogLevel::kError, "error")}) {
    writer.write(level, "text");
    expected += base::concat("[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3} ",
                             ::getpid(), " ", name, " text\n");
  }
  EXPECT_TRUE(writer.drain(kPatienceMs));
  EXPECT_THAT(text_of(file("log")), MatchesRegex(expected));
}

TEST_F(LogWriterTest, TextIsNotAFormatString) {
  LogWriter& writer = start({file("log")});
  writer.write(LogLevel::kInfo, "{} {0:>99} { %v %n %s");
  EXPECT_TRUE(writer.drain(kPatienceMs));
  EXPECT_EQ(messages_of(file("log")), "info {} {0:>99} { %v %n %s\n");
}

TEST_F(LogWriterTest, ReopeningWithAFullQueueCostsNoLine) {
  std::filesystem::create_symlink("/dev/full", file("log"));
  LogWriter& writer = start({file("log")});
  writer.write(LogLevel::kInfo, "refused");
  EXPECT_FALSE(writer.drain(kPatienceMs));
  for (size_t i = 0; i < LogWriter::kMaxQueuedLines + 7; ++i) {
    writer.write(LogLevel::kInfo, base::concat("line ", i));
  }
  std::filesystem::remove(file("log"));
  writer.reopen();
  while (!writer.drain(kPatienceMs)) {
  }
  EXPECT_EQ(writer.dropped(), 7U);
  EXPECT_THAT(messages_of(file("log")),
              StartsWith("info refused\ninfo the log file was reopened\n"
                         "warning 7 lines of this log are missing here: it could not be written as "
                         "fast as they came\ninfo line 7\n"));
}

TEST_F(LogWriterTest, AnUnreadPipeBlocksNobodyAndDroppedLinesAreCounted) {
  ASSERT_EQ(::mkfifo(file("pipe").c_str(), 0600), 0);
  const int reader = ::open(file("pipe").c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  LogWriter& writer = start({file("pipe")});
  constexpr uint64_t kLines = 3 * LogWriter::kMaxQueuedLines;
  const std::string line(999, 'x');
  for (uint64_t i = 0; i < kLines; ++i) writer.write(LogLevel::kInfo, line);
  EXPECT_FALSE(writer.drain(10));
  const uint64_t dropped = writer.dropped();
  EXPECT_GT(dropped, kLines / 2);
  // The pipe is read again: written lines and lines reported as missing add up to all.
  uint64_t lines = 0, missing = 0;
  std::string text;
  while (lines + missing < kLines) {
    char buffer[65536];
    const ssize_t got = ::read(reader, buffer, sizeof(buffer));
    if (got > 0) text.append(buffer, static_cast<size_t>(got));
    for (size_t end = 0; (end = text.find('\n')) != std::string::npos; text.erase(0, end + 1)) {
      static constexpr std::string_view kBefore = " warning ";
      const size_t before = text.find(kBefore);
      if (before >= end) {
        ++lines;
      } else {
        missing += std::stoul(text.substr(before + kBefore.size()));
      }
    }
  }
  EXPECT_EQ(missing, dropped);
  EXPECT_EQ(lines + missing, kLines);
  writer.write(LogLevel::kInfo, "again");
  EXPECT_TRUE(writer.drain(kPatienceMs));
  EXPECT_EQ(writer.dropped(), dropped);
  ::close(reader);
}

TEST_F(LogWriterTest, LinesThatAFullDiskRefusedAreWrittenWhenThereIsRoom) {
  std::filesystem::create_symlink("/dev/full", file("log"));
  LogWriter& writer = start({file("log")});
  writer.write(LogLevel::kInfo, "first");
  writer.write(LogLevel::kInfo, "second");
  EXPECT_FALSE(writer.drain(kPatienceMs)) << "it says so as soon as a write has failed";
  std::filesystem::remove(file("log"));
  writer.reopen();
  while (!writer.drain(kPatienceMs)) {
  }
  EXPECT_THAT(messages_of(file("log")),
              AnyOf("info first\ninfo second\ninfo the log file was reopened\n",
                    "info first\ninfo the log file was reopened\ninfo second\n"));
  EXPECT_EQ(writer.dropped(), 0U);
}

TEST_F(LogWriterTest, AClosedPipeHoldsNobodyUp) {
  ASSERT_EQ(::mkfifo(file("pipe").c_str(), 0600), 0);
  const int reader = ::open(file("pipe").c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  LogWriter& writer = start({file("pipe")});
  ::close(reader);
  writer.write(LogLevel::kInfo, "nobody reads this");
  EXPECT_FALSE(writer.drain(kPatienceMs));
}

TEST_F(LogWriterTest, AFileThatWasMovedAwayIsBegunAnew) {
  LogWriter& writer = start({file("log")});
  writer.write(LogLevel::kInfo, "old");
  EXPECT_TRUE(writer.drain(kPatienceMs));
  std::filesystem::rename(file("log"), file("log.1"));
  writer.write(LogLevel::kInfo, "not told");
  EXPECT_TRUE(writer.drain(kPatienceMs));
  std::filesystem::rename(file("log"), file("log.2"));
  std::ofstream(file("log")).close();  // as logrotate's `create` does
  writer.write(LogLevel::kInfo, "replaced");
  EXPECT_TRUE(writer.drain(kPatienceMs));
  std::filesystem::rename(file("log"), file("log.3"));
  writer.reopen();
  writer.write(LogLevel::kInfo, "new");
  while (text_of(file("log")).find("new\n") == std::string::npos) {
  }
  EXPECT_EQ(messages_of(file("log.1")), "info old\n");
  EXPECT_EQ(messages_of(file("log.2")), "info not told\n");
  EXPECT_EQ(messages_of(file("log.3")), "info replaced\n");
  EXPECT_THAT(messages_of(file("log")), HasSubstr("the log file was reopened\ninfo new\n"));
}

TEST_F(LogWriterTest, ANewFileThatCannotBeOpenedLeavesTheOldOne) {
  std::filesystem::create_directory(file("sub"));
  LogWriter& writer = start({file("sub/log")});
  std::filesystem::rename(file("sub"), file("moved"));
  std::ofstream(file("sub")) << "a file in its place";
  writer.reopen();
  writer.write(LogLevel::kInfo, "kept");
  while (text_of(file("moved/log")).find("kept\n") == std::string::npos) {
  }
  EXPECT_THAT(messages_of(file("moved/log")),
              HasSubstr("error cannot reopen log-file, so logging continues in the old file: "));
}

TEST_F(LogWriterTest, AFileRotatesAtItsSizeAndSoManyAreKept) {
  LogWriter& writer = start({file("node.log"), 100, 2});
  for (int i = 0; i < 50; ++i) {
    writer.write(LogLevel::kInfo, base::concat("a line with number ", 1000 + i));
    EXPECT_TRUE(writer.drain(kPatienceMs));
  }
  EXPECT_THAT(messages_of(file("node.log")), HasSubstr("1049\n"));
  EXPECT_THAT(messages_of(file("node.1.log")), StartsWith("info a line with number "));
  EXPECT_THAT(messages_of(file("node.2.log")), StartsWith("info a line with number "));
  EXPECT_FALSE(std::filesystem::exists(file("node.3.log")));
}

}  // namespace
}  // namespace kvorum::server
