// Serves clients from inside a script that takes long. The loop does not turn meanwhile: sockets
// are polled directly, so no timer or finished job can reach the node, and of the messages of peers
// only requests.
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <memory>
#include <utility>
#include <vector>

#include "server/cluster/core/cluster_of.h"
#include "server/shell/connection.h"
#include "server/shell/server.h"

namespace kvorum::server {

void Server::serve_while_busy(const Session& running) {
  script_busy_ = true;
  listeners_.accept_now();
  std::vector<Connection*> connections;
  std::vector<pollfd> sockets;
  for (const auto& [id, session] : node_->sessions()) {
    auto* connection = reinterpret_cast<Connection*>(session->host_tag);
    const Standing standing = connection->standing();
    if (session.get() == &running) continue;
    if (standing != Standing::kClient && standing != Standing::kPeer) continue;
    connections.push_back(connection);
    sockets.push_back({session->file_descriptor, POLLIN | POLLRDHUP, 0});
  }
  ::poll(sockets.data(), sockets.size(), 0);
  for (size_t i = 0; i < connections.size(); ++i) {
    if (connections[i]->standing() == Standing::kPeer) {
      connections[i]->look_while_busy(sockets[i].revents);
    } else {
      connections[i]->serve_while_busy(sockets[i].revents);
    }
  }
  script_busy_ = false;
}

void Connection::look_while_busy(short events) {
  constexpr int kReadsAtOnce = 16;
  if (!session_->open()) return;
  if (held_input_ == nullptr) {
    stop_reading();
    session_->make_ready();
    held_input_ = std::make_unique<HeldInput>(
        parser_, server_.peer_limits(), [this](resp::Arguments message) {
          cluster_of(server_.node()).requests().look_while_busy(*session_, message);
        });
  }
  std::array<char, 64 * 1024> buffer;
  for (int i = 0; events != 0 && i < kReadsAtOnce; ++i) {
    if (held_input_->size() >= HeldInput::kMaxBytes) return;
    const ssize_t bytes =
        ::recv(session_->file_descriptor, buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (bytes <= 0) return;
    server_.count_input(static_cast<size_t>(bytes));
    held_input_->add({buffer.data(), static_cast<size_t>(bytes)});
  }
}

// A message that is executed here may run the next busy script, which holds more input.
void Connection::execute_held_input() {
  while (held_input_ != nullptr && session_->open()) {
    if (!command_waits_) held_input_->move_to(parser_);
    if (held_input_->size() == 0) held_input_.reset();
    server_.node().refresh_clock();
    execute_buffered();
  }
}

// The end of the input and all errors are left to the loop, which will meet them again. Only new
// clients are closed here: those that reconnect on -BUSY would use up maxclients, and keep SCRIPT
// KILL out.
void Connection::serve_while_busy(short events) {
  // Nothing is read behind a command that waits, such as WATCH, so recv() would not see the end.
  if (command_waits_ && !served_by_loop_ && !deferred_ && (events & POLLRDHUP)) {
    command_waits_ = false;
    server_.node().dispatch().refuse_while_busy(*session_);
    session_->close_when_sent();
  }
  if (events != 0 && session_->open() && !command_waits_ && parser_.error().empty()) {
    const std::span<char> room = parser_.reserve(4096);
    const ssize_t bytes = ::recv(session_->file_descriptor, room.data(), room.size(), MSG_DONTWAIT);
    if (bytes > 0) {
      server_.count_input(static_cast<size_t>(bytes));
      parser_.commit(static_cast<size_t>(bytes));
      ++session_->inputs;
      session_->last_interaction_us = server_.monotonic_us();
      session_->make_ready();
    } else if (!served_by_loop_ && !deferred_ && (bytes == 0 || errno == ECONNRESET)) {
      session_->close_when_sent();
    }
  }
  while (session_->open()) {
    if (!command_waits_ && parser_.next() != resp::Parser::Result::kCommand) break;
    if (is_http(parser_.arguments())) return close();
    command_waits_ = server_.node().dispatch().execute_while_busy(*session_, parser_.arguments()) ==
                     Execution::kComeAgain;
    if (command_waits_) break;
    update_limits();
  }
  flush();
}

// The session must outlive the script, but the client need not wait for that.
void Connection::close_after_script() {
  ::shutdown(session_->file_descriptor, SHUT_RDWR);
  session_->close_now();
}

}  // namespace kvorum::server
