#include "server/regions/core/regions.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/text.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/arguments.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/command/named_keys.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/host/random_hex.h"
#include "server/engine/interfaces/script_interface.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/replies/awaited_token.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/session/key_waiters.h"
#include "server/links/link_setting.h"
#include "server/links/plain_links.h"
#include "server/regions/core/shared_prefetch.h"
#include "server/regions/state/stored_state.h"
#include "server/regions/writes/shared_effects.h"
#include "server/regions/writes/travelling_keys.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/log/wal.h"

namespace kvorum::server {

using namespace command_flag;
using storage::Effect;
using storage::EffectKind;
using storage::RegionStage;

namespace {

// Its effect does not depend on what its keys hold, or on whether they have expired.
bool overwrites_blindly(const Command& command, resp::Arguments arguments) {
  if (command.name == "set") {
    const auto is_option = [&](std::string_view word) { return is_word(arguments[3], word); };
    constexpr std::array<std::string_view, 4> kExpiries = {"EX", "PX", "EXAT", "PXAT"};
    return arguments.size() == 3 ||
           (arguments.size() == 5 && std::ranges::any_of(kExpiries, is_option));
  }
  constexpr std::array<std::string_view, 5> kNames = {"del", "unlink", "setex", "psetex", "mset"};
  return std::ranges::count(kNames, command.name) > 0;
}

}  // namespace

Regions::Regions(Node& node)
    : node_(node),
      alarms_(node.host(), node.clock()),
      connections_(LeaderConnections::make({kRegionLinks, node.host(), node.options().values(),
                                            node.clock(), connection_events()})) {}

Regions::~Regions() = default;

static_assert(kRegionLinks.max_message_bytes == storage::kMaxTravellingBytes + (size_t{4} << 20));

void prefetch_shared_keys(Node& node, int database, std::span<const std::string_view> keys) {
  if (RegionLeader* const leader = regions_of(node).leader()) {
    leader->merger().prefetch(database, keys);
  }
}

LeaderConnections::Events Regions::connection_events() {
  return {
      .opened =
          [this](std::shared_ptr<LinkChannel> channel) {
            if (leader() == nullptr || !leader_->links_wanted()) return channel->close(0);
            leader_->links().opened(std::move(channel));
          },
      .received =
          [this](LinkChannel& channel, std::string message) {
            if (leader() != nullptr) leader_->links().received(channel, std::move(message));
          },
      .closed =
          [this](LinkChannel& channel, std::string_view reason) {
            if (leader() != nullptr) leader_->links().closed(channel, reason);
          },
      .wanted =
          [this](std::string_view name) {
            return leader_ == nullptr || leader_->links().wanted(name);
          },
      .members = [this] { return other_members(); },
      .configured_name = [this] { return node_.options().values().region_name; },
      .counted_as_member = [this](std::string_view by) { loss_.note_counted_as_member(by); },
      .takes_part = [this] { return node_.region_status().backlog_from != storage::Lsn::max(); }};
}

std::string Regions::other_members() const {
  std::string names;
  if (!table_.has_value()) return {};
  for (const storage::Region& region : table_->regions) {
    if (region.removed || region.id == table_->self) continue;
    names += base::concat(names.empty() ? "" : ",", region.name);
  }
  return names;
}

// --- What the log says.

bool Regions::log_says_left() const {
  return !system_string(node_.keyspace(), storage::kRegionLeftKey).empty();
}

bool Regions::has_left() const { return log_says_left() && !asked_to_join_; }

// An empty cluster that has left differs from a wiped region only by what its log says.
bool Regions::wants_to_join() const {
  return !node_.options().values().region_join.empty() && !has_left();
}

void Regions::refresh() {
  std::string_view table_bytes = system_string(node_.keyspace(), storage::kRegionTableKey);
  // Until its copy begins, a joiner logs nothing. So it is one from its first command on.
  std::string of_joiner;
  if (table_bytes.empty() && wants_to_join() && obstacle_to_joining().empty()) {
    table_bytes = of_joiner = encode(storage::RegionTable());
  }
  if (table_bytes.empty() && table_bytes_.empty()) return;
  const std::string_view mark_bytes = system_string(node_.keyspace(), storage::kRegionMarkKey);
  if (mark_bytes != mark_bytes_) {
    mark_bytes_ = mark_bytes;
    floor_ = stored_mark(node_.keyspace()).floor.lsn;
  }
  const bool table_changed = table_bytes != table_bytes_;
  if (table_changed) {
    table_bytes_ = table_bytes;
    table_ = storage::decode_region_table(table_bytes_);
    loss_.note_table_change();
    if (table_.has_value() && table_->stage >= RegionStage::kMember) asked_to_join_ = false;
  }
  const storage::Region* const self = table_ ? table_->find(table_->self) : nullptr;
  const bool restored =
      self != nullptr && (self->incarnation != node_.log().disk().identity().incarnation ||
                          (node_.cluster_status().only_voter && lacks_backlog()));
  RegionStatus& status = node_.region_status();
  if (std::exchange(restored_, restored) != restored || table_changed) {
    status = {.active = table_.has_value(), .members = table_ ? table_->count() : 0};
    refusals_ = table_ ? RegionRefusals(*table_, restored_) : RegionRefusals();
    for (int database = 0; table_ && database < storage::kLowDatabases; ++database) {
      if (self != nullptr && table_->is_shared(database)) status.shared |= 1U << database;
      if (!refusals_.of_writing(1U << database).empty()) status.foreign |= 1U << database;
    }
    status.writes_users =
        refusals_.of_writing(storage::table_bit(storage::kSystemDatabase)).empty();
    node_.log().tell_record_ends(status.active);
    homes_moved_ = status.active;
  }
  status.common_version = stored_common_version(node_.keyspace());
  const bool keeps_backlog = self != nullptr && !restored_ && !table_->stopped();
  status.backlog_from = keeps_backlog ? floor_.next() : storage::Lsn::max();
  time_.follow_log(table_.has_value() && !restored_ && !table_->stopped() ? &*table_ : nullptr);
}

bool Regions::lacks_backlog() const {
  return !table_->stopped() && table_->count() > 1 && node_.log().started() &&
         node_.log().wal().oldest_lsn() > floor_.next();
}

// On a full disk the only voter cannot begin a term. But its log is committed, and no other node
// can deliver it.
bool Regions::speaks_for_region() const {
  const RecordLog& log = node_.log();
  return log.leading() || (log.disk().full() && node_.cluster_status().only_voter &&
                           log.applied() == log.last() && table_->stage == RegionStage::kMember);
}

RegionLeader* Regions::leader() {
  const bool wanted = table_.has_value() && speaks_for_region() && !restored_ && !table_->stopped();
  if (leader_ != nullptr && (!wanted || !leader_->is_current())) leader_ = nullptr;
  if (leader_ == nullptr && wanted) {
    leader_ = std::make_unique<RegionLeader>(node_, *table_, alarms_, time_, reserve_, round_,
                                             directory_checked_, [this] { refresh(); });
  }
  return leader_.get();
}

// --- Beginning and ending.

void Regions::create() {
  storage::RegionTable table;
  table.federation = random_id(node_.host());
  table.self = storage::RegionId{1};
  table.stage = RegionStage::kMember;
  table.regions.push_back({.id = table.self,
                           .name = node_.options().values().region_name,
                           .incarnation = node_.log().disk().identity().incarnation,
                           .admitted = {}});
  table.homes.fill(table.self);
  KeyChanges& changes = node_.keys().changes();
  const storage::Hlc now = node_.log().open(node_.clock().now_ms());
  changes.set_system_key(
      storage::kRegionMarkKey,
      encode(storage::RegionMark{
          .settled = now, .floor = {node_.log().next().lsn, now, {}}, .resume = {}}));
  changes.set_system_key(storage::kRegionProgressKey, encode(storage::RegionProgress()));
  changes.set_system_key(storage::kRegionTableKey, encode(table));
  loss_.forget_early_backup();
  allow_joining();
}

// Any other region leaves others behind, and rejoins them once it is empty.
bool Regions::leaves_for_good() const {
  if (table_->stage != RegionStage::kMember || asked_to_join_) return false;
  // A backup of the first region may be older than all others. That region did not need
  // region-join to get in, so the option has been set for rejoining.
  if (restored_ && table_->self == storage::RegionId{1} &&
      !node_.options().values().region_join.empty()) {
    return false;
  }
  return std::ranges::all_of(table_->regions, [this](const storage::Region& each) {
    return each.removed || each.id == table_->self;
  });
}

void Regions::leave() {
  const bool marks = leaves_for_good();
  KeyChanges& changes = node_.keys().changes();
  leader_ = nullptr;
  if (table_->stage < RegionStage::kMember) changes.remove_all_data();  // only part of a copy
  for (const std::string_view key :
       {storage::kRegionTableKey, storage::kRegionProgressKey, storage::kRegionMarkKey,
        storage::kRegionTimeKey, storage::kRegionVersionKey, storage::kConflictsKey,
        storage::kConflictCountKey}) {
    changes.set_system_key(key, {});
  }
  for (int table = storage::kFirstBaseTable; table < storage::kEndOfTables; ++table) {
    changes.apply_here({.kind = EffectKind::kFlush, .database = table});
  }
  loss_.forget_early_backup();
  if (marks || log_says_left()) changes.set_system_key(storage::kRegionLeftKey, marks ? "1" : "");
  refresh();
}

void Regions::allow_joining() {
  if (log_says_left()) node_.keys().changes().set_system_key(storage::kRegionLeftKey, {});
  refresh();
}

std::string Regions::obstacle_to_joining() const {
  const Options& options = node_.options().values();
  if (!wants_to_join()) return {};
  if (node_.shard_status().has_map) return "a shard cannot be a region";
  if (node_.cluster_status().has_witness) return "a cluster with a witness cannot be a region";
  if (!storage::is_region_name(options.region_name)) return "region-name is not set";
  if (options.region_secret.empty()) return "region-secret is not set";
  if (std::string why = why_links_need_tls(kRegionLinks, node_.options()); !why.empty()) return why;
  if (node_.migration_status().follows_source()) return "it follows a source (REPLICAOF)";
  for (const int database : node_.keyspace().databases()) {
    if (node_.keyspace().size(database) > 0) {
      return base::concat("database ", database, " has keys, and only an empty cluster can join");
    }
  }
  if (storage::find_index_definitions(node_.keyspace()) != nullptr)
    return "it has search indexes, and regions have none: FT.DROPINDEX";
  return node_.keyspace().has_functions()
             ? "it has functions, and only an empty cluster can join: FUNCTION FLUSH"
             : "";
}

// A node with an empty or a removed region's disk is mostly still known to clients. With keys and
// without quorums it is an ordinary cluster, as it is after REGION LEAVE.
std::string Regions::refusal_without_table(const RegionSession& session) const {
  const Options& options = node_.options().values();
  const auto [read, write] = quorum_sizes(options, session, storage::kMaxRegions);
  const bool has_quorum = read > 1 || write > 1;
  if (has_left()) {
    return has_quorum ? "LOADING This cluster has region quorums, and has left its region: set "
                        "them to 1, or run REGION JOIN"
                      : "";
  }
  if (options.region_join.empty()) {
    if (has_quorum) {
      return "LOADING This cluster has region quorums, and is not a region yet: set region-join to "
             "the primary, or run REGION CREATE if there is no other region";
    }
    if (loss_.has_lost_its_region()) return "LOADING This cluster " + loss_.loss_in_words();
    if (loss_.is_early_backup()) {
      return "LOADING This cluster has region-name, and was restored from a backup in which it is "
             "not a region yet: run REGION CREATE if there is no other region, or else set "
             "region-join to the primary and send FLUSHALL";
    }
    if (!loss_.awaits_creation()) return {};
    return "LOADING This cluster has region-name, and is not a region yet: run REGION CREATE if "
           "there is no other region, or else set region-join to the primary";
  }
  const bool is_in_use = node_.keyspace().keys_of_clients() > 0 || node_.shard_status().has_map;
  if (!has_quorum && !loss_.has_lost_its_region() && !loss_.is_early_backup() && is_in_use)
    return {};
  const std::string obstacle = obstacle_to_joining();
  if (obstacle.empty()) return "LOADING This region is joining, and is getting the data";
  return base::concat("LOADING This cluster has region-join, and cannot join: ", obstacle);
}

// --- Commands.

Refusal Regions::refusal_of_any_write() {
  if (leader() == nullptr) return {};
  if (leader_->links().verdict().has_value())
    return other_refusal("REMOVED This region no longer serves keys");
  if (leader_->links().directory_unverified()) {
    return kDirectoryUnverified;
  }
  if (leader_->room().full()) {
    return other_refusal(
        "BACKLOG No room is left for the writes that another region lacks: see REGION LIST");
  }
  if (lacks_backlog()) {
    return other_refusal(
        "BACKLOG This node lacks the log that other regions need: FAILOVER, or, if the cluster "
        "was restored, REGION LEAVE");
  }
  return {};
}

// A follower sends commands on such keys to the leader. After a short stop reads go by the clock,
// which hides a key only here; a write would drop its contents in all regions.
bool Regions::names_doubted_key(const Session& session, const Command& command,
                                resp::Arguments arguments) const {
  if (!node_.log().leading() && !node_.cluster_status().only_voter) return false;
  const RegionStatus& status = node_.region_status();
  const bool blind = overwrites_blindly(command, arguments);
  // In a home, only a plain write removes the hidden key before it replaces it
  // (Expiry::only_hides).
  const bool replaces = blind && (status.is_shared(session.database) || !session.inside.any());
  const bool builds_on_it = (command.flags & kWrite) && !(command.flags & kScript) && !replaces &&
                            !node_.keys().changes().is_foreign(session.database);
  const Expiry& expiry = node_.keys().expiry();
  bool doubted = false;
  for_each_key(command, arguments, [&](std::string_view key) {
    const storage::Entry* const entry = node_.keyspace().find(session.database, key);
    if (entry == nullptr) return;
    doubted |= expiry.doubted(*entry) ? !blind : builds_on_it && expiry.may_still_live(*entry);
  });
  return doubted;
}

Refusal Regions::refusal(const Session& session, const Command& outer, resp::Arguments arguments) {
  if (!is_about_data(session, outer)) return {};
  if (!refusals_.of_all_keys().empty()) return other_refusal(refusals_.of_all_keys());
  const Invocation inner = outer.flags & kGivesRequestId
                               ? without_request_id(node_.commands(), session, {outer, arguments})
                               : Invocation{outer, arguments};
  const Command& command = inner.command;
  if (&command != &outer && is_retry(node_.keyspace(), session, {outer, arguments})) return {};
  if (time_.is_range() && names_doubted_key(session, command, inner.arguments)) {
    return kExpiryUnknown;
  }
  if (session.inside.any() && leader_ != nullptr) {
    if (Refusal refusal = leader_->quorums().refusal_inside(session, inner)) return refusal;
  }
  // What a transaction or a script contains is asked about when it runs.
  if (!(command.flags & kWrite) || (command.flags & (kScript | kGivesRequestId))) return {};
  if (has_keys(command)) {
    const std::string_view refusal = node_.region_status().is_shared(session.database)
                                         ? refusal_in_shared_database(command)
                                         : refusals_.of_writing(1U << session.database);
    if (!refusal.empty()) return other_refusal(refusal);
  }
  return refusal_of_any_write();
}

Placement Regions::place_without_table(const Session& session, const Command& command) const {
  const bool empties =
      command.name == "flushall" || command.name == "flushdb" || command.name == "function|flush";
  const bool clears_the_way = empties && wants_to_join();
  return here_unless(other_refusal(clears_the_way ? "" : refusal_without_table(session.regions)));
}

// Operators' commands work while keys are refused, but for two kinds. A copy of a node that lacks
// the data would pass for the data, and the users that it changes would be replaced when it joins.
Refusal Regions::refusal_of_operator(const Session& session, const Command& command) {
  const bool sets_users = command.flags & kSetsUsers;
  if (!sets_users && !(command.flags & kCopiesAllData)) return {};
  if (!table_.has_value()) {
    const bool has_own_data =
        node_.keyspace().keys_of_clients() > 0 && !loss_.has_lost_its_region();
    return other_refusal(has_own_data && !sets_users ? "" : refusal_without_table(session.regions));
  }
  if (table_->stage < RegionStage::kMember) return other_refusal(refusals_.of_all_keys());
  const bool unverified = leader() != nullptr && leader_->links().directory_unverified();
  return sets_users && unverified ? kDirectoryUnverified : Refusal();
}

Placement Regions::place(Session& session, const Command& command, resp::Arguments arguments) {
  using Kind = Placement::Kind;
  if (Refusal why = refusal_of_awaited_token(session, command))
    return {Kind::kRefused, std::move(why)};
  if (!is_about_data(session, command)) return here_unless(refusal_of_operator(session, command));
  if (!table_.has_value()) {
    loss_.note_use();
    return place_without_table(session, command);
  }
  if (time_.is_range() && leader() != nullptr && leader_->awaits_first_links()) {
    return {Kind::kRetryLater};
  }
  if (Refusal why = refusal(session, command, arguments)) return {Kind::kRefused, std::move(why)};
  if (leader() != nullptr && node_.log().leading()) {
    const bool changes = writes(session, command);
    if (changes && leader_->room().writes_wait()) return {Kind::kRetryLater};
    Placement placement = leader_->quorums().place(session, {command, arguments}, changes);
    if (changes && placement.kind == Kind::kHere) time_.write_begins();
    return placement;
  }
  if (quorum_sizes(node_.options().values(), session.regions, table_->count()).read == 1) return {};
  if (node_.cluster_status().members > 1)
    return {Kind::kRefused, other_refusal(kQuorumsNeedSingleNodes)};
  return {Kind::kRefused, {RefusalKind::kTryAgain, "This node cannot ask the other regions yet"}};
}

void Regions::extend_gate(const Session& session, bool writes, std::optional<Gate>& gate) {
  const Command& command = *session.activity.last_command;
  // EXEC has forgotten its commands by now, and a retry has not run them.
  const bool of_data =
      command.flags & kExec ? writes || node_.keys().basis().reads : is_about_data(command);
  // A right can be withdrawn also without a quorum, but the OK waits for one.
  const bool of_users = writes && (command.flags & kSetsUsers);
  if ((of_data || of_users) && node_.cluster_status().members == 1 && leader() != nullptr) {
    leader_->quorums().extend_gate(session, writes, gate);
  }
}

std::span<const storage::Lsn> Regions::confirmed() const {
  if (leader_ == nullptr || !leader_->is_current()) return {};
  return leader_->quorums().confirmed();
}

// --- The leader's changes.

bool Regions::change(const Effect& effect) {
  KeyAccess& keys = node_.keys();
  if (effect.database == storage::kSystemDatabase && !changes_users_or_functions(effect)) {
    const bool travels = stores_request_id(effect) && refusals_.of_all_keys().empty();
    return travels ? change_at_home(effect) : keys.changes().apply_here(effect);
  }
  const uint32_t databases = tables_changed_by(effect);
  if (databases == 0) return keys.changes().apply_here(effect);
  if (const std::string_view error = refusals_.of_writing(databases); !error.empty()) {
    keys.refuse(error);
    return false;
  }
  time_.note_change(effect);
  // The source of a copy has the same value in other regions only if it is written here.
  const RegionStatus& status = node_.region_status();
  const uint32_t source =
      effect.kind == EffectKind::kCopy ? storage::table_bit(effect.database) : 0;
  if (((databases | source) & storage::kLowDatabaseBits & (status.shared | status.foreign)) == 0) {
    return change_at_home(effect);
  }
  bool emptied = false;
  const std::string_view error =
      share_effect(effect, node_.keyspace(), status, keys.room_in_record(),
                   {[&](const storage::SharedChange& each) { emptied |= change_shared(each); },
                    [&](const Effect& each) { emptied |= change_at_home(each); }});
  if (!error.empty()) keys.refuse(error);
  return emptied;
}

bool Regions::change_at_home(const Effect& effect) {
  const bool emptied =
      leader()->note().apply_as_item(effect, static_cast<uint8_t>(storage::ItemKind::kEffect), 0);
  check_size();
  return emptied;
}

bool Regions::change_shared(storage::SharedChange change) {
  const bool emptied = leader()->merger().change(change);
  check_size();
  return emptied;
}

void Regions::check_size() {
  if (leader_->note().travelling_bytes() > storage::kMaxTravellingBytes) {
    node_.keys().refuse(
        "ERR the changes would be larger than 600 MiB, the most that regions exchange at once");
  }
}

// Uses leader_, as leader() might destroy it because of this very record.
void Regions::record_ends(bool sealed) {
  if (leader_ == nullptr) return;
  leader_->merger().record_ends(sealed);
  leader_->note().record_ends(sealed);
}

// --- Time.

bool Regions::tick() {
  const Options& options = node_.options().values();
  if (asked_to_join_ && log_says_left() && node_.tasks().may_write({})) {
    allow_joining();
    node_.keys().changes().seal();
  }
  loss_.tick();
  // The options may have changed, or the log may have turned out to be too short.
  if (node_.loaded() && (table_.has_value() || !options.region_join.empty())) refresh();
  if (!table_.has_value() && wants_to_join() && node_.log().leading()) {
    alarms_.raise("join", base::concat("this cluster does not join, though region-join is set: ",
                                       obstacle_to_joining()));
  } else if (options.region_join.empty() && loss_.has_lost_its_region()) {
    alarms_.raise("join", "this cluster " + loss_.loss_in_words());
  } else if (table_.has_value() || has_left()) {
    alarms_.end("join");
  }
  std::vector<std::string> addresses;
  std::string name;
  if (table_.has_value() && !table_->stopped() && !restored_) {
    const bool copying = table_->stage == RegionStage::kCopying;
    name = copying ? std::string_view(options.region_name) : table_->name_of(table_->self);
    addresses = options.region_join;
    for (const std::string& address : options.region_sources) {
      if (!copying && std::find(addresses.begin(), addresses.end(), address) == addresses.end()) {
        addresses.push_back(address);
      }
    }
  } else if (table_.has_value()) {
    const std::string_view why = refusals_.of_all_keys();
    alarms_.raise("stopped", std::string(why.substr(why.find(' ') + 1)));
  }
  connections_->tick(name, leader() != nullptr && leader_->links_wanted(), addresses);
  if (leader() == nullptr) return false;
  leader_->tick();
  return leader_->busy() && !leader_->pausing();
}

bool Regions::tick_wanted() const {
  return table_.has_value() && leader_ != nullptr && (leader_->busy() || leader_->pausing());
}

void Regions::end_turn() {
  if (!table_.has_value()) return;
  if (leader() != nullptr) leader_->end_turn();
  const bool news = leader() != nullptr && leader_->quorums().follow_links();
  connections_->end_turn();
  if (!node_.log().leading()) return;
  if (std::exchange(homes_moved_, false)) node_.dispatch().blocked().refuse_if_keys_moved();
  if (node_.waits().key_waiters().any_filled() && !node_.scripts().delays_waiters()) {
    node_.dispatch().blocked().serve();
  }
  // REGION WAIT and tokens wait for what the links bring, too.
  if (news) node_.open_gates();
  node_.waits().check();
}

}  // namespace kvorum::server
