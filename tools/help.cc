#include "tools/help.h"

#include <algorithm>
#include <array>

#include "base/text.h"

namespace kvorum::tools {
namespace {

struct CommandHelp {
  std::string_view name, usage, example, text;
};

constexpr std::array<CommandHelp, 8> kCommands = {{
    {"dump", "DIR|FILE... [FILTER]...", "data",
     "Prints every frame, record and effect in a data directory's log, or in\n"
     "single files of it. Keys and values are escaped, and long ones are cut\n"
     "unless --json is given. It also prints orphaned-TERM-LSN.wal: the\n"
     "uncommitted records that a former leader had to drop. A frame is one\n"
     "checksummed piece of the file, a record is one write or transaction,\n"
     "and an effect is one change of a key. With a filter it prints one line\n"
     "for each matching change, with its LSN and time."},
    {"verify", "DIR|FILE... [--since POINT] [--until POINT]", "data",
     "Checks every byte of a data directory as a start would, or of single\n"
     "files. Damage is reported with file, offset and reason. A torn end of\n"
     "the log is not damage: a power cut leaves one, and it was never synced.\n"
     "Beside a running server the newest write may look torn. The points\n"
     "are for an archive: it then reads only what restores those moments."},
    {"stats", "DIR|FILE... [FILTER]...", "data",
     "Counts files, frames, records and effects by kind, with their bytes,\n"
     "and shows the range of log positions (LSNs), terms and times. With a\n"
     "filter it counts the matching changes, and shows the first and last."},
    {"diff", "DIR DIR [--since POINT] [--until POINT]", "node1/data node2/data",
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
     "FILE has something that kvorum cannot take (time series, arrays, a\n"
     "library that does not load, a TEMPORARY index), nothing is\n"
     "imported; --skip-unsupported imports the rest. --dry-run only reads\n"
     "FILE and counts its keys."},
    {"export",
     "DIR FILE [--until POINT] [--snapshot DIR|FILE]...\n                  [--match PATTERN]... "
     "[--db N] [--valkey]",
     "data dump.rdb",
     "Writes the keys and functions of a data directory or a BACKUP to the\n"
     "new file FILE, a dump that Redis and Valkey load. --until and\n"
     "--snapshot work as with restore. Valkey needs --valkey if hash fields\n"
     "expire, or streams have idempotent IDs or entries released by XNACK."},
    {"recover",
     "DIR HOST:PORT --before POINT --match PATTERN\n"
     "                  [--db N] [--dry-run] [--replace] [--keep-expired]",
     "s3:bucket/shop 10.0.0.1:6379 --before 812 --match 'user:*'",
     "Writes the matching keys, as they were --before or --until POINT, into\n"
     "the running cluster that has a node at HOST:PORT. It may be repeated.\n"
     "Keys that exist stay, unless --replace is given. Keys and hash fields\n"
     "that have expired since are left out; --keep-expired recovers them\n"
     "without an expiry. --dry-run only lists what would happen. It waits\n"
     "for a cluster that does not answer for --timeout SECONDS (30).\n"
     "The search indexes of these keys come back too, with their aliases.\n"
     "To log in: --user NAME, and --password-file FILE or KVORUM_PASSWORD.\n"
     "TLS: --tls, --cacert FILE, --cert FILE, --key FILE, --tls-name NAME."},
}};

constexpr std::string_view kOfAllCommands = R"(
All commands but import also take an archive as DIR: a directory, or a remote of
rclone such as NAME:PATH. stats then lists the moments that can be restored.
--history ID chooses one of several histories.

A FILTER is one of the following options. A POINT is an LSN, a time with its
zone, or Unix milliseconds.

--since  POINT: leaves out what is before it.
--until  POINT: leaves out what is after it. --before POINT leaves out the point
         itself too.
--match  PATTERN of keys, as for SCAN. A flush matches every pattern.
--db     N: only this database.
--kind   KIND,...: delete, flush, expire, evict, set, splice, change,
         set-expiry, rename, move, copy or swap-databases.

--json   Prints JSON, one object per line. verify prints one for each path,
         dump and recover print many, and the others one. An error is the
         member "error", and also goes to standard error. A byte outside ASCII
         is written as the character with that number.

kvorum-wal takes no lock and does not change its input. On a terminal it shows a
progress bar; dump and recover do so only if their output goes to a file.

exit status: 0 success, 1 damaged data, 2 wrong usage, nothing to read, a point
that is not in the log, unsupported data, files that a server replaces faster
than they can be read, or keys that could not be recovered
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
