// Reads certificates and keys from files, in PEM or DER. Never prompts for a password, and no error
// quotes a file's contents. Any thread; all functions block.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/engine/options/options.h"
#include "server/shell/net/tls/openssl.h"

namespace kvorum::server {

using CertificateList = std::vector<OpenSslPointer<X509>>;

// Returns the file's certificates, skipping keys and other text. NotFound: the file has none.
absl::StatusOr<CertificateList> read_certificates(const std::string& path);
// Returns the certificates of all readable files in the directory. Fails if there are none.
absl::StatusOr<CertificateList> read_certificate_directory(const std::string& path);
absl::StatusOr<OpenSslPointer<EVP_PKEY>> read_private_key(const std::string& path,
                                                          const std::string& password);
absl::StatusOr<OpenSslPointer<EVP_PKEY>> read_dh_parameters(const std::string& path);

// Changes when one of the files that the options of [tls] name is written, replaced or removed, or
// when a symbolic link on the way to it leads to another file.
std::string tls_files_fingerprint(const Options& options);

}  // namespace kvorum::server
