// What a certificate says: its names and its dates. Any thread.
#pragma once

#include <openssl/types.h>

#include <cstdint>
#include <string>

#include "server/engine/host/host.h"

namespace kvorum::server {

bool is_numeric_host(const std::string& host);
// `host` is a DNS name or a numeric address.
bool names_host(X509& certificate, const std::string& host);
// True if the subjects and the alternative names are equal, as for a certificate and its renewal.
bool has_same_names(const X509& one, const X509& other);
// True if the subjects are equal, and one certificate has all names of the other, as after a
// renewal that added or dropped some. Loopback names alone are no evidence: any certificate may
// have them.
bool has_nested_names(const X509& one, const X509& other);
// The subject's first common name, in UTF-8; empty if there is none.
std::string common_name(const X509& certificate);

// Unix time.
int64_t valid_from_s(const X509& certificate);
int64_t expires_at_s(const X509& certificate);
CertificateFigures certificate_figures(const X509& certificate);
// "2031-05-17 09:30:00 UTC"
std::string utc_text(int64_t unix_s);

}  // namespace kvorum::server
