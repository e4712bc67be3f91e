// A node without log, cluster, clients and clock, in which an import builds its keyspace. It runs
// commands with the server's handlers. Time stands still, and nothing expires: as in Redis, a
// command has to find the keys that it found when it was written. One thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "resp/parser.h"
#include "server/engine/command/command.h"
#include "server/engine/options/options.h"
#include "server/import/import.h"
#include "storage/disk/types.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

class Host;

// A placeholder id: the node that starts on the imported directory takes it over.
inline constexpr storage::NodeId kImportingNode{1};

class ReplayNode {
 public:
  // Uses only the settings that affect a command's result: encodings, limits and command names.
  explicit ReplayNode(const ImportOptions& import);
  ~ReplayNode();
  ReplayNode(const ReplayNode&) = delete;
  ReplayNode& operator=(const ReplayNode&) = delete;

  [[nodiscard]] storage::Keyspace& keyspace();
  [[nodiscard]] uint64_t databases() const;
  // An upper bound of the timestamps of all keys.
  [[nodiscard]] storage::Hlc newest_stamp() const;
  // True if the effect emptied, and so deleted, a collection. REQUIRES: no change awaits keep().
  bool apply(const storage::Effect& effect);

  // Looks up the command. Returns null and sets `error` unless it is a known data command: a file
  // must not stop or configure the server. A name given by rename-command is replaced in
  // `arguments`, which are then valid until the next call.
  [[nodiscard]] const Command* find(resp::Arguments& arguments, std::string& error);
  // Returns the command's error, valid until the next call; empty on success. As in Redis, a failed
  // script keeps its earlier changes. REQUIRES: the command is not MULTI or EXEC.
  [[nodiscard]] std::string_view run(const Command& command, resp::Arguments arguments);
  // True if the last command exceeded a limit, and all changes since keep() were rolled back.
  [[nodiscard]] bool met_limit() const { return met_limit_; }
  // keep() commits the changes so far; take_back() rolls back those since the last keep().
  void keep();
  void take_back();
  void select_first_database();

 private:
  OptionTable options_;
  std::unique_ptr<Host> host_;
  std::unique_ptr<Node> node_;
  Session* session_ = nullptr;
  std::vector<std::string_view> renamed_;
  bool met_limit_ = false;
};

}  // namespace kvorum::server
