// A Bloom filter as a header and one flat bitmap.
#pragma once

#include <string>
#include <string_view>

namespace kvorum::storage {

// All rows of the filter, as in a snapshot, after the change if there is one.
std::string model_filter_rows(std::string_view rows, std::string_view change = {});

}  // namespace kvorum::storage
