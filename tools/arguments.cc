#include "tools/arguments.h"

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <array>
#include <functional>

#include "base/text.h"

namespace kvorum::tools {
namespace {

constexpr std::array<std::string_view, 7> kCommands = {"dump",    "verify", "stats", "diff",
                                                       "restore", "import", "export"};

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
  add_value("--snapshot", [&](const std::string& value) { arguments.snapshots.push_back(value); });
  add_value("--until", [&](const std::string& value) {
    const auto point = parse_point(value);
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
  if (std::find(kCommands.begin(), kCommands.end(), command) == kCommands.end()) {
    return wrong(base::concat("unknown command '", command, "'"));
  }
  const bool imports = arguments.dry_run || arguments.skip_unsupported || arguments.keep_expired;
  if (imports && command != "import") {
    return wrong(base::concat(command, " has no such options: they are import's"));
  }
  if (arguments.valkey && command != "export") {
    return wrong(base::concat(command, " has no option --valkey: that is export's"));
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

const std::string_view kHelp =
    "usage: kvorum-wal [--json] dump DIR|FILE...\n"
    "       kvorum-wal [--json] verify DIR|FILE...\n"
    "       kvorum-wal [--json] stats DIR|FILE...\n"
    "       kvorum-wal [--json] diff DIR DIR\n"
    "       kvorum-wal [--json] restore --from DIR --to DIR [--until POINT]\n"
    "                           [--snapshot DIR|FILE]... [--rejoin]\n"
    "       kvorum-wal [--json] import FILE DIR [--skip-unsupported] [--keep-expired]\n"
    "       kvorum-wal [--json] import --dry-run FILE\n"
    "       kvorum-wal [--json] export DIR FILE [--until POINT] [--snapshot DIR|FILE]... "
    "[--valkey]\n"
    "       kvorum-wal --help | --version\n"
    "\n"
    "dump     prints every frame, record and effect of the segments and of the orphaned records\n"
    "         of a data directory, or of such files. Keys and values are escaped; long ones are\n"
    "         cut, but not with --json.\n"
    "verify   reads everything and checks every byte: a data directory as a start would\n"
    "         (identity, snapshots, the whole log, orphaned records), a file of it by itself.\n"
    "         Damage is reported with file, offset and reason.\n"
    "stats    counts what is there: files, frames, records and effects by kind, their bytes, the\n"
    "         span of lsns, terms and times.\n"
    "diff     compares the logs of two nodes of one cluster: where they agree, where they differ,\n"
    "         and whether any committed record differs. That must never be.\n"
    "restore  makes a new data directory from the newest snapshot before a point and the log up\n"
    "         to it; records after it are left out. POINT is an lsn, a time with its zone\n"
    "         (2026-11-21T10:00:00Z) or Unix milliseconds, and inclusive; without --until\n"
    "         everything is restored. --from is a data directory or a BACKUP and stays as it is;\n"
    "         --to must not exist or be empty. --snapshot adds snapshots that were kept\n"
    "         elsewhere, of a BACKUP say. A server that is started on the result is alone, or\n"
    "         founds a new cluster with its peers, which must be empty. With --rejoin the result\n"
    "         is for one node of the cluster that --from belongs to, and learns there what came\n"
    "         later.\n"
    "import   makes the new data directory DIR from what Redis or Valkey has saved, for a server\n"
    "         alone or to found a cluster. FILE is a dump or an append-only file, plain or\n"
    "         gzipped; - for standard input; or appendonlydir or its manifest. DIR is new, empty,\n"
    "         or the directory that FILE is in. It says how many keys of which kind there are and\n"
    "         how many have expired, which are left out; with --keep-expired they stay for good.\n"
    "         If there is anything that kvorum cannot take (values and commands of modules, "
    "arrays,\n"
    "         a library that does not load), nothing is imported; with --skip-unsupported\n"
    "         everything else is. --dry-run only reads and counts.\n"
    "export   writes the keys and functions of a data directory or a BACKUP to FILE, a dump that\n"
    "         Redis and Valkey load. FILE must not exist. --until and --snapshot are restore's.\n"
    "         Valkey needs --valkey if hash fields expire, or streams have idempotent IDs.\n"
    "\n"
    "--json   prints JSON: one object, with verify one for each path, with dump many; each on its\n"
    "         own line. An error is a member \"error\" there, and on standard error too. A byte\n"
    "         that is not ASCII is written as the character with that number.\n"
    "\n"
    "orphaned-TERM-LSN.wal holds the records, from that one on, that a returning old leader had\n"
    "to drop: they were never committed.\n"
    "\n"
    "Nothing is changed but the directories that are made, no lock is taken; beside a running\n"
    "server the newest batch may look torn. A log that ends in a torn tail is sound: a power cut\n"
    "leaves that, and nothing in it was synced. On a terminal a bar shows how far it is; with "
    "dump\n"
    "only while its lines go to a file.\n"
    "\n"
    "exit status: 0 all is sound (restore, import, export: done), 1 something is damaged (diff: a\n"
    "committed record differs), 2 wrong usage, nothing to read, a point that is not there, or\n"
    "something that is not supported\n";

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
