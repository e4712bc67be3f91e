// A link whose other end a test plays: it keeps what the node sends.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "server/links/leader_connections.h"

namespace kvorum::simulation {

class RecordedChannel final : public server::LinkChannel {
 public:
  void send(std::string message) override {
    if (!closed) sent.push_back(std::move(message));
  }
  [[nodiscard]] size_t queued_bytes() const override { return 0; }
  void close(int64_t /*pause_us*/) override { closed = true; }
  [[nodiscard]] bool dialled() const override { return false; }
  [[nodiscard]] const std::string& address() const override { return address_; }

  std::vector<std::string> sent;
  bool closed = false;

 private:
  const std::string address_ = "test:7000";
};

}  // namespace kvorum::simulation
