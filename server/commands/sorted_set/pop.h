// Takes the members with the lowest or the highest scores out of a sorted set. For ZPOPMIN, ZPOPMAX
// and ZMPOP, and for their blocking forms, which ask again when a key has changed. Belongs to the
// loop.
#pragma once

#include <cstddef>
#include <cstdint>

#include "server/commands/sorted_set/member_reply.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

struct PopRequest {
  resp::Arguments keys = {};
  bool highest = false;
  uint64_t count = 1;                   // as many as there are, if there are fewer
  MemberForm form = MemberForm::kFlat;  // kPairs for ZMPOP and BZMPOP
  bool with_key = false;                // for all but ZPOPMIN and ZPOPMAX
};

// numkeys key [key ...] MIN | MAX [COUNT count], from the argument `first` on: ZMPOP has it at 1,
// BZMPOP at 2. False if it has replied with an error.
[[nodiscard]] bool read_pop_request(CommandContext& context, size_t first, PopRequest& request);

// Takes from the first key that holds anything, and answers. False if no key does: then nothing is
// answered. An error is an answer.
[[nodiscard]] bool pop_members(CommandContext& context, const PopRequest& request);

}  // namespace kvorum::server
