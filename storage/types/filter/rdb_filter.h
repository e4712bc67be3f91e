// Bloom filters in Redis's format, as version 4 of the module type MBbloom--:
//
//   filter = items, number of layers, options, expansion, layers
//   layer  = capacity, error rate, hashes, bits for each item, bits, 0, bitmap, items
//
// The functions are those of TypeMethods.
#pragma once

#include "storage/values/type_methods.h"

namespace kvorum::storage {

[[nodiscard]] bool is_rdb_filter(RdbTag tag);
[[nodiscard]] bool take_rdb_filter(RdbInput& input, RdbTag tag, uint64_t max_bytes,
                                   RdbValue& value);
base::Steps write_rdb_filter(ByteRange rows, RdbTarget target, std::string& out);

}  // namespace kvorum::storage
