// Sums up the log objects of past hours as a few runs, so that nobody has to list them all. A run
// is only a name, and gives the same chains and spans as its objects. Pure, any thread.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "storage/archive/catalog.h"

namespace kvorum::storage {

// The runs that the listed hours should have. None if readers have to list everything anyway.
[[nodiscard]] std::map<uint64_t, std::vector<ArchiveObject>> plan_runs(const ArchiveFolder& folder);

// True if these are exactly what one plan has for an hour. So uploads and removals of runs may be
// interrupted, or arrive in any order.
[[nodiscard]] bool are_whole_runs(const std::vector<ArchiveObject>& runs);

// The objects that `run` stands for, up to the first one that `of_hour` lacks.
[[nodiscard]] std::vector<ArchiveObject> objects_of_run(const ArchiveObject& run,
                                                        std::vector<ArchiveObject> of_hour);

}  // namespace kvorum::storage
