// Holds back a command that would have to remove a pile of expired things before it can answer:
// HLEN of a hash with a million due fields, RANDOMKEY where nearly all keys have expired. The pile
// goes in slices meanwhile, and other clients are served. Belongs to the loop.
#pragma once

#include "resp/parser.h"
#include "server/engine/session/command.h"

namespace kvorum::server {

class ExpiryPiles {
 public:
  explicit ExpiryPiles(Node& node) : node_(node) {}

  // True: the command has to be tried again later. May make a record that removes a slice.
  // REQUIRES: no command runs.
  [[nodiscard]] bool delay(const Session& session, const Command& command,
                           resp::Arguments arguments) {
    return (command.flags & kMayMeetPile) && meets_pile(session, command, arguments);
  }
  void tick() { slices_left_ = kSlicesPerTick; }

 private:
  static constexpr uint64_t kMayMeetPile = command_flag::kWholeHash | command_flag::kRandomKey |
                                           command_flag::kScript | command_flag::kExec |
                                           command_flag::kGivesRequestId;
  static constexpr int kSlicesPerTick = 8;  // for all commands that wait

  bool meets_pile(const Session& session, const Command& command, resp::Arguments arguments);
  template <class Arguments>
  bool meets_pile_in(int database, const Command& command, const Arguments& arguments);
  bool mostly_expired(int database);
  bool take_slice();

  Node& node_;
  int slices_left_ = kSlicesPerTick;
};

}  // namespace kvorum::server
