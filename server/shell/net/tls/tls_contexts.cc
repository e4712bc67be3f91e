#include "server/shell/net/tls/tls_contexts.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/tls_options.h"
#include "server/shell/net/tls/certificate_facts.h"
#include "server/shell/net/tls/certificate_files.h"

namespace kvorum::server {

namespace {

constexpr int kMaxIntermediates = 8;

absl::Status tls_option_error(std::string_view option, std::string_view what) {
  return absl::InvalidArgumentError(base::concat(option, ": ", what));
}

absl::Status tls_option_error(std::string_view option, const absl::Status& status) {
  return tls_option_error(option, base::view(status.message()));
}

// The first option that TLS needs and that is not given; empty: none.
std::string_view missing_tls_option(const Options& options) {
  if (options.tls_cert_file.empty()) return "tls-cert-file";
  if (options.tls_key_file.empty()) return "tls-key-file";
  if (options.tls_client_cert_file.empty() != options.tls_client_key_file.empty()) {
    return options.tls_client_key_file.empty() ? "tls-client-key-file" : "tls-client-cert-file";
  }
  if (!options.tls_ca_cert_file.empty() || !options.tls_ca_cert_dir.empty()) return {};
  if (opens_tls_connections(options) || options.tls_refuse_plain_peers) {
    return "tls-ca-cert-file or tls-ca-cert-dir, to verify the other nodes";
  }
  if (options.tls_auth_clients == "no") return {};
  return "tls-ca-cert-file or tls-ca-cert-dir, unless tls-auth-clients is no";
}

absl::Status set_tls_versions(SSL_CTX* context, const std::string& protocols) {
  bool v12 = false, v13 = false;
  for (const std::string_view word : base::split(protocols, " ")) {
    const bool is_v12 = base::equal_ignoring_case(word, "tlsv1.2");
    if (!is_v12 && !base::equal_ignoring_case(word, "tlsv1.3")) {
      return tls_option_error("tls-protocols", "only TLSv1.2 and TLSv1.3 are supported");
    }
    (is_v12 ? v12 : v13) = true;
  }
  // Without tls-protocols, a stricter MinProtocol of openssl.cnf holds.
  if (!v12 && SSL_CTX_get_min_proto_version(context) == TLS1_3_VERSION) v13 = true;
  SSL_CTX_set_min_proto_version(context, v13 && !v12 ? TLS1_3_VERSION : TLS1_2_VERSION);
  SSL_CTX_set_max_proto_version(context, v12 && !v13 ? TLS1_2_VERSION : TLS1_3_VERSION);
  return absl::OkStatus();
}

absl::Status set_tls_protocol(SSL_CTX* context, const Options& options) {
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  // An idle connection holds no buffers. The chain is built once, not for each handshake.
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_max_cert_list(context, kMaxChainBytes);
  SSL_CTX_set_verify_depth(context, kMaxIntermediates);
  if (!options.tls_ciphers.empty() &&
      SSL_CTX_set_cipher_list(context, options.tls_ciphers.c_str()) != 1) {
    return tls_option_error("tls-ciphers", take_openssl_error());
  }
  if (!options.tls_ciphersuites.empty() &&
      SSL_CTX_set_ciphersuites(context, options.tls_ciphersuites.c_str()) != 1) {
    return tls_option_error("tls-ciphersuites", take_openssl_error());
  }
  return set_tls_versions(context, options.tls_protocols);
}

// Bundles keep expired certificates for years. They count only if there is nothing else.
CertificateFigures first_to_expire(const CertificateList& list, int64_t unix_s) {
  const auto order = [unix_s](const OpenSslPointer<X509>& each) {
    const int64_t at_s = expires_at_s(*each);
    return at_s > unix_s ? std::pair(0, at_s) : std::pair(1, -at_s);
  };
  return certificate_figures(**std::ranges::min_element(list, {}, order));
}

absl::StatusOr<CertificateList> read_authorities(const Options& options) {
  CertificateList all;
  if (!options.tls_ca_cert_file.empty()) {
    absl::StatusOr<CertificateList> list = read_certificates(options.tls_ca_cert_file);
    if (!list.ok()) return tls_option_error("tls-ca-cert-file", list.status());
    all = *std::move(list);
  }
  if (!options.tls_ca_cert_dir.empty()) {
    absl::StatusOr<CertificateList> list = read_certificate_directory(options.tls_ca_cert_dir);
    if (!list.ok()) return tls_option_error("tls-ca-cert-dir", list.status());
    for (OpenSslPointer<X509>& each : *list) all.push_back(std::move(each));
  }
  return all;
}

struct IdentityFiles {
  std::string_view certificate_option, key_option;
  const std::string &certificate, &key, &password;
};

// The certificates of the file may be in any order: the node's own is the one that fits the key.
absl::Status set_tls_identity(TlsContexts::Side& side, const IdentityFiles& files, int64_t unix_s) {
  const absl::StatusOr<CertificateList> list = read_certificates(files.certificate);
  if (!list.ok()) return tls_option_error(files.certificate_option, list.status());
  const auto key = read_private_key(files.key, files.password);
  if (!key.ok()) return tls_option_error(files.key_option, key.status());
  const auto own = std::ranges::find_if(*list, [&](const OpenSslPointer<X509>& each) {
    return X509_check_private_key(each.get(), key->get()) == 1;
  });
  ERR_clear_error();
  if (own == list->end()) {
    return tls_option_error(files.key_option,
                            base::concat(files.key, " is not the key of ", files.certificate));
  }
  SSL_CTX* context = side.context.get();
  bool taken = SSL_CTX_use_certificate(context, own->get()) == 1 &&
               SSL_CTX_use_PrivateKey(context, key->get()) == 1;
  for (const OpenSslPointer<X509>& each : *list) {
    if (taken && each != *own) taken = SSL_CTX_add1_chain_cert(context, each.get()) == 1;
  }
  if (!taken) {
    return tls_option_error(files.certificate_option,
                            base::concat(files.certificate, " is refused: ", take_openssl_error()));
  }
  if (list->size() == 1) {  // the intermediates may be among the authorities
    SSL_CTX_build_cert_chain(context,
                             SSL_BUILD_CHAIN_FLAG_NO_ROOT | SSL_BUILD_CHAIN_FLAG_IGNORE_ERROR);
  }
  side.certificate = own->get();
  side.valid_from_s = valid_from_s(**own);
  side.figures =
      expires_at_s(**own) <= unix_s ? certificate_figures(**own) : first_to_expire(*list, unix_s);
  return absl::OkStatus();
}

// A node has to show a certificate, whatever tls-auth-clients asks of clients.
int select_node_protocol(SSL* connection, const unsigned char** chosen, unsigned char* chosen_bytes,
                         const unsigned char* offered, unsigned offered_bytes, void* /*data*/) {
  const std::string_view list(reinterpret_cast<const char*>(offered), offered_bytes);
  if (list.empty() || offered[0] != kNodeProtocol.size() || list.substr(1) != kNodeProtocol) {
    return SSL_TLSEXT_ERR_NOACK;
  }
  *chosen = offered + 1;
  *chosen_bytes = offered[0];
  SSL_set_verify(connection, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  return SSL_TLSEXT_ERR_OK;
}

void set_tls_sessions(SSL_CTX* context, const Options& options) {
  if (!options.tls_session_caching) {
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
    SSL_CTX_set_num_tickets(context, 0);
    return;
  }
  constexpr unsigned char kName[] = "kvorum";
  SSL_CTX_set_session_id_context(context, kName, sizeof(kName));
  SSL_CTX_sess_set_cache_size(context, options.tls_session_cache_size);
  SSL_CTX_set_timeout(context, options.tls_session_cache_timeout_s);
  SSL_CTX_set_num_tickets(context, 1);  // each one decodes the client's certificate once more
}

absl::Status set_up_accepting(TlsContexts::Side& side, const Options& options, int64_t unix_s) {
  SSL_CTX* context = side.context.get();
  int verify = options.tls_auth_clients == "no" ? SSL_VERIFY_NONE : SSL_VERIFY_PEER;
  if (options.tls_auth_clients == "yes") verify |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  SSL_CTX_set_verify(context, verify, nullptr);
  SSL_CTX_set_alpn_select_cb(context, select_node_protocol, nullptr);
  if (options.tls_prefer_server_ciphers) {
    SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE);
  }
  set_tls_sessions(context, options);
  if (options.tls_dh_params_file.empty()) {
    SSL_CTX_set_dh_auto(context, 1);
  } else {
    auto parameters = read_dh_parameters(options.tls_dh_params_file);
    if (!parameters.ok()) return tls_option_error("tls-dh-params-file", parameters.status());
    if (SSL_CTX_set0_tmp_dh_pkey(context, parameters->get()) != 1) {
      return tls_option_error("tls-dh-params-file", take_openssl_error());
    }
    std::ignore = parameters->release();  // the context owns them now
  }
  return set_tls_identity(side,
                          {"tls-cert-file", "tls-key-file", options.tls_cert_file,
                           options.tls_key_file, options.tls_key_file_pass},
                          unix_s);
}

absl::Status set_up_dialling(TlsContexts::Side& side, const Options& options, int64_t unix_s) {
  SSL_CTX* context = side.context.get();
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
  const std::string offer = static_cast<char>(kNodeProtocol.size()) + std::string(kNodeProtocol);
  CHECK_EQ(SSL_CTX_set_alpn_protos(context, reinterpret_cast<const unsigned char*>(offer.data()),
                                   static_cast<unsigned>(offer.size())),
           0);
  const IdentityFiles files =
      options.tls_client_cert_file.empty()
          ? IdentityFiles{"tls-cert-file", "tls-key-file", options.tls_cert_file,
                          options.tls_key_file, options.tls_key_file_pass}
          : IdentityFiles{"tls-client-cert-file", "tls-client-key-file",
                          options.tls_client_cert_file, options.tls_client_key_file,
                          options.tls_client_key_file_pass};
  if (absl::Status status = set_tls_identity(side, files, unix_s); !status.ok()) return status;
  if (opens_tls_connections(options) &&
      X509_check_purpose(side.certificate, X509_PURPOSE_SSL_CLIENT, 0) != 1) {
    return tls_option_error(
        files.certificate_option,
        base::concat(files.certificate,
                     " is only for servers, so the other nodes would refuse it: ",
                     "it needs the usage clientAuth, or tls-client-cert-file has to name one that ",
                     "has it"));
  }
  return absl::OkStatus();
}

// Empty if the node's own authorities accept its certificate. Dates have their own warnings.
std::string_view why_untrusted(const TlsContexts::Side& side) {
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(side.context.get(), &chain);
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(),
                                                                              X509_STORE_CTX_free);
  CHECK(check != nullptr);
  CHECK_EQ(X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(side.context.get()),
                               side.certificate, chain),
           1);
  X509_STORE_CTX_set_flags(check.get(),
                           X509_V_FLAG_NO_CHECK_TIME |
                               X509_VERIFY_PARAM_get_flags(SSL_CTX_get0_param(side.context.get())));
  if (X509_verify_cert(check.get()) == 1) return {};
  return X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get()));
}

absl::Status fill_tls_contexts(TlsContexts& contexts, const Options& options, int64_t unix_s) {
  const absl::StatusOr<CertificateList> authorities = read_authorities(options);
  if (!authorities.ok()) return authorities.status();
  const OpenSslPointer<X509_STORE> store(X509_STORE_new());
  for (const OpenSslPointer<X509>& each : *authorities)
    X509_STORE_add_cert(store.get(), each.get());
  if (!authorities->empty()) contexts.authority = first_to_expire(*authorities, unix_s);
  contexts.verifies_peer_name = options.tls_verify_peer_name;
  contexts.accepting.context.reset(SSL_CTX_new(TLS_server_method()));
  contexts.dialling.context.reset(SSL_CTX_new(TLS_client_method()));
  for (SSL_CTX* context : {contexts.accepting.context.get(), contexts.dialling.context.get()}) {
    if (context == nullptr) return tls_option_error("OpenSSL does not start", take_openssl_error());
    SSL_CTX_set1_cert_store(context, store.get());
    if (absl::Status status = set_tls_protocol(context, options); !status.ok()) return status;
  }
  const absl::Status status = set_up_accepting(contexts.accepting, options, unix_s);
  return status.ok() ? set_up_dialling(contexts.dialling, options, unix_s) : status;
}

}  // namespace

absl::StatusOr<std::shared_ptr<const TlsContexts>> load_tls_contexts(const Options& options,
                                                                     int64_t unix_s) {
  if (const std::string_view missing = missing_tls_option(options); !missing.empty()) {
    if (options.tls_port == 0 && !opens_tls_connections(options) &&
        !options.tls_refuse_plain_peers) {
      return std::shared_ptr<const TlsContexts>();
    }
    return absl::InvalidArgumentError(base::concat(options.region_tls ? "region-tls: " : "",
                                                   options.shard_tls ? "shard-tls: " : "",
                                                   "TLS needs ", missing));
  }
  auto contexts = std::make_shared<TlsContexts>();
  absl::Status status = fill_tls_contexts(*contexts, options, unix_s);
  if (status.ok() && dials_with_tls(options) && lists_others(options)) {
    contexts->distrust = why_untrusted(contexts->accepting);
    if (contexts->distrust.empty()) contexts->distrust = why_untrusted(contexts->dialling);
  }
  ERR_clear_error();
  if (!status.ok()) return status;
  return std::shared_ptr<const TlsContexts>(std::move(contexts));
}

}  // namespace kvorum::server
