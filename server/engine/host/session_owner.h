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
  // True if the client has closed its connection, even if that has not been read yet. It may take a
  // system call.
  virtual bool has_hung_up(const Session& /*session*/) { return false; }

 protected:
  ~SessionOwner() = default;
};

}  // namespace kvorum::server
