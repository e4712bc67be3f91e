// A row of the option table: an option and its field. options.cc has the rows, option_table.cc
// reads and writes the fields; nobody else needs this.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <variant>
#include <vector>

#include "server/engine/options/options.h"

namespace kvorum::server {

namespace option_limits {
inline constexpr int64_t kNoLimit = std::numeric_limits<int64_t>::max();
inline constexpr int64_t kKiB = 1024, kMiB = 1024 * kKiB, kGiB = 1024 * kMiB;
}  // namespace option_limits

struct OptionRow {
  Option option;
  std::variant<bool Options::*, int64_t Options::*, uint64_t Options::*, double Options::*,
               std::string Options::*, std::vector<std::string> Options::*,
               std::vector<int64_t> Options::*, storage::FsyncPolicy Options::*>
      field;
};

std::vector<OptionRow> tls_rows();
std::vector<OptionRow> region_rows();
std::vector<OptionRow> shard_rows();
// An option of one of these two. Its name begins with its section.
Option link_option(std::string_view name, OptionType type, std::string_view documentation,
                   int64_t minimum = 0, int64_t maximum = 0);
// Validates the names, addresses and secrets of [region] and [shard]. OK for any other option.
[[nodiscard]] absl::Status check_link_value(const Option& option, std::string_view text);
std::vector<OptionRow> migration_rows();
// Validates replicaof.
[[nodiscard]] absl::Status check_migration_value(const Option& option, std::string_view text);
std::vector<OptionRow> archive_rows();
// Validates the locations of [archive], and restore-until.
[[nodiscard]] absl::Status check_archive_value(const Option& option, std::string_view text);
std::vector<OptionRow> process_rows();
// Validates the options of [process] that take several words.
[[nodiscard]] absl::Status check_process_value(const Option& option, std::string_view text);
std::vector<OptionRow> defrag_rows();
std::vector<OptionRow> module_rows();
// The rows of all options, in the order of the manual.
const std::vector<OptionRow>& option_rows();

}  // namespace kvorum::server
