// The process as a service: in the background, with a pid file, or under a service manager. Used by
// the main thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/engine/options/options.h"

namespace kvorum::server {

enum class ServicePhase : uint8_t {
  kStarting,
  kListening,  // the server has its data directory and its sockets
  kReady,      // the server has loaded its data or, in a cluster, waits for the other nodes
  kStopping,
};

class Service {
 public:
  // Looks for the service manager. `options` outlive this object.
  explicit Service(const Options& options);
  ~Service() = default;
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  // Forks into the background if the options say so. The parent waits until the server is ready or
  // has ended, and returns its exit code. The server returns nullopt. REQUIRES: no thread has been
  // started.
  [[nodiscard]] std::optional<int> daemonize();
  // Does nothing for a phase that has begun before. REQUIRES: the log is open.
  void begin(ServicePhase phase);
  // REQUIRES: the data directory is still locked. Afterwards the file may be the next server's.
  void remove_pid_file();
  // The service manager that was found: "systemd", "upstart" or "no".
  [[nodiscard]] std::string_view manager() const { return manager_; }

 private:
  void write_pid_file();
  void notify_systemd(std::string_view message) const;
  void release_parent();

  const Options& options_;
  std::string_view manager_ = "no";
  ServicePhase phase_ = ServicePhase::kStarting;
  int to_parent_ = -1;  // a pipe, open while the parent waits
  bool has_pid_file_ = false;
};

}  // namespace kvorum::server
