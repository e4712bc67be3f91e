// The source: the Redis or Valkey that the cluster follows (REPLICAOF). Every node reads its state
// from the keyspace; the leader keeps the link, and starts and ends following. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/migration/source/role_watch.h"
#include "server/migration/source/room_search.h"
#include "server/migration/source/skipped_keys.h"
#include "server/migration/source/source_history.h"
#include "server/migration/source/source_link.h"
#include "server/migration/source/switch_check.h"
#include "server/migration/source/visiting_sentinels.h"
#include "server/migration/source/way_back.h"

namespace kvorum::server {

inline constexpr std::string_view kSourceIsMember =
    "that is a node of this cluster: MEMBER says who replicates";

class Source {
 public:
  explicit Source(Node& node)
      : node_(node),
        check_(node.tasks()),
        visitors_(node),
        role_(node),
        way_back_(node),
        skipped_(node.tasks()) {}

  // nullopt: the cluster has never had a source.
  [[nodiscard]] const std::optional<SourceState>& state() const { return state_; }
  void keyspace_changed();
  // Null unless this node leads and has a link to the source.
  SourceLink* link();
  SwitchCheck& switch_check() { return check_; }
  VisitingSentinels& visitors() { return visitors_; }
  WayBack& way_back() { return way_back_; }
  [[nodiscard]] const SkippedKeys& skipped_keys() const { return skipped_; }
  // Why the migration is stopped or delayed; empty: all is well.
  [[nodiscard]] const std::string& trouble() const { return trouble_; }

  // Does not resolve host names. A member under another name refuses PSYNC (own_cluster_mark()).
  [[nodiscard]] std::optional<storage::NodeId> member_at(std::string_view address) const;
  // Why the cluster cannot follow the server at `address`; empty: it can.
  [[nodiscard]] std::string obstacle(std::string_view address) const;
  // Why an operator must not end following now; empty: it may end.
  [[nodiscard]] std::string obstacle_to_ending() const;
  // Whether the cluster may follow a promoted replica of its own at `address`, despite its data.
  [[nodiscard]] bool may_go_back(std::string_view address) const;
  // The next four add to the open record, or open one. REQUIRES: this node leads.
  // Starts following, or changes the source's address. REQUIRES: no obstacle().
  void follow(const std::string& address);
  // Starts following with the present data, which matches `position`. REQUIRES: may_go_back().
  void go_back(const std::string& address, const SourcePosition& position);
  // Removes the data and asks for a new copy. It keeps following, so no client is sent here and no
  // write is taken meanwhile. REQUIRES: the cluster follows a source.
  void start_over();
  // Stops following, and removes a partly loaded copy. REQUIRES: the cluster follows a source.
  void end();

  // Call it when the source has stopped taking writes at `offset` to become this cluster's replica.
  void became_replica(int64_t offset) { switch_at_ = offset; }

  // REQUIRES, for all three: no record is open. True: there is more to do at once.
  bool work();
  // Ends following after became_replica().
  void finish_switch();
  void tick();

 private:
  void begin_following(const SourceState& state);
  void start_by_option();
  void dial();
  void drop_link();
  void take_failure();
  void obey_sentinels();
  [[nodiscard]] bool may_replace_source(const std::string& address);
  void warn_of_absent_sentinels();
  void note_lost_link(std::string_view why);
  void note_trouble(std::string text, bool alarm);
  void report_progress();

  Node& node_;
  std::string stored_;  // the encoded state, as last read from the keyspace
  std::optional<SourceState> state_;
  SwitchCheck check_;
  VisitingSentinels visitors_;
  RoleWatch role_;
  WayBack way_back_;
  SkippedKeys skipped_;
  // Asks the server that a Sentinel has named.
  std::optional<SourceProbe> new_master_probe_;
  std::string new_master_address_;
  std::string descendant_;      // the id of the last server that has passed that probe
  bool has_logged_in_ = false;  // at the present address
  std::optional<SourceLink> link_;
  std::optional<RoomSearch> room_;  // set after a copy did not fit on the disk
  bool option_refused_ = false;     // replicaof has met an obstacle
  std::string trouble_;
  std::optional<storage::Term> stopped_in_;  // the term in which a permanent failure occurred
  bool cleaned_ = false;                     // temporary files left by a crash were removed
  std::optional<int64_t> switch_at_;
  bool told_following_ = false;
  Backoff backoff_{.shortest_us = 100'000, .factor = 4, .longest_us = 1'000'000};
  Backoff copy_backoff_{.shortest_us = 1'000'000, .factor = 4, .longest_us = 3'600'000'000};
  // Monotonic.
  int64_t dial_at_us_ = 0, reported_us_ = 0, followed_us_ = 0;
  std::optional<int64_t> sentinels_due_us_;  // a Sentinel should have logged in here by then
};

}  // namespace kvorum::server
