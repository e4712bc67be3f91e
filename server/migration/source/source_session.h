// Runs the source's commands at the leader, by the handlers that clients' commands have. Belongs to
// the loop.
#pragma once

#include <string>

#include "server/engine/node.h"

namespace kvorum::server {

class SourceSession final : private SessionOwner {
 public:
  SourceSession(Node& node, const std::string& address, int database);
  SourceSession(const SourceSession&) = delete;
  SourceSession& operator=(const SourceSession&) = delete;
  ~SourceSession();

  // Adds what the command does to the open record. Returns why it cannot be taken; empty: it can.
  // After an error the open record is gone.
  [[nodiscard]] std::string run(resp::Arguments arguments);
  // Seals the open record, and lets those go on that waited for its keys.
  void seal();
  // Forgets the open record, if there is one.
  void take_back();
  [[nodiscard]] int database() const { return session_.database; }

 private:
  void session_ready(Session& /*session*/) override {}
  [[nodiscard]] std::string run_one(resp::Arguments arguments);

  Node& node_;
  Session session_;
};

}  // namespace kvorum::server
