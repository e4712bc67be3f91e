#include "server/shards/leader/enrolment.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/engine/host/random_hex.h"
#include "storage/shards/link_probe.h"

namespace kvorum::server {

using storage::ListedCluster;

namespace {

// A message is lost with its link or its leader.
constexpr int64_t kSendAgainUs = 250'000;
constexpr std::string_view kRepeatToFinish =
    ". Some clusters may be shards already: repeat the command to finish it";

}  // namespace

Enrolment::Enrolment(Parts parts, EnrolmentRequest request)
    : parts_(std::move(parts)), request_(std::move(request)) {
  note_progress();
}

Enrolment::~Enrolment() {
  request_.outcome->end(has_begun_ ? base::concat("TIMEOUT The leader has changed", kRepeatToFinish)
                                   : "TRYAGAIN The leader has changed. Ask again.");
}

void Enrolment::tick() {
  awaited_ = kThisCluster;
  if (!ended() && parts_.keeper.may_change() && find_clusters() && request_statuses() &&
      (request_.adds ? plan_addition() : plan_creation()) && validate_plan() &&
      list_added_shard() && install_plan()) {
    if (request_.adds)
      parts_.welcome(request_.listed.front().shard.id,
                     std::exchange(request_.outcome, std::make_shared<ShardOutcome>()));
    request_.outcome->end();
  }
  if (ended() || parts_.task.clock.patience_us() < deadline_us_) return;
  request_.outcome->end(has_begun_ ? base::concat("TIMEOUT ", why_it_waits(), kRepeatToFinish)
                                   : base::concat("ERR ", why_it_waits()));
}

void Enrolment::note_progress() {
  deadline_us_ = parts_.task.clock.patience_us() + 1000 * parts_.task.options.shard_timeout_ms;
}

bool Enrolment::fail(std::string_view reason) {
  request_.outcome->end(base::concat("ERR ", reason, has_begun_ ? kRepeatToFinish : ""));
  return false;
}

std::string Enrolment::why_it_waits() const {
  for (const auto& [address, obstacle] : temporary_obstacles_) {
    if (!obstacle.empty())
      return base::concat(address, " cannot be one of several shards: ", obstacle);
  }
  const auto seen = sightings_.find(awaited_);
  for (const auto& [address, reason] : parts_.connections.troubles()) {
    if (address == awaited_ || (seen != sightings_.end() && address == seen->second.leader)) {
      return base::concat("no link to ", address, ": ", reason);
    }
  }
  const bool has_answered =
      awaited_ == kThisCluster || seen != sightings_.end() || status_at(awaited_) != nullptr;
  if (!has_answered) return base::concat("no link to ", awaited_, ": it does not answer");
  return base::concat(awaited_, " has no leader that can write its log");
}

// --- Finding the clusters.

bool Enrolment::is_own_address(const std::string& address) const {
  const storage::Shard& own = parts_.keeper.status()->sender;
  const auto seen = sightings_.find(address);
  return address == kThisCluster || (seen != sightings_.end() && seen->second.id == own.id) ||
         own.has_member_at(address);
}

void Enrolment::add_addresses_to_dial(std::vector<std::string>& addresses) const {
  if (parts_.keeper.status() == nullptr) return;
  for (const ListedCluster& each : request_.listed) {
    if (is_own_address(each.address)) continue;
    addresses.push_back(each.address);
    const auto seen = sightings_.find(each.address);
    if (seen != sightings_.end() && !seen->second.leader.empty())
      addresses.push_back(seen->second.leader);
    for (const storage::ShardMember& member : each.shard.members)
      addresses.push_back(member.address);
  }
}

void Enrolment::node_answered(const std::string& address, const storage::ShardId& id,
                              std::string_view leader) {
  sightings_[address] = {id, std::string(leader)};
}

const shard_link::Status* Enrolment::status_at(const std::string& address) const {
  if (is_own_address(address)) return parts_.keeper.status();
  const ShardLink* found = parts_.links.dialled_at(address);
  if (found != nullptr) {
    found = parts_.links.to_cluster(found->status.sender.id);
  } else if (const auto seen = sightings_.find(address); seen != sightings_.end()) {
    found = parts_.links.to_cluster(seen->second.id);
  }
  return found != nullptr ? &found->status : nullptr;
}

bool Enrolment::find_clusters() {
  for (ListedCluster& each : request_.listed) {
    const shard_link::Status* const status = status_at(each.address);
    if (status == nullptr) {
      awaited_ = each.address;
      return false;
    }
    const bool replaced = status->sender.id != each.shard.id;
    if (replaced || deployment_of(status->map) != deployment_of(each.map)) {
      note_progress();
      // Another command has come first, perhaps the same one at another cluster.
      if (replaced || deployment_of(status->map) != plan_.deployment) {
        plan_ = {};
        ++number_;
        checked_.clear();
      }
    }
    each.shard = status->sender;
    each.map = status->map;
  }
  return true;
}

// A status may be older than a SHARD DETACH that was answered just before this command.
bool Enrolment::request_statuses() {
  bool all = true;
  for (const ListedCluster& each : request_.listed) {
    const bool own = is_own_address(each.address);
    if (own && parts_.keeper.settled()) reported_.insert(each.shard.id);
    if (reported_.contains(each.shard.id)) continue;
    all = false;
    if (own || !try_begin_send(each)) continue;
    parts_.links.to_cluster(each.shard.id)->channel->send(encode(shard_link::Question{question_}));
  }
  return all;
}

// --- The plan.

bool Enrolment::plan_creation() {
  if (!plan_.shards.empty()) return true;
  const auto is_own = [this](const ListedCluster& each) { return is_own_address(each.address); };
  if (std::ranges::none_of(request_.listed, is_own)) return fail(storage::kListLacksThisCluster);
  const auto plan = plan_deployment(request_.listed, random_id(parts_.task.host));
  if (!plan.ok()) return fail(base::view(plan.status().message()));
  plan_ = *plan;
  return true;
}

// The own map may change at any time, so this plans anew at each tick.
bool Enrolment::plan_addition() {
  const ListedCluster& added = request_.listed.front();
  const storage::ShardMap* const own = parts_.state.map();
  if (own == nullptr || own->stage != storage::ShardStage::kServing)
    return fail("this cluster is detached, stopped or not a shard: see SHARD CREATE");
  if (is_own_address(added.address)) return fail(base::concat(added.address, " is this cluster"));
  if (const std::string why = parts_.state.obstacle(/*of_several=*/true); !why.empty()) {
    return fail(base::concat("this cluster cannot be one of several shards: ", why));
  }
  // The news that a member has got the secret may be on its way.
  std::string& obstacle = temporary_obstacles_[std::string(kThisCluster)];
  obstacle = parts_.settings.missing_secret_error();
  if (!parts_.settings.members_agree())
    obstacle = "its nodes differ in requirepass, counting those that are down";
  if (!obstacle.empty()) return false;
  plan_ = *own;
  plan_.shards[plan_.self].members = parts_.keeper.status()->sender.members;
  if (plan_.index_of(added.shard.id).has_value()) return true;
  for (const storage::Shard& each : plan_.shards) {
    if (own->is_gone(each) || !each.has_member_at(added.shard.leader_address())) continue;
    return fail(base::concat(added.address,
                             " has the address of a shard. To replace that shard, send SHARD "
                             "DETACH to the other shards, then list all shards in SHARD CREATE"));
  }
  plan_.shards.push_back(added.shard);
  const auto removed =
      static_cast<size_t>(std::ranges::count_if(plan_.shards, &storage::Shard::removed));
  return plan_.shards.size() - removed <= storage::kMaxShards ||
         fail(base::concat("a deployment has at most ", storage::kMaxShards, " shards"));
}

// --- Offers.

bool Enrolment::has_taken(const ListedCluster& cluster) const {
  return status_at(cluster.address)->serves_in(plan_.deployment);
}

bool Enrolment::validate_plan() {
  bool all = true;
  for (const ListedCluster& each : request_.listed) {
    if (has_taken(each) || checked_.contains(each.shard.id)) continue;
    offer_to(each, /*only_check=*/true);
    all = false;
  }
  return all;
}

// This shard changes first, in the tick of plan_addition(): no key gets into another database
// between that check and the record.
bool Enrolment::list_added_shard() {
  if (!request_.adds) return true;
  has_begun_ = true;
  const storage::Shard& added = request_.listed.front().shard;
  parts_.keeper.add_shard(added);
  const std::optional<storage::ShardMap>& durable = parts_.keeper.status()->map;
  if (!durable.has_value() || durable->deployment != plan_.deployment) return false;
  const std::optional<uint16_t> index = durable->index_of(added.id);
  if (!index.has_value() || durable->shards[*index].removed()) return false;
  plan_ = *durable;
  return true;
}

// One at a time, by id. Two commands for the same clusters then meet at the first one, before the
// loser has changed any.
bool Enrolment::install_plan() {
  const ListedCluster* next = nullptr;
  for (const ListedCluster& each : request_.listed) {
    if (!has_taken(each) && (next == nullptr || each.shard.id < next->shard.id)) next = &each;
  }
  if (next == nullptr) return true;
  has_begun_ = true;
  offer_to(*next, /*only_check=*/false);
  return false;
}

bool Enrolment::try_begin_send(const ListedCluster& cluster) {
  awaited_ = cluster.address;
  const int64_t now_us = parts_.task.clock.patience_us();
  int64_t& due_us = send_again_us_.try_emplace(cluster.shard.id, now_us).first->second;
  if (now_us < due_us) return false;
  due_us = now_us + kSendAgainUs;
  return true;
}

void Enrolment::offer_to(const ListedCluster& cluster, bool only_check) {
  if (!try_begin_send(cluster)) return;
  const shard_link::Offer offer{number_, only_check, deployment_of(cluster.map), plan_,
                                cluster.drops_keys};
  if (!is_own_address(cluster.address)) {
    parts_.links.to_cluster(cluster.shard.id)->channel->send(shard_link::encode(offer));
  } else if (const auto answer = parts_.keeper.answer_offer(offer)) {
    receive(cluster.shard.id, *answer);
  }
}

void Enrolment::receive(const storage::ShardId& from, const shard_link::Answer& answer) {
  if (answer.number == question_ && reported_.insert(from).second) send_again_us_.erase(from);
  for (const ListedCluster& each : request_.listed) {
    if (each.shard.id != from || answer.number != number_) continue;
    temporary_obstacles_[each.address] = answer.obstacle;
    if (answer.is_temporary) continue;
    if (!answer.obstacle.empty()) {
      fail(base::concat(each.address, " cannot become a shard: ", answer.obstacle));
    } else if (checked_.insert(from).second) {
      send_again_us_.erase(from);
      note_progress();
    }
  }
}

}  // namespace kvorum::server
