#include "tests/simulation/simulated_connection.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/forwarding/forwarding.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "tests/simulation/simulated_node.h"

namespace kvorum::simulation {

namespace {

constexpr size_t kReadBytes = 16 * 1024;
constexpr size_t kPeerReadBytes = 64 * 1024;

}  // namespace

SimulatedConnection::SimulatedConnection(World& world, SimulatedNode& machine,
                                         SimulatedNetwork::ConnectionId id, Endpoint from)
    : world_(world), machine_(machine), id_(id), from_(from) {
  session_ = &machine.node()->connect();
  session_->connection.address = base::concat(from_client() ? "client-" : "node-", from, ":", id);
  session_->connection.gathers_writes = true;
  session_->connection.host_tag = reinterpret_cast<uintptr_t>(this);
}

void SimulatedConnection::received(std::string_view bytes) {
  machine_.node()->refresh_clock();
  session_->activity.last_interaction_us = machine_.node()->clock().monotonic_us();
  input_ += bytes;
  read();
  if (!closed()) flush();
}

void SimulatedConnection::read() {
  // While a command waits, reading on could move its arguments in memory.
  while (!closed() && !command_waits_ && !input_.empty()) {
    const std::span<char> room = parser_.reserve(peer_limits_ ? kPeerReadBytes : kReadBytes);
    if (room.empty()) {
      close(/*tell_other_side=*/true);
      return;
    }
    const size_t size = std::min(room.size(), input_.size());
    std::memcpy(room.data(), input_.data(), size);
    input_.erase(0, size);
    parser_.commit(size);
    ++session_->connection.inputs;
    execute_buffered();
    if (!session_->open()) break;
  }
}

void SimulatedConnection::execute_buffered() {
  server::Node& node = *machine_.node();
  while (session_->open()) {
    if (!std::exchange(command_waits_, false)) {
      const resp::Parser::Result result = parser_.next();
      if (result == resp::Parser::Result::kNeedMore) break;
      if (result == resp::Parser::Result::kError) {
        if (from_client()) world_.fail("node ", machine_.id(), ": ", parser_.error());
        node.protocol_error(*session_, parser_.error());
        break;
      }
    }
    if (peer_limits_ && !base::equal_ignoring_case(parser_.arguments()[0], "replconf")) {
      node.protocol_error(*session_, "Protocol error: a node may send only REPLCONF");
      break;
    }
    if (node.execute(*session_, parser_.arguments()) == server::Execution::kComeAgain) {
      command_waits_ = true;
      break;
    }
    if (from_client()) {
      const bool knows_time = node.loaded() && cluster_of(node).replica().time().known();
      const bool leading = node.log().leading();
      const bool leaderless =
          node.loaded() && !leading &&
          (cluster_of(node).outage() || cluster_of(node).leader() == storage::NodeId{0});
      const bool full_and_alone =
          leading && node.log().disk().full() && cluster_of(node).only_voter();
      facts_.push_back({.leading = leading,
                        .knows_time = knows_time,
                        .cannot_log = leaderless || full_and_alone});
    }
    if (!peer_limits_ && session_->peer != storage::NodeId{0}) {
      peer_limits_ = true;
      resp::Limits limits;
      limits.max_bulk_bytes = limits.max_query_bytes = 1 << 20;
      limits.max_arguments = (1 << 20) / 16;
      parser_.set_limits(limits);
    }
  }
}

void SimulatedConnection::handle_ready() {
  session_->looked_at();
  if (session_->open() && (command_waits_ || parser_.buffered_bytes() > 0)) {
    execute_buffered();
  }
  if (!session_->waits()) read();
  if (!closed()) flush();
  if (!closed() && input_ended_) close_when_answered();
}

void SimulatedConnection::flush() {
  if (session_->state() == server::SessionState::kClosed) {
    close(/*tell_other_side=*/true);
    return;
  }
  while (!session_->output.sendable().empty()) {
    const std::string_view sendable = session_->output.sendable();
    world_.trace.add(sendable);
    if (from_client()) show_replies(sendable);
    world_.network.send(id_, Side::kAcceptor, std::string(sendable));
    session_->output.sent(sendable.size());
  }
  if (session_->closing() && session_->output.size() == 0) close(/*tell_other_side=*/true);
}

void SimulatedConnection::show_replies(std::string_view bytes) {
  leaving_.feed(bytes);
  resp::Reply reply;
  while (leaving_.next(reply) == resp::ReplyReader::Result::kReply) {
    if (reply.type == resp::Reply::Type::kPush) continue;
    if (facts_.empty()) {
      // A subscriber whose HELLO 3 was refused gets its messages as arrays.
      const bool listens =
          session_->protocol == resp::Protocol::kResp2 && session_->subscriptions.any();
      if (listens && reply.type == resp::Reply::Type::kArray) continue;
      world_.fail("node ", machine_.id(), " sends more replies than it has had commands: ", bytes);
      return;
    }
    world_.observer->reply_leaves(id_, reply, facts_.front());
    facts_.pop_front();
  }
}

// What a client has sent is executed although it has left.
void SimulatedConnection::other_side_closed() {
  if (!from_client()) return close(/*tell_other_side=*/false);
  input_ended_ = true;
  close_when_answered();
}

void SimulatedConnection::close_when_answered() {
  if (session_->awaits_key() && !session_->closing()) {
    if (!session_->awaits_key_here()) {
      return forwarding_of(*machine_.node()).forwarder().input_ended(*session_);
    }
  } else if (command_waits_ || session_->ready() || session_->waits() ||
             session_->forwarding.commands != 0) {
    return;
  }
  session_->close_when_sent();
  flush();
}

void SimulatedConnection::close(bool tell_other_side) {
  if (closed()) return;
  machine_.forget_ready(*session_);
  machine_.node()->disconnect(*std::exchange(session_, nullptr));
  if (tell_other_side) world_.network.close(id_, Side::kAcceptor);
}

}  // namespace kvorum::simulation
