// Postpones a command that would first have to remove a "pile", a large number of expired items:
// HLEN of a hash with a million expired fields, RANDOMKEY when nearly all keys have expired, a
// search when many of its keys have. The pile is removed in slices while other clients are served.
// Belongs to the loop.
#pragma once

#include "resp/parser.h"
#include "server/engine/command/command.h"
#include "server/engine/keys/expiry.h"
#include "server/engine/keys/task_context.h"

namespace kvorum::search {
class Indexes;
}

namespace kvorum::server {

class ExpiryPiles {
 public:
  ExpiryPiles(TaskContext& task, Expiry& expiry, search::Indexes& indexes)
      : task_(task), expiry_(expiry), indexes_(indexes) {}

  // Only a command with one of these flags can meet a pile.
  static constexpr uint64_t kMayMeetPile = command_flag::kWholeHash | command_flag::kRandomKey |
                                           command_flag::kScript | command_flag::kExec |
                                           command_flag::kGivesRequestId | command_flag::kUsesIndex;

  // True: the command has to be tried again later. May make a record that removes a slice.
  // REQUIRES: no command is running. For ONCE, pass the command that it wraps.
  [[nodiscard]] bool delay(const Session& session, const Command& command,
                           resp::Arguments arguments);
  void tick() { slices_left_ = kSlicesPerTick; }

 private:
  static constexpr int kSlicesPerTick = 8;  // for all commands that wait

  template <class Arguments>
  bool meets_pile_in(int database, const Command& command, const Arguments& arguments);
  bool mostly_expired(int database);
  bool many_are_due(std::string_view index) const;
  bool take_slice();

  TaskContext& task_;
  Expiry& expiry_;
  search::Indexes& indexes_;
  int slices_left_ = kSlicesPerTick;
};

}  // namespace kvorum::server
