#include "server/shell/net/listener.h"

#include <grp.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/options/tls_options.h"

namespace kvorum::server {

namespace {

constexpr int64_t kPauseLogIntervalUs = 60'000'000;

struct AddressList {
  addrinfo* first = nullptr;
  ~AddressList() {
    if (first != nullptr) freeaddrinfo(first);
  }
};

absl::Status cannot_listen(const std::string& name, int error, int socket = -1) {
  if (socket >= 0) ::close(socket);
  const bool absent = error == EADDRNOTAVAIL || error == EAFNOSUPPORT || error == EPROTONOSUPPORT;
  return absl::Status(
      absent ? absl::StatusCode::kNotFound : absl::StatusCode::kUnavailable,
      base::concat("cannot listen on ", name, ": ", uv_strerror(uv_translate_sys_error(error))));
}

// "127.0.0.1:6379", "[::1]:6379"
std::string numeric_name(const addrinfo& address) {
  char host[NI_MAXHOST] = "?", port[NI_MAXSERV] = "?";
  getnameinfo(address.ai_addr, address.ai_addrlen, host, sizeof(host), port, sizeof(port),
              NI_NUMERICHOST | NI_NUMERICSERV);
  const bool brackets = address.ai_family == AF_INET6;
  return base::concat(brackets ? "[" : "", std::string(host), brackets ? "]:" : ":",
                      std::string(port));
}

absl::Status give_to_group(const std::string& path, const std::string& name) {
  const group* found = getgrnam(name.c_str());
  if (found != nullptr && chown(path.c_str(), static_cast<uid_t>(-1), found->gr_gid) == 0) {
    return absl::OkStatus();
  }
  return absl::UnavailableError(
      base::concat("cannot give ", path, " to the group ", name, ": ",
                   found == nullptr ? "there is none" : std::strerror(errno)));
}

}  // namespace

absl::Status Listeners::open(const Options& options) {
  if (absl::Status status = listen_on_ports(options); !status.ok()) return status;
  return options.unix_socket.empty() ? absl::OkStatus() : listen_on_path(options);
}

absl::Status Listeners::change_ports(const Options& options) {
  const size_t old_ones = listeners_.size();
  absl::Status status = listen_on_ports(options);
  for (size_t i = listeners_.size(); i-- > 0;) {
    const bool unwanted = status.ok() ? !listens_on(options, listeners_[i]->port) : i >= old_ones;
    if (unwanted && listeners_[i]->kind == SocketKind::kTcp) close(listeners_[i]);
  }
  if (status.ok()) log_addresses();
  return status;
}

// The old sockets close first, as one address and the wildcard cannot share a port.
absl::Status Listeners::change_addresses(const Options& wanted, const Options& present) {
  const auto listen_anew = [this](const Options& options) {
    for (size_t i = listeners_.size(); i-- > 0;) {
      if (listeners_[i]->kind == SocketKind::kTcp) close(listeners_[i]);
    }
    return listen_on_ports(options);
  };
  absl::Status status = listen_anew(wanted);
  if (const absl::Status back = status.ok() ? status : listen_anew(present); !back.ok()) {
    host_.log(LogLevel::kError, base::concat(back.message(), "; set bind again, or restart"));
  }
  log_addresses();
  return status;
}

absl::Status Listeners::listen_on_ports(const Options& options) {
  skipped_.clear();
  if (main_port(options) == 0 || options.bind.empty()) {
    if (!options.unix_socket.empty()) return absl::OkStatus();
    return absl::InvalidArgumentError("nothing to listen on: port is 0 and unix-socket is empty");
  }
  if (options.port == options.tls_port) {
    return absl::InvalidArgumentError(base::concat("port and tls-port are both ", options.port,
                                                   ": for TLS alone, set port to 0"));
  }
  for (const int64_t port : {options.port, options.tls_port}) {
    if (port == 0) continue;
    if (absl::Status status = listen_on_addresses(port, options); !status.ok()) return status;
  }
  tls_port_ = options.tls_port;
  return absl::OkStatus();
}

absl::Status Listeners::listen_on_addresses(int64_t port, const Options& options) {
  bool any = false;
  absl::Status status;
  for (const std::string& address : options.bind) {
    const bool optional = address.starts_with('-');
    status = listen_on_address(optional ? address.substr(1) : address, port, options.tcp_backlog);
    any |= status.ok();
    // An optional address may be missing, but not in use: clients would reach another server there.
    if (!status.ok() && !(optional && absl::IsNotFound(status))) return status;
    if (!status.ok()) skipped_.emplace_back(base::view(status.message()));
  }
  return any ? absl::OkStatus() : status;
}

absl::Status Listeners::listen_on_address(const std::string& address, int64_t port,
                                          int64_t backlog) {
  const std::string host = address == "*" ? "0.0.0.0" : address == "::*" ? "::" : address;
  const std::string service = std::to_string(port);
  const std::string name = base::concat(host, ":", port);
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE | AI_NUMERICSERV;
  AddressList found;
  if (const int error = getaddrinfo(host.c_str(), service.c_str(), &hints, &found.first);
      error != 0) {
    return absl::NotFoundError(base::concat("cannot listen on ", name, ": ", gai_strerror(error)));
  }
  // Of a name's addresses one is enough: localhost has ::1 also where IPv6 is turned off.
  absl::Status status;
  bool any = false;
  for (const addrinfo* each = found.first; each != nullptr; each = each->ai_next) {
    status = listen_on_found(*each, port, backlog);
    if (!status.ok() && !absl::IsNotFound(status)) return status;
    any |= status.ok();
  }
  return any ? absl::OkStatus() : status;
}

absl::Status Listeners::listen_on_found(const addrinfo& address, int64_t port, int64_t backlog) {
  const std::string name = numeric_name(address);
  const auto has_name = [&](const Listener* listener) { return listener->name == name; };
  if (std::ranges::any_of(listeners_, has_name)) return absl::OkStatus();
  const int family = address.ai_family;
  const int socket = ::socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (socket < 0) return cannot_listen(name, errno);
  const int on = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  // Allows "::" and "0.0.0.0" to listen on the same port.
  if (family == AF_INET6) ::setsockopt(socket, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on));
  if (::bind(socket, address.ai_addr, address.ai_addrlen) != 0) {
    return cannot_listen(name, errno, socket);
  }
  return listen(socket, SocketKind::kTcp, name, port, backlog);
}

absl::Status Listeners::listen_on_path(const Options& options) {
  const std::string& path = options.unix_socket;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof(address.sun_path)) return cannot_listen(path, ENAMETOOLONG);
  std::memcpy(address.sun_path, path.c_str(), path.size());
  // A socket that a killed process has left behind. This server holds the data directory's lock, so
  // no other server of ours is using it.
  struct stat found;
  if (lstat(path.c_str(), &found) == 0 && S_ISSOCK(found.st_mode)) unlink(path.c_str());
  const int socket = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (socket < 0) return cannot_listen(path, errno);
  if (::bind(socket, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0) {
    return cannot_listen(path, errno, socket);
  }
  unix_path_ = path;
  if (!options.unix_socket_group.empty()) {
    if (absl::Status status = give_to_group(path, options.unix_socket_group); !status.ok()) {
      ::close(socket);
      return status;
    }
  }
  if (options.unix_socket_permissions != 0 &&
      chmod(path.c_str(), static_cast<mode_t>(options.unix_socket_permissions)) != 0) {
    const int error = errno;
    ::close(socket);
    return absl::UnavailableError(
        base::concat("cannot set the permissions of ", path, ": ", std::strerror(error)));
  }
  return listen(socket, SocketKind::kUnix, path, 0, options.tcp_backlog);
}

absl::Status Listeners::listen(int socket, SocketKind kind, const std::string& name, int64_t port,
                               int64_t backlog) {
  if (::listen(socket, static_cast<int>(backlog)) != 0) return cannot_listen(name, errno, socket);
  auto* listener = new Listener{this, kind, socket, name, port, {}};
  CHECK_EQ(uv_poll_init(loop_, &listener->readable, socket), 0);
  listener->readable.data = listener;
  listeners_.push_back(listener);
  watch(*listener);
  return absl::OkStatus();
}

void Listeners::log_addresses() {
  for (const Listener* listener : listeners_) {
    host_.log(LogLevel::kInfo, base::concat("listening on ", listener->name,
                                            takes_only_tls(*listener) ? " (TLS)" : ""));
  }
  for (const std::string& error : skipped_) {
    host_.log(LogLevel::kInfo, base::concat("an optional address is skipped: ", error));
  }
}

void Listeners::watch(Listener& listener) {
  uv_poll_start(&listener.readable, UV_READABLE, [](uv_poll_t* readable, int, int) {
    auto* self = static_cast<Listener*>(readable->data);
    self->all->accept_some(*self);
  });
}

void Listeners::accept_some(Listener& listener) {
  const bool tls = takes_only_tls(listener);
  for (int i = 0; i < (tls ? kTlsAcceptedPerTurn : kAcceptedPerTurn); ++i) {
    const int socket = ::accept4(listener.socket, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (socket >= 0) {
      accepted_(socket, listener.kind, tls);
    } else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
      pause(errno);
      return;
    } else if (errno == EAGAIN) {
      return;
    }  // else: the connection was gone before it was taken
  }
}

void Listeners::accept_now() {
  for (Listener* listener : listeners_) accept_some(*listener);
}

void Listeners::pause(int error) {
  paused_ = true;
  for (Listener* listener : listeners_) uv_poll_stop(&listener->readable);
  const int64_t now_us = host_.monotonic_us();
  if (pause_logged_us_ != 0 && now_us - pause_logged_us_ < kPauseLogIntervalUs) return;
  pause_logged_us_ = now_us;
  host_.log(LogLevel::kWarning, base::concat("cannot accept new connections for now: ",
                                             uv_strerror(uv_translate_sys_error(error))));
}

void Listeners::tick() {
  if (!paused_) return;
  paused_ = false;
  for (Listener* listener : listeners_) watch(*listener);
}

void Listeners::close(Listener* listener) {
  uv_close(reinterpret_cast<uv_handle_t*>(&listener->readable),
           [](uv_handle_t* handle) { delete static_cast<Listener*>(handle->data); });
  ::close(listener->socket);
  std::erase(listeners_, listener);
}

void Listeners::close() {
  while (!listeners_.empty()) close(listeners_.back());
  if (!unix_path_.empty()) unlink(unix_path_.c_str());
  unix_path_.clear();
}

}  // namespace kvorum::server
