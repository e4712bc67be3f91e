// The fuzz targets by name, in builds without libFuzzer. CMakeLists.txt writes the definition.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace kvorum::fuzz {

using Target = int (*)(const uint8_t* data, size_t size);

// The entry point of <name>_fuzz.cc; nullptr if there is no such file.
Target find_target(std::string_view name);

}  // namespace kvorum::fuzz
