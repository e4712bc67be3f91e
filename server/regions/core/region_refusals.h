// Why a command or an effect is not possible in this region, in words for clients. Belongs to the
// loop.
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

  // Why no command on keys is served; empty: they are.
  [[nodiscard]] std::string_view of_all_keys() const { return of_all_keys_; }
  // Why these cannot be written here; empty: they can. Bit n stands for database n, the system
  // database for users and functions.
  [[nodiscard]] std::string_view of_writing(uint32_t databases) const;

 private:
  std::string of_all_keys_;
  std::array<std::string, storage::kDatabaseCount + 1> of_database_;
  uint32_t refused_ = 0;
};

}  // namespace kvorum::server
