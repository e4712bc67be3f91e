// Messages ("letters") between the loop and the I/O threads. Each side batches those of one turn in
// a Mail, so that posting them takes one lock and at most one system call.
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include "resp/commands_ahead.h"
#include "server/shell/net/threads/doorbell.h"

namespace kvorum::server {

class ServedSocket;
class ThreadTransport;

// From the loop to a thread, about one connection. Most are calls of Transport.
struct Order {
  enum class Kind : uint8_t {
    kAccept,        // `number` is the socket
    kWrite,         // the next `number` bytes of the mail
    kReadMore,      // the loop has used `number` bytes of the input, or has seen kPaused
    kTellIfSent,    // asks for Report::Kind::kSent
    kProbeIfIdle,   // after `number` seconds
    kEndIfSilent,   // see dead_peer.h
    kDiscardInput,  // what is in the socket
    kShutDown,      // both directions
    kClose,         // the connection's last order
    kStopThread,    // not for a connection
  };

  ServedSocket* socket;
  Kind kind;
  uint32_t number = 0;
};

// From a thread to the loop, about one connection.
struct Report {
  enum class Kind : uint8_t {
    kInput,        // the next `bytes` and `marks` of the mail
    kPaused,       // too much input of all connections waits; asks for Order::Kind::kReadMore
    kInputEnded,   // ServedSocket::input_end() says how
    kSent,         // all that was to be written is in the socket
    kWriteFailed,  // nothing more is written
    kClosed,       // the last report: the thread will not touch the connection again
  };

  ThreadTransport* transport;
  Kind kind;
  uint32_t bytes = 0, marks = 0;
  uint32_t first_command = 0;  // resp::FoundCommands::offset
};

template <class Letter>
struct Mail {
  bool empty() const { return letters.empty(); }
  // True if the batch is worth posting early, so that the other side can start on it.
  bool is_full() const { return letters.size() >= 64 || bytes.size() >= size_t{256} * 1024; }
  void clear() {
    constexpr size_t kKeptBytes = size_t{2} << 20;
    letters.clear();
    bytes.clear();
    marks.clear();
    if (bytes.capacity() <= kKeptBytes) return;
    bytes.shrink_to_fit();
    marks.shrink_to_fit();
  }

  std::vector<Letter> letters;
  std::string bytes;  // of the letters, in their order
  std::vector<resp::Mark> marks;
};

// Any threads post, one loop takes.
template <class Letter>
class Mailbox {
 public:
  // The bell rings when mail arrives in an empty box.
  Doorbell& bell() { return bell_; }

  // Leaves `mail` empty. Returns how many bytes wait in the box; 0 if there was nothing to post.
  size_t post(Mail<Letter>& mail) {
    if (mail.empty()) return 0;
    bool first = false;
    size_t waiting = 0;
    {
      const std::lock_guard lock(mutex_);
      first = mail_.empty();
      if (first) {
        std::swap(mail_, mail);
      } else {
        mail_.letters.insert(mail_.letters.end(), mail.letters.begin(), mail.letters.end());
        mail_.bytes.append(mail.bytes);
        mail_.marks.insert(mail_.marks.end(), mail.marks.begin(), mail.marks.end());
      }
      waiting = mail_.bytes.size();
    }
    mail.clear();
    if (first) bell_.ring();
    return waiting;
  }
  // Replaces `mail` by all that has been posted.
  void take(Mail<Letter>& mail) {
    mail.clear();
    const std::lock_guard lock(mutex_);
    std::swap(mail_, mail);
  }

 private:
  Doorbell bell_;
  std::mutex mutex_;
  Mail<Letter> mail_;  // guarded by mutex_
};

}  // namespace kvorum::server
