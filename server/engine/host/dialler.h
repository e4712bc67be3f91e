// Connections that a node opens to servers outside its cluster. They are apart from those to its
// peers: ids of nodes repeat between regions, and TLS is chosen separately. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace kvorum::server {

// The functions behave as Host's for peers. A host without a network keeps these, which do nothing.
class Dialler {
 public:
  // Names a connection; chosen by the caller, not 0.
  using Slot = uint16_t;

  // Called in a turn of the loop, never from inside the functions below.
  class Events {
   public:
    virtual void connected(Slot slot) = 0;
    virtual void received(Slot slot, std::string_view bytes) = 0;
    virtual void sent(Slot slot) = 0;
    virtual void closed(Slot slot, std::string_view reason) = 0;

   protected:
    ~Events() = default;
  };

  virtual ~Dialler() = default;
  virtual void dial(Slot /*slot*/, const std::string& /*address*/) {}
  // NOLINTNEXTLINE(performance-unnecessary-value-param): those that override it keep the bytes
  virtual void send(Slot /*slot*/, std::string /*bytes*/) {}
  virtual size_t unsent_bytes(Slot /*slot*/) { return 0; }
  // Leaves what arrives in the socket, or reads again. REQUIRES: it is connected.
  virtual void pause_input(Slot /*slot*/, bool /*pause*/) {}
  virtual void hang_up(Slot /*slot*/) {}
};

}  // namespace kvorum::server
