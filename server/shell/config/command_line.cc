#include "server/shell/config/command_line.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <vector>

#include "base/text.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/memory_limit.h"
#include "server/shell/config/config_file.h"
#include "server/shell/config/flags.h"
#include "server/shell/config/option_dir.h"

namespace kvorum::server {

namespace {

// Leaving out a file that was meant would start a server without its options, and so without its
// password.
absl::Status choose_file(const SplitArguments& split, CommandLine& result) {
  std::vector<std::string> names;
  if (split.file) names.push_back(*split.file);
  for (const Directive& flag : split.flags) {
    if (flag.name != "config") continue;
    if (flag.values.empty() || flag.values[0].empty() ||
        (!flag.has_equals_sign && flag.values[0].starts_with("--"))) {
      return absl::InvalidArgumentError("--config needs the name of a file");
    }
    names.insert(names.end(), flag.values.begin(), flag.values.end());
  }
  if (names.empty()) return absl::OkStatus();
  if (names[0].empty()) {
    return absl::InvalidArgumentError(
        "the first argument is empty: it would name the configuration file");
  }
  if (names.size() > 1) {
    return absl::InvalidArgumentError(base::concat("two configuration files are given, ", names[0],
                                                   " and ", without_value(names[1]),
                                                   ": give only one"));
  }
  result.config_file = names[0];
  if (split.file && !base::ends_with_ignoring_case(names[0], ".toml"))
    result.syntax = ConfigSyntax::kRedis;
  return absl::OkStatus();
}

absl::Status read_chosen_file(const CommandLine& chosen, const ConfigFiles& files,
                              DirectiveReader& reader, OptionTable& options) {
  const std::string& name = chosen.config_file;
  if (name.empty()) return absl::OkStatus();
  const absl::StatusOr<std::string> text = files.read(name);
  if (!text.ok()) {
    return absl::NotFoundError(
        base::concat("cannot read the configuration file ", name, ": ", text.status().message()));
  }
  if (chosen.syntax == ConfigSyntax::kRedis) return reader.read_text(*text, name);
  absl::Status status = read_config(*text, name, options);
  if (status.ok() || !base::ends_with_ignoring_case(name, ".conf")) return status;
  return absl::InvalidArgumentError(base::concat(
      status.message(), "; a file in Redis's syntax is the first argument, without --config"));
}

absl::Status read_piped_config(const ConfigFiles& files, DirectiveReader& reader) {
  const absl::StatusOr<std::string> text = files.read_standard_input();
  if (text.ok()) return reader.read_text(*text, "standard input");
  return absl::UnavailableError(
      base::concat("cannot read the configuration from standard input: ", text.status().message()));
}

// Redis listens on all addresses by default, and a container's command line counts on that. A
// command line that was written for kvorum must not begin to. One that fits both, such as
// `--requirepass x`, counts as Redis's in a container, unless that would open the data to anybody.
bool written_for_redis(const SplitArguments& split, const CommandLine& chosen,
                       const DirectiveReader& reader, const Options& options, Machine machine) {
  if (!chosen.config_file.empty()) return chosen.syntax == ConfigSyntax::kRedis;
  if (split.standard_input) return true;
  const auto is_ours = [](const Directive& flag) { return flag.name == "data-dir"; };
  if (std::ranges::any_of(split.flags, is_ours)) return false;
  const bool guarded = options.protected_mode || !options.requirepass.empty();
  return reader.saw_name_of_redis() || (machine == Machine::kContainer && guarded);
}

// Checks that involve more than one option.
absl::Status check_together(const OptionTable& options) {
  for (const std::string_view name : {"restore-until", "restore-history", "restore-optional"}) {
    const Option& detail = *OptionTable::find(name);
    if (options.values().restore_from.empty() &&
        options.get(detail) != OptionTable::default_value(detail)) {
      return absl::InvalidArgumentError(
          base::concat(options.origin(detail), ": ", name, " needs restore-from"));
    }
  }
  const std::optional<ClusterProblem> problem = check_cluster_options(options.values());
  if (!problem) return absl::OkStatus();
  const Option& option = *OptionTable::find(problem->option);
  return absl::InvalidArgumentError(
      base::concat(options.origin(option, problem->element), ": ", problem->text));
}

absl::Status read_environment(OptionTable& options) {
  constexpr std::pair<const char*, std::string_view> kVariables[] = {
      {"KVORUM_CLIENT_SCOPE", "client-scope"},
      {"KVORUM_MEMBERS_FOLLOW_PEERS", "members-follow-peers"}};
  for (const auto& [variable, option] : kVariables) {
    const char* const given = std::getenv(variable);
    if (given == nullptr || *given == '\0') continue;
    const absl::Status status = options.set(*OptionTable::find(option), given);
    if (!status.ok())
      return absl::InvalidArgumentError(base::concat(variable, ": ", status.message()));
  }
  return absl::OkStatus();
}

}  // namespace

Machine this_machine() {
  const bool contained = ::getpid() == 1 || ::access("/.dockerenv", F_OK) == 0 ||
                         ::access("/run/.containerenv", F_OK) == 0;
  return contained ? Machine::kContainer : Machine::kHost;
}

absl::StatusOr<CommandLine> read_command_line(std::span<const std::string_view> arguments,
                                              OptionTable& options, const ConfigFiles& files,
                                              Machine machine) {
  const absl::StatusOr<SplitArguments> split = split_arguments(arguments);
  if (!split.ok()) return split.status();
  CommandLine result;
  for (const Directive& flag : split->flags) {
    if (flag.name == "help") result.action = CommandLine::Action::kHelp;
    if (flag.name == "version") result.action = CommandLine::Action::kVersion;
  }
  if (result.action != CommandLine::Action::kServe) return result;
  DirectiveReader reader(options, files);
  absl::Status status = read_environment(options);
  if (status.ok()) status = choose_file(*split, result);
  if (status.ok()) status = read_chosen_file(result, files, reader, options);
  result.renamed_by_file = reader.command_names();
  if (status.ok() && split->standard_input) status = read_piped_config(files, reader);
  for (const Directive& flag : split->flags) {
    if (status.ok() && flag.name != "config") status = reader.apply(flag);
  }
  if (status.ok()) status = apply_option_dir(files, options);
  if (status.ok())
    status = reader.finish(written_for_redis(*split, result, reader, options.values(), machine));
  if (status.ok()) status = apply_memory_limit(options);
  if (status.ok()) status = check_together(options);
  if (!status.ok()) return status;
  result.notes = reader.notes();
  const Option& bind = *OptionTable::find("bind");
  if (machine == Machine::kContainer && !options.values().protected_mode &&
      options.is_default(bind) && !options.has_origin(bind)) {
    result.notes.warnings.emplace_back(
        "protected-mode no: only the loopback addresses are served; set bind to serve others");
  }
  return result;
}

}  // namespace kvorum::server
