#include "tools/help.h"

#include <algorithm>
#include <array>

#include "base/text.h"

namespace kvorum::tools {
namespace {

struct CommandHelp {
  std::string_view name, usage, example, text;
};

constexpr std::array<CommandHelp, 7> kCommands = {{
    {"dump", "DIR|FILE...", "data",
     "Prints every frame, record and effect in a data directory's log, or in\n"
     "single files of it. Keys and values are escaped, and long ones are cut\n"
     "unless --json is given. It also prints orphaned-TERM-LSN.wal: the\n"
     "uncommitted records that a former leader had to drop. A frame is one\n"
     "checksummed piece of the file, a record is one write or transaction,\n"
     "and an effect is one change of a key."},
    {"verify", "DIR|FILE...", "data",
     "Checks every byte of a data directory as a start would, or of single\n"
     "files. Damage is reported with file, offset and reason. A torn end of\n"
     "the log is not damage: a power cut leaves one, and it was never synced.\n"
     "Beside a running server the newest write may look torn."},
    {"stats", "DIR|FILE...", "data",
     "Counts files, frames, records and effects by kind, with their bytes,\n"
     "and shows the range of log positions (LSNs), terms and times."},
    {"diff", "DIR DIR", "node1/data node2/data",
     "Shows where the logs of two nodes of one cluster agree and differ. If\n"
     "a committed record differs, which must never happen, it exits with 1."},
    {"restore",
     "--from DIR --to DIR [--until POINT]\n"
     "                  [--snapshot DIR|FILE]... [--rejoin]",
     "--from backup --to data --until 2026-11-21T10:00:00Z",
     "Makes the data directory --to, which must be new or empty, from a data\n"
     "directory or a BACKUP, which stays unchanged. --until leaves out all\n"
     "after POINT: an LSN, a time with its zone, or Unix milliseconds.\n"
     "--snapshot adds snapshots that were kept elsewhere. A server started\n"
     "on the result is standalone, or founds a new cluster whose other nodes\n"
     "start empty. With --rejoin it returns to the cluster that --from\n"
     "belongs to, and gets the later writes from there."},
    {"import",
     "FILE DIR [--skip-unsupported] [--keep-expired]\n"
     "       kvorum-wal import --dry-run FILE",
     "dump.rdb data",
     "Makes the data directory DIR from what Redis or Valkey has saved, for\n"
     "a standalone node or to found a cluster. FILE is a dump or append-only\n"
     "file, plain or gzipped, - for standard input, or appendonlydir or its\n"
     "manifest. DIR is new, empty, or the directory that holds FILE. Expired\n"
     "keys are left out; --keep-expired keeps them without an expiry. If\n"
     "FILE has something that kvorum cannot take (modules' data, arrays, a\n"
     "library that does not load), nothing is imported; --skip-unsupported\n"
     "imports the rest. --dry-run only reads FILE and counts its keys."},
    {"export", "DIR FILE [--until POINT] [--snapshot DIR|FILE]...\n                  [--valkey]",
     "data dump.rdb",
     "Writes the keys and functions of a data directory or a BACKUP to the\n"
     "new file FILE, a dump that Redis and Valkey load. --until and\n"
     "--snapshot work as with restore. Valkey needs --valkey if hash fields\n"
     "expire, or streams have idempotent IDs or entries released by XNACK."},
}};

constexpr std::string_view kOfAllCommands = R"(
verify, stats, restore and export also take an archive as DIR: a directory, or
a remote of rclone such as NAME:PATH. stats then lists the moments that can be
restored. Of several histories the one in use is taken, or --history ID.

--json   Prints JSON, one object per line. verify prints one for each path,
         dump prints many, and the other commands print one. An error is the
         member "error", and also goes to standard error. A byte outside ASCII
         is written as the character with that number.

kvorum-wal takes no lock and changes no existing data. On a terminal it shows a
progress bar; dump does so only if its output goes to a file.

exit status: 0 success, 1 damaged data, 2 wrong usage, nothing to read, a point
that is not in the log, unsupported data, or files that a server replaces faster
than they can be read
)";

const CommandHelp* find_command(std::string_view name) {
  const auto* found = std::ranges::find(kCommands, name, &CommandHelp::name);
  return found == kCommands.end() ? nullptr : found;
}

std::string call(const CommandHelp& command, std::string_view arguments) {
  return base::concat("kvorum-wal ", command.name, " ", arguments, "\n");
}

// The name in a column of its own, and the text beside it.
std::string description(const CommandHelp& command) {
  constexpr size_t kNameColumns = 9;
  std::string result;
  std::string margin(command.name);
  for (const std::string_view line : base::split(command.text, "\n")) {
    margin.resize(kNameColumns, ' ');
    result += base::concat(margin, line, "\n");
    margin.clear();
  }
  return result;
}

}  // namespace

bool is_command(std::string_view word) { return find_command(word) != nullptr; }

std::string usage_text() {
  std::string text = "usage: ";
  for (const CommandHelp& command : kCommands) text += call(command, command.usage) + "       ";
  return text + "kvorum-wal [COMMAND] --help\n       kvorum-wal --version\n";
}

std::string help_text(std::string_view command) {
  if (const CommandHelp* one = find_command(command)) {
    return base::concat("usage: ", call(*one, one->usage), "\nExample:\n  ",
                        call(*one, one->example), "\n", description(*one), kOfAllCommands);
  }
  std::string examples, descriptions;
  for (const CommandHelp& each : kCommands) {
    examples += "  " + call(each, each.example);
    descriptions += description(each);
  }
  return base::concat(usage_text(), "\nExamples:\n", examples, "\n", descriptions, kOfAllCommands);
}

}  // namespace kvorum::tools
