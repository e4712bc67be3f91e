#include "server/shell/net/tls/certificate_files.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_replace.h"
#include "base/text.h"

namespace kvorum::server {

namespace {

constexpr size_t kMaxCertificateFileBytes = 4 << 20;
constexpr size_t kMaxCertificateFiles = 2000;

bool is_pem(const std::string& text) { return text.find("-----BEGIN ") != std::string::npos; }

absl::Status unreadable(const std::string& path, std::string_view why) {
  return absl::UnavailableError(base::concat("cannot read ", path, ": ", why));
}

absl::StatusOr<std::string> read_open_file(int file, const std::string& path) {
  struct stat status {};
  if (::fstat(file, &status) != 0 || !S_ISREG(status.st_mode)) {
    return unreadable(path, "it is not a regular file");
  }
  std::string text;
  char buffer[16 * 1024];
  while (const ssize_t bytes = ::read(file, buffer, sizeof(buffer))) {
    if (bytes < 0) return unreadable(path, std::generic_category().message(errno));
    text.append(buffer, static_cast<size_t>(bytes));
    if (text.size() > kMaxCertificateFileBytes) return unreadable(path, "it is longer than 4 MiB");
  }
  return text;
}

absl::StatusOr<std::string> read_pem_or_der(const std::string& path) {
  // O_NONBLOCK: opening a named pipe would wait for a writer.
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  if (file < 0) return unreadable(path, std::generic_category().message(errno));
  absl::StatusOr<std::string> text = read_open_file(file, path);
  ::close(file);
  if (!text.ok() || !is_pem(*text)) return text;
  // Byte order marks and no-break spaces: OpenSSL ignores them at a line's end on x86-64, but not
  // on arm64.
  std::erase_if(*text, [](unsigned char byte) { return byte >= 0x80; });
  // OpenSSL silently skips a block whose first line has anything before it, and refuses one that
  // `cat` has joined to a file without a last line break.
  return absl::StrReplaceAll(*text, {{"-----BEGIN ", "\n-----BEGIN "}});
}

OpenSslPointer<BIO> reader_of(const std::string& text) {
  return OpenSslPointer<BIO>(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

struct KeyPassword {
  std::string_view text;
  bool needed = false;
};

int give_key_password(char* buffer, int room, int /*writing*/, void* data) {
  auto* password = static_cast<KeyPassword*>(data);
  password->needed = true;
  if (password->text.empty() || password->text.size() > static_cast<size_t>(room)) return -1;
  return static_cast<int>(password->text.copy(buffer, password->text.size()));
}

// In the order of their names; none after an error.
std::vector<std::string> files_in(const std::string& directory, std::error_code& error) {
  std::vector<std::string> paths;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    std::error_code dangling;
    if (entry->is_regular_file(dangling)) paths.push_back(entry->path().string());
    if (paths.size() > kMaxCertificateFiles) {
      error = std::make_error_code(std::errc::argument_list_too_long);
      break;
    }
  }
  if (error) paths.clear();
  std::ranges::sort(paths);
  return paths;
}

}  // namespace

absl::StatusOr<CertificateList> read_certificates(const std::string& path) {
  const absl::StatusOr<std::string> text = read_pem_or_der(path);
  if (!text.ok()) return text.status();
  const OpenSslPointer<BIO> reader = reader_of(*text);
  const bool pem = is_pem(*text);
  KeyPassword none;
  CertificateList list;
  while (X509* next = pem ? PEM_read_bio_X509_AUX(reader.get(), nullptr, give_key_password, &none)
                          : d2i_X509_bio(reader.get(), nullptr)) {
    list.emplace_back(next);
  }
  const bool at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  const char* reason = take_openssl_error();
  if (pem && !at_end) {
    return absl::InvalidArgumentError(base::concat(path, " is damaged or cut short: ", reason));
  }
  if (list.empty()) {
    return absl::NotFoundError(base::concat(path, " holds no certificate in PEM or DER"));
  }
  return list;
}

absl::StatusOr<CertificateList> read_certificate_directory(const std::string& path) {
  std::error_code error;
  const std::vector<std::string> files = files_in(path, error);
  if (error == std::errc::argument_list_too_long) {
    return unreadable(path, base::concat("it has more than ", kMaxCertificateFiles, " files"));
  }
  if (error) return unreadable(path, error.message());
  CertificateList all;
  for (const std::string& file : files) {
    absl::StatusOr<CertificateList> list = read_certificates(file);
    // The authority's key may lie there too, and be none of this user's business.
    if (absl::IsNotFound(list.status()) || absl::IsUnavailable(list.status())) continue;
    if (!list.ok()) return list.status();
    for (OpenSslPointer<X509>& each : *list) all.push_back(std::move(each));
  }
  if (all.empty()) return unreadable(path, "it has no readable file with a certificate");
  return all;
}

absl::StatusOr<OpenSslPointer<EVP_PKEY>> read_private_key(const std::string& path,
                                                          const std::string& password) {
  const absl::StatusOr<std::string> text = read_pem_or_der(path);
  if (!text.ok()) return text.status();
  KeyPassword given = {.text = password};
  OpenSslPointer<EVP_PKEY> key;
  if (is_pem(*text)) {
    key.reset(PEM_read_bio_PrivateKey(reader_of(*text).get(), nullptr, give_key_password, &given));
  } else {
    key.reset(d2i_PKCS8PrivateKey_bio(reader_of(*text).get(), nullptr, give_key_password, &given));
    if (!key && !given.needed) key.reset(d2i_PrivateKey_bio(reader_of(*text).get(), nullptr));
  }
  ERR_clear_error();
  if (key) return key;
  return absl::InvalidArgumentError(
      base::concat(path, !given.needed      ? " holds no private key in PEM or DER"
                         : password.empty() ? " is encrypted, and no password is given for it"
                                            : " is encrypted with another password"));
}

absl::StatusOr<OpenSslPointer<EVP_PKEY>> read_dh_parameters(const std::string& path) {
  const absl::StatusOr<std::string> text = read_pem_or_der(path);
  if (!text.ok()) return text.status();
  // Only its own block: OpenSSL would ask the terminal about an encrypted key in the same file.
  const std::string block = text->substr(std::min(text->find("-----BEGIN DH PARAM"), text->size()));
  const std::string alone = block.substr(0, block.find("-----BEGIN ", 1));
  OpenSslPointer<EVP_PKEY> parameters(PEM_read_bio_Parameters(reader_of(alone).get(), nullptr));
  ERR_clear_error();
  if (parameters) return parameters;
  return absl::InvalidArgumentError(base::concat(path, " holds no DH parameters in PEM"));
}

std::string tls_files_fingerprint(const Options& options) {
  std::error_code ignored;
  std::vector<std::string> paths = files_in(options.tls_ca_cert_dir, ignored);
  paths.insert(paths.end(),
               {options.tls_cert_file, options.tls_key_file, options.tls_client_cert_file,
                options.tls_client_key_file, options.tls_ca_cert_file, options.tls_dh_params_file});
  std::string fingerprint;
  for (const std::string& path : paths) {
    struct stat file {};
    if (path.empty() || ::stat(path.c_str(), &file) != 0) continue;
    fingerprint += base::concat(path, " ", file.st_dev, " ", file.st_ino, " ", file.st_size, " ",
                                file.st_ctim.tv_sec, " ", file.st_ctim.tv_nsec, "\n");
  }
  return fingerprint;
}

}  // namespace kvorum::server
