// kvorum-wal on a terminal: a bar shows how far it is, and leaves nothing behind.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <pty.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fstream>
#include <string>
#include <string_view>

#include "base/text.h"
#include "tests/integration/server_process.h"

namespace kvorum::integration {
namespace {

using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr std::string_view kErase = "\x1b[K";
constexpr std::string_view kWithoutWrap = "\x1b[?7l";
constexpr std::string_view kWithWrap = "\x1b[?7h";

// All that a shell command sends to the terminal on which it runs.
std::string on_terminal(const std::string& command) {
  int terminal = -1;
  const pid_t pid = ::forkpty(&terminal, nullptr, nullptr, nullptr);
  if (pid == 0) {
    ::execl("/bin/sh", "sh", "-c", command.c_str(), nullptr);
    ::_exit(127);
  }
  std::string sent;
  char buffer[4096];
  // The end of the terminal is read as an error: nobody has the other side open any more.
  for (ssize_t got = 0; (got = ::read(terminal, buffer, sizeof(buffer))) > 0;) {
    sent.append(buffer, static_cast<size_t>(got));
  }
  ::close(terminal);
  int status = -1;
  EXPECT_EQ(::waitpid(pid, &status, 0), pid);
  EXPECT_EQ(status, 0) << command << "\n" << sent;
  return sent;
}

// What is visible on the terminal afterwards.
std::string screen(std::string_view sent) {
  std::string lines, line;
  size_t column = 0;
  while (!sent.empty()) {
    size_t taken = 1;
    if (sent.starts_with(kErase)) {
      line.resize(column);
      taken = kErase.size();
    } else if (sent.starts_with(kWithoutWrap) || sent.starts_with(kWithWrap)) {
      taken = kWithWrap.size();
    } else if (sent.front() == '\r') {
      column = 0;
    } else if (sent.front() == '\n') {
      lines += line + "\n";
      line.clear();
    } else {
      line.replace(column++, 1, 1, sent.front());
    }
    sent.remove_prefix(taken);
  }
  return lines + line;
}

class TerminalTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(server_.start()) << server_.error();
    ASSERT_EQ(server_.ask({"SET", "key", "value"}), "OK");
    ASSERT_EQ(server_.ask({"BACKUP", backup_}), "OK");
    ASSERT_EQ(server_.stop(SIGTERM), (Exit{0, 0}));
  }
  // A progress bar that mentions `what` is shown and removed; what remains is what a pipe would
  // get.
  void expect_bar(const std::string& arguments, const std::string& what) const {
    const std::string command = base::concat(KVORUM_WAL, " ", arguments);
    const std::string sent = on_terminal(command);
    EXPECT_THAT(sent, ContainsRegex("\r\x1b\\[[^\r]*\\[[#-]+\\] +[0-9]+ %[^\r]*  " + what));
    const std::string piped = on_terminal(base::concat("(", command, ") 2>&1 | cat"));
    EXPECT_THAT(piped, Not(HasSubstr("\x1b")));
    EXPECT_EQ(screen(sent), screen(piped));
  }

  ServerProcess server_;
  const std::string data_ = server_.data_directory();
  const std::string backup_ = server_.root() + "/backup";
};

TEST_F(TerminalTest, AProgressBarIsShownAndThenRemoved) {
  expect_bar("verify " + backup_, "verify " + backup_ + "/snapshot-");
  expect_bar("verify " + data_, "verify " + data_);
  expect_bar("stats " + data_, data_ + "/segment-");
  expect_bar(base::concat("diff ", data_, " ", data_), "diff");
  const std::string to = server_.root() + "/new";
  expect_bar(base::concat("restore --from ", data_, " --to ", to, " && rm -r ", to), "restore: ");
  const std::string file = server_.root() + "/dump.rdb";
  std::ofstream(file) << std::string_view("REDIS0004\0\x01k\x01v\xff", 15);
  expect_bar("import --dry-run " + file, "import: " + file);
}

TEST_F(TerminalTest, ADumpShowsAProgressBarOnlyIfItsOutputIsRedirected) {
  const std::string file = server_.root() + "/dump";
  expect_bar(base::concat("dump ", data_, " > ", file), data_ + "/segment-");
  EXPECT_THAT(read_file(file), HasSubstr("set db 0 \"key\" = \"value\""));
  EXPECT_THAT(read_file(file), Not(HasSubstr("\x1b")));
  EXPECT_THAT(on_terminal(base::concat(KVORUM_WAL, " dump ", data_)), Not(HasSubstr("\x1b")));
}

}  // namespace
}  // namespace kvorum::integration
