// The second half of the reply of FT.PROFILE. Belongs to the loop.
#pragma once

#include <cstdint>

#include "resp/reply_writer.h"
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

}  // namespace kvorum::server
