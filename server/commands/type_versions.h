// Refuses to create a type of value until every node and region can read it from the log. Belongs
// to the loop.
#pragma once

#include "base/text.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "storage/values/type_table.h"

namespace kvorum::server {

// Call it before a key of the type is made. False after an error reply.
[[nodiscard]] inline bool check_type_is_usable(CommandContext& context, storage::ValueType type) {
  const storage::TypeRow& row = type_row(type);
  if (row.first_version == 0) return true;
  const RegionStatus& regions = context.node.region_status();
  const bool is_raised = context.node.cluster_status().version >= row.first_version;
  if (is_raised && (regions.members <= 1 || regions.common_version >= row.first_version))
    return true;
  return fail_with(context,
                   base::concat("ERR ", row.plural, " need format version ", row.first_version,
                                is_raised ? " in every region" : "", ": see MEMBER UPGRADE"));
}

}  // namespace kvorum::server
