// A connection's stream of bytes. Everything that the server reads from or writes to a client or
// another node goes through this interface, so its users do not know what carries the bytes.
// Nothing here blocks. A transport belongs to the thread of one loop.
#pragma once

#include <sys/socket.h>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "resp/commands_ahead.h"
#include "server/shell/net/address.h"

namespace kvorum::server {

// How much one read from a client asks for. All of it is executed before the next connection's
// turn, so this also decides how fairly clients share the server.
inline constexpr size_t kClientReadBytes = size_t{16} * 1024;

// The result of one read or write.
struct Transfer {
  enum class Outcome : uint8_t {
    kDone,    // `bytes` were transferred, at least one
    kNotNow,  // there is no input, or no room for output
    kEnded,   // the other side sends nothing more
    kNoRoom,  // TransportEvents::input_room() was empty
    kReset,   // the other side has reset the connection
    kFailed,  // any other error
  };

  Outcome outcome = Outcome::kDone;
  uint32_t bytes = 0;
  const char* reason = "";  // for kReset and kFailed; a static text

  bool done() const { return outcome == Outcome::kDone; }
};

// What can be seen of a connection without reading from it.
struct Readiness {
  bool readable = false;     // read_now() would return input, its end or an error
  bool input_ended = false;  // the other side sends nothing after what has arrived
  bool broken = false;       // there was an error, or both directions are closed
};

// Called in a turn of the loop, never from inside a call to the transport. All of these functions
// may call the transport.
class TransportEvents {
 public:
  // Where the next input goes. If that is empty, received() reports kNoRoom and nothing is read.
  virtual std::span<char> input_room() = 0;
  // Never kNotNow.
  virtual void received(Transfer transfer) = 0;
  // Transport::connect() has completed.
  virtual void connected(const absl::Status& /*status*/) {}
  // Transport::write_later() has completed.
  virtual void write_finished(bool /*succeeded*/) {}
  // Transport::wait_for_room() has completed.
  virtual void has_room() {}
  // From HangUps (threads/hang_ups.h), not from the transport. Input may still follow.
  virtual void hung_up() {}
  // The last event, and the only one after Transport::close(). The transport does not exist any
  // more.
  virtual void closed() = 0;

 protected:
  ~TransportEvents() = default;
};

class Transport {
 public:
  // The most pieces that one write_now() takes.
  static constexpr size_t kMaxPieces = 256;

  Transport(const Transport&) = delete;
  Transport& operator=(const Transport&) = delete;

  // --- Life. Either accept() or connect() comes first, and close() last, after an error too.

  // Takes over a socket that a listener has accepted; closes it if that fails.
  virtual absl::Status accept(int socket) = 0;
  // Unless this fails at once, connected() follows. `source` is the local IP address; if it
  // cannot be bound the system chooses one, as for Redis's replicas.
  virtual absl::Status connect(const sockaddr_storage& address, const std::string& source) = 0;
  // Ends the connection for the other side now, even if the loop does not turn.
  virtual void shut_down() = 0;
  // Drops what is not written yet. The transport deletes itself in a later turn of the loop.
  virtual void close() = 0;
  // In place of close(), to go on with another transport: returns a descriptor for its accept(). No
  // event follows. -1: not now, as bytes are under way or no file can be opened; nothing has
  // changed. REQUIRES: opened by accept(); not called from inside an event.
  virtual int release() = 0;
  // False: release() never succeeds.
  virtual bool releasable() const { return true; }

  // --- Reading.

  // The loop calls input_room() and received() whenever there is input, until stop_reading().
  virtual absl::Status start_reading() = 0;
  virtual void stop_reading() = 0;
  // Reads without a turn of the loop. The loop will see the end of the input again.
  virtual Transfer read_now(std::span<char> room) = 0;
  // Inside TransportEvents::received(): the commands that an I/O thread has parsed; null: none.
  virtual const resp::FoundCommands* found_commands() const { return nullptr; }
  // Closing a socket with unread input resets the connection, which may cost the other side what it
  // has not read yet. Call this just before.
  virtual void discard_input();
  Readiness poll_now() const;
  // Polls many transports with one system call.
  static std::vector<Readiness> poll_now(std::span<const Transport* const> transports);

  // --- Writing. When write_now() has not taken everything, there are two ways to go on. Either
  // way the next write begins with all that was not taken: TLS may have encrypted some of it.

  // Writes as many of the first bytes as there is room for; TLS takes about 1 MiB at most.
  // REQUIRES: there are some.
  virtual Transfer write_now(std::string_view bytes) = 0;
  virtual Transfer write_now(std::span<const std::string_view> pieces) = 0;
  // Copies the bytes and writes them in turns of the loop; write_now() takes nothing meanwhile.
  // Unless this returns false, write_finished() follows. REQUIRES: no other write_later() is under
  // way.
  virtual bool write_later(std::string_view bytes) = 0;
  // has_room() follows once. The caller keeps its bytes and may go on with write_now() at any time,
  // without a turn of the loop. REQUIRES: opened by connect(), or !all_sent().
  virtual void wait_for_room() = 0;
  // The next write has to begin with at least so many bytes, which are encrypted already.
  virtual size_t owed_bytes() const { return 0; }
  // Of its own copies of input and output.
  virtual size_t held_bytes() const = 0;
  // True if close() would lose none of the bytes that write_now() has accepted.
  virtual bool all_sent() const { return true; }
  // Bytes that were written, and would be lost if the connection were reset now.
  virtual size_t unconfirmed_bytes() const = 0;

  // --- The socket below.

  virtual SocketAddresses addresses() const = 0;
  // For CLIENT LIST and poll(). Only the transport reads or writes it.
  virtual int descriptor() const = 0;
  // Interprets the events that poll() has reported for descriptor().
  virtual Readiness readiness(int events) const = 0;
  // See dead_peer.h.
  virtual void probe_when_idle(int seconds) = 0;
  virtual void end_when_machine_is_silent() = 0;

 protected:
  Transport() = default;
  virtual ~Transport() = default;
};

}  // namespace kvorum::server
