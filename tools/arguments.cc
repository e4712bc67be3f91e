#include "tools/arguments.h"

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <array>
#include <functional>

#include "base/text.h"
#include "tools/client/server_flags.h"
#include "tools/connection_string.h"
#include "tools/help.h"

namespace kvorum::tools {
namespace {

absl::Status wrong(std::string message) { return absl::InvalidArgumentError(std::move(message)); }

struct OptionUse {
  std::string_view options, commands;
};

constexpr std::array<OptionUse, 11> kOptionUses = {{
    {"--history", "dump, verify, stats, diff, restore, export, recover"},
    {"--since", "dump, verify, stats, diff"},
    {"--until --before", "dump, verify, stats, diff, restore, export, recover"},
    {"--match --db", "dump, stats, export, recover"},
    {"--kind", "dump, stats"},
    {"--from --to --rejoin", "restore"},
    {"--snapshot", "restore, export, recover"},
    {"--valkey", "export"},
    {"--skip-unsupported", "import"},
    {"--dry-run --keep-expired", "import, recover"},
    {"--replace --timeout --user --password-file --tls --cacert --cert --key --tls-name",
     "recover"},
}};

// CLI11 expects its callbacks to throw.
void require_valid(const absl::Status& status) {
  if (!status.ok()) throw CLI::ValidationError(std::string(status.message()));
}

storage::Point point_value(const std::string& value) {
  const auto point = storage::parse_point(without_secret(value));
  require_valid(point.status());
  return *point;
}

storage::Point point_before(storage::Point point) {
  if (point.lsn == storage::Lsn{0} || point.unix_ms == 0U) {
    require_valid(wrong("nothing is before " + point.text()));
  }
  if (point.lsn.has_value()) point.lsn = storage::Lsn{point.lsn->value() - 1};
  if (point.unix_ms.has_value()) --*point.unix_ms;
  return point;
}

uint32_t number_value(std::string_view option, const std::string& value, uint32_t min,
                      uint32_t max) {
  const auto number = base::parse_integer<uint32_t>(value);
  if (number.has_value() && min <= *number && *number <= max) return *number;
  throw CLI::ValidationError(base::concat(option, " takes a number from ", min, " to ", max));
}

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
  add_value("--history",
            [&](const std::string& value) { arguments.history = without_secret(value); });
  add_value("--snapshot", [&](const std::string& value) { arguments.snapshots.push_back(value); });
  add_value("--since", [&](const std::string& value) { arguments.since = point_value(value); });
  add_value("--until", [&](const std::string& value) { arguments.until = point_value(value); });
  add_value("--before",
            [&](const std::string& value) { arguments.until = point_before(point_value(value)); });
  add_value("--match", [&](const std::string& value) { arguments.keys.patterns.push_back(value); });
  add_value("--kind", [&](const std::string& value) {
    require_valid(parse_change_kinds(value, arguments.kinds));
  });
  add_value("--db", [&](const std::string& value) {
    if (arguments.keys.database.has_value()) require_valid(wrong("--db may be given only once"));
    arguments.keys.database =
        static_cast<int>(number_value("--db", value, 0, storage::kMaxDatabases - 1));
  });
  add_value("--timeout", [&](const std::string& value) {
    arguments.timeout_s = number_value("--timeout", value, 1, 86400);
  });
  client::add_server_flags(app, arguments.server);
  for (const char* name :
       {"--user", "--password-file", "--cacert", "--cert", "--key", "--tls-name"}) {
    app.get_option(name)->take_last();
  }
  app.add_flag("--replace", arguments.replace);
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
    return wrong(base::concat(without_secret(words.back()), " needs a value"));
  } catch (const CLI::ConversionError& error) {
    const std::string_view text = error.what();  // ends with the value, which may have a secret
    return wrong(std::string(text.substr(0, text.find(" = "))));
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
    return wrong(base::concat("import takes no '", without_secret(arguments.paths[2]), "'"));
  }
  return absl::OkStatus();
}

absl::Status check_recover(const Arguments& arguments) {
  if (arguments.paths.size() != 2) {
    return wrong("recover needs an archive or a directory, and HOST:PORT of a node");
  }
  // No defaults: with --replace, a forgotten option would undo writes that nobody meant.
  if (arguments.filter().window.is_everything()) return wrong("recover needs --before or --until");
  if (arguments.keys.patterns.empty()) return wrong("recover needs --match; '*' means all keys");
  return absl::OkStatus();
}

absl::Status check_options(const CLI::App& app, const Arguments& arguments) {
  for (const OptionUse& use : kOptionUses) {
    if (std::ranges::count(base::split(use.commands, ", "), arguments.command) > 0) continue;
    for (const std::string_view option : base::split(use.options, " ")) {
      if (app.count(std::string(option)) == 0) continue;
      return wrong(
          base::concat(arguments.command, " has no option ", option, ": it is for ", use.commands));
    }
  }
  if (app.count("--until") > 0 && app.count("--before") > 0) {
    return wrong("give either --until or --before");
  }
  if (arguments.since.lsn > arguments.until.lsn.value_or(storage::Lsn::max()) ||
      arguments.since.unix_ms > arguments.until.unix_ms.value_or(UINT64_MAX)) {
    return wrong("--since is after the end that --until or --before gives");
  }
  return absl::OkStatus();
}

absl::Status check(const CLI::App& app, const Arguments& arguments) {
  const std::string& command = arguments.command;
  if (command.empty()) return wrong("no command is given");
  if (!is_command(command)) {
    return wrong(base::concat("unknown command '", without_secret(command), "'"));
  }
  if (absl::Status status = check_options(app, arguments); !status.ok()) return status;
  if (command == "recover") return check_recover(arguments);
  if (command == "export") {
    return arguments.paths.size() == 2 ? absl::OkStatus()
                                       : wrong("export needs a directory, and a file to make");
  }
  if (command == "restore") {
    if (arguments.from.empty() || arguments.to.empty())
      return wrong("restore needs --from and --to");
    if (!arguments.paths.empty()) {
      return wrong(
          base::concat("restore takes no '", without_secret(arguments.paths.front()), "'"));
    }
    return absl::OkStatus();
  }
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
      return wrong(
          base::concat("unknown option '", without_secret(word.substr(0, word.find('='))), "'"));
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
  if (absl::Status status = check(app, arguments); !status.ok()) return status;
  return arguments;
}

}  // namespace kvorum::tools
