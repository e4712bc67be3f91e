#include "server/cluster/forwarding/forwarding.h"

#include <variant>

#include "base/check.h"

namespace kvorum::server {

void Forwarding::wait_elsewhere(Session& session, Blocked wait, bool silent) {
  if (session.proxy.client != nullptr) return session.proxy.client->give_back_wait();
  if (session.proxy.part != nullptr) return;  // the asking shard turns to the next leader
  CHECK_EQ(session.forwarding.commands, 0u) << "a command has waited here beside forwarded ones";
  forwarder_.take_wait(session, std::move(wait), silent);
}

void Forwarding::end_turn() {
  do {
    receive_own_messages();
    forwarder_.end_turn();
    receive_own_messages();
    remote_sessions_.end_turn();
  } while (links_.any_own());
}

void Forwarding::receive_own_messages() {
  if (!links_.any_own()) return;
  const storage::NodeId self = cluster_.identity().node;
  while (std::optional<peer::Message> message = links_.take_own()) {
    dispatch({self, 0}, *message);
  }
}

void Forwarding::dispatch(CommandOrigin origin, peer::Message& message) {
  const storage::NodeId sender = origin.follower;
  if (auto* commands = std::get_if<peer::Commands>(&message)) {
    remote_sessions_.receive(origin, std::move(*commands));
  } else if (auto* replies = std::get_if<peer::Replies>(&message)) {
    forwarder_.receive(sender, std::move(*replies));
  } else if (const auto* gone = std::get_if<peer::Gone>(&message)) {
    remote_sessions_.receive(sender, *gone);
  } else if (const auto* recall = std::get_if<peer::Recall>(&message)) {
    remote_sessions_.receive(sender, *recall);
  } else if (const auto* received = std::get_if<peer::Received>(&message)) {
    remote_sessions_.receive(sender, *received);
  } else {
    forwarder_.receive(sender, std::get<peer::Relay>(message));
  }
}

}  // namespace kvorum::server
