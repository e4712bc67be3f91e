#include "storage/archive/posix_program.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <system_error>

#include "base/sanitizers.h"
#include "base/text.h"

// Of ThreadSanitizer's runtime.
// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" void AnnotateIgnoreWritesBegin(const char* file, int line);
extern "C" void AnnotateIgnoreWritesEnd(const char* file, int line);
extern "C" void __sanitizer_syscall_pre_impl_close(long descriptor);
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)

namespace kvorum::storage {
namespace {

// ThreadSanitizer sees neither memfd_create() nor libuv's close(). Unless it is told, it takes the
// file for the socket that had this number before, and reports a race with the loop.
int open_file_in_memory() {
  const int descriptor = ::memfd_create("input", MFD_CLOEXEC);
  if constexpr (base::kThreadSanitizer) {
    AnnotateIgnoreWritesBegin(__FILE__, __LINE__);
    __sanitizer_syscall_pre_impl_close(descriptor);
    AnnotateIgnoreWritesEnd(__FILE__, __LINE__);
  }
  return descriptor;
}

constexpr int kCancelCheckMs = 20;
constexpr size_t kKeptErrorBytes = 8 << 10;
constexpr size_t kPipeReadBytes = 64 << 10;

std::vector<char*> c_strings(const std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  for (const std::string& text : texts) pointers.push_back(const_cast<char*>(text.c_str()));
  return pointers;
}

std::vector<char*> environment_of(const ProgramCall& call) {
  const std::vector<std::string>& added = call.environment;
  std::vector<char*> variables = c_strings(added);
  for (char** each = environ; *each != nullptr; ++each) {
    const std::string_view variable = *each;
    const std::string_view name = variable.substr(0, variable.find('=') + 1);
    const auto replaces = [name](const std::string& ours) { return ours.starts_with(name); };
    const auto begins = [name](std::string_view prefix) { return name.starts_with(prefix); };
    if (std::ranges::none_of(added, replaces) && std::ranges::none_of(call.withheld, begins))
      variables.push_back(*each);
  }
  variables.push_back(nullptr);
  return variables;
}

void close_if_open(int& descriptor) {
  if (descriptor >= 0) ::close(descriptor);
  descriptor = -1;
}

class ChildProgram {
 public:
  explicit ChildProgram(const ProgramCall& call) : call_(call) {}
  ChildProgram(const ChildProgram&) = delete;
  ChildProgram& operator=(const ChildProgram&) = delete;
  ~ChildProgram() {
    // rclone then removes the parts of an upload, which the store would keep and bill.
    constexpr uint64_t kGraceMs = 3000;
    if (pid_ > 0) ::kill(pid_, SIGTERM);
    for (const uint64_t end_ms = monotonic_ms() + kGraceMs; pid_ > 0 && monotonic_ms() < end_ms;) {
      ::poll(nullptr, 0, 1);
      reap().IgnoreError();
    }
    if (pid_ > 0) {
      ::kill(pid_, SIGKILL);
      while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) continue;
    }
    for (int& descriptor : theirs_) close_if_open(descriptor);
    for (pollfd& pipe : pipes_) close_if_open(pipe.fd);
  }

  absl::Status start() {
    int error = open_input();
    for (size_t i = 0; i < pipes_.size() && error == 0; ++i) {
      std::array<int, 2> ends = {-1, -1};
      if (::pipe2(ends.data(), O_CLOEXEC) != 0) error = errno;
      pipes_[i].fd = ends[0];
      theirs_[i + 1] = ends[1];
    }
    if (error == 0) error = spawn();
    for (int& descriptor : theirs_) close_if_open(descriptor);
    return error == 0 ? absl::OkStatus() : failure("cannot start ", error);
  }

  // Waits for a short time. True: the program has ended, and its output is read.
  absl::StatusOr<bool> advance() {
    const bool reading = pipes_[0].fd >= 0 || pipes_[1].fd >= 0;
    if (!reading && pid_ < 0) return true;
    // Once the program has ended, only what is in the pipes counts: a child of its own may keep
    // them open.
    const int wait_ms = pid_ < 0 ? 0 : reading ? kCancelCheckMs : 1;
    const int ready = ::poll(pipes_.data(), pipes_.size(), wait_ms);
    if (ready < 0) return errno == EINTR ? absl::StatusOr<bool>(false) : failure("lost ", errno);
    if (ready == 0 && pid_ < 0) return true;
    absl::Status status = ready > 0 ? read_pipes() : reap();
    if (!status.ok()) return status;
    return false;
  }

  ProgramEnd end() const { return {end_.exit_code, end_.errors + line_}; }
  uint64_t silent_ms() const { return monotonic_ms() - progress_ms_; }

 private:
  // These two return an error number, or 0.
  int open_input() {
    const bool given = !call_.input_path.empty();
    theirs_[0] =
        given ? ::open(call_.input_path.c_str(), O_RDONLY | O_CLOEXEC) : open_file_in_memory();
    if (theirs_[0] < 0) return errno;
    for (size_t done = 0; !given && done < call_.input.size();) {
      const ssize_t written = ::pwrite(theirs_[0], call_.input.data() + done,
                                       call_.input.size() - done, static_cast<off_t>(done));
      if (written < 0 && errno != EINTR) return errno;
      if (written > 0) done += static_cast<size_t>(written);
    }
    return 0;
  }

  int spawn() {
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawnattr_init(&attributes);
    int error = 0;
    for (int target = 0; target < 3 && error == 0; ++target) {
      error = ::posix_spawn_file_actions_adddup2(&actions, theirs_[target], target);
    }
    // Another thread may just have opened a descriptor without close-on-exec. A child that kept a
    // socket or the directory's lock would block the server's next start.
    if (error == 0) error = ::posix_spawn_file_actions_addclosefrom_np(&actions, 3);
    sigset_t none, all;
    ::sigemptyset(&none);
    ::sigfillset(&all);
    ::posix_spawnattr_setsigmask(&attributes, &none);
    ::posix_spawnattr_setsigdefault(&attributes, &all);
    ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    std::vector<char*> arguments = c_strings(call_.arguments);
    arguments.push_back(nullptr);
    if (error == 0) {
      error = ::posix_spawnp(&pid_, arguments[0], &actions, &attributes, arguments.data(),
                             environment_of(call_).data());
    }
    if (error != 0) pid_ = -1;
    ::posix_spawnattr_destroy(&attributes);
    ::posix_spawn_file_actions_destroy(&actions);
    return error;
  }

  absl::Status read_pipes() {
    for (pollfd& pipe : pipes_) {
      if (pipe.revents == 0) continue;
      const ssize_t size = ::read(pipe.fd, buffer_.data(), buffer_.size());
      if (size < 0 && errno != EINTR) return failure("lost ", errno);
      if (size == 0) close_if_open(pipe.fd);
      if (size <= 0) continue;
      const std::string_view bytes(buffer_.data(), static_cast<size_t>(size));
      if (&pipe == &pipes_[1]) {
        take_errors(bytes);
      } else if (call_.output) {
        if (absl::Status status = call_.output(bytes); !status.ok()) return status;
        progress_ms_ = monotonic_ms();
      }
    }
    return absl::OkStatus();
  }

  void take_errors(std::string_view bytes) {
    using Line = ProgramCall::Line;
    for (const char each : bytes) {
      line_ += each;
      if (each != '\n' && line_.size() < kPipeReadBytes) continue;
      const Line kind = call_.judge ? call_.judge(line_) : Line::kMessage;
      if (kind == Line::kProgress) progress_ms_ = monotonic_ms();
      if (kind == Line::kMessage) end_.errors += line_;
      line_.clear();
    }
    end_.errors.erase(0, end_.errors.size() - std::min(end_.errors.size(), kKeptErrorBytes));
  }

  absl::Status reap() {
    int state = 0;
    const pid_t ended = ::waitpid(pid_, &state, WNOHANG);
    if (ended == 0) return absl::OkStatus();
    pid_ = -1;  // the number may now be given to another process
    if (ended < 0) return failure("lost ", errno);
    end_.exit_code = WIFEXITED(state) ? WEXITSTATUS(state) : 128 + WTERMSIG(state);
    return absl::OkStatus();
  }

  absl::Status failure(std::string_view what, int error) const {
    return absl::FailedPreconditionError(
        base::concat(what, call_.arguments[0], call_.input_path.empty() ? "" : " with the input ",
                     call_.input_path, ": ", std::system_category().message(error)));
  }

  const ProgramCall& call_;
  pid_t pid_ = -1;
  std::array<int, 3> theirs_ = {-1, -1, -1};                            // until it is started
  std::array<pollfd, 2> pipes_ = {{{-1, POLLIN, 0}, {-1, POLLIN, 0}}};  // its output and errors
  std::string buffer_ = std::string(kPipeReadBytes, '\0');
  ProgramEnd end_;
  std::string line_;  // of standard error, not yet ended
  uint64_t progress_ms_ = monotonic_ms();
};

}  // namespace

absl::StatusOr<ProgramEnd> run_program(const ProgramCall& call,
                                       const std::atomic<bool>& cancelled) {
  constexpr uint64_t kTellMs = 10'000;
  uint64_t told_ms = 0;
  if (cancelled) return absl::CancelledError("cancelled");
  ChildProgram child(call);
  if (absl::Status status = child.start(); !status.ok()) return status;
  while (!cancelled) {
    const auto ended = child.advance();
    if (!ended.ok()) return ended.status();
    if (*ended) return child.end();
    if (child.silent_ms() > call.limit_ms) {
      return absl::DeadlineExceededError(base::concat(
          call.arguments[0], " has made no progress for ", call.limit_ms / 1000, " s"));
    }
    if (call.waits && std::min(child.silent_ms(), monotonic_ms() - told_ms) >= kTellMs) {
      told_ms = monotonic_ms();
      call.waits(child.silent_ms());
    }
  }
  return absl::CancelledError("cancelled");
}

uint64_t monotonic_ms() {
  return static_cast<uint64_t>(std::chrono::steady_clock::now().time_since_epoch() /
                               std::chrono::milliseconds(1));
}

void sleep_unless_cancelled(uint64_t ms, const std::atomic<bool>& cancelled) {
  for (const uint64_t end_ms = monotonic_ms() + ms; !cancelled && monotonic_ms() < end_ms;)
    ::poll(nullptr, 0, kCancelCheckMs);
}

}  // namespace kvorum::storage
