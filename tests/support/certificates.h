// Certificates and keys for tests, made when they run. Any thread.
#pragma once

#include <cstdint>
#include <string>

namespace kvorum::test_certificates {

// An authority is valid for so long before and after now, as some tests shift clocks.
inline constexpr int64_t kCenturyS = int64_t{100} * 365 * 86400;

// In PEM.
struct Certificate {
  std::string certificate, key;
};

struct Request {
  std::string name = "kvorum";                     // the common name
  std::string alternative_names = "IP:127.0.0.1";  // empty: none
  std::string usage = "serverAuth,clientAuth";     // empty: any
  int64_t from_s = -86400, until_s = 365 * 86400;  // from now
  int64_t serial = 1;
  bool authority = false;
};

// `issuer` null: it signs itself.
Certificate issue(const Request& request, const Certificate* issuer);
Certificate make_authority(const std::string& name, const Certificate* issuer = nullptr);

std::string encrypted_key(const Certificate& certificate, const std::string& password);
// The first block of a PEM text as DER.
std::string der_of(const std::string& pem);

// Replaces the file.
void save(const std::string& path, const std::string& text);

}  // namespace kvorum::test_certificates
