// Reads certificates and keys from files, in PEM or DER. It never asks a terminal for a password,
// and no error quotes a file's contents. Any thread; all functions block.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/engine/options/options.h"
#include "server/shell/net/tls/openssl.h"

namespace kvorum::server {

using CertificateList = std::vector<OpenSslPointer<X509>>;

// At least one. Keys and text between them are skipped. NotFound: the file has none.
absl::StatusOr<CertificateList> read_certificates(const std::string& path);
// Those of all files in the directory; at least one. Files of other kinds are skipped.
absl::StatusOr<CertificateList> read_certificate_directory(const std::string& path);
absl::StatusOr<OpenSslPointer<EVP_PKEY>> read_private_key(const std::string& path,
                                                          const std::string& password);
absl::StatusOr<OpenSslPointer<EVP_PKEY>> read_dh_parameters(const std::string& path);

// Changes when one of the files that the options of [tls] name is written, replaced or removed, or
// when a symbolic link on the way to it leads to another file.
std::string tls_files_fingerprint(const Options& options);

}  // namespace kvorum::server
