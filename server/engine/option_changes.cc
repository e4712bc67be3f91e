#include "server/engine/option_changes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/text.h"
#include "server/engine/arguments.h"
#include "server/engine/host/host.h"
#include "server/engine/options/byte_amount.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/memory_limit.h"
#include "server/engine/options/module_options.h"
#include "server/engine/options/tls_options.h"
#include "server/engine/options/without_meaning.h"

namespace kvorum::server {

namespace {

constexpr std::string_view kOutputLimits = "client-output-buffer-limit";

// Besides [encoding], [modules] and most of [region]. Never a secret: their values go into the log.
constexpr std::string_view kSharedOptions[] = {
    "acl-pubsub-default",    "maxmemory",           "maxmemory-policy",
    "maxmemory-samples",     "lfu-log-factor",      "lfu-decay-time",
    "min-replicas-to-write", "write-timeout-ms",    "max-uncommitted-bytes",
    "max-bulk-bytes",        "request-id-ttl",      "request-id-memory",
    "max-record-bytes",      "max-reply-bytes",     "busy-reply-threshold",
    "script-time-limit-ms",  "script-memory-limit", "shard-allow-differences",
    "script-numbers",
};

// Redis' options that clients ask for and that have a fixed value here. `appendonly` hides the
// option of that name: whatever was said of Redis's files, this server has a log.
constexpr std::pair<std::string_view, std::string_view> kFixed[] = {
    {"activerehashing", "yes"},
    {"aof-use-rdb-preamble", "yes"},
    {"appendonly", "yes"},
    {"hz", "10"},
    {kUnlistedOption, "0"},
    {"latency-tracking", "yes"},
    {"latency-tracking-info-percentiles", "50 99 99.9"},
    {"lazyfree-lazy-user-flush", "yes"},
    {"no-appendfsync-on-rewrite", "no"},
    {"replica-read-only", "yes"},
    {"sanitize-dump-payload", "yes"},
    {"slave-read-only", "yes"},
};

// Redis' options that correspond to several options here, or show what a default has come to.
void add_derived(const Options& options, OptionValues& values) {
  values["auto-aof-rewrite-min-size"] = std::to_string(options.snapshot_wal_size);
  values["auto-aof-rewrite-percentage"] = options.snapshot_wal_size == 0 ? "0" : "100";
  values[std::string(kOutputLimits)] =
      base::concat("normal ", options.max_output_bytes, " 0 0 slave 0 0 0 pubsub ",
                   options.max_pubsub_output_bytes, " 0 0");
  values["io-threads"] = std::to_string(options.io_threads_in_force());
  std::string& save = values["save"];
  if (options.snapshot_interval_s != 0) {
    save = base::concat(options.snapshot_interval_s, " ", options.snapshot_changes);
  }
  for (const int64_t number : options.snapshot_further_rules) {
    save += base::concat(save.empty() ? "" : " ", number);
  }
}

// One name of the command, with its value.
struct NamedOption {
  const Option* option;
  std::string name;  // as the client has it, in lower case
  std::string_view value;
};

bool has_value(const OptionTable& table, const Option& option, std::string_view text) {
  OptionTable scratch;
  return scratch.set(option, text).ok() && scratch.get(option) == table.get(option);
}

// A name of Redis that stands for several options.
struct CompoundOption {
  std::string_view name;
  std::string_view first_option;
  std::string_view counts_as;  // when a command is checked for names that it has twice
  absl::Status (*add)(std::string_view value, OptionChanges& changes);
};
constexpr CompoundOption kCompoundOptions[] = {
    {"save", "snapshot-interval", "snapshot-interval",
     [](std::string_view value, OptionChanges& changes) {
       return add_save_rules(value, changes.own);
     }},
    {kOutputLimits, "max-output-bytes", kOutputLimits,
     [](std::string_view value, OptionChanges& changes) {
       return add_output_limits(base::split(value, " "), changes.own, changes.without_meaning);
     }}};

const CompoundOption* compound_named(std::string_view name) {
  const auto* found = std::ranges::find(kCompoundOptions, name, &CompoundOption::name);
  return found == std::end(kCompoundOptions) ? nullptr : found;
}

// Of the directives without meaning: OK would assure the client that this node is never promoted,
// that it refuses something, or that it hides something.
bool would_protect(std::string_view name) {
  return name.ends_with("-no-failover") || name.ends_with("-serve-stale-data") ||
         name.starts_with("enable-") || name.starts_with("hide-");
}

// Checks all names before any value, and returns the error. Leaves out the options that cannot be
// changed, and that the client sets to the value that they have.
std::string find_options(const OptionTable& table, resp::Arguments arguments, OptionScope scope,
                         std::vector<NamedOption>& found, std::vector<std::string_view>& ignored) {
  const OptionValues fixed = fixed_values(table.values());
  std::vector<std::string> seen;
  for (size_t i = 2; i < arguments.size(); i += 2) {
    std::string name = base::lower(arguments[i]);
    const CompoundOption* compound = compound_named(name);
    const Option* option = OptionTable::find(compound ? compound->first_option : name);
    if (name == "appendonly") option = nullptr;
    if (scope == OptionScope::kOnlyShared &&
        (option == nullptr || !config_set_reaches_all_nodes(*option)))
      continue;
    if (const ModuleOption* of_module = find_module_option(name);
        of_module != nullptr && of_module->name == name) {
      if (of_module->refuses(arguments[i + 1]))
        return config_set_failure(name, of_module->why_refused());
      if (of_module->use == ModuleOption::Use::kIgnored) ignored.push_back(of_module->name);
      if (option == nullptr) continue;
    }
    const auto fixed_value = fixed.find(name);
    if (option == nullptr && fixed_value == fixed.end()) {
      const auto others = directives_without_meaning();
      if (const auto other = std::ranges::find(others, name); other != others.end()) {
        if (would_protect(name)) return config_set_failure(name, "kvorum has no such setting");
        ignored.push_back(*other);
        continue;
      }
      return base::concat("ERR Unknown option or number of arguments for CONFIG SET - '",
                          arguments[i], "'");
    }
    if (option != nullptr ? !option->changeable && !has_value(table, *option, arguments[i + 1])
                          : !base::equal_ignoring_case(fixed_value->second, arguments[i + 1])) {
      return config_set_failure(name, "can't set immutable config");
    }
    std::string canonical(compound ? compound->counts_as : option ? option->name : name);
    if (std::find(seen.begin(), seen.end(), canonical) != seen.end()) {
      return config_set_failure(name, "duplicate parameter");
    }
    seen.push_back(std::move(canonical));
    if (option != nullptr && option->changeable) {
      found.push_back({option, std::move(name), arguments[i + 1]});
    }
  }
  return {};
}

absl::Status add_value(const Option& option, std::string_view text, OptionValues& values) {
  OptionTable scratch;
  if (absl::Status status = scratch.set(option, text); !status.ok()) return status;
  values[std::string(option.name)] = scratch.get(option);
  return absl::OkStatus();
}

absl::Status add_change(const NamedOption& named, OptionScope scope, OptionChanges& changes) {
  const Option& option = *named.option;
  if (const auto* compound = compound_named(named.name)) return compound->add(named.value, changes);
  if (scope == OptionScope::kNode || !config_set_reaches_all_nodes(option)) {
    return add_value(option, named.value, changes.own);
  }
  if (!is_word(named.value, kOwnValue)) return add_value(option, named.value, changes.shared);
  changes.shared[std::string(option.name)] = kOwnValue;
  return absl::OkStatus();
}

// The port at which the other nodes reach this one.
int64_t member_port(const Options& options) {
  const auto peers = parse_peers(options.peers);
  for (const PeerAddress& peer : peers.value_or(std::vector<PeerAddress>())) {
    const uint16_t port = split_address(peer.address)->port;
    if (static_cast<int64_t>(peer.id.value()) == options.id && listens_on(options, port))
      return port;
  }
  return main_port(options);
}

// What a member may not do with its ports and certificates; returns the error.
std::string check_member_sockets(const OptionTable& table, const std::vector<NamedOption>& found,
                                 const OptionValues& own) {
  const Options& options = table.values();
  if (options.peers.empty() && options.cluster_id.empty()) return {};
  const auto of_sockets = [](const NamedOption& each) { return concerns_sockets(*each.option); };
  const auto first = std::ranges::find_if(found, of_sockets);
  if (first == found.end()) return {};
  OptionTable wanted = table;
  set_options(wanted, own);
  const int64_t port = member_port(options);
  if (port != 0 && !listens_on(wanted.values(), port)) {
    return config_set_failure(port == options.port ? "port" : "tls-port",
                              "the port is a part of this node's address in its cluster");
  }
  // The leader sets the cluster's options first. A bad certificate could not take that back.
  const auto changes_sockets = [&](const NamedOption& each) {
    return of_sockets(each) && (each.name != "port" || wanted.values().port != options.port);
  };
  const auto of_cluster = [&](const NamedOption& each) {
    return config_set_reaches_all_nodes(*each.option);
  };
  if (std::ranges::any_of(found, changes_sockets) && std::ranges::any_of(found, of_cluster)) {
    return config_set_failure(
        first->name, "options of TLS and options of the whole cluster need separate commands");
  }
  return {};
}

}  // namespace

OptionValues fixed_values(const Options& options) {
  OptionValues values;
  for (const auto& [name, value] : kFixed) values.emplace(name, value);
  for (const ModuleOption& each : kModuleOptions) {
    if (each.use != ModuleOption::Use::kFollowed) values.emplace(each.name, each.value);
  }
  add_derived(options, values);
  return values;
}

absl::Status add_save_rules(std::string_view rules, OptionValues& values) {
  const Option& further = *OptionTable::find("snapshot-further-rules");
  OptionTable scratch;
  if (!scratch.set(further, rules).ok())
    return absl::InvalidArgumentError("Invalid save parameters");
  const std::vector<int64_t>& numbers = scratch.values().snapshot_further_rules;
  const auto rest = numbers.begin() + (numbers.empty() ? 0 : 2);
  values["snapshot-interval"] = std::to_string(numbers.empty() ? 0 : numbers[0]);
  if (!numbers.empty()) values["snapshot-changes"] = std::to_string(numbers[1]);
  values[std::string(further.name)] = absl::StrJoin(rest, numbers.end(), " ");
  return absl::OkStatus();
}

absl::Status add_output_limits(std::span<const std::string_view> words, OptionValues& values,
                               std::vector<std::string_view>& ignored) {
  if (words.empty() || words.size() % 4 != 0) {
    return absl::InvalidArgumentError("Wrong number of arguments in buffer limit configuration.");
  }
  for (; !words.empty(); words = words.subspan(4)) {
    const std::string kind = base::lower(words[0]);
    const bool of_replicas = kind == "replica" || kind == "slave";
    if (!of_replicas && kind != "normal" && kind != "pubsub") {
      return absl::InvalidArgumentError(
          "Invalid client class specified in buffer limit configuration.");
    }
    const std::optional<int64_t> soft = parse_bytes(words[2]);
    if (!parse_bytes(words[1]) || !soft || !base::parse_integer<uint64_t>(words[3])) {
      return absl::InvalidArgumentError(
          "Error in hard, soft or soft_seconds setting in buffer limit configuration.");
    }
    if (of_replicas) {
      ignored.emplace_back("client-output-buffer-limit (of replicas)");
      continue;
    }
    if (*soft != 0) ignored.emplace_back("client-output-buffer-limit (soft limits)");
    const Option& option =
        *OptionTable::find(kind == "normal" ? "max-output-bytes" : "max-pubsub-output-bytes");
    if (absl::Status status = add_value(option, words[1], values); !status.ok()) return status;
  }
  return absl::OkStatus();
}

bool is_shared(const Option& option) {
  if (option.section == "region") return !option.secret && !concerns_sockets(option);
  return option.section == "encoding" || option.section == "modules" ||
         std::find(std::begin(kSharedOptions), std::end(kSharedOptions), option.name) !=
             std::end(kSharedOptions);
}

bool config_set_reaches_all_nodes(const Option& option) {
  return is_shared(option) || option.name == "notify-keyspace-events";
}

bool concerns_sockets(const Option& option) {
  return option.name == "port" || option.name == "bind" || option.section == "tls" ||
         option.name == "region-tls" || option.name == "shard-tls";
}

OptionChanges read_option_changes(const OptionTable& options, resp::Arguments arguments,
                                  OptionScope scope) {
  if (arguments.size() % 2 != 0) return {.error = std::string(kSyntaxError)};
  std::vector<NamedOption> found;
  OptionChanges changes;
  std::string error = find_options(options, arguments, scope, found, changes.without_meaning);
  if (!error.empty()) return {.error = std::move(error)};
  for (const NamedOption& named : found) {
    absl::Status status = add_change(named, scope, changes);
    if (status.ok() && named.option->name == "maxmemory") {
      status = check_maxmemory(options.values(),
                               static_cast<uint64_t>(parse_bytes(named.value).value_or(0)));
    }
    if (!status.ok())
      return {.error = config_set_failure(named.name, base::view(status.message()))};
  }
  // The other nodes still have the old secret.
  const std::string& secret = options.values().cluster_secret;
  const auto new_secret = changes.own.find("cluster-secret");
  if (new_secret != changes.own.end() && new_secret->second != secret &&
      lists_others(options.values())) {
    const std::string& previous = options.values().cluster_previous_secret;
    changes.keeps_old_secret = changes.own.emplace("cluster-previous-secret", secret).second;
    if (changes.keeps_old_secret && !previous.empty() && previous != new_secret->second) {
      return {
          .error = config_set_failure(
              "cluster-secret",
              "other nodes may still need the previous secret: give cluster-previous-secret too")};
    }
  }
  error = check_member_sockets(options, found, changes.own);
  if (!error.empty()) return {.error = std::move(error)};
  return changes;
}

std::string config_set_failure(std::string_view name, std::string_view reason) {
  return base::concat("ERR CONFIG SET failed (possibly related to argument '", name, "') - ",
                      reason);
}

void warn_without_meaning(Host& host, const OptionChanges& changes) {
  for (const std::string_view name : changes.without_meaning) {
    host.log(LogLevel::kWarning,
             base::concat("CONFIG SET: this option has no effect in kvorum: ", name));
  }
}

void set_options(OptionTable& options, const OptionValues& values) {
  for (const auto& [name, value] : values) {
    const Option& option = *OptionTable::find(name);
    // Do not write unchanged options: background threads may be reading them.
    if (value == options.get(option)) continue;
    const absl::Status status = options.set(option, value);
    CHECK(status.ok()) << name;
  }
}

}  // namespace kvorum::server
