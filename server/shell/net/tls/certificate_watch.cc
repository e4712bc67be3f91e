#include "server/shell/net/tls/certificate_watch.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/text.h"
#include "server/shell/net/tls/certificate_facts.h"
#include "server/shell/net/tls/certificate_files.h"

namespace kvorum::server {

namespace {

// Changed files are read when they have stayed the same for so long: a certificate and its key are
// replaced one after the other, and a file that is being written may look whole.
constexpr int64_t kFilesSettleUs = 250'000;
// Unchanged files may become usable: a certificate that was not valid yet.
constexpr int64_t kReloadRetryUs = 10'000'000;
constexpr int64_t kSecondsPerDay = 24 * 3600;
constexpr int64_t kExpiryWarningS = 14 * kSecondsPerDay;

// A certificate that clients would refuse never replaces one that they accept.
absl::Status check_replacement(const TlsContexts* before, const TlsContexts* after,
                               int64_t unix_s) {
  if (before == nullptr || after == nullptr) return absl::OkStatus();
  for (const auto side : {&TlsContexts::accepting, &TlsContexts::dialling}) {
    const TlsContexts::Side& next = after->*side;
    if (next.valid_at(unix_s) || !(before->*side).valid_at(unix_s)) continue;
    return absl::InvalidArgumentError(
        base::concat(side == &TlsContexts::accepting ? "tls-cert-file" : "tls-client-cert-file",
                     ": the certificate is valid only from ", utc_text(next.valid_from_s), " to ",
                     utc_text(next.figures.expires_at_s)));
  }
  return absl::OkStatus();
}

}  // namespace

// One job of the background thread.
struct CertificateWatch::Look {
  std::shared_ptr<const Options> options;
  std::string seen, tried;
  bool forced = false, retry = false;
  int64_t unix_s = 0;
  // Its results.
  std::string fingerprint;
  std::optional<absl::StatusOr<std::shared_ptr<const TlsContexts>>> contexts;

  void run() {
    fingerprint = tls_files_fingerprint(*options);
    if (forced || (fingerprint == seen && (retry || fingerprint != tried))) {
      contexts = load_tls_contexts(*options, unix_s);
    }
  }
};

absl::StatusOr<CertificateWatch::Loaded> CertificateWatch::load(const Options& options) const {
  std::string fingerprint = tls_files_fingerprint(options);
  auto contexts = load_tls_contexts(options, unix_s());
  if (!contexts.ok()) return contexts.status();
  absl::Status status = check_replacement(current_.contexts.get(), contexts->get(), unix_s());
  if (!status.ok()) return status;
  return Loaded{std::make_shared<Options>(options), std::move(fingerprint), *std::move(contexts)};
}

void CertificateWatch::use(Loaded loaded) {
  current_ = std::move(loaded);
  seen_ = tried_ = current_.fingerprint;
  error_.clear();
  look_at_us_ = 0;
  if (current_.contexts == nullptr) return;
  const CertificateFigures& own = current_.contexts->accepting.figures;
  host_.log(LogLevel::kInfo, base::concat("TLS certificates loaded: serial ", own.serial,
                                          " is valid until ", utc_text(own.expires_at_s)));
  if (!current_.contexts->distrust.empty()) {
    host_.log(LogLevel::kWarning, base::concat("this node's CA certificates do not verify its own "
                                               "certificate, so other nodes may refuse it: ",
                                               current_.contexts->distrust));
  }
  warn_of_expiry();
}

void CertificateWatch::tick() {
  if (current_.contexts == nullptr) return;
  const int64_t now_us = host_.monotonic_us();
  if (now_us >= warn_at_us_) warn_of_expiry();
  const bool watches = current_.options->tls_auto_reload_interval_s != 0;
  if (!looking_ && (forced_ || (watches && now_us >= look_at_us_))) look_at_files(now_us);
}

void CertificateWatch::look_at_files(int64_t now_us) {
  auto look = std::make_shared<Look>();
  look->options = current_.options;
  look->seen = seen_;
  look->tried = tried_;
  look->forced = std::exchange(forced_, false);
  look->retry = !error_.empty() && now_us >= retry_at_us_;
  look->unix_s = unix_s();
  looking_ = true;
  host_.run(
      Lane::kBackground, [look] { look->run(); }, [this, look] { looked(*look); });
}

void CertificateWatch::looked(Look& look) {
  looking_ = false;
  if (look.options != current_.options) return;  // CONFIG SET has read the files meanwhile
  const int64_t now_us = host_.monotonic_us();
  const bool changed = std::exchange(seen_, look.fingerprint) != look.fingerprint;
  look_at_us_ =
      now_us + (changed ? kFilesSettleUs : look.options->tls_auto_reload_interval_s * 1'000'000);
  if (!look.contexts) return;
  absl::Status status = look.contexts->status();
  if (status.ok()) {
    status = check_replacement(current_.contexts.get(), (*look.contexts)->get(), look.unix_s);
  }
  if (status.ok()) return use({look.options, look.fingerprint, **std::move(look.contexts)});
  const bool news = look.forced || tried_ != look.fingerprint || error_ != status.message();
  tried_ = look.fingerprint;
  error_ = std::string(status.message());
  retry_at_us_ = now_us + kReloadRetryUs;
  if (!news) return;
  host_.log(LogLevel::kWarning,
            base::concat("the previous TLS certificates stay in use: ", error_));
}

// Daily, and at the moment at which one expires.
void CertificateWatch::warn_of_expiry() {
  const TlsFigures all = figures();
  const int64_t now_s = unix_s();
  int64_t pause_s = kSecondsPerDay;
  const auto look_at = [&](std::string_view whose, const CertificateFigures& certificate) {
    const int64_t left_s = certificate.expires_at_s - now_s;
    if (certificate.serial.empty() || left_s > kExpiryWarningS) return;
    const std::string which = base::concat(whose, ", serial ", certificate.serial, ", valid until ",
                                           utc_text(certificate.expires_at_s));
    if (left_s <= 0) {
      host_.log(LogLevel::kError, base::concat("a TLS certificate has expired: ", which));
      return;
    }
    host_.log(LogLevel::kWarning, base::concat("a TLS certificate expires soon: ", which));
    pause_s = std::min(pause_s, left_s);
  };
  look_at("tls-cert-file", all.server);
  look_at("tls-client-cert-file", all.client);
  look_at("an authority", all.authority);
  if (const int64_t from_s = current_.contexts->accepting.valid_from_s; from_s > now_s) {
    host_.log(LogLevel::kError, base::concat("a TLS certificate is not valid yet: tls-cert-file, ",
                                             "valid from ", utc_text(from_s)));
  }
  warn_at_us_ = host_.monotonic_us() + pause_s * 1'000'000;
}

TlsFigures CertificateWatch::figures() const {
  TlsFigures figures;
  const TlsContexts* contexts = current_.contexts.get();
  if (contexts == nullptr) return figures;
  figures.server = contexts->accepting.figures;
  if (!current_.options->tls_client_cert_file.empty()) figures.client = contexts->dialling.figures;
  figures.authority = contexts->authority;
  figures.untrusted = !contexts->distrust.empty();
  figures.reload_failed = !error_.empty();
  return figures;
}

}  // namespace kvorum::server
