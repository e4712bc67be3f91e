// The command `replace`: restored or empty clusters take the slots of lost shards.
#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "base/text.h"
#include "tools/client/replies.h"
#include "tools/ctl/attempts.h"
#include "tools/ctl/shard_commands.h"
#include "tools/ctl/wanted_shards.h"

namespace kvorum::ctl {

namespace {

using storage::SlotSet;

bool survives(const WantedShard& shard) {
  return shard.known.size() > 1 && (shard.state == "serving" || shard.state == "detached");
}

// Otherwise it is empty, or its backup is from before there were several shards.
bool knows_its_slots(const WantedShard& shard) { return shard.known.size() > 1; }

// SHARD LIST has only the last known leader. CLUSTER SHARDS has all nodes, but no shard ids.
absl::StatusOr<std::set<std::string>> read_addresses(NodeClient& survivor,
                                                     const ListedShard& shard) {
  const absl::StatusOr<resp::Reply> rows = survivor.ask({"CLUSTER", "SHARDS"});
  if (!rows.ok()) return rows.status();
  std::set<std::string> addresses = {shard.leader};
  const SlotSet slots = parse_slots(shard.slots);
  for (const resp::Reply& row : rows->elements) {
    const std::vector<resp::Reply>& bounds = client::field(row, "slots").elements;
    if (bounds.empty() || std::cmp_not_equal(bounds.front().integer, slots._Find_first())) continue;
    for (const resp::Reply& node : client::field(row, "nodes").elements) {
      addresses.insert(base::concat(client::field(node, "endpoint").text, ":",
                                    client::field(node, "port").integer));
    }
  }
  return addresses;
}

// OK if nothing runs at `address`, or another cluster does.
absl::Status check_node_is_gone(const Options& options, const std::string& address,
                                const ListedShard& shard) {
  absl::StatusOr<NodeClient> node = NodeClient::open(options.login, address);
  const auto info =
      node.ok() ? node->ask({"INFO", "persistence", "replication", "shards"}) : node.status();
  if (counts_as_stopped(options, info.status())) return absl::OkStatus();
  if (!info.ok()) {
    return absl::AbortedError(base::concat(
        "could not ask whether a shard that is not listed still serves: ", info.status().message(),
        ". List it, or stop its nodes. If their machines are off, give --assume-stopped"));
  }
  if (info_field(*info, "loading") == "1") return absl::UnavailableError(address + " is loading");
  const std::string state = info_field(*info, "shard_state");
  if (info_field(*info, "master_replid") != shard.id || (state != "serving" && state != "detached"))
    return absl::OkStatus();
  return absl::AbortedError(address + " still serves: list it, or stop its nodes");
}

// A shard that was merely forgotten in the list would go on serving the slots that others now get.
absl::Status check_others_are_lost(const Options& options, WantedShards& shards) {
  auto replacements = std::ssize(shards) - std::ranges::count_if(shards, survives);
  for (const ListedShard& other : shards.front().known) {
    const auto is_it = [&](const WantedShard& each) {
      return survives(each) && each.id == other.id;
    };
    if (std::ranges::any_of(shards, is_it)) continue;
    const auto addresses = read_addresses(shards.front().node, other);
    if (!addresses.ok()) return addresses.status();
    for (const std::string& address : *addresses) {
      if (absl::Status status = check_node_is_gone(options, address, other); !status.ok())
        return status;
    }
    if (other.link == "up") return absl::UnavailableError(other.leader + " is still linked");
    if (!other.slots.empty() && replacements-- == 0)
      return absl::AbortedError("more shards are missing than replaced, such as " + other.leader);
  }
  return absl::OkStatus();
}

absl::Status add_keys_in_slots(NodeClient& node, const SlotSet& slots, int64_t& keys) {
  for (size_t slot = 0; slot < slots.size(); ++slot) {
    if (!slots[slot]) continue;
    const absl::StatusOr<resp::Reply> count =
        node.ask({"CLUSTER", "COUNTKEYSINSLOT", std::to_string(slot)});
    if (!count.ok()) return count.status();
    keys += count->integer;
  }
  return absl::OkStatus();
}

// SHARD CREATE deletes the keys of slots that have moved since a backup even without DROPKEYS.
absl::Status confirm_deletion(const Options& options, int64_t keys) {
  if (keys == 0) return absl::OkStatus();
  if (!options.drops_keys) {
    return absl::AbortedError(
        base::concat("the backups have keys of slots that have moved to other shards since. Keys "
                     "that --drop-keys would delete: ",
                     keys, ". Nothing has changed"));
  }
  say(base::concat("keys of other shards' slots that will be deleted: ", keys));
  return absl::OkStatus();
}

enum class DataAge : uint8_t { kBeforeShards, kEarlierDeployment, kThisDeployment, kSurvivor };

// What a listed cluster can contribute.
struct Holding {
  WantedShard* shard = nullptr;
  SlotSet slots = {};  // whose keys it has
  // Of two that have a slot, the higher one has the newer keys. SHARD CREATE can lower epochs, so
  // they come second.
  std::pair<DataAge, int64_t> age_and_epoch = {};
};

absl::StatusOr<Holding> holding_of(WantedShard& shard, WantedShard& survivor) {
  if (survives(shard))
    return Holding{&shard, parse_slots(shard.self().slots), {DataAge::kSurvivor, 0}};
  const absl::StatusOr<resp::Reply> info = shard.node.ask({"INFO", "shards", "keyspace"});
  if (!info.ok()) return info.status();
  if (!knows_its_slots(shard))
    return Holding{&shard, info_field(*info, "db0").empty() ? SlotSet() : ~SlotSet()};
  const auto is_known = [&](const std::string& id) {
    return std::ranges::count(survivor.known, id, &ListedShard::id) > 0;
  };
  const std::string former = info_field(*info, "shard_former_id");
  if (!former.empty() && !is_known(former) &&
      std::ranges::none_of(shard.known, is_known, &ListedShard::id)) {
    return absl::AbortedError(
        base::concat("the backup at ", shard.node.address(),
                     " lists none of the current shards, so it may belong to another deployment. "
                     "To use it anyway, send SHARD DETACH and SHARD CREATE yourself"));
  }
  const absl::StatusOr<resp::Reply> today = survivor.node.ask({"INFO", "shards"});
  if (!today.ok()) return today.status();
  const DataAge age =
      info_field(*info, "shard_deployment") == info_field(*today, "shard_deployment")
          ? DataAge::kThisDeployment
          : DataAge::kEarlierDeployment;
  return Holding{
      &shard, parse_slots(shard.self().slots), {age, info_number(*info, "shard_map_epoch")}};
}

// Each lost slot goes to the newest backup that has it. Those in no backup go to the last
// replacement, which is an empty cluster if one is listed. `shards` begins with the survivors.
absl::StatusOr<Command> plan_replacing(const Options& options, WantedShards& shards) {
  SlotSet left = ~SlotSet(), in_no_backup = left;
  std::vector<Holding> holdings;
  for (WantedShard& each : shards) {
    const absl::StatusOr<Holding> holding = holding_of(each, shards.front());
    if (!holding.ok()) return holding.status();
    in_no_backup &= ~holdings.emplace_back(*holding).slots;
  }
  std::ranges::stable_sort(holdings, std::greater(), &Holding::age_and_epoch);
  if (in_no_backup.any() && !options.accepts_empty_slots) {
    return absl::AbortedError(
        base::concat("no listed cluster has ", storage::name_slots(in_no_backup),
                     ". If they moved after the backups, restore their former owner's backup too, "
                     "and list that cluster. --accept-empty-slots gives their keys up"));
  }
  Command create = {"SHARD", "CREATE"};
  int64_t old_keys = 0;
  for (const Holding& holding : holdings) {
    WantedShard& each = *holding.shard;
    create.push_back(each.node.address());
    const SlotSet slots = &holding == &holdings.back() ? left : left & holding.slots;
    left &= ~slots;
    if (!survives(each) && knows_its_slots(each)) {
      const absl::Status counted = add_keys_in_slots(each.node, holding.slots & ~slots, old_keys);
      if (!counted.ok()) return counted;
    }
    if (survives(each) || slots.none()) continue;
    add_slots_clause(slots, create);
    if (options.drops_keys) create.emplace_back("DROPKEYS");
  }
  if (absl::Status status = confirm_deletion(options, old_keys); !status.ok()) return status;
  return create;
}

absl::Status tell_survivors(WantedShards& shards, const std::string& subcommand) {
  absl::Status status;
  for (WantedShard& each : shards) {
    if (survives(each)) status.Update(each.node.ask({"SHARD", subcommand}).status());
  }
  return status;
}

// `shards` begins with the survivors.
absl::Status join_replacements(const Options& options, WantedShards& shards) {
  if (absl::Status status = check_others_are_lost(options, shards); !status.ok()) return status;
  const auto has_joined = [&](const WantedShard& each) { return each.has_joined(shards.front()); };
  if (std::ranges::all_of(shards, has_joined)) return absl::OkStatus();
  const absl::StatusOr<Command> create = plan_replacing(options, shards);
  absl::Status status = create.ok() ? tell_survivors(shards, "DETACH") : create.status();
  if (status.ok()) status = send_and_say(shards, *create);
  if (!absl::IsFailedPrecondition(status) ||
      absl::StrContains(status.message(), "repeat the command"))
    return status;
  if (absl::Status attached = tell_survivors(shards, "ATTACH"); !attached.ok()) return attached;
  const bool has_keys = absl::StrContains(status.message(), "DROPKEYS");
  return absl::AbortedError(base::concat(status.message(), ". Nothing has changed",
                                         has_keys ? ". --drop-keys deletes them" : ""));
}

absl::Status not_aligned(std::string_view reason) {
  return absl::AbortedError(base::concat(
      "all listed clusters are shards, but the passwords of a backup may still be valid: ", reason,
      ". Send SHARD ALIGN to a shard that has today's settings"));
}

// A backup has the users of its day. SHARD ALIGN changes every shard, so it is sent only if the
// survivors are alike. If they are not, one may be the replacement of an interrupted run.
absl::Status align_replacements(WantedShards& shards, const std::vector<std::string>& survivors) {
  const auto model = std::ranges::find(shards, survivors.front(), &WantedShard::id);
  if (model == shards.end()) return not_aligned("a surviving shard was lost meanwhile");
  const absl::StatusOr<resp::Reply> list = model->node.ask({"SHARD", "LIST"});
  if (!list.ok()) return list.status();
  const bool has_replaced = survivors.size() < shards.size();
  for (const resp::Reply& row : list->elements) {
    const auto text = [&](std::string_view name) { return client::field(row, name).text; };
    if (text("link") == "self" || std::ranges::count(survivors, text("id")) == 0) continue;
    if (text("link") != "up") return absl::UnavailableError("no link to " + text("leader"));
    if (has_replaced ? !text("differs").empty() : absl::StrContains(text("differs"), "users")) {
      return not_aligned(base::concat(model->node.address(), " and ", text("leader"), " differ in ",
                                      text("differs")));
    }
  }
  if (!has_replaced) return absl::OkStatus();
  absl::Status status = model->node.ask({"SHARD", "ALIGN"}).status();
  if (status.ok()) say("SHARD ALIGN at " + model->node.address());
  return absl::IsFailedPrecondition(status) ? not_aligned(base::view(status.message())) : status;
}

// `survivors` keeps their ids from the first attempt: later the replacements serve too.
absl::Status make_replace_steps(const Options& options, WantedShards& shards,
                                std::vector<std::string>& survivors) {
  std::stable_partition(shards.begin(), shards.end(), survives);
  if (!survives(shards.front()))
    return absl::AbortedError(
        "no listed shard has survived: use join for a whole restored deployment");
  if (survivors.empty()) {
    for (const WantedShard& each : shards) {
      if (survives(each)) survivors.push_back(each.id);
    }
  }
  const absl::Status joined = join_replacements(options, shards);
  return joined.ok() ? align_replacements(shards, survivors) : joined;
}

}  // namespace

absl::Status replace_shards(const Options& options) {
  std::vector<std::string> survivors;
  absl::Status status = keep_trying_shards(options, [&](WantedShards& shards) {
    return make_replace_steps(options, shards, survivors);
  });
  if (absl::IsUnauthenticated(status)) {
    say("if that cluster is restored, it has its backup's passwords: log in with the old one, and "
        "set today's with ACL SETUSER");
  }
  if (status.ok()) say("all listed clusters are shards");
  return status;
}

}  // namespace kvorum::ctl
