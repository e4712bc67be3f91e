#include "tests/support/certificates.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <fstream>
#include <memory>

#include "base/check.h"

namespace kvorum::test_certificates {
namespace {

using Memory = std::unique_ptr<BIO, decltype(&BIO_free)>;
using KeyPair = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using Signed = std::unique_ptr<X509, decltype(&X509_free)>;

Memory memory_with(const std::string& text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free};
}

template <class Write>
std::string written_by(Write write) {
  const Memory memory(BIO_new(BIO_s_mem()), BIO_free);
  CHECK_EQ(write(memory.get()), 1);
  std::string text(BIO_ctrl_pending(memory.get()), '\0');
  BIO_read(memory.get(), text.data(), static_cast<int>(text.size()));
  return text;
}

KeyPair key_of(const Certificate& certificate) {
  return {PEM_read_bio_PrivateKey(memory_with(certificate.key).get(), nullptr, nullptr, nullptr),
          EVP_PKEY_free};
}

void add_extension(X509* certificate, int kind, const std::string& value) {
  if (value.empty()) return;
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, nullptr, kind, value.c_str());
  CHECK(extension != nullptr) << value;
  X509_add_ext(certificate, extension, -1);
  X509_EXTENSION_free(extension);
}

}  // namespace

Certificate issue(const Request& request, const Certificate* issuer) {
  const KeyPair key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free);
  const Signed made(X509_new(), X509_free);
  X509* x509 = made.get();
  X509_set_version(x509, X509_VERSION_3);
  ASN1_INTEGER_set_int64(X509_get_serialNumber(x509), request.serial);
  X509_gmtime_adj(X509_getm_notBefore(x509), request.from_s);
  X509_gmtime_adj(X509_getm_notAfter(x509), request.until_s);
  X509_set_pubkey(x509, key.get());
  X509_NAME_add_entry_by_txt(X509_get_subject_name(x509), "CN", MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(request.name.data()),
                             static_cast<int>(request.name.size()), -1, 0);
  add_extension(x509, NID_basic_constraints, request.authority ? "critical,CA:TRUE" : "CA:FALSE");
  add_extension(x509, NID_subject_alt_name, request.alternative_names);
  add_extension(x509, NID_ext_key_usage, request.usage);
  if (issuer == nullptr) {
    X509_set_issuer_name(x509, X509_get_subject_name(x509));
    CHECK(X509_sign(x509, key.get(), EVP_sha256()) > 0);
  } else {
    const Signed above(
        PEM_read_bio_X509(memory_with(issuer->certificate).get(), nullptr, nullptr, nullptr),
        X509_free);
    X509_set_issuer_name(x509, X509_get_subject_name(above.get()));
    CHECK(X509_sign(x509, key_of(*issuer).get(), EVP_sha256()) > 0);
  }
  return {written_by([&](BIO* out) { return PEM_write_bio_X509(out, x509); }),
          written_by([&](BIO* out) {
            return PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
          })};
}

Certificate make_authority(const std::string& name, const Certificate* issuer) {
  return issue({.name = name,
                .alternative_names = "",
                .usage = "",
                .from_s = -kCenturyS,
                .until_s = kCenturyS,
                .authority = true},
               issuer);
}

std::string encrypted_key(const Certificate& certificate, const std::string& password) {
  return written_by([&](BIO* out) {
    return PEM_write_bio_PKCS8PrivateKey(out, key_of(certificate).get(), EVP_aes_256_cbc(),
                                         password.data(), static_cast<int>(password.size()),
                                         nullptr, nullptr);
  });
}

std::string der_of(const std::string& pem) {
  char *name = nullptr, *header = nullptr;
  unsigned char* data = nullptr;
  long size = 0;
  CHECK_EQ(PEM_read_bio(memory_with(pem).get(), &name, &header, &data, &size), 1);
  std::string der(reinterpret_cast<const char*>(data), static_cast<size_t>(size));
  OPENSSL_free(name);
  OPENSSL_free(header);
  OPENSSL_free(data);
  return der;
}

void save(const std::string& path, const std::string& text) {
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  CHECK(file << text << std::flush) << path;
}

}  // namespace kvorum::test_certificates
