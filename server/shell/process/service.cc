#include "server/shell/process/service.h"

#include <fcntl.h>
#include <jemalloc/jemalloc.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdlib>
#include <system_error>
#include <tuple>
#include <utility>

#include "base/standard_error.h"
#include "base/text.h"
#include "server/shell/logging/logging.h"

// Missing where a sanitizer replaces the allocator.
#pragma weak mallctl

namespace kvorum::server {

namespace {

std::string_view from_environment(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string last_error() { return std::generic_category().message(errno); }

// A child has none of its parent's threads, and jemalloc does not start its own again.
void restart_allocator_thread() {
  bool on = true;
  if (mallctl != nullptr) mallctl("background_thread", nullptr, nullptr, &on, sizeof(on));
}

int wait_until_ready(pid_t server, int from_server) {
  char ready = 0;
  ssize_t got = -1;
  while (got < 0) {
    got = ::read(from_server, &ready, 1);
    if (got < 0 && errno != EINTR) break;
  }
  if (got == 1) return 0;
  int status = 0;
  const bool exited = ::waitpid(server, &status, 0) == server && WIFEXITED(status);
  base::write_standard_error("kvorum-server: the server has ended before it was ready\n");
  return exited ? WEXITSTATUS(status) : 1;
}

}  // namespace

Service::Service(const Options& options) : options_(options) {
  const auto wanted = [&](std::string_view manager) {
    return options.supervised == manager || options.supervised == "auto";
  };
  if (wanted("systemd") && !from_environment("NOTIFY_SOCKET").empty()) {
    manager_ = "systemd";
  } else if (wanted("upstart") && !from_environment("UPSTART_JOB").empty()) {
    manager_ = "upstart";
  }
}

std::optional<int> Service::daemonize() {
  if (!options_.daemonize || manager_ != "no") return std::nullopt;
  std::array<int, 2> ends{};
  const pid_t server = ::pipe2(ends.data(), O_CLOEXEC) == 0 ? ::fork() : -1;
  if (server < 0) {
    base::write_standard_error(
        base::concat("kvorum-server: cannot daemonize: ", last_error(), "\n"));
    return 1;
  }
  ::close(ends[server == 0 ? 0 : 1]);
  if (server > 0) return wait_until_ready(server, ends[0]);
  to_parent_ = ends[1];
  ::setsid();
  restart_allocator_thread();
  return std::nullopt;
}

void Service::begin(ServicePhase phase) {
  if (phase <= phase_) return;
  phase_ = phase;
  if (phase == ServicePhase::kListening) {
    // Not earlier: a second start, which fails, must not overwrite the file of the running server.
    write_pid_file();
    if (manager_ == "no" && options_.supervised != "no" && options_.supervised != "auto") {
      write_log(LogLevel::kWarning,
                base::concat("no service manager was found in the environment: supervised ",
                             options_.supervised, " has no effect"));
    }
    notify_systemd("STATUS=Loading\n");
  } else if (phase == ServicePhase::kReady) {
    // Scripts and container tools wait for these words, which are Redis's.
    write_log(LogLevel::kInfo, "Ready to accept connections");
    notify_systemd("STATUS=Ready to accept connections\nREADY=1\n");
    if (manager_ == "upstart") std::ignore = std::raise(SIGSTOP);
    release_parent();
  } else {
    notify_systemd("STOPPING=1\n");
  }
}

// As in Redis, the server runs without it: stock files name a place that only root can write to.
void Service::write_pid_file() {
  if (options_.pidfile.empty()) return;
  const std::string text = base::concat(::getpid(), "\n");
  const int file = ::open(options_.pidfile.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  const bool written =
      file >= 0 && ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  if (!written) {
    write_log(LogLevel::kWarning,
              base::concat("cannot write the pid file ", options_.pidfile, ": ", last_error()));
  }
  if (file < 0) return;
  struct stat status {};
  has_pid_file_ = ::fstat(file, &status) == 0 && S_ISREG(status.st_mode);  // not /dev/null
  ::close(file);
}

void Service::remove_pid_file() {
  if (std::exchange(has_pid_file_, false)) ::unlink(options_.pidfile.c_str());
}

// The protocol is one datagram. A name that begins with @ is in the abstract namespace.
void Service::notify_systemd(std::string_view message) const {
  if (manager_ != "systemd") return;
  const std::string_view name = from_environment("NOTIFY_SOCKET");
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const size_t length = name.copy(address.sun_path, sizeof(address.sun_path));
  if (name.starts_with('@')) address.sun_path[0] = '\0';
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + length);
  const int socket = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (socket < 0 || ::sendto(socket, message.data(), message.size(), MSG_NOSIGNAL,
                             reinterpret_cast<const sockaddr*>(&address), size) < 0) {
    write_log(LogLevel::kWarning,
              base::concat("cannot notify systemd at ", name, ": ", last_error()));
  }
  if (socket >= 0) ::close(socket);
}

// Until now errors, and a log without a file, have gone to whoever started the server.
void Service::release_parent() {
  if (to_parent_ < 0) return;
  drain_log();
  const int nothing = ::open("/dev/null", O_RDWR | O_CLOEXEC);
  if (nothing >= 0) {
    for (const int standard : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
      ::dup2(nothing, standard);
    ::close(nothing);
  }
  std::ignore = ::write(to_parent_, "r", 1);  // fails only if nobody waits any more
  ::close(to_parent_);
  to_parent_ = -1;
}

}  // namespace kvorum::server
