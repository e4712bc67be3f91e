// The second half of the reply of FT.PROFILE. Belongs to the loop.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "resp/reply_writer.h"
#include "server/engine/command/command.h"
#include "storage/search/profile.h"

namespace kvorum::server {

// The command's own work. The time for which it has waited is not in it.
struct ProfileTotals {
  int64_t patterns_us = 0;  // before the search began
  int64_t search_us = 0;    // with the matchers
  uint64_t rows = 0;
};

void reply_profile(resp::ReplyWriter& reply, const search::Profile& profile,
                   const ProfileTotals& totals);

// One element of its list "Shards".
void reply_profile_of_shard(resp::ReplyWriter& reply, const search::Profile& profile,
                            const ProfileTotals& totals);
// As reply_profile(), with the encoded elements of several shards. The totals are of the merging.
void reply_merged_profile(CommandContext& context, std::span<const std::string_view> shards,
                          const ProfileTotals& totals);

}  // namespace kvorum::server
