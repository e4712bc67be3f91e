#include "server/regions/joining/copy_giver.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/engine/access/users.h"
#include "server/engine/script_numbers.h"
#include "server/regions/joining/copied_quorums.h"
#include "server/regions/state/quorum_members.h"
#include "server/regions/state/stored_state.h"
#include "storage/keyspace/users_key.h"
#include "storage/regions/table_change.h"

namespace kvorum::server {

using storage::Region;

namespace {

// The copy has the users, but not requirepass: each region has its own.
bool default_user_relies_on_requirepass(Users& users) {
  const std::shared_ptr<Account> account = users.find(kDefaultUser);
  return account != nullptr && account->user().enabled() && account->user().follows_requirepass() &&
         users.password().current().has_value();
}

}  // namespace

CopyGiver::CopyGiver(TaskContext& task, Persistence& persistence, const Ledger& ledger,
                     OwnNote& note, RegionAlarms& alarms, Users& users, LinkChannel& channel,
                     link::Hello joiner)
    : task_(task),
      persistence_(persistence),
      ledger_(ledger),
      note_(note),
      alarms_(alarms),
      users_(users),
      channel_(channel),
      joiner_(std::move(joiner)) {}

std::optional<link::Refusal> CopyGiver::admit(bool may_write) {
  const storage::RegionTable& table = ledger_.table();
  const auto refuse = [this](const auto&... parts) {
    return link::Refusal{.text = base::concat("'", joiner_.name, "' cannot join: ", parts...)};
  };
  if (table.find(table.primary())->removed) {
    return refuse("the removal of the primary, '", table.name_of(table.primary()),
                  "', is not complete yet");
  }
  if (table.primary() != table.self) {
    return refuse("region-join has to name the primary, which is '", table.name_of(table.primary()),
                  "', not '", table.name_of(table.self), "'");
  }
  if (const uint32_t common = stored_common_version(task_.keyspace()); joiner_.version < common) {
    return refuse("it has version ", joiner_.version, " and all regions have ", common,
                  ": upgrade it");
  }
  if (joiner_.has_users && storage::find_users(task_.keyspace()) == nullptr) {
    return refuse("it has users and the primary has none, so joining would remove them");
  }
  if (joiner_.lacks_requirepass && default_user_relies_on_requirepass(users_)) {
    return refuse(
        "it has no requirepass and the primary has one, so it would serve the data without a "
        "login: restart its nodes with requirepass");
  }
  if (const Region* const known = table.find(joiner_.name)) {
    if (known->incarnation != joiner_.incarnation || ledger_.progress().has_joined(known->id) ||
        known->id == table.self) {
      return refuse("another region has that name; choose another one, or REGION REMOVE it");
    }
    id_ = known->id;
    return std::nullopt;
  }
  if (ledger_.table().count() >= storage::kMaxRegions ||
      table.regions.back().id == storage::RegionId::max()) {
    return refuse("there are ", storage::kMaxRegions, " regions already");
  }
  if (!may_write) return std::nullopt;
  id_ = table.regions.back().id.next();
  // The joiner tells its version again only after its copy, and no older region may join meanwhile.
  if (table.count() == 1) {
    const uint32_t both = std::min(task_.cluster.status.version, joiner_.version);
    note_.apply_as_item({.database = storage::kSystemDatabase,
                         .key = storage::kRegionVersionKey,
                         .value = std::to_string(both)},
                        static_cast<uint8_t>(storage::ItemKind::kEffect), 0);
    task_.changes.seal();
  }
  note_.change_table(storage::ItemKind::kAdmit,
                     storage::admit_text(id_, joiner_.name, joiner_.incarnation));
  task_.changes.seal();
  task_.host.log(LogLevel::kInfo,
                 base::concat("region '", joiner_.name, "' is admitted with id ", id_.value()));
  return std::nullopt;
}

// Otherwise the joiner might confirm writes, and then be unknown to the regions that survive.
bool CopyGiver::all_know_it() {
  const storage::RegionStamp admitted = ledger_.table().find(id_)->admitted;
  const auto is_earlier = [this](const Region& each) { return !each.removed && each.id < id_; };
  // Two joiners that some region does not count yet could make a majority without it.
  const auto counts_earlier_joiners = [&](const Region& region) {
    return std::ranges::all_of(ledger_.table().regions, [&](const Region& joiner) {
      return !is_earlier(joiner) || joiner.id <= region.id ||
             has_seen_join(ledger_.table(), ledger_.progress(), region.id, joiner.id);
    });
  };
  for (const Region& region : ledger_.table().regions) {
    if (!is_earlier(region) || region.id == ledger_.self() ||
        (ledger_.known_of(region.id)[admitted.region] >= admitted.hlc &&
         counts_earlier_joiners(region))) {
      continue;
    }
    if (!ledger_.is_present(region.id)) {
      alarms_.raise("joiner",
                    base::concat("region '", joiner_.name, "' cannot finish joining while '",
                                 region.name, "' is absent"));
    }
    return false;
  }
  return ledger_.table_committed();
}

std::optional<link::Refusal> CopyGiver::step(bool may_write) {
  if (id_ == storage::kNoRegion) {
    std::optional<link::Refusal> refusal = admit(may_write);
    if (id_ == storage::kNoRegion) return refusal;
  }
  if (finished_ || (source_ == nullptr && !all_know_it())) return std::nullopt;
  if (source_ == nullptr) {
    source_ = std::make_unique<CopySource>(task_, persistence_, task_.log.last().lsn);
    std::string part;
    storage::encode_effect({.database = storage::kSystemDatabase,
                            .key = kScriptNumbers,
                            .value = script_numbers(task_)},
                           part);
    encode_quorums(task_, joiner_.version, part);
    sent_bytes_ += part.size();
    channel_.send(link::encode(link::CopyPart{part}));
  }
  constexpr int kPartsAtOnce = 8;
  for (int i = 0; i < kPartsAtOnce && sent_bytes_ < taken_bytes_ + link::kWindowBytes; ++i) {
    const std::optional<std::string> part = source_->next_part();
    if (!part.has_value()) break;
    sent_bytes_ += part->size();
    channel_.send(link::encode(link::CopyPart{*part}));
  }
  if (!source_->status().ok()) {
    return link::Refusal{.text = base::concat("the copy for '", joiner_.name,
                                              "' has failed: ", source_->status().message())};
  }
  if (const std::optional<CopiedState>& state = source_->finished()) {
    channel_.send(
        link::encode(link::CopyEnd{state->cut, state->table, state->progress, state->mark}));
    task_.host.log(LogLevel::kInfo, base::concat("region '", joiner_.name, "' was sent its copy, ",
                                                 sent_bytes_, " bytes"));
    finished_ = true;
    source_ = nullptr;
  }
  return std::nullopt;
}

}  // namespace kvorum::server
