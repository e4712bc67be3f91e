// Reads and checks the arguments of CONFIG SET, and knows Redis' options that have no row in the
// option table. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "resp/parser.h"
#include "server/engine/options/options.h"
#include "server/engine/options/settings.h"

namespace kvorum::server {

class Host;

using OptionValues = SettingValues;  // as text, by name

// Redis has it for its own tests, and no pattern matches it.
inline constexpr std::string_view kUnlistedOption = "key-load-delay";
// In place of a value of a shared option: each node goes back to its own.
inline constexpr std::string_view kOwnValue = "own";

// Redis' options that are not in the option table.
[[nodiscard]] OptionValues fixed_values(const Options& options);

// Redis's `save`, "900 1 300 10", as values of the options of [snapshot].
[[nodiscard]] absl::Status add_save_rules(std::string_view rules, OptionValues& values);

// The same for `client-output-buffer-limit`: class, hard limit, soft limit and seconds, for one
// class or more. Adds to `ignored` what of it has no meaning here.
[[nodiscard]] absl::Status add_output_limits(std::span<const std::string_view> words,
                                             OptionValues& values,
                                             std::vector<std::string_view>& ignored);

// True if CONFIG SET changes it for the whole cluster: it decides what a write or a script does at
// the leader.
[[nodiscard]] bool is_shared(const Option& option);
// True if a change needs Host::change_sockets().
[[nodiscard]] bool concerns_sockets(const Option& option);

enum class OptionScope : uint8_t {
  kNode,        // all options count as this node's
  kBoth,        // shared options are the cluster's, the others this node's
  kOnlyShared,  // the others are skipped
};

// Names are those of the option table, values as OptionTable::get() has them.
struct OptionChanges {
  OptionValues own = {};
  OptionValues shared = {};                            // a value may be kOwnValue
  std::vector<std::string_view> without_meaning = {};  // they are taken, as in a redis.conf
  std::string error = {};                              // the reply; then there are no changes
};

// `arguments`: the whole command. Changes nothing.
[[nodiscard]] OptionChanges read_option_changes(const OptionTable& options,
                                                resp::Arguments arguments, OptionScope scope);
[[nodiscard]] std::string config_set_failure(std::string_view name, std::string_view reason);
void warn_without_meaning(Host& host, const OptionChanges& changes);

// Changes only the table: call Node::options_changed() afterwards, so that the parts follow.
// REQUIRES: names and values are valid.
void set_options(OptionTable& options, const OptionValues& values);

}  // namespace kvorum::server
