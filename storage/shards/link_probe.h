// How kvorum-ctl learns whether one cluster can link to another, without changing either. SHARD
// CREATE reads its list only after it has checked its own cluster and linked to the listed ones. So
// a list without the asked cluster gets this error if, and only if, the links work. Released
// servers answer the same words, so they must not change.
#pragma once

#include <string_view>

namespace kvorum::storage {

inline constexpr std::string_view kListLacksThisCluster = "the list must include this cluster";

}  // namespace kvorum::storage
