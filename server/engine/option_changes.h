// Reads and checks the arguments of CONFIG SET, and knows Redis' options that have no row in the
// option table. Belongs to the loop.
#pragma once

#include <cstdint>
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

// An option for Redis's own tests. No pattern of CONFIG GET matches it.
inline constexpr std::string_view kUnlistedOption = "key-load-delay";
// Setting a shared option to this value makes each node return to its own configured value.
inline constexpr std::string_view kOwnValue = "own";

// Redis' options that are not in the option table.
[[nodiscard]] OptionValues fixed_values(const Options& options);

// Converts Redis's `save`, such as "900 1 300 10", to values of the [snapshot] options.
[[nodiscard]] absl::Status add_save_rules(std::string_view rules, OptionValues& values);

// Converts `client-output-buffer-limit` (class, hard limit, soft limit and seconds, for one or more
// classes) to option values. Adds the parts that have no effect here to `ignored`.
[[nodiscard]] absl::Status add_output_limits(std::span<const std::string_view> words,
                                             OptionValues& values,
                                             std::vector<std::string_view>& ignored);

// True if all nodes must have the same value, because it affects what a write or a script does at
// the leader.
[[nodiscard]] bool is_shared(const Option& option);
// True for shared options and for notify-keyspace-events, which has to reach the node of any
// subscriber. In files that one stays each node's own.
[[nodiscard]] bool config_set_reaches_all_nodes(const Option& option);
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
  std::vector<std::string_view> without_meaning = {};  // accepted and ignored, as in a redis.conf
  std::string error = {};                              // the reply; then there are no changes
  // `own` has a cluster-previous-secret that the command does not name: see limit_old_secret().
  bool keeps_old_secret = false;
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
