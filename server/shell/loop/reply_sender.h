// Writes a session's replies to its transport, as fast as that takes them. Loop thread only.
#pragma once

#include "server/engine/session/session.h"
#include "server/shell/net/transport.h"

namespace kvorum::server {

class Server;

class ReplySender {
 public:
  ReplySender(Server& server, bool encrypts) : server_(server), encrypts_(encrypts) {}
  // Call it first. Only writing() may be called once the session is gone.
  void attach(Session& session) { session_ = &session; }

  // Sends the replies that may leave. False: the connection is broken.
  [[nodiscard]] bool send(Transport& transport);
  // A Transport::write_later() is under way.
  [[nodiscard]] bool writing() const { return writing_bytes_ > 0; }
  void write_finished(bool succeeded);

  // Holds back ready replies to send them with later ones, which wait for the log or the leader.
  // The next tick of the InputQueue ends that, by stop_deferring().
  void defer();
  // True if the last send() has left no reply to wait for. Then the output can only have pushes,
  // until the next command runs.
  [[nodiscard]] bool had_sent_all_replies() const { return had_sent_all_replies_; }
  void stop_deferring();

 private:
  [[nodiscard]] bool can_join_later_replies() const;
  bool queue_write(Transport& transport);

  Server& server_;
  const bool encrypts_;
  Session* session_ = nullptr;
  bool awaits_tick_ = false, had_sent_all_replies_ = true;
  size_t deferred_bytes_ = 0, writing_bytes_ = 0;
};

}  // namespace kvorum::server
