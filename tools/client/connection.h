// A client's connection, plain or with TLS. Every call blocks, and fails if the server is silent
// for the timeout. One thread.
#pragma once

#include <openssl/types.h>

#include <chrono>
#include <cstddef>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "resp/reply_reader.h"
#include "tools/client/server_options.h"

namespace kvorum::client {

// Whether an error of Connection::open proves that nothing runs at the address: the port refuses
// connections, or the name does not exist. After a timeout or a TLS error the server may be
// running.
[[nodiscard]] bool is_down(const absl::Status& status);
// Whether the name server has failed to say if the name exists.
[[nodiscard]] bool is_unresolved(const absl::Status& status);
// The same code and payloads, with `prefix` before the message.
[[nodiscard]] absl::Status prefixed(std::string_view prefix, const absl::Status& status);

class Connection {
 public:
  explicit Connection(std::chrono::seconds timeout);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  absl::Status open(const ServerOptions& server);
  // Sends the requests and appends their `count` replies. An error leaves the connection unusable.
  absl::Status exchange(std::string_view requests, size_t count, std::vector<resp::Reply>& replies);
  // One step of an exchange in any protocol: sends some of `unsent`, or passes on what has arrived.
  absl::Status transfer(std::string_view& unsent,
                        absl::FunctionRef<void(std::string_view)> received);

 private:
  absl::Status connect(const ServerOptions& server);
  absl::Status start_tls(const ServerOptions& server);
  [[nodiscard]] absl::Status wait_for(int events) const;
  // After I/O on `stream_` has made no progress: adds the poll events to wait for to `events`.
  absl::Status note_retry(int& events) const;

  const std::chrono::seconds timeout_;
  int socket_ = -1;
  BIO* stream_ = nullptr;  // the socket, perhaps below TLS
  resp::ReplyReader reader_;
};

}  // namespace kvorum::client
