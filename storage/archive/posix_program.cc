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

std::vector<char*> environment_with(const std::vector<std::string>& added) {
  std::vector<char*> variables = c_strings(added);
  for (char** each = environ; *each != nullptr; ++each) {
    const std::string_view variable = *each;
    const std::string_view name = variable.substr(0, variable.find('=') + 1);
    const auto replaces = [name](const std::string& ours) { return ours.starts_with(name); };
    if (std::ranges::none_of(added, replaces)) variables.push_back(*each);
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
    const absl::Status status = ready > 0 ? read_pipes() : reap();
    if (!status.ok()) return status;
    return false;
  }

  const ProgramEnd& end() const { return end_; }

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
                             environment_with(call_.environment).data());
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
        end_.errors += bytes;
        end_.errors.erase(0, end_.errors.size() - std::min(end_.errors.size(), kKeptErrorBytes));
      } else if (call_.output) {
        if (absl::Status status = call_.output(bytes); !status.ok()) return status;
      }
    }
    return absl::OkStatus();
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
};

}  // namespace

absl::StatusOr<ProgramEnd> run_program(const ProgramCall& call,
                                       const std::atomic<bool>& cancelled) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(call.limit_ms);
  if (cancelled) return absl::CancelledError("cancelled");
  ChildProgram child(call);
  if (absl::Status status = child.start(); !status.ok()) return status;
  while (!cancelled) {
    const auto ended = child.advance();
    if (!ended.ok()) return ended.status();
    if (*ended) return child.end();
    if (std::chrono::steady_clock::now() > deadline) {
      return absl::DeadlineExceededError(
          base::concat(call.arguments[0], " has not finished in ", call.limit_ms / 1000, " s"));
    }
  }
  return absl::CancelledError("cancelled");
}

}  // namespace kvorum::storage
