// Sends a session's output to the client: the host, or RemoteSessions if that is a client of
// another node.
#pragma once

namespace kvorum::server {

class Session;

class SessionOwner {
 public:
  // The session has output to send, may execute again, or is to be closed. Called at most once
  // until the owner has looked at it (Session::looked_at).
  virtual void session_ready(Session& session) = 0;

 protected:
  ~SessionOwner() = default;
};

}  // namespace kvorum::server
