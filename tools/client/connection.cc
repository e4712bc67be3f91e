#include "tools/client/connection.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "absl/strings/cord.h"
#include "base/text.h"

namespace kvorum::client {
namespace {

constexpr char kDownPayload[] = "kvorum/down";
constexpr char kUnresolvedPayload[] = "kvorum/unresolved";

absl::Status marked(absl::Status status, const char* payload) {
  status.SetPayload(payload, absl::Cord());
  return status;
}

absl::Status marked_as_down(absl::Status status) { return marked(std::move(status), kDownPayload); }

absl::Status system_failure(int error) {
  return absl::UnavailableError(std::generic_category().message(error));
}

// The first of OpenSSL's errors is the cause. Empties their queue.
absl::Status tls_failure(std::string_view what) {
  const unsigned long error = ERR_get_error();
  ERR_clear_error();
  const char* const reason = ERR_reason_error_string(error);
  return absl::UnavailableError(
      base::concat(what, ": ",
                   ERR_SYSTEM_ERROR(error) ? std::generic_category().message(ERR_GET_REASON(error))
                   : reason != nullptr     ? reason
                                           : "the connection has ended"));
}

absl::Status load_tls_files(SSL_CTX* context, const ServerOptions& server) {
  const bool trusts = server.ca_file.empty()
                          ? SSL_CTX_set_default_verify_paths(context) == 1
                          : SSL_CTX_load_verify_file(context, server.ca_file.c_str()) == 1;
  if (!trusts) return tls_failure("cannot read the authorities " + server.ca_file);
  if (server.certificate_file.empty()) return absl::OkStatus();
  if (SSL_CTX_use_certificate_chain_file(context, server.certificate_file.c_str()) != 1) {
    return tls_failure("cannot read the certificate " + server.certificate_file);
  }
  if (SSL_CTX_use_PrivateKey_file(context, server.key_file.c_str(), SSL_FILETYPE_PEM) != 1) {
    return tls_failure("cannot use the key " + server.key_file);
  }
  return absl::OkStatus();
}

}  // namespace

bool is_down(const absl::Status& status) { return status.GetPayload(kDownPayload).has_value(); }

bool is_unresolved(const absl::Status& status) {
  return status.GetPayload(kUnresolvedPayload).has_value();
}

absl::Status prefixed(std::string_view prefix, const absl::Status& status) {
  absl::Status result(status.code(), base::concat(prefix, status.message()));
  status.ForEachPayload(
      [&](auto name, const absl::Cord& value) { result.SetPayload(name, value); });
  return result;
}

// One element of a value, and the list of a stream's consumers, cannot be read in pages.
Connection::Connection(std::chrono::seconds timeout)
    : timeout_(timeout),
      reader_({.max_elements = size_t{64} << 20,
               .max_bulk_bytes = size_t{2} << 30,
               .max_reply_bytes = size_t{4} << 30}) {}

Connection::~Connection() {
  BIO_free_all(stream_);
  if (socket_ >= 0) ::close(socket_);
}

absl::Status Connection::open(const ServerOptions& server) {
  if (const absl::Status status = connect(server); !status.ok()) {
    const auto error = absl::UnavailableError(base::concat("cannot connect: ", status.message()));
    if (is_unresolved(status)) return marked(error, kUnresolvedPayload);
    return is_down(status) ? marked_as_down(error) : error;
  }
  const int on = 1;
  ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  stream_ = BIO_new_socket(socket_, BIO_NOCLOSE);
  if (stream_ == nullptr) return tls_failure("OpenSSL does not start");
  return server.tls ? start_tls(server) : absl::OkStatus();
}

absl::Status Connection::connect(const ServerOptions& server) {
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (const int error = ::getaddrinfo(server.host.c_str(), server.port.c_str(), &hints, &first)) {
    const absl::Status status = absl::UnavailableError(::gai_strerror(error));
    return error == EAI_NONAME || error == EAI_NODATA ? marked_as_down(status)
                                                      : marked(status, kUnresolvedPayload);
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> all(first, ::freeaddrinfo);
  // Of a name's addresses, one that is silent says most: the server may run there.
  absl::Status silent, refused, other;
  for (const addrinfo* each = first; each != nullptr; each = each->ai_next) {
    if (socket_ >= 0) ::close(socket_);
    socket_ = ::socket(each->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int error =
        socket_ >= 0 && ::connect(socket_, each->ai_addr, each->ai_addrlen) == 0 ? 0 : errno;
    if (error == EINPROGRESS) {
      if (const absl::Status waited = wait_for(POLLOUT); !waited.ok()) {
        silent = waited;
        continue;
      }
      socklen_t size = sizeof(error);
      if (::getsockopt(socket_, SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
    }
    if (error == 0) return absl::OkStatus();
    (error == ECONNREFUSED ? refused : other) = system_failure(error);
  }
  return !silent.ok() ? silent : !refused.ok() ? marked_as_down(refused) : other;
}

absl::Status Connection::start_tls(const ServerOptions& server) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()),
                                                                  SSL_CTX_free);
  if (context == nullptr) return tls_failure("OpenSSL does not start");
  if (absl::Status status = load_tls_files(context.get(), server); !status.ok()) return status;
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  SSL* const tls = SSL_new(context.get());
  BIO* const filter = BIO_new(BIO_f_ssl());
  if (tls == nullptr || filter == nullptr) return tls_failure("OpenSSL does not start");
  SSL_set_connect_state(tls);
  BIO_ctrl(filter, BIO_C_SET_SSL, BIO_CLOSE, tls);
  stream_ = BIO_push(filter, stream_);
  std::string name = server.tls_name;
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(tls), name.c_str()) != 1) {
    ERR_clear_error();
    if (SSL_set1_host(tls, name.c_str()) != 1) return tls_failure("cannot use the name " + name);
    SSL_ctrl(tls, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
  }
  while (BIO_do_handshake(stream_) != 1) {
    if (const long verdict = SSL_get_verify_result(tls); verdict != X509_V_OK) {
      return absl::UnavailableError(
          base::concat("its certificate is refused: ", X509_verify_cert_error_string(verdict),
                       " (see ", server.flag("cacert"), " and ", server.flag("tls-name"), ")"));
    }
    int events = 0;
    absl::Status status = note_retry(events);
    if (status.ok()) status = wait_for(events);
    if (status.ok()) continue;
    return absl::UnavailableError(
        base::concat("the TLS handshake has failed (is that its TLS port?): ", status.message()));
  }
  return absl::OkStatus();
}

absl::Status Connection::wait_for(int events) const {
  pollfd watched = {socket_, static_cast<short>(events), 0};
  const auto timeout_ms = static_cast<int>(std::min<int64_t>(timeout_.count() * 1000, INT_MAX));
  const int ready = ::poll(&watched, 1, timeout_ms);
  if (ready < 0 && errno != EINTR) return system_failure(errno);
  if (ready != 0) return absl::OkStatus();
  return absl::DeadlineExceededError(base::concat("no answer for ", timeout_.count(), " s"));
}

absl::Status Connection::note_retry(int& events) const {
  if (BIO_should_retry(stream_) != 0) {
    events |= BIO_should_write(stream_) != 0 ? POLLOUT : POLLIN;
    return absl::OkStatus();
  }
  if (ERR_peek_error() != 0) return tls_failure("TLS");
  return absl::UnavailableError("it has closed the connection");
}

// Reads while it writes: a server may stop reading until its replies are taken.
absl::Status Connection::transfer(std::string_view& unsent,
                                  absl::FunctionRef<void(std::string_view)> received) {
  std::array<char, size_t{64} << 10> room;
  int events = 0;
  size_t written = 0, read = 0;
  absl::Status writing;
  if (!unsent.empty()) {
    const size_t bytes = std::min(unsent.size(), room.size());
    if (BIO_write_ex(stream_, unsent.data(), bytes, &written) != 1) writing = note_retry(events);
    unsent.remove_prefix(written);
  }
  if (BIO_read_ex(stream_, room.data(), room.size(), &read) == 1) {
    received({room.data(), read});
    return absl::OkStatus();
  }
  absl::Status status = note_retry(events);  // an alert says more than a failed write
  status.Update(writing);
  return status.ok() && written == 0 ? wait_for(events) : status;
}

absl::Status Connection::exchange(std::string_view requests, size_t count,
                                  std::vector<resp::Reply>& replies) {
  while (count > 0) {
    resp::Reply reply;
    const resp::ReplyReader::Result result = reader_.next(reply);
    if (result == resp::ReplyReader::Result::kError) {
      return absl::UnavailableError(
          base::concat("its reply is not in Redis's protocol: ", reader_.error()));
    }
    if (result == resp::ReplyReader::Result::kReply) {
      replies.push_back(std::move(reply));
      --count;
      continue;
    }
    absl::Status status = transfer(requests, [&](std::string_view bytes) { reader_.feed(bytes); });
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

}  // namespace kvorum::client
