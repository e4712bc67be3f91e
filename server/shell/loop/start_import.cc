#include "server/shell/loop/start_import.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <optional>
#include <string>

#include "base/progress.h"
#include "base/text.h"
#include "server/engine/options/tls_options.h"
#include "server/import/first_start.h"
#include "server/shell/http/metrics_site.h"

namespace kvorum::server {
namespace {

// A socket that a dead process has left behind refuses the connection.
bool unix_socket_answers(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.empty() || path.size() >= sizeof(address.sun_path)) return false;
  path.copy(address.sun_path, path.size());
  const int probe = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (probe < 0) return false;
  const int result = ::connect(probe, reinterpret_cast<const sockaddr*>(&address), sizeof(address));
  const bool answers = result == 0 || errno == EAGAIN;  // EAGAIN: its backlog is full
  ::close(probe);
  return answers;
}

}  // namespace

absl::Status import_before_start(Host& host, const OptionTable& options, Listeners& listeners) {
  base::Progress progress(base::has_place_for_bar(/*many_lines=*/false));
  // An import may take minutes, and a probe that got no answer would end the process.
  std::optional<MetricsSite> site;
  return import_at_first_start(host, options, progress, [&] {
    if (options.values().metrics_port != 0) {
      absl::Status status = site.emplace(host, nullptr).open(options.values());
      if (!status.ok()) return status;
    }
    // Listening on the Unix socket would take it from whoever has it.
    if (const std::string& path = options.values().unix_socket; unix_socket_answers(path)) {
      return absl::UnavailableError(
          base::concat("cannot listen on ", path, ": another server answers there"));
    }
    Options tcp_only = options.values();
    tcp_only.unix_socket.clear();
    if (main_port(tcp_only) == 0 || tcp_only.bind.empty()) return absl::OkStatus();
    absl::Status status = listeners.open(tcp_only);
    listeners.close();
    return status;
  });
}

}  // namespace kvorum::server
