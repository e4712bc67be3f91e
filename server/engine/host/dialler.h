// The connections that a node opens to other servers, as the host provides them. The node uses them
// through channel.h. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace kvorum::server {

// Each kind has a Dialler of its own, with its own slots and its own choice of TLS.
enum class LinkKind : uint8_t {
  kPeer,       // to a node of this cluster; the slot is its id
  kRegion,     // to a node of another region
  kMigration,  // to a source (REPLICAOF), or a target of MIGRATE
  kShard,      // to a node of another shard
};
inline constexpr size_t kLinkKinds = 4;

// Receives the events of one connection; see Dialler::Events.
class ChannelListener {
 public:
  virtual void connected() = 0;
  virtual void received(std::string_view bytes) = 0;
  virtual void sent() {}
  virtual void closed(std::string_view reason) = 0;

 protected:
  ~ChannelListener() = default;
};

// A host without a network uses this class as it is: nothing ever connects.
class Dialler {
 public:
  // Names a connection; chosen by the caller, not 0.
  using Slot = uint16_t;

  // Called in a turn of the loop, never from inside the functions below.
  class Events {
   public:
    virtual void connected(Slot slot) = 0;
    virtual void received(Slot slot, std::string_view bytes) = 0;
    virtual void sent(Slot slot) = 0;  // the socket has taken some of the unsent bytes
    // The connection has ended, or could not be opened. The slot is free.
    virtual void closed(Slot slot, std::string_view reason) = 0;

   protected:
    ~Events() = default;
  };

  virtual ~Dialler() = default;
  // Where the host reports. Call Node::refresh_clock() first: what arrives must not be judged by a
  // time before its arrival.
  Events& channels() { return channels_; }
  // Begins to connect to "host:port"; connected() or closed() follows. REQUIRES: the slot is free.
  virtual void dial(Slot /*slot*/, const std::string& /*address*/) {}
  // The bytes leave at the end of the turn. REQUIRES: the slot is connected.
  // NOLINTNEXTLINE(performance-unnecessary-value-param): those that override it keep the bytes
  virtual void send(Slot /*slot*/, std::string /*bytes*/) {}
  // Sends `head`, then `body` (not null), which is not copied while it waits for the socket.
  virtual void send_shared(Slot slot, std::string head,
                           const std::shared_ptr<const std::string>& body) {
    send(slot, std::move(head) + *body);
  }
  virtual size_t unsent_bytes(Slot /*slot*/) { return 0; }
  // Writes to the sockets now, as the turn may take long. Errors are reported at its end.
  virtual void flush_now() {}
  // Stops or resumes reading from the socket. REQUIRES: the slot is connected.
  virtual void pause_input(Slot /*slot*/, bool /*pause*/) {}
  // Frees the slot. No event of its connection follows.
  virtual void hang_up(Slot /*slot*/) {}

 private:
  friend class Channel;
  struct Channels final : Events {
    void connected(Slot slot) override { listeners.at(slot)->connected(); }
    void received(Slot slot, std::string_view bytes) override {
      listeners.at(slot)->received(bytes);
    }
    void sent(Slot slot) override { listeners.at(slot)->sent(); }
    void closed(Slot slot, std::string_view reason) override {
      if (const auto entry = listeners.extract(slot)) entry.mapped()->closed(reason);
    }

    std::map<Slot, ChannelListener*> listeners;  // of exactly the slots that are in use
  };

  Channels channels_;
};

}  // namespace kvorum::server
