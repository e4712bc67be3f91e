// Restores the connection's state (such as SELECT) and the node's options if a transaction fails
// after it has run, because its record is lost. Also covers a CONFIG SET that names options of both
// the node and the cluster. Belongs to the loop.
#pragma once

#include <memory>
#include <string>

#include "server/engine/command/command.h"
#include "server/engine/option_changes.h"
#include "server/engine/session/session.h"
#include "server/engine/shared_options.h"

namespace kvorum::server {

// True for a login, a subscription and the like. If the transaction fails, the connection closes.
[[nodiscard]] bool cannot_be_undone(const QueuedCommand& queued);

class TransactionUndo {
 public:
  // Call it before EXEC or CONFIG SET runs. Null: there will be nothing to undo.
  [[nodiscard]] static std::unique_ptr<TransactionUndo> prepare(Node& node, const Session& session,
                                                                const Command& command);
  TransactionUndo(const Session& session, OptionValues options);

  // Call it just after the reply was sealed. `failed`: the reply is already an error. If it may
  // still become one and there is something to undo, later commands wait until that is known.
  void follow_reply(Node& node, Session& session, bool failed);

 private:
  [[nodiscard]] bool has_changed(const Session& session) const;
  void undo(Node& node, Session& session) const;
  void undo_options(Node& node) const;
  void undo_secret_limits(Node& node) const;

  int database_;
  resp::Protocol protocol_;
  std::string name_, library_name_, library_version_;
  ClientSettings settings_;
  RegionSession regions_;
  OptionValues options_before_;                // the node's own; empty without CONFIG SET
  OptionValues options_after_;                 // those that have changed
  SharedOptions::SecretLimits secret_limits_;  // before the command; then those that it changed
  bool changes_client_ = false;                // with CLIENT or HELLO
  bool irreversible_ = false;                  // see cannot_be_undone()
};

}  // namespace kvorum::server
