#include "tools/arguments.h"

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <functional>

#include "base/text.h"
#include "tools/help.h"

namespace kvorum::tools {
namespace {

absl::Status wrong(std::string message) { return absl::InvalidArgumentError(std::move(message)); }

// Options take effect in the order in which they are given, so --help and the first error both end
// the parsing.
void add_options(CLI::App& app, Arguments& arguments) {
  const auto add_value = [&](const char* name,
                             const std::function<void(const std::string&)>& take) {
    app.add_option_function<std::string>(name, take)->trigger_on_parse();
  };
  app.set_help_flag();
  app.add_flag_callback("-h,--help", [] { throw CLI::CallForHelp(); })->trigger_on_parse();
  app.add_flag("--version", arguments.version);
  app.add_flag("--json", arguments.json);
  add_value("--from", [&](const std::string& value) { arguments.from = value; });
  add_value("--to", [&](const std::string& value) { arguments.to = value; });
  add_value("--history", [&](const std::string& value) { arguments.history = value; });
  add_value("--snapshot", [&](const std::string& value) { arguments.snapshots.push_back(value); });
  add_value("--until", [&](const std::string& value) {
    const auto point = storage::parse_point(value);
    if (!point.ok()) throw CLI::ValidationError(std::string(point.status().message()));
    arguments.until = *point;
  });
  app.add_flag("--rejoin", arguments.rejoin);
  app.add_flag("--valkey", arguments.valkey);
  app.add_flag("--dry-run", arguments.dry_run);
  app.add_flag("--skip-unsupported", arguments.skip_unsupported);
  app.add_flag("--keep-expired", arguments.keep_expired);
}

absl::Status parse_options(CLI::App& app, const std::vector<std::string>& words,
                           Arguments& arguments) {
  // CLI11 would take the next word as the value of `--to=`, even if that is an option.
  for (const std::string& word : words) {
    if (word.starts_with("--") && word.ends_with('=') &&
        app.get_option_no_throw(word.substr(0, word.size() - 1)) != nullptr) {
      return wrong(base::concat(word, " needs a value"));
    }
  }
  try {
    app.parse(std::vector<std::string>(words.rbegin(), words.rend()));  // it takes the last first
  } catch (const CLI::CallForHelp&) {
    arguments.help = true;
  } catch (const CLI::ArgumentMismatch&) {
    return wrong(base::concat(words.back(), " needs a value"));
  } catch (const CLI::ParseError& error) {
    return wrong(error.what());
  }
  return absl::OkStatus();
}

absl::Status check_import(const Arguments& arguments) {
  if (arguments.paths.empty()) return wrong("import needs a file");
  if (arguments.paths.size() == 1 && !arguments.dry_run) {
    return wrong("import needs a directory to make, or --dry-run");
  }
  if (arguments.paths.size() > 2) {
    return wrong(base::concat("import takes no '", arguments.paths[2], "'"));
  }
  return absl::OkStatus();
}

absl::Status check(const Arguments& arguments) {
  const std::string& command = arguments.command;
  if (command.empty()) return wrong("no command is given");
  if (!is_command(command)) {
    return wrong(base::concat("unknown command '", command, "'"));
  }
  const bool imports = arguments.dry_run || arguments.skip_unsupported || arguments.keep_expired;
  if (imports && command != "import") {
    return wrong(base::concat(command, " has no such options: they are import's"));
  }
  if (arguments.valkey && command != "export") {
    return wrong(base::concat(command, " has no option --valkey: that is export's"));
  }
  const bool reads_archives = command != "dump" && command != "diff" && command != "import";
  if (!arguments.history.empty() && !reads_archives) {
    return wrong(base::concat(command, " has no option --history: it reads no archive"));
  }
  if (command == "export") {
    if (!arguments.from.empty() || !arguments.to.empty() || arguments.rejoin) {
      return wrong("export has no such options: they are restore's");
    }
    return arguments.paths.size() == 2 ? absl::OkStatus()
                                       : wrong("export needs a directory, and a file to make");
  }
  if (command == "restore") {
    if (arguments.from.empty() || arguments.to.empty())
      return wrong("restore needs --from and --to");
    if (!arguments.paths.empty()) {
      return wrong(base::concat("restore takes no '", arguments.paths.front(), "'"));
    }
    return absl::OkStatus();
  }
  const bool restores = !arguments.from.empty() || !arguments.to.empty() || arguments.rejoin ||
                        !arguments.snapshots.empty() || arguments.until.lsn.has_value() ||
                        arguments.until.unix_ms.has_value();
  if (restores) return wrong(base::concat(command, " has no such options: they are restore's"));
  if (command == "import") return check_import(arguments);
  if (command == "diff" && arguments.paths.size() != 2) return wrong("diff needs two directories");
  if (arguments.paths.empty()) return wrong(base::concat(command, " needs a directory or a file"));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Arguments> parse_arguments(const std::vector<std::string>& words) {
  Arguments arguments;
  CLI::App app;
  // The command and the paths are what CLI11 leaves over. As its subcommands and positionals, a
  // directory called "dump" would be a second command, and one called "[a,b]" two paths.
  app.allow_extras();
  add_options(app, arguments);
  const absl::Status parsed = parse_options(app, words, arguments);
  for (const std::string& word : app.remaining()) {
    if (word.starts_with('-') && word != "-")
      return wrong(base::concat("unknown option '", word, "'"));
    if (arguments.command.empty()) {
      arguments.command = word;
    } else {
      arguments.paths.push_back(word);
    }
  }
  if (!parsed.ok()) return parsed;
  // `verify --version DIR` must not end with success when nothing was verified.
  if (arguments.version && !arguments.command.empty()) return wrong("--version takes no command");
  if (arguments.help || arguments.version) return arguments;
  if (absl::Status status = check(arguments); !status.ok()) return status;
  return arguments;
}

}  // namespace kvorum::tools
