// One SHARD CREATE or SHARD ADD at the leader. It finds the listed clusters, has each check the
// planned map, and then has each take it. It stores nothing of its own: a repeated command finds
// out from the clusters what is left to do. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/shards/exchange/map_keeper.h"
#include "server/shards/exchange/shard_links.h"
#include "server/shards/leader/shard_outcome.h"
#include "storage/shards/shard_plan.h"

namespace kvorum::server {

struct EnrolmentRequest {
  bool adds = false;                                // false: SHARD CREATE
  std::vector<storage::ListedCluster> listed = {};  // addresses and slots; never empty
  std::shared_ptr<ShardOutcome> outcome = std::make_shared<ShardOutcome>();
};

// In place of an address.
inline constexpr std::string_view kThisCluster = "this cluster";

class Enrolment {
 public:
  struct Parts {
    const TaskContext& task;
    const ShardState& state;
    MapKeeper& keeper;
    const ShardLinks& links;
    const LeaderConnections& connections;
    OwnSettings& settings;
    // Takes over the outcome of SHARD ADD, when that shard has joined.
    std::function<void(const storage::ShardId&, std::shared_ptr<ShardOutcome>)> welcome;
  };

  Enrolment(Parts parts, EnrolmentRequest request);
  Enrolment(const Enrolment&) = delete;
  Enrolment& operator=(const Enrolment&) = delete;
  ~Enrolment();

  void tick();
  [[nodiscard]] bool ended() const { return request_.outcome->ended; }
  void add_addresses_to_dial(std::vector<std::string>& addresses) const;
  // See LeaderConnections::Events::answered.
  void node_answered(const std::string& address, const storage::ShardId& id,
                     std::string_view leader);
  void receive(const storage::ShardId& from, const shard_link::Answer& answer);

 private:
  struct Sighting {
    storage::ShardId id;
    std::string leader;  // empty: not known, or it is the leader
  };

  [[nodiscard]] bool is_own_address(const std::string& address) const;
  [[nodiscard]] const shard_link::Status* status_at(const std::string& address) const;
  // --- The steps. False: it has to wait, or has ended.
  bool find_clusters();
  bool request_statuses();
  bool plan_creation();
  bool plan_addition();
  bool validate_plan();
  bool list_added_shard();
  bool install_plan();

  [[nodiscard]] bool has_taken(const storage::ListedCluster& cluster) const;
  // True if a message to it should be sent, or sent again.
  bool try_begin_send(const storage::ListedCluster& cluster);
  void offer_to(const storage::ListedCluster& cluster, bool only_check);
  [[nodiscard]] std::string why_it_waits() const;
  void note_progress();
  bool fail(std::string_view reason);

  const Parts parts_;
  EnrolmentRequest request_;
  std::map<std::string, Sighting> sightings_;  // by address
  storage::ShardMap plan_;                     // without shards: there is none yet
  const uint64_t question_ = parts_.task.host.random();
  uint64_t number_ = question_ + 1;                // of all offers of plan_
  std::set<storage::ShardId> reported_, checked_;  // have answered the question, and an offer
  std::map<storage::ShardId, int64_t> send_again_us_;
  bool has_begun_ = false;                                  // some cluster may have changed its map
  std::string awaited_;                                     // an address
  std::map<std::string, std::string> temporary_obstacles_;  // by address
  int64_t deadline_us_ = 0;
};

}  // namespace kvorum::server
