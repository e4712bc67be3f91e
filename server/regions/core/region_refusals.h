// The error replies for commands and effects that this region must refuse. Belongs to the loop.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "storage/regions/region_state.h"

namespace kvorum::server {

class RegionRefusals {
 public:
  RegionRefusals() = default;
  // `restored`: this cluster is not the one that the table names.
  RegionRefusals(const storage::RegionTable& table, bool restored);

  // The error for every command on keys; empty: keys are served.
  [[nodiscard]] std::string_view of_all_keys() const { return of_all_keys_; }
  // The error for a write to `databases`; empty: it is allowed. Each has its table_bit(); that of
  // the system database stands for users and functions.
  [[nodiscard]] std::string_view of_writing(uint32_t databases) const;

 private:
  std::string of_all_keys_;
  std::array<std::string, storage::kLowDatabases + 1> of_database_;
  uint32_t refused_ = 0;
};

}  // namespace kvorum::server
