// The Redis or Valkey that the cluster follows. At every node it reads the state from the keyspace;
// at the leader it keeps a link, and begins and ends following. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/migration/source/room_search.h"
#include "server/migration/source/source_link.h"
#include "server/migration/source/switch_check.h"
#include "server/migration/source/visiting_sentinels.h"

namespace kvorum::server {

inline constexpr std::string_view kSourceIsMember =
    "that is a node of this cluster: MEMBER says who replicates";

class Source {
 public:
  explicit Source(Node& node) : node_(node), check_(node), visitors_(node) {}

  // nullopt: there has never been one.
  [[nodiscard]] const std::optional<SourceState>& state() const { return state_; }
  void keyspace_changed();
  // Null unless this node leads and has one.
  SourceLink* link();
  SwitchCheck& switch_check() { return check_; }
  // The one that has dialled on this slot; null: the slot is not a probe's.
  SourceProbe* probe(Dialler::Slot slot);
  VisitingSentinels& visitors() { return visitors_; }
  // Why the leader does not follow, or not now; empty: all is well.
  [[nodiscard]] const std::string& trouble() const { return trouble_; }

  // Looks up no names. A member under another name refuses PSYNC, see own_cluster_mark().
  [[nodiscard]] std::optional<storage::NodeId> member_at(std::string_view address) const;
  // Why it cannot follow that server; empty: it can.
  [[nodiscard]] std::string obstacle(std::string_view address) const;
  // Why an operator must not end following now; empty: it may end.
  [[nodiscard]] std::string obstacle_to_ending() const;
  // Both add to the open record, or open one. REQUIRES: this node leads.
  // Begins, or takes another address. REQUIRES: no obstacle().
  void follow(const std::string& address);
  // A part of a copy is removed. REQUIRES: it follows.
  void end();

  // The source takes no writes any more: it follows this cluster, which has it up to `offset`.
  void became_replica(int64_t offset) { switch_at_ = offset; }

  // REQUIRES, for all three: no record is open. True: there is more to do at once.
  bool work();
  // Ends following after became_replica().
  void finish_switch();
  void tick();

 private:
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
  std::string stored_;  // as the keyspace had it at the last look
  std::optional<SourceState> state_;
  SwitchCheck check_;
  VisitingSentinels visitors_;
  // Asks the server that a Sentinel has named.
  std::optional<SourceProbe> new_master_probe_;
  std::string new_master_address_;
  std::string descendant_;      // the id of the last server that has passed that probe
  bool has_logged_in_ = false;  // at the present address
  std::optional<SourceLink> link_;
  std::optional<RoomSearch> room_;  // after a copy that has found none
  bool option_refused_ = false;     // replicaof has met an obstacle
  std::string trouble_;
  std::optional<storage::Term> stopped_in_;  // by a final failure
  bool cleaned_ = false;                     // of the files that a crash has left
  std::optional<int64_t> switch_at_;
  bool told_following_ = false;
  // Monotonic.
  int64_t dial_at_us_ = 0, pause_us_ = 0, copy_pause_us_ = 0, reported_us_ = 0, followed_us_ = 0;
  std::optional<int64_t> sentinels_due_us_;  // by then one should have logged in here
};

}  // namespace kvorum::server
