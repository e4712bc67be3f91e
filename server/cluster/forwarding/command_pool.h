// A free list of ForwardedCommand objects and their argument buffers, shared by a node's clients. A
// command lives for one round trip, and hundreds are created and freed at once: more than the
// allocator caches. Belongs to the loop.
#pragma once

#include <cstddef>
#include <memory>
#include <new>
#include <string>
#include <utility>
#include <vector>

#include "server/cluster/forwarding/forwarded_command.h"

namespace kvorum::server {

class CommandPool {
 public:
  // These limits keep the free list below 1 MiB.
  static constexpr size_t kMaxSpare = 2048;
  static constexpr size_t kMaxSpareWordBytes = 256;

  // A command with all fields at their defaults.
  std::unique_ptr<ForwardedCommand> take() {
    if (spare_.empty()) return std::make_unique<ForwardedCommand>();
    std::unique_ptr<ForwardedCommand> command = std::move(spare_.back());
    spare_.pop_back();
    return command;
  }

  void give_back(std::unique_ptr<ForwardedCommand> command) {
    if (spare_.size() == kMaxSpare || command->words.capacity() > kMaxSpareWordBytes) return;
    std::string words = std::move(command->words);
    words.clear();
    std::destroy_at(command.get());
    new (command.get()) ForwardedCommand;
    command->words = std::move(words);
    spare_.push_back(std::move(command));
  }

 private:
  std::vector<std::unique_ptr<ForwardedCommand>> spare_;
};

}  // namespace kvorum::server
