// Sends commands on single keys to whichever node serves each key. It follows -MOVED, and waits out
// elections and lost connections. Blocks; one thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/client/connection.h"

namespace kvorum::tools {

struct KeyRequest {
  std::vector<std::string_view> words;  // the second is the key
  std::optional<resp::Reply> reply;     // the final one, which may be an error
};

class ClusterClient {
 public:
  // `say` is told what the client waits for.
  ClusterClient(client::ServerOptions server, std::chrono::seconds timeout,
                std::function<void(std::string_view)> say);

  // Logs in at the given node. It does not wait: a failure here is mostly a mistake in the flags.
  [[nodiscard]] absl::Status open();
  // By that node's clock, or by this machine's if the user may not run TIME.
  [[nodiscard]] int64_t unix_ms() const;
  void say(std::string_view text) const { say_(text); }
  // Asks all nodes to keep the log that has this moment. Says which of them could not be asked.
  void keep(uint64_t lsn);
  // Gets a reply for each request, in any order. An error: none came for the timeout, or a login
  // was refused. REQUIRES: none has a reply yet, and the commands may be executed twice.
  [[nodiscard]] absl::Status send(int database, std::vector<KeyRequest*> requests);

 private:
  struct Node {
    explicit Node(std::chrono::seconds timeout) : connection(timeout) {}
    absl::StatusOr<resp::Reply> ask(const std::vector<std::string>& command);

    client::Connection connection;
    int database = 0;
  };

  absl::StatusOr<Node*> connect(const std::string& address);
  absl::Status log_in(Node& node, const std::string& address) const;
  // Appends the replies that came, also after an error.
  absl::Status exchange(const std::string& address, int database,
                        const std::vector<KeyRequest*>& requests,
                        std::vector<resp::Reply>& replies);
  // An error says why some requests are still without a reply.
  absl::Status attempt(const std::string& address, int database,
                       const std::vector<KeyRequest*>& requests);
  // Where to repeat a write that this node has refused as a replica. Empty: nowhere.
  std::string find_leader(const std::string& address);
  void route(const KeyRequest& request, const std::string& address);
  void avoid(const std::string& address);

  client::ServerOptions server_;
  const bool has_tls_name_;  // otherwise each node's certificate must have its own host
  const std::chrono::seconds timeout_;
  const std::function<void(std::string_view)> say_;
  int64_t clock_ahead_ms_ = 0;              // the cluster's, compared with this machine's
  std::map<std::string, Node> nodes_;       // logged in, by address
  std::map<size_t, std::string> routes_;    // by slot
  std::deque<std::string> addresses_;       // all known; the first gets the slots without a route
  std::set<std::string> refusing_leaders_;  // have answered -READONLY
};

[[nodiscard]] inline bool has_error(const resp::Reply& reply, std::string_view beginning = "") {
  return reply.type == resp::Reply::Type::kError && reply.text.starts_with(beginning);
}

}  // namespace kvorum::tools
