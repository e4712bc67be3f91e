// A transaction may change its connection, as with SELECT, and be answered with an error much
// later, when its record is lost. The client then sends it again, so the connection has to be as it
// was. Belongs to the loop.
#pragma once

#include <memory>
#include <string>

#include "server/engine/session/command.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

class TransactionUndo {
 public:
  // Call it before EXEC runs. Null: no queued command is about the connection.
  [[nodiscard]] static std::unique_ptr<TransactionUndo> prepare(const Session& session);
  explicit TransactionUndo(const Session& session);

  // Call it just after the reply was sealed. `failed`: that is an error already. If it may still
  // become one and the connection has changed, later commands wait until that is known.
  void follow_reply(Node& node, Session& session, bool failed) const;

 private:
  [[nodiscard]] bool has_changed(const Session& session) const;
  void undo(Session& session) const;

  int database_;
  resp::Protocol protocol_;
  std::string name_, library_name_, library_version_;
  ClientSettings settings_;
  RegionSession regions_;
  bool changes_client_ = false;  // with CLIENT or HELLO
  bool irreversible_ = false;    // a login, a subscription or the like: the connection is closed
};

}  // namespace kvorum::server
