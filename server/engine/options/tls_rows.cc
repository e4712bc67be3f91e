// The rows of [tls]. Their names are Redis's; in a TOML file they lose the "tls-".
#include <cstdint>
#include <string_view>
#include <vector>

#include "server/engine/options/option_row.h"

namespace kvorum::server {

namespace {

Option tls_option(std::string_view name, OptionType type, std::string_view documentation,
                  int64_t maximum = 0, std::string_view choices = "") {
  return {.section = "tls",
          .name = name,
          .redis_name = "",
          .type = type,
          .changeable = true,
          .secret = name.ends_with("-pass"),
          .minimum = 0,
          .maximum = type == OptionType::kBoolean ? 1 : maximum,
          .choices = choices,
          .documentation = documentation,
          .short_key = name.substr(std::string_view("tls-").size())};
}

std::vector<OptionRow> tls_identity_rows() {
  using enum OptionType;
  return {
      {tls_option("tls-port", kInteger, "TCP port for TLS connections; 0: none.", 65535),
       &Options::tls_port},
      {tls_option("tls-cert-file", kString,
                  "This node's certificate, with any intermediate certificates."),
       &Options::tls_cert_file},
      {tls_option("tls-key-file", kString, "Private key for tls-cert-file; may be the same file."),
       &Options::tls_key_file},
      {tls_option("tls-key-file-pass", kString, "Password for tls-key-file."),
       &Options::tls_key_file_pass},
      {tls_option("tls-client-cert-file", kString,
                  "Certificate for outgoing connections; empty: tls-cert-file."),
       &Options::tls_client_cert_file},
      {tls_option("tls-client-key-file", kString, "Private key for tls-client-cert-file."),
       &Options::tls_client_key_file},
      {tls_option("tls-client-key-file-pass", kString, "Password for tls-client-key-file."),
       &Options::tls_client_key_file_pass},
      {tls_option("tls-ca-cert-file", kString, "CA certificates that verify clients and nodes."),
       &Options::tls_ca_cert_file},
      {tls_option("tls-ca-cert-dir", kString, "Directory with more CA certificates."),
       &Options::tls_ca_cert_dir},
      {tls_option("tls-auto-reload-interval", kSeconds,
                  "Seconds between checks for changed TLS files; 0: never.", INT32_MAX),
       &Options::tls_auto_reload_interval_s},
      {tls_option("tls-auth-clients", kChoice,
                  "Require client certificates; optional verifies one only if it is sent.", 0,
                  "yes|no|optional"),
       &Options::tls_auth_clients},
      {tls_option("tls-auth-clients-user", kChoice,
                  "With cn, log a client in as the user in its certificate's common name.", 0,
                  "off|cn"),
       &Options::tls_auth_clients_user},
      {tls_option("tls-replication", kBoolean,
                  "Connect to other nodes with TLS; see also source-tls."),
       &Options::tls_replication},
      {tls_option("tls-cluster", kBoolean, "Alias of tls-replication; either one turns it on."),
       &Options::tls_cluster},
      {tls_option("tls-refuse-plain-peers", kBoolean,
                  "Refuse other nodes that connect without TLS."),
       &Options::tls_refuse_plain_peers},
      {tls_option("tls-verify-peer-name", kBoolean,
                  "Require a peer's certificate to name its host, or to have the same names as "
                  "this node's."),
       &Options::tls_verify_peer_name},
  };
}

std::vector<OptionRow> tls_protocol_rows() {
  using enum OptionType;
  return {
      {tls_option("tls-protocols", kString, "TLSv1.2, TLSv1.3 or both; empty: both."),
       &Options::tls_protocols},
      {tls_option("tls-ciphers", kString,
                  "TLS 1.2 ciphers in OpenSSL's syntax; empty: OpenSSL's defaults."),
       &Options::tls_ciphers},
      {tls_option("tls-ciphersuites", kString, "TLS 1.3 cipher suites; empty: OpenSSL's defaults."),
       &Options::tls_ciphersuites},
      {tls_option("tls-prefer-server-ciphers", kBoolean,
                  "Prefer this node's cipher order to the client's."),
       &Options::tls_prefer_server_ciphers},
      {tls_option("tls-dh-params-file", kString,
                  "DH parameters for TLS 1.2; empty: OpenSSL's defaults."),
       &Options::tls_dh_params_file},
      {tls_option("tls-session-caching", kBoolean, "Let clients resume TLS sessions."),
       &Options::tls_session_caching},
      {tls_option("tls-session-cache-size", kInteger,
                  "Maximum sessions cached for clients without tickets; 0: no limit.", INT32_MAX),
       &Options::tls_session_cache_size},
      {tls_option("tls-session-cache-timeout", kSeconds,
                  "Seconds for which a session can be resumed.", INT32_MAX),
       &Options::tls_session_cache_timeout_s},
  };
}

}  // namespace

std::vector<OptionRow> tls_rows() {
  std::vector<OptionRow> rows = tls_identity_rows();
  for (const OptionRow& row : tls_protocol_rows()) rows.push_back(row);
  return rows;
}

}  // namespace kvorum::server
