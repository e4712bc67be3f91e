#include "server/shell/net/tls/certificate_facts.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <set>
#include <string_view>
#include <utility>

#include "base/text.h"

namespace kvorum::server {

namespace {

int64_t unix_seconds(const ASN1_TIME* time) {
  tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0;
}

std::string_view bytes_of(const ASN1_STRING* string) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(string)),
          static_cast<size_t>(ASN1_STRING_length(string))};
}

// As they are encoded; empty if there are none.
std::string_view alternative_names(const X509& certificate) {
  const int index = X509_get_ext_by_NID(&certificate, NID_subject_alt_name, -1);
  return index < 0 ? "" : bytes_of(X509_EXTENSION_get_data(X509_get_ext(&certificate, index)));
}

// GEN_DNS or GEN_IPADD, and the name's bytes.
using HostName = std::pair<int, std::string>;

// The hosts that a certificate is valid for. The common name counts only if there are no others.
std::set<HostName> host_names(const X509& certificate) {
  std::set<HostName> names;
  auto* all = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int i = 0; i < sk_GENERAL_NAME_num(all); ++i) {
    int type = 0;
    const auto* value = static_cast<const ASN1_STRING*>(
        GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(all, i), &type));
    if (type == GEN_DNS) names.emplace(type, base::lower(bytes_of(value)));
    if (type == GEN_IPADD) names.emplace(type, bytes_of(value));
  }
  GENERAL_NAMES_free(all);
  const std::string common = base::lower(common_name(certificate));
  if (names.empty() && !common.empty()) names.emplace(GEN_DNS, common);
  return names;
}

bool is_loopback_name(const HostName& name) {
  const auto& [type, bytes] = name;
  if (type == GEN_DNS) return bytes == "localhost" || bytes.starts_with("localhost.");
  const std::string_view ipv6(reinterpret_cast<const char*>(&in6addr_loopback), sizeof(in6_addr));
  return bytes.size() == 4 ? bytes.front() == 127 : bytes == ipv6;
}

}  // namespace

bool is_numeric_host(const std::string& host) {
  in_addr address;
  return host.find(':') != std::string::npos || inet_pton(AF_INET, host.c_str(), &address) == 1;
}

bool names_host(X509& certificate, const std::string& host) {
  const int result =
      is_numeric_host(host)
          ? X509_check_ip_asc(&certificate, host.substr(0, host.find('%')).c_str(), 0)
          : X509_check_host(&certificate, host.data(), host.size() - (host.ends_with('.') ? 1 : 0),
                            X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS, nullptr);
  ERR_clear_error();
  return result == 1;
}

bool has_same_names(const X509& one, const X509& other) {
  return X509_NAME_cmp(X509_get_subject_name(&one), X509_get_subject_name(&other)) == 0 &&
         alternative_names(one) == alternative_names(other);
}

bool has_nested_names(const X509& one, const X509& other) {
  std::set<HostName> fewer = host_names(one), more = host_names(other);
  if (fewer.size() > more.size()) std::swap(fewer, more);
  return X509_NAME_cmp(X509_get_subject_name(&one), X509_get_subject_name(&other)) == 0 &&
         std::ranges::includes(more, fewer) && !std::ranges::all_of(fewer, is_loopback_name);
}

std::string common_name(const X509& certificate) {
  const X509_NAME* subject = X509_get_subject_name(&certificate);
  const int index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (index < 0) return {};
  unsigned char* text = nullptr;
  const int bytes =
      ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)));
  std::string name;
  // By its length: "admin\0.example" must not become "admin".
  if (bytes > 0) name.assign(reinterpret_cast<const char*>(text), static_cast<size_t>(bytes));
  OPENSSL_free(text);
  ERR_clear_error();
  return name;
}

int64_t valid_from_s(const X509& certificate) {
  return unix_seconds(X509_get0_notBefore(&certificate));
}

int64_t expires_at_s(const X509& certificate) {
  return unix_seconds(X509_get0_notAfter(&certificate));
}

CertificateFigures certificate_figures(const X509& certificate) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string serial;
  for (const char byte : bytes_of(X509_get0_serialNumber(&certificate))) {
    serial += kDigits[static_cast<unsigned char>(byte) >> 4];
    serial += kDigits[static_cast<unsigned char>(byte) & 15];
  }
  return {.serial = serial.empty() ? "00" : serial, .expires_at_s = expires_at_s(certificate)};
}

std::string utc_text(int64_t unix_s) {
  const time_t time = unix_s;
  tm parts{};
  gmtime_r(&time, &parts);
  char text[40];
  return {text, strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S UTC", &parts)};
}

}  // namespace kvorum::server
