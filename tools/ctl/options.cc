#include "tools/ctl/options.h"

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>
#include <utility>

#include "base/text.h"
#include "tools/client/server_flags.h"

namespace kvorum::ctl {
namespace {

using Action = Options::Action;

bool is_missing(const std::string& path) {
  std::error_code error;
  return !std::filesystem::exists(path, error) && !error;
}

absl::Status read_shard_lists(const std::vector<std::string>& words, Action action,
                              Options& options) {
  options.action = action;
  if (words.size() == 1)
    return absl::InvalidArgumentError(words[0] + " needs a LIST for each shard");
  for (size_t i = 1; i < words.size(); ++i) {
    const absl::StatusOr<PeerList> nodes = parse_peer_list(words[i]);
    if (!nodes.ok()) return nodes.status();
    options.shards.push_back(*nodes);
  }
  return absl::OkStatus();
}

absl::Status check_flags_fit(const CLI::App& app, std::string_view command) {
  constexpr std::pair<const char*, std::string_view> kCommandsOfFlags[] = {
      {"--before-restarts", "members"},
      {"--drop-keys", "remove replace"},
      {"--accept-empty-slots", "replace"},
      {"--assume-stopped", "shrink replace move-in"},
      {"--source", "move-in"},
      {"--switch", "move-in"},
      {"--leaving", "shrink"}};
  for (const auto& [flag, commands] : kCommandsOfFlags) {
    if (app.count(flag) > 0 && std::ranges::count(base::split(commands, " "), command) == 0)
      return absl::InvalidArgumentError(base::concat(command, " does not take ", flag));
  }
  return absl::OkStatus();
}

// `words`: the command and its arguments.
absl::Status read_command(const std::vector<std::string>& words, Options& options) {
  if (words.empty()) return absl::InvalidArgumentError("it needs a command");
  if (words[0] == "join") return read_shard_lists(words, Action::kJoin, options);
  if (words[0] == "rebalance") return read_shard_lists(words, Action::kRebalance, options);
  if (words[0] == "shrink") return read_shard_lists(words, Action::kShrink, options);
  if (words[0] == "replace") return read_shard_lists(words, Action::kReplace, options);
  if (words[0] == "remove") {
    return words.size() == 2 ? read_shard_lists(words, Action::kRemove, options)
                             : absl::InvalidArgumentError("remove needs the LIST of one shard");
  }
  if (words[0] == "move-in") {
    return options.source.address.empty() ? absl::InvalidArgumentError("move-in needs --source")
                                          : read_shard_lists(words, Action::kMoveIn, options);
  }
  if (words[0] != "ready" && words[0] != "members" && words[0] != "check") {
    return absl::InvalidArgumentError(
        "the commands are ready, members, check, join, rebalance, shrink, remove, replace and "
        "move-in");
  }
  if (words.size() > 2) return absl::InvalidArgumentError(words[0] + " takes at most one argument");
  if (words[0] == "ready") {
    options.action = Action::kReady;
    if (words.size() == 1) return absl::OkStatus();
    options.metrics_port = base::parse_integer<uint16_t>(words[1]).value_or(0);
    if (options.metrics_port != 0) return absl::OkStatus();
    return absl::InvalidArgumentError("PORT is a number from 1 to 65535");
  }
  options.action = words[0] == "members" ? Action::kMembers : Action::kCheck;
  if (words.size() == 1) {
    if (options.action == Action::kCheck && !options.option_dir.empty()) return absl::OkStatus();
    return absl::InvalidArgumentError(words[0] + " needs a LIST");
  }
  absl::StatusOr<PeerList> nodes = parse_peer_list(words[1]);
  if (nodes.ok()) options.nodes = *nodes;
  return nodes.status();
}

}  // namespace

const std::string_view kHelp =
    R"(usage: kvorum-ctl ready [PORT]
       kvorum-ctl members [OPTION]... LIST
       kvorum-ctl check [OPTION]... [LIST]
       kvorum-ctl join | rebalance | shrink | replace [OPTION]... LIST...
       kvorum-ctl remove [OPTION]... LIST
       kvorum-ctl move-in --source HOST:PORT [OPTION]... LIST...
       kvorum-ctl --help | --version

Checks a node or a cluster, and changes the members or the shards. LIST has the form of the server's
option peers: 1=a:6379,2=b:6379,3=c:6379. For shards, give one LIST for each. A command first asks
what could refuse it, then prints its plan, and then acts. If it fails or is interrupted, it ends
its pauses and says what state it leaves. It can then be repeated.

ready  asks the node on this machine whether it can serve clients, at its metrics PORT. Without
         PORT it asks at 9121, and if that is closed, whether port 6379 answers PING.

members  makes the members of the cluster equal to LIST. A node that it adds can be started later,
         and votes when it has caught up. It removes a voter only when the nodes of LIST are
         reachable voters, and LIST is long enough for write-quorum and min-replicas-to-write.

check  waits until the nodes of LIST are the members, and each is a reachable voter, takes the
         password and serves a linearizable read.

join  makes the listed clusters shards of one deployment. Restored shards get their slots back. In
         a new deployment the first gets all slots. The others must be empty, and get the members
         of their LIST.

rebalance  waits until the listed clusters have joined, replaces the functions of those without
         slots by the first one's, and divides the slots evenly.

shrink  moves all slots to the listed shards, and removes the others. Stop those only after it has
         succeeded. It replaces functions as rebalance does.
remove  moves the slots of this shard to the others, and removes it.
replace  gives the slots of lost shards to restored or empty clusters. List these and all shards
         that have survived. Each slot goes to the newest backup that has it. The replacements get
         the users, functions, options and search indexes of the survivors.
move-in  makes one empty cluster follow each master of a Redis Cluster, and waits for the copies.

--dry-run  asks and prints the plan, but changes nothing.
--before-restarts  makes members fail if a node that stays is down, and restarting another would
         stop the writes.
--drop-keys  lets replace delete the keys that a backup has in other shards' slots, and lets
         remove move keys from a shard that evicts none to a cache.
--accept-empty-slots  lets replace go on although no backup has some of the lost slots.
--assume-stopped  lets replace, shrink and move-in take a node that does not answer for stopped.
         Without it, only a refused connection or an unknown name counts as stopped.
--source  HOST:PORT of any node of the Redis Cluster. Its login has the options below with
         --source- before their names, and KVORUM_SOURCE_PASSWORD.
--switch  lets move-in pause the writers of the source for a day, and make the clusters shards.
--leaving  FILE with the LIST of a cluster that will be stopped. shrink also fails if that cluster
         still serves keys, has keys but no leader, or runs but cannot be asked. If FILE is missing,
         shrink does nothing. With this option, a shrink that fails cancels its moves.

--option-dir  DIRECTORY of the server's option of that name. Its file requirepass is the password,
         and its file peers lists the current nodes, which are the default LIST of check. If peers
         is missing or equals LIST, members prepares a rolling update: it succeeds if each node is
         down or has no leader. It fails if it cannot ask, or if restarting the nodes, highest id
         first, would stop the writes.

--timeout  SECONDS to wait for a leader, a login, a node or moving slots. Slots go on moving
         afterwards, except with --leaving. Default: 180.

--user  NAME to log in with.

--password-file  FILE whose first line is the password. Without it, the password is taken from
         KVORUM_PASSWORD.

--tls  connects with TLS. Each of the next options turns that on too.

--cacert  FILE of the authorities to trust, in place of the system's.

--cert  FILE with the client's certificate, and its key unless --key FILE is given.

--tls-name  NAME that the nodes' certificates have, if that is not their host.

exit status: 0 done, 1 refused, failed or not ready, 2 wrong usage
)";

absl::StatusOr<Options> parse_options(const std::vector<std::string>& words) {
  constexpr int kYearS = 365 * 24 * 3600;
  Options options;
  bool help = false, version = false;
  int64_t timeout_s = options.timeout.count();
  CLI::App app;
  app.allow_extras();
  app.set_help_flag();
  app.add_flag("-h,--help", help);
  app.add_flag("--version", version);
  app.add_option("--option-dir", options.option_dir)->check(CLI::ExistingDirectory);
  app.add_option("--leaving", options.leaving_file);
  app.add_option("--timeout", timeout_s)->check(CLI::Range(0, kYearS));
  app.add_flag("--drop-keys", options.drops_keys);
  app.add_flag("--accept-empty-slots", options.accepts_empty_slots);
  app.add_flag("--assume-stopped", options.assumes_stopped);
  app.add_flag("--dry-run", options.dry_run);
  app.add_flag("--switch", options.switches);
  app.add_flag("--before-restarts", options.before_restarts);
  app.add_option("--source", options.source.address);
  options.source.role = "source";
  client::add_server_flags(app, options.source);
  client::add_server_flags(app, options.login);
  try {
    app.parse(std::vector<std::string>(words.rbegin(), words.rend()));  // it takes the last first
  } catch (const CLI::ParseError& error) {
    return absl::InvalidArgumentError(error.what());
  }
  const std::vector<std::string> rest = app.remaining();
  for (const std::string& word : rest) {
    if (!word.starts_with('-')) continue;
    return absl::InvalidArgumentError("unknown option '" + word.substr(0, word.find('=')) + "'");
  }
  options.action = version ? Action::kVersion : Action::kHelp;
  if (help || version) return options;
  options.timeout = std::chrono::seconds(timeout_s);
  const std::string password_file = options.option_dir + "/requirepass";
  if (!options.option_dir.empty() && options.login.password_file.empty() &&
      !is_missing(password_file)) {
    options.login.password_file = password_file;
  }
  if (absl::Status status = read_command(rest, options); !status.ok()) return status;
  if (absl::Status status = check_flags_fit(app, rest.front()); !status.ok()) return status;
  return options;
}

absl::StatusOr<PeerList> read_present_peers(const Options& options) {
  return options.option_dir.empty() ? PeerList() : read_peer_file(options.option_dir + "/peers");
}

absl::StatusOr<PeerList> read_peer_file(const std::string& path) {
  if (is_missing(path)) {
    const std::string folder = std::filesystem::path(path).parent_path();
    if (folder.empty() || !is_missing(folder)) return PeerList();
    return absl::InvalidArgumentError(base::concat("cannot read ", path, ": no such folder"));
  }
  std::ifstream file(path);
  if (!file) return absl::InvalidArgumentError("cannot read " + path);
  std::ostringstream text;
  text << file.rdbuf();
  absl::StatusOr<PeerList> peers = parse_peer_list(text.str());
  if (peers.ok()) return peers;
  return absl::InvalidArgumentError(base::concat(path, ": ", peers.status().message()));
}

}  // namespace kvorum::ctl
