// A client of one of the two compared servers. The first failure stays in status() and makes all
// later replies null, so callers need to check only before drawing a conclusion. One thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "resp/reply_reader.h"
#include "tools/client/connection.h"
#include "tools/compare/options.h"

namespace kvorum::compare {

// Indexes into per-server arrays. The copy is the server that replicates from the source.
inline constexpr size_t kSource = 0, kCopy = 1;

using Command = std::vector<std::string>;
using Info = std::map<std::string, std::string>;

// Commands that an older server may lack, or that the user may not be permitted to run.
struct Abilities {
  bool no_touch = false;         // CLIENT NO-TOUCH; open() has turned it on
  bool memory_usage = false;     // MEMORY USAGE
  bool absolute_expiry = false;  // PEXPIRETIME
  bool field_expiry = false;     // HPEXPIRETIME
  bool functions = false;
};

class Server {
 public:
  Server(ServerOptions options, std::chrono::seconds timeout);

  // Connects, logs in, and finds out what the server can do.
  void open();
  // One reply for each command. An error is a failure, unless it says that a key or group is gone
  // or has another type. While the server is busy or has no leader, all commands are sent again.
  std::vector<resp::Reply> ask_all(std::span<const Command> commands);
  resp::Reply ask(const Command& command) { return ask_all({&command, 1}).front(); }
  // The same, but any error is left to the caller.
  resp::Reply ask_unchecked(const Command& command) {
    return exchange_patiently({&command, 1}).front();
  }
  Info info(const std::string& section);
  int64_t unix_ms();
  // Ends a WATCH. True if none of its keys has changed.
  bool end_watch();

  // Sets status(), unless it is an error already, to the server's name and `text`.
  void fail(std::string_view text);
  [[nodiscard]] const absl::Status& status() const { return status_; }
  [[nodiscard]] const Abilities& abilities() const { return abilities_; }
  [[nodiscard]] const ServerOptions& options() const { return options_; }
  // "the source 10.0.0.1:6379"
  [[nodiscard]] std::string name() const;

 private:
  // Leaves errors to the caller.
  std::vector<resp::Reply> exchange(std::span<const Command> commands);
  std::vector<resp::Reply> exchange_patiently(std::span<const Command> commands);
  void log_in();

  const ServerOptions options_;
  const std::chrono::seconds timeout_;
  client::Connection connection_;
  Abilities abilities_;
  absl::Status status_;
};

// Quotes `bytes` for display: escapes all but printable ASCII, and truncates after `most_bytes`.
[[nodiscard]] std::string shown(std::string_view bytes, size_t most_bytes = 200);
// A null reply if there is no such element.
[[nodiscard]] const resp::Reply& element(const resp::Reply& reply, size_t index);

}  // namespace kvorum::compare
