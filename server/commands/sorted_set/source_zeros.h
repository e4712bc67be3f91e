// Redis adds a command's members one by one, and turns a score of -0 into 0 while the sorted set
// has its small encoding. This class does likewise for commands replayed from a source (the Redis
// that REPLICAOF names). Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/commands/collections.h"
#include "server/engine/dispatch/replayed_command.h"

namespace kvorum::server {

class SourceZeros {
 public:
  // `entry`: the sorted set, or null. `announced`: how many members Redis knows to be coming; since
  // 7.2 it chooses the encoding by that.
  SourceZeros(CommandContext& context, const storage::Entry* entry, uint64_t announced)
      : context_(context),
        small_(replays_source(context.node) && (entry == nullptr || !entry->raw()) &&
               (!limits_.exceeded(context, kType, announced) ||
                replays_source_before(context.node, 70'200))),
        size_(small_ ? elements_of(context, entry, kType).size() : 0) {}

  // Returns the score to store. `added`: the member is new.
  [[nodiscard]] double stored(std::string_view name, double score, bool added) {
    if (small_ && added) {
      limits_.add({.name = name}, kType);
      small_ = !limits_.exceeded(context_, kType, ++size_);
    }
    return small_ && score == 0 ? 0 : score;
  }

 private:
  static constexpr storage::ValueType kType = storage::ValueType::kSortedSet;

  CommandContext& context_;
  EncodingLimits limits_;
  bool small_;
  uint64_t size_;
};

}  // namespace kvorum::server
