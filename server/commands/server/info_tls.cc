// INFO's section about certificates and handshakes.
#include <string_view>

#include "base/text.h"
#include "server/commands/server/info_sections.h"
#include "server/engine/host/host.h"
#include "server/engine/node.h"

namespace kvorum::server {

void write_tls_section(Node& node, InfoLines& lines) {
  const TlsFigures tls = node.host().process_figures().tls;
  const int64_t now_s = node.host().wall_us() / 1'000'000;
  const auto add = [&](std::string_view name, const CertificateFigures& certificate) {
    const bool loaded = !certificate.serial.empty();
    lines.add(base::concat(name, "_serial"), loaded ? certificate.serial : "none");
    lines.add(base::concat(name, "_expires_at"), certificate.expires_at_s);
    lines.add(base::concat(name, "_expires_in_seconds"),
              loaded ? certificate.expires_at_s - now_s : 0);
  };
  add("tls_server_cert", tls.server);
  add("tls_client_cert", tls.client);
  add("tls_ca_cert", tls.authority);
  lines.add("tls_last_reload_status", tls.reload_failed ? "err" : "ok");
  lines.add("tls_handshakes_pending", tls.handshakes_pending);
  lines.add("tls_handshakes_completed", tls.handshakes_completed);
  lines.add("tls_handshakes_failed", tls.handshakes_failed);
}

}  // namespace kvorum::server
