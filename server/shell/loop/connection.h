// One client connection: turns received bytes into commands and sends the replies. Loop thread
// only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include "resp/parser.h"
#include "server/engine/session/session.h"
#include "server/shell/loop/held_input.h"
#include "server/shell/loop/peer_admission.h"
#include "server/shell/loop/reply_sender.h"
#include "server/shell/net/socket_transport.h"
#include "server/shell/net/tls/handshakes.h"
#include "server/shell/net/tls/tls_stream.h"
#include "server/shell/net/transport.h"

namespace kvorum::server {

class Server;

// What a connection is to the server.
enum class Standing : uint8_t {
  kNone,      // not open
  kClient,    // counts towards maxclients
  kUnproven,  // would be refused as a client, but may be another node or region
  kPeer,      // another node or another region's link, which has authenticated
};

class Connection final : private TransportEvents {
 public:
  // Takes over an accepted socket and registers it with the node, or refuses it with an error. The
  // connection deletes itself when it has been closed. `tls`: null, or its handshake has ended.
  static void open(Server& server, int socket, SocketKind kind, std::unique_ptr<TlsStream> tls);
  static Connection& of(const Session& session) {
    return *reinterpret_cast<Connection*>(session.connection.host_tag);
  }

  // The node has made the session ready: sends replies that may leave, executes commands that
  // waited, or closes.
  void handle_ready();

  // --- For the InputQueue, in this order.
  // See resp::Parser::look_ahead().
  size_t next_keys(std::span<std::string_view> keys);
  void execute_queued();
  // Sends the replies. It may defer them to join later ones, which wait for the log or the leader.
  void finish_queued(size_t clients_in_turn);

  // See Host::serve_while_busy.
  void serve_while_busy(Readiness readiness);
  // The same for another node's connection: only its requests are answered.
  void look_while_busy(Readiness readiness);
  void close();

  Session& session() { return *session_; }
  const Transport& transport() const { return *transport_; }
  const ReplySender& sender() const { return sender_; }
  Standing standing() const { return standing_; }
  bool idle_since(int64_t monotonic_us) const;
  // Sends the error that says why it is not served; the next turn closes the connection. REQUIRES:
  // kUnproven.
  void refuse_unproven();
  // Every second: a client that has ended its input may have closed the connection altogether.
  void look_after_input();
  // Frees memory that an idle client does not need.
  void release_memory();
  // Tells the session what the input buffer holds.
  void update_figures();
  // Bytes of replies that the client's machine has not confirmed yet, here or in the socket.
  size_t undelivered_bytes() const;
  // See Transport::discard_input(). For a node that stops.
  void discard_socket_input() { transport_->discard_input(); }

 private:
  Connection(Server& server, SocketKind kind, std::unique_ptr<TlsStream> tls);
  ~Connection() = default;

  // TransportEvents.
  std::span<char> input_room() override;
  void received(Transfer transfer) override;
  void write_finished(bool succeeded) override;
  void has_room() override { flush(); }
  void hung_up() override { end_wait_for_key(); }
  void closed() override { delete this; }

  bool open_session(SocketKind kind);
  void set_standing(Standing standing);
  void update_limits();
  void change_limits(bool peer, bool trusted);
  bool begins_with_tls();
  void leave_to_tls();
  bool admit_as(Speaker speaker);
  void move_to_thread();
  void watch_for_hang_up();
  void start_reading();
  void stop_reading();
  void take_input(size_t bytes);
  void end_input();
  void client_is_gone();
  bool waits_without_end() const;
  void close_when_answered();
  void close_after_script();
  void execute_held_input();
  void close_if_waiter_left();
  void close_if_searcher_left();
  void end_wait_for_key();
  void execute_waiting();
  void answer_and_go_on();
  void execute_buffered();
  bool execute_command();
  bool execute_checked();
  bool may_execute(resp::Arguments arguments);
  void look_ahead();
  bool is_http(resp::Arguments arguments);
  void flush();

  Server& server_;
  // Null: a plain connection. Once an I/O thread uses it, call only claims_to_be_node().
  const std::shared_ptr<TlsStream> tls_;
  Transport* transport_;
  resp::Parser parser_;
  std::unique_ptr<HeldInput> held_input_;  // while there is some, the loop does not read
  Session* session_ = nullptr;
  ReplySender sender_{server_, tls_ != nullptr};
  Greeting greeting_;  // of a plain connection
  bool reading_ = false;
  bool input_ended_ = false;  // the client sends nothing more, but may wait for replies
  // The connection is broken. Replies are dropped, but what the client has sent is still executed.
  bool gone_ = false;
  std::optional<uint64_t> commands_when_searcher_left_;
  bool closing_ = false;
  // The loop, not only serve_while_busy(), has executed commands of this client. While this is
  // false, nothing that a running script uses refers to the session, so it can be closed at once.
  bool served_by_loop_ = false;
  Standing standing_ = Standing::kNone;
  std::string_view refusal_;  // why it is not served as a client; empty: it is
  bool trusted_limits_ = false;
  bool command_waits_ = false;  // parser_.arguments() has to be executed again
  bool said_hello_ = false;     // it has greeted as another node or region
  bool queued_ = false;         // its input waits in the InputQueue
  size_t queued_bytes_ = 0;     // received since its input was last executed
  size_t room_bytes_ = 0;       // of the last input_room()
};

}  // namespace kvorum::server
