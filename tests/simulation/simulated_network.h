// Connections between machines, and between clients and machines, as TCP gives them: bytes in order
// or no connection; late, held back by a partition, or reset. Between nodes it may also lose,
// repeat and overtake whole messages within a connection, which no TCP does: the protocol has to
// bear it, except for the words that rely on the stream (those cost the connection).
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/simulation/event_queue.h"
#include "tests/simulation/faults.h"
#include "tests/simulation/parameters.h"
#include "tests/simulation/trace.h"
#include "tests/support/random.h"

namespace kvorum::simulation {

using Endpoint = uint32_t;  // nodes are 1 … N, clients begin at kFirstClient
inline constexpr Endpoint kFirstClient = 2000;

enum class Side : uint8_t { kDialler = 0, kAcceptor = 1 };

// What one end of a connection is told; each call is an event of its own.
struct ConnectionEnd {
  std::function<void()> connected;  // the dialler only
  std::function<void(std::string bytes)> received;
  std::function<void()> taken;                          // some unsent bytes are on their way
  std::function<void(std::string_view reason)> closed;  // the last one
};

class SimulatedNetwork {
 public:
  using ConnectionId = uint64_t;
  // The acceptor's end, or nothing: refused.
  using Listener = std::function<std::optional<ConnectionEnd>(ConnectionId, Endpoint from)>;

  SimulatedNetwork(EventQueue& queue, const Parameters& parameters, FaultCounters& faults,
                   Trace& trace);

  void listen(Endpoint endpoint, Listener listener) { listeners_[endpoint] = std::move(listener); }

  // Is shown all bytes that are sent.
  using Watcher = std::function<void(Endpoint from, Endpoint to, std::string_view bytes)>;
  void watch(Watcher watcher) { watcher_ = std::move(watcher); }

  // How much longer than usual the way from one endpoint to another takes.
  using Distance = std::function<int64_t(Endpoint from, Endpoint to)>;
  void set_distance(Distance distance_us) { distance_us_ = std::move(distance_us); }

  ConnectionId dial(Endpoint from, Endpoint to, ConnectionEnd end);
  void send(ConnectionId id, Side side, std::string bytes);
  size_t unsent_bytes(ConnectionId id, Side side) const;
  // This side is told nothing more; the other one gets what was sent before, and then the end.
  void close(ConnectionId id, Side side);

  // The process ended: its kernel closes its connections.
  void process_died(Endpoint endpoint);
  // The machine is off: peers are told nothing until it is on again and answers with resets.
  void power_off(Endpoint endpoint);
  void power_on(Endpoint endpoint);

  // --- Faults.
  void block(Endpoint from, Endpoint to);
  void heal_partitions() {
    partition_anew([] {});
  }
  // `block` says which ways are blocked from now on; bytes that were held back and may pass now
  // arrive.
  void partition_anew(const std::function<void()>& block);
  bool partitioned() const { return !blocked_.empty(); }
  // Everything from and to it takes this much longer; 0: as usual.
  void slow_down(Endpoint endpoint, int64_t extra_us);
  // One connection between nodes is reset, if there is one.
  bool break_one(Random& random);
  // The connections between these two are reset, whoever has dialled. Both notice, even if blocked.
  void break_between(Endpoint one, Endpoint other);
  void set_message_faults(bool enabled) { message_faults_ = enabled; }
  // Bytes that this endpoint was asked to send since the beginning.
  uint64_t bytes_of(Endpoint from) const {
    const auto row = bytes_.find(from);
    return row == bytes_.end() ? 0 : row->second;
  }

 private:
  struct Chunk {
    std::string bytes;
    bool end = false;  // of the stream
  };
  struct Stream {
    std::deque<std::string> unsent;
    size_t front_taken = 0;  // bytes of the first of unsent that are on their way
    size_t unsent_bytes = 0, in_flight = 0;
    int64_t last_arrival_us = 0;
    std::deque<Chunk> held;  // by a partition, or until the connection opens
    std::string partial;     // of a message
  };
  struct Connection {
    ConnectionId id = 0;
    Endpoint ends[2];
    ConnectionEnd handlers[2];
    bool attached[2] = {true, false};
    bool resetting[2] = {false, false};
    bool established = false;
    Stream streams[2];
  };

  Connection* find(ConnectionId id);
  bool blocked(Endpoint from, Endpoint to) const;
  int64_t latency_us(Endpoint from, Endpoint to);
  void syn(ConnectionId id);
  void pump(Connection& connection, Side side);
  void dispatch(Connection& connection, Side side, std::string bytes);
  void dispatch_message(Connection& connection, Side side, std::string message,
                        std::string_view word);
  // In order with the others, or `extra_us` late and overtaken.
  void schedule(Connection& connection, Side side, Chunk chunk, int64_t extra_us = -1);
  void arrive(ConnectionId id, Side side, Chunk chunk);
  void release_held(ConnectionId id, Side side);
  void deliver(Connection& connection, Side side, Chunk chunk);
  // Tells this side after a while that the connection is lost; nothing on its way arrives any more.
  void reset(Connection& connection, Side side, std::string_view reason);
  void detach(Connection& connection, Side side);

  EventQueue& queue_;
  const Parameters& parameters_;
  FaultCounters& faults_;
  Trace& trace_;
  Random random_;
  std::map<Endpoint, Listener> listeners_;
  std::map<ConnectionId, std::unique_ptr<Connection>> connections_;
  std::map<std::pair<Endpoint, Endpoint>, bool> blocked_;
  std::map<Endpoint, int64_t> slow_;
  std::map<Endpoint, bool> off_;
  std::map<Endpoint, uint64_t> bytes_;
  Watcher watcher_;
  Distance distance_us_;
  ConnectionId next_ = 1;
  bool message_faults_ = true;
};

// The size of the RESP array of bulk strings at the front of `bytes`, and its second element; 0 if
// it is incomplete.
size_t whole_message(std::string_view bytes, std::string_view& word);

}  // namespace kvorum::simulation
