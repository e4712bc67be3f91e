// The command line: every option, and every directive of Redis, is also a flag of the same name.
// Any thread.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "server/engine/options/command_names.h"
#include "server/engine/options/options.h"
#include "server/shell/config/config_files.h"
#include "server/shell/config/config_rewrite.h"
#include "server/shell/config/directive_reader.h"

namespace kvorum::server {

struct CommandLine {
  enum class Action : uint8_t { kServe, kHelp, kVersion };
  Action action = Action::kServe;
  std::string config_file;  // empty: none
  ConfigSyntax syntax = ConfigSyntax::kToml;
  CommandNames renamed_by_file;  // not by flags or standard input
  ConfigNotes notes;
};

enum class Machine : uint8_t { kHost, kContainer };

// By the marks of Docker and Podman, or because this is the first process, as under Kubernetes.
[[nodiscard]] Machine this_machine();

// Reads the file, which is the first argument or what --config names, then standard input if `-`
// asks for it, then applies the flags (config/flags.h), which override both, and then
// option-dir and memory-limit. Then checks the options against each other. An error names the flag,
// or the file and line; for an unknown option also a valid name that is near.
[[nodiscard]] absl::StatusOr<CommandLine> read_command_line(
    std::span<const std::string_view> arguments, OptionTable& options, const ConfigFiles& files,
    Machine machine = Machine::kHost);

}  // namespace kvorum::server
