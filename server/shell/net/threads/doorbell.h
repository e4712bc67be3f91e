// Wakes a loop from another thread. An eventfd instead of a uv_async_t: with that, the loop spins
// until the waking thread has left its call, which takes long if the loop has taken its core.
#pragma once

#include <uv.h>

#include <functional>

#include "absl/status/status.h"

namespace kvorum::server {

class Doorbell {
 public:
  Doorbell() = default;
  // REQUIRES: after a successful open(), close() was called and the loop has run since.
  ~Doorbell();
  Doorbell(const Doorbell&) = delete;
  Doorbell& operator=(const Doorbell&) = delete;

  // `rang` is called on the loop.
  absl::Status open(uv_loop_t* loop, std::function<void()> rang);
  // Any thread.
  void ring() const;
  // On the loop.
  void close();

 private:
  int descriptor_ = -1;
  uv_poll_t readable_;
  std::function<void()> rang_;
};

}  // namespace kvorum::server
