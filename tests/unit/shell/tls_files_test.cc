// Certificates and keys as people save them, and the limits of a handshake.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <ctime>
#include <filesystem>
#include <string>

#include "absl/strings/str_replace.h"
#include "server/shell/net/tls/certificate_facts.h"
#include "server/shell/net/tls/tls_stream.h"
#include "tests/support/certificates.h"

namespace kvorum::server {
namespace {

using test_certificates::Certificate;
using testing::HasSubstr;

class TlsFiles : public testing::Test {
 protected:
  TlsFiles() {
    EXPECT_NE(::mkdtemp(directory_.data()), nullptr);
    options_.tls_port = 1;
    options_.tls_replication = true;
    options_.tls_cert_file = directory_ + "/own.crt";
    options_.tls_key_file = directory_ + "/own.key";
    options_.tls_ca_cert_file = directory_ + "/ca.crt";
    test_certificates::save(options_.tls_ca_cert_file, root_.certificate);
  }
  ~TlsFiles() override { std::filesystem::remove_all(directory_); }

  // The first error on the way from these files to a handshake of two nodes; empty: none.
  std::string error_with(const std::string& certificate, const std::string& key) {
    test_certificates::save(options_.tls_cert_file, certificate);
    test_certificates::save(options_.tls_key_file, key);
    const auto contexts = load_tls_contexts(options_, std::time(nullptr));
    if (!contexts.ok()) return std::string(contexts.status().message());
    TlsStream dialling(*contexts, "127.0.0.1"), accepting(*contexts);
    std::string sent;
    for (TlsStream* side : {&dialling, &accepting, &dialling, &accepting}) {
      const std::string received = std::exchange(sent, {});
      side->feed(received);
      if (side->handshake(sent) == TlsStream::Handshake::kFailed) return side->error();
    }
    shown_name_ = common_name(*accepting.certificate());
    return "";
  }

  std::string directory_ = (std::filesystem::temp_directory_path() / "kvorum-tls-XXXXXX").string();
  Options options_;
  const Certificate root_ = test_certificates::make_authority("root");
  const Certificate own_ = test_certificates::issue({}, &root_);
  std::string shown_name_;
};

TEST_F(TlsFiles, UsualFormsWork) {
  const auto of_windows = [](const std::string& text) {
    return "\xef\xbb\xbf" + absl::StrReplaceAll(text, {{"\n", "\r\n"}});
  };
  EXPECT_EQ(error_with(of_windows(own_.certificate), of_windows(own_.key)), "");
  const std::string both = "Bag Attributes\n" + own_.key + own_.certificate;
  EXPECT_EQ(error_with(both, both), "");
  EXPECT_EQ(error_with(own_.certificate, own_.certificate + own_.key), "");
  using test_certificates::der_of;
  EXPECT_EQ(error_with(der_of(own_.certificate), der_of(own_.key)), "");
  options_.tls_ca_cert_dir = directory_;
  options_.tls_ca_cert_file.clear();
  EXPECT_EQ(error_with(own_.certificate, own_.key), "");
}

TEST_F(TlsFiles, ChainMayBeInAnyOrder) {
  const Certificate middle = test_certificates::make_authority("middle", &root_);
  const Certificate leaf = test_certificates::issue({}, &middle);
  EXPECT_EQ(error_with(leaf.certificate, leaf.key), "unable to get local issuer certificate");
  EXPECT_EQ(error_with(middle.certificate + leaf.certificate, leaf.key), "");
  const std::string unended = leaf.certificate.substr(0, leaf.certificate.size() - 1);
  EXPECT_EQ(error_with(unended + "\xef\xbb\xbf" + middle.certificate, leaf.key), "");
  EXPECT_EQ(error_with(unended + "\xc2\xa0\n" + middle.certificate, leaf.key), "");
}

TEST_F(TlsFiles, NoCertificateOfAJoinedFileIsSkipped) {
  const Certificate middle = test_certificates::make_authority("middle", &root_);
  const Certificate leaf = test_certificates::issue({}, &middle);
  for (const char* between : {"\r\n\xef\xbb\xbf", "text\n\xef\xbb\xbf", "text", "  "}) {
    EXPECT_EQ(error_with(leaf.certificate + between + middle.certificate, leaf.key), "") << between;
  }
}

TEST_F(TlsFiles, EncryptedKeyNeedsItsPassword) {
  const std::string pem = test_certificates::encrypted_key(own_, "right");
  for (const std::string& key : {pem, test_certificates::der_of(pem)}) {
    options_.tls_key_file_pass = "";
    EXPECT_THAT(error_with(own_.certificate, key), HasSubstr("no password is given"));
    options_.tls_key_file_pass = "wrong";
    EXPECT_THAT(error_with(own_.certificate, key), HasSubstr("encrypted with another password"));
    options_.tls_key_file_pass = "right";
    EXPECT_EQ(error_with(own_.certificate, key), "");
  }
}

TEST_F(TlsFiles, ErrorsNameOptionAndCause) {
  const std::string& certificate = own_.certificate;
  EXPECT_THAT(error_with("", own_.key), HasSubstr("own.crt holds no certificate"));
  EXPECT_THAT(error_with(certificate, certificate), HasSubstr("own.key holds no private key"));
  EXPECT_THAT(error_with(certificate, root_.key), HasSubstr("own.key is not the key of"));
  EXPECT_THAT(error_with(certificate + certificate.substr(0, 200), own_.key),
              HasSubstr("own.crt is damaged or cut short"));
  const Certificate server = test_certificates::issue({.usage = "serverAuth"}, &root_);
  EXPECT_THAT(error_with(server.certificate, server.key), HasSubstr("is only for servers"));
  options_.tls_dh_params_file = options_.tls_key_file;
  EXPECT_THAT(error_with(certificate, own_.key), HasSubstr("holds no DH parameters"));
  options_.tls_protocols = "TLSv1.1 TLSv1.2";
  EXPECT_THAT(error_with(certificate, own_.key), HasSubstr("tls-protocols: only TLSv1.2"));
  options_.tls_ca_cert_file = directory_ + "/pipe";
  ASSERT_EQ(::mkfifo(options_.tls_ca_cert_file.c_str(), 0600), 0);
  EXPECT_THAT(error_with(certificate, own_.key), HasSubstr("it is not a regular file"));
  options_.tls_ca_cert_file.clear();
  EXPECT_THAT(error_with(certificate, own_.key), HasSubstr("TLS needs tls-ca-cert-file"));
}

TEST_F(TlsFiles, ZeroByteDoesNotShortenTheName) {
  const std::string name = std::string("admin") + '\0' + ".example";
  const Certificate odd = test_certificates::issue({.name = name}, &root_);
  ASSERT_EQ(error_with(odd.certificate, odd.key), "");
  EXPECT_EQ(shown_name_, name);
}

TEST_F(TlsFiles, LongChainIsRefused) {
  std::string chain = own_.certificate;
  for (int i = 0; i < 120; ++i) chain += root_.certificate;
  EXPECT_EQ(error_with(chain, own_.key), "excessive message size");
}

TEST_F(TlsFiles, EndlessHelloIsRefused) {
  ASSERT_EQ(error_with(own_.certificate, own_.key), "");
  TlsStream stream(*load_tls_contexts(options_, std::time(nullptr)));
  // Records of 4096 bytes; the first announces a hello of 128 KiB.
  std::string record = std::string{0x16, 3, 1, 0x10, 0, 1, 2, 0, 0} + std::string(4092, 'x'), out;
  size_t fed = 0;
  for (auto state = TlsStream::Handshake::kNeedsInput;
       state == TlsStream::Handshake::kNeedsInput;) {
    stream.feed(record);
    fed += record.size();
    state = stream.handshake(out);
  }
  EXPECT_STREQ(stream.error(), "the handshake is too long");
  EXPECT_LT(fed, TlsStream::kMaxHandshakeBytes + record.size());
}

}  // namespace
}  // namespace kvorum::server
