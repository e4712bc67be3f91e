// The certificates in use. Reads them again when their files change, and warns before they expire.
// Loop thread only; files are watched and read on the background thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "server/engine/host/host.h"
#include "server/engine/options/options.h"
#include "server/shell/net/tls/tls_contexts.h"

namespace kvorum::server {

class CertificateWatch {
 public:
  // What was read, and is not in use yet.
  struct Loaded {
    std::shared_ptr<const Options> options;
    std::string fingerprint;  // of the files, from before they were read
    std::shared_ptr<const TlsContexts> contexts;
  };

  // `host` outlives this object.
  explicit CertificateWatch(Host& host) : host_(host) {}

  // Null: there is no TLS.
  const std::shared_ptr<const TlsContexts>& contexts() const { return current_.contexts; }

  // Reads and checks the files, at startup and for CONFIG SET. Blocks; nothing changes until use().
  absl::StatusOr<Loaded> load(const Options& options) const;
  void use(Loaded loaded);
  // Reads the files again soon, whether they have changed or not.
  void reload() { forced_ = true; }
  // Call every few milliseconds.
  void tick();

  TlsFigures figures() const;

 private:
  struct Look;

  int64_t unix_s() const { return host_.wall_us() / 1'000'000; }
  void look_at_files(int64_t now_us);
  void looked(Look& look);
  void warn_of_expiry();

  Host& host_;
  Loaded current_;
  bool forced_ = false;
  bool looking_ = false;  // a job is on the background thread
  int64_t look_at_us_ = 0, retry_at_us_ = 0, warn_at_us_ = 0;
  std::string seen_, tried_;  // fingerprints: at the last look, and at the last attempt to read
  std::string error_;         // of that attempt
};

}  // namespace kvorum::server
