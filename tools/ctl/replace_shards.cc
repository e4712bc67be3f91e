// The command `replace`: restored or empty clusters take the slots of lost shards.
#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "tools/client/replies.h"
#include "tools/ctl/attempts.h"
#include "tools/ctl/failures.h"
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

// A cluster that is not a shard may refuse CLUSTER COUNTKEYSINSLOT.
absl::StatusOr<int64_t> count_keys(WantedShard& shard, const SlotSet& slots) {
  NodeClient& node = shard.node;
  if (shard.is_shard() || slots.none()) return node.count_keys(slots);
  int64_t keys = 0;
  std::string cursor = "0";
  do {
    const absl::StatusOr<resp::Reply> page = node.ask({"SCAN", cursor, "COUNT", "10000"});
    // A backup from before the shards serves no keys, but counts them.
    if (!page.ok() && error_word(page.status()) == "CLUSTERDOWN") return node.count_keys(slots);
    if (!page.ok()) return page.status();
    if (page->elements.size() != 2)
      return absl::AbortedError(node.address() + ": its reply to SCAN has an unknown form");
    for (const resp::Reply& key : page->elements.back().elements)
      keys += slots[storage::hash_slot(key.text)] ? 1 : 0;
    cursor = page->elements.front().text;
  } while (cursor != "0");
  return keys;
}

// SHARD CREATE deletes the keys of slots that have moved since a backup even without DROPKEYS.
absl::Status confirm_deletion(const Options& options, int64_t keys) {
  if (keys == 0) return absl::OkStatus();
  if (!options.drops_keys) {
    return absl::AbortedError(
        base::concat("the backups have keys of slots that have moved to other shards since. Keys "
                     "that --drop-keys would delete: ",
                     keys));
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
    if (!survives(each)) {
      const absl::StatusOr<int64_t> keys = count_keys(each, holding.slots & ~slots);
      if (!keys.ok()) return keys.status();
      old_keys += *keys;
    }
    if (survives(each) || slots.none()) continue;
    add_slots_clause(slots, create);
    if (options.drops_keys) create.emplace_back("DROPKEYS");
  }
  if (absl::Status status = confirm_deletion(options, old_keys); !status.ok()) return status;
  return create;
}

// The rows of SHARD LIST at `model` for the other shards of `ids`. kUnavailable unless it has a
// link to each, without which it cannot compare their settings.
absl::StatusOr<ShardList> read_differences(WantedShard& model,
                                           const std::vector<std::string>& ids) {
  absl::StatusOr<ShardList> rows = model.node.read_shards();
  if (!rows.ok()) return rows;
  std::erase_if(*rows, [&](const ListedShard& row) {
    return row.link == "self" || std::ranges::count(ids, row.id) == 0;
  });
  for (const ListedShard& row : *rows) {
    if (row.link != "up") return absl::UnavailableError("no link to " + row.leader);
  }
  return rows;
}

// kAborted if one of `ids` differs from `model` in a group of settings whose name has `part`.
absl::Status check_alike(WantedShard& model, const std::vector<std::string>& ids,
                         std::string_view part = "") {
  const absl::StatusOr<ShardList> rows = read_differences(model, ids);
  if (!rows.ok()) return rows.status();
  for (const ListedShard& row : *rows) {
    if (row.differs.empty() || row.differs.find(part) == std::string::npos) continue;
    return absl::AbortedError(
        base::concat(model.node.address(), " and ", row.leader, " differ in ", row.differs));
  }
  return absl::OkStatus();
}

// A survivor that SHARD CREATE has reached already is in a new deployment, and stays there.
std::string attach_again(const Options& options, const std::vector<std::string>& addresses,
                         const std::string& deployment) {
  bool has_moved_on = false;
  const absl::Status status = keep_trying(kShortTimeout, [&] {
    absl::StatusOr<ReachedCluster> cluster = reach_cluster(options.login, addresses);
    const auto info = cluster.ok() ? cluster->node.ask({"INFO", "shards"}) : cluster.status();
    if (!info.ok()) return info.status();
    has_moved_on = info_field(*info, "shard_deployment") != deployment;
    return has_moved_on ? absl::OkStatus() : cluster->node.ask({"SHARD", "ATTACH"}).status();
  });
  if (!status.ok()) {
    return base::concat(addresses.front(), " may still be detached (", status.message(),
                        "): send it SHARD ATTACH, or repeat the command");
  }
  return addresses.front() +
         (has_moved_on ? " is in the new deployment: repeat the command" : " is attached again");
}

absl::Status detach(Procedure& run, WantedShard& survivor) {
  const absl::StatusOr<resp::Reply> info = survivor.node.ask({"INFO", "shards"});
  if (!info.ok()) return info.status();
  const std::string& address = survivor.node.address();
  for (const PeerList& nodes : run.options().shards) {
    const std::vector<std::string> addresses = addresses_of(nodes);
    if (std::ranges::count(addresses, address) == 0) continue;
    run.on_failure("detach " + survivor.id, std::bind_front(attach_again, run.options(), addresses,
                                                            info_field(*info, "shard_deployment")));
  }
  return run.send(survivor.node, {"SHARD", "DETACH"});
}

// `shards` begins with the survivors.
absl::Status check_replacements_fit(WantedShards& shards,
                                    const std::vector<std::string>& survivors) {
  absl::Status status;
  for (WantedShard& each : shards) {
    if (status.ok() && !survives(each)) status = check_can_link(shards.front(), each);
    if (status.ok() && !survives(each)) status = check_can_link(each, shards.front());
  }
  // Detached shards have no links. They are compared after SHARD CREATE.
  const auto is_detached = [](const WantedShard& each) { return each.state == "detached"; };
  const auto has_other_map = [&](const WantedShard& each) {
    return survives(each) && !each.has_joined(shards.front());
  };
  if (!status.ok() || std::ranges::any_of(shards, is_detached) ||
      std::ranges::any_of(shards, has_other_map))
    return as_final(status);
  status = check_alike(shards.front(), survivors);
  if (!absl::IsAborted(status)) return status;
  return absl::AbortedError(base::concat(
      "the replacements need the settings of the surviving shards, but ", status.message(),
      ". Make them alike, or send SHARD DETACH and SHARD CREATE yourself"));
}

// `shards` begins with the survivors.
absl::Status join_replacements(Procedure& run, WantedShards& shards,
                               const std::vector<std::string>& survivors) {
  absl::Status status = check_others_are_lost(run.options(), shards);
  const auto has_joined = [&](const WantedShard& each) { return each.has_joined(shards.front()); };
  if (!status.ok() || std::ranges::all_of(shards, has_joined)) return status;
  const absl::StatusOr<Command> create = plan_replacing(run.options(), shards);
  status = create.ok() ? check_replacements_fit(shards, survivors) : create.status();
  if (!status.ok()) return status;
  NodeClient& first = shards.front().node;
  Plan plan;
  for (const WantedShard& each : shards) {
    if (survives(each)) plan.push_back(step_text({"SHARD", "DETACH"}, each.node.address()));
  }
  plan.push_back(step_text(*create, first.address()));
  if (survivors.size() < shards.size())
    plan.push_back(step_text({"SHARD", "ALIGN"}, first.address()));
  if (!run.begin(plan)) return status;

  run.begin_outage();
  run.on_failure("detach", [] { return "SHARD DETACH has cancelled any moves of slots"; });
  for (WantedShard& each : shards) {
    if (status.ok() && survives(each)) status = detach(run, each);
  }
  return as_final(status.ok() ? run.send_and_say(first, *create) : status);
}

// A backup has the users of its day. SHARD ALIGN changes every shard, so it is sent only if the
// survivors are alike. If they are not, one may be the replacement of an interrupted run.
absl::Status align_replacements(Procedure& run, WantedShards& shards,
                                const std::vector<std::string>& survivors) {
  const auto model = std::ranges::find(shards, survivors.front(), &WantedShard::id);
  if (model == shards.end()) return absl::AbortedError("a surviving shard was lost meanwhile");
  const bool has_replaced = survivors.size() < shards.size();
  absl::Status status = check_alike(*model, survivors, has_replaced ? "" : "users");
  if (!status.ok() || !has_replaced) return status;
  status = run.send(model->node, {"SHARD", "ALIGN"});
  if (status.ok()) say("SHARD ALIGN at " + model->node.address());
  if (error_word(status) != "ERR") return as_final(status);
  // A shard takes the users even if it keeps an option, such as a maxmemory that does not fit.
  const absl::StatusOr<ShardList> all = model->node.read_shards();
  if (!all.ok()) return all.status();
  std::vector<std::string> ids;
  for (const ListedShard& each : *all) ids.push_back(each.id);
  const absl::Status users = keep_trying(kShortTimeout, [&] {
    const absl::Status alike = check_alike(*model, ids, "users");
    return absl::IsAborted(alike) ? absl::UnavailableError(alike.message()) : alike;
  });
  if (!users.ok()) return as_final(status);
  const std::string_view reason = base::view(status.message());  // without the advice to repeat it
  say(base::concat("warning: all shards have the same users, but not all other settings: ",
                   reason.substr(0, reason.find(". Some shards"))));
  return absl::OkStatus();
}

// `survivors` keeps their ids from the first attempt: later the replacements serve too.
absl::Status make_replace_steps(Procedure& run, WantedShards& shards,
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
  absl::Status joined = join_replacements(run, shards, survivors);
  if (!joined.ok() || run.options().dry_run) return joined;
  run.end_outage();
  run.forget("detach");
  run.on_failure("align", [] {
    return "All listed clusters are shards, but the passwords of a backup may still be valid: send "
           "SHARD ALIGN to a shard that has today's settings";
  });
  return align_replacements(run, shards, survivors);
}

}  // namespace

absl::Status replace_shards(const Options& options) {
  Procedure run(options);
  std::vector<std::string> survivors;
  const absl::Status status = keep_trying_shards(
      run, [&](WantedShards& shards) { return make_replace_steps(run, shards, survivors); });
  if (absl::IsUnauthenticated(status)) {
    say("if that cluster is restored, it has its backup's passwords: log in with the old one, and "
        "set today's with ACL SETUSER");
  }
  return run.finish(status, "all listed clusters are shards");
}

}  // namespace kvorum::ctl
