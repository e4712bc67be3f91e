// Runs the source's commands at the leader, with the usual command handlers. Belongs to the loop.
#pragma once

#include <string>

#include "server/engine/node.h"
#include "server/migration/source/skipped_keys.h"

namespace kvorum::server {

class SourceSession final : private SessionOwner {
 public:
  SourceSession(Node& node, const std::string& address, int database, SkippedKeys& skipped);
  SourceSession(const SourceSession&) = delete;
  SourceSession& operator=(const SourceSession&) = delete;
  ~SourceSession();

  // Runs the command and adds its changes to the open record. Returns the error, or empty. An error
  // abandons the open record.
  [[nodiscard]] std::string run(resp::Arguments arguments);
  // The same, but an error of the command's own, after which it has changed nothing, goes to
  // `refusal`, and the record stays.
  [[nodiscard]] std::string attempt(resp::Arguments arguments, std::string& refusal) {
    return run_one(arguments, &refusal);
  }
  // Seals the open record, and serves the clients that are blocked on its keys.
  void seal();
  // Abandons the open record, if there is one.
  void take_back();
  [[nodiscard]] int database() const { return session_.database; }

 private:
  void session_ready(Session& /*session*/) override {}
  [[nodiscard]] std::string run_one(resp::Arguments arguments, std::string* refusal = nullptr);
  [[nodiscard]] std::string skip(const SkippedKey& key);

  Node& node_;
  SkippedKeys& skipped_;
  Session session_;
};

}  // namespace kvorum::server
