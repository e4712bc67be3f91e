// What only the leader of a shard does: it exchanges statuses, moves slots, and runs the SHARD
// commands. It is made anew when leadership changes or a record is undone. Belongs to the loop.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/engine/log/log_fence.h"
#include "server/shards/leader/deployment_command.h"
#include "server/shards/leader/enrolment.h"
#include "server/shards/leader/message_hand_over.h"
#include "server/shards/leader/message_inbox.h"
#include "server/shards/leader/message_relay.h"
#include "server/shards/leader/shard_copy_check.h"
#include "server/shards/leader/user_exchange.h"
#include "server/shards/moves/key_sweeper.h"
#include "server/shards/moves/move_receiver.h"
#include "server/shards/moves/move_sender.h"
#include "server/shards/search/shard_search.h"

namespace kvorum::server {

// They outlast a ShardLeader.
struct ShardCounters {
  uint64_t revision = 0;
  uint64_t dropped_messages = 0;
  uint64_t received_messages = 0, received_bytes = 0;  // on all links
  uint64_t would_refuse = 0;  // commands of the only shard that several would not run
};

[[nodiscard]] shard_link::Figures shard_figures_of(const KeyChanges& changes,
                                                   const OutgoingCopy* outgoing);

class ShardLeader {
 public:
  ShardLeader(const ShardContext& context, ShardState& state, const LeaderConnections& connections,
              ShardCounters& counters, std::optional<UnconfirmedMessages>& kept_messages);

  [[nodiscard]] bool is_current() const { return fence_.holds(); }
  // True: it has more to do at once.
  bool tick();
  // The part of a tick that clients may be waiting for. Call it at the end of a turn if
  // is_urgent().
  void advance();
  [[nodiscard]] bool is_urgent() const;
  [[nodiscard]] bool has_work() const;
  // --- Null unless one is under way.
  [[nodiscard]] const OutgoingCopy* outgoing() const { return sender_.copy(); }
  [[nodiscard]] const IncomingCopy* incoming() const { return receiver_.copy(); }

  [[nodiscard]] const std::vector<std::string>& addresses_to_dial() const { return addresses_; }
  // REQUIRES: !enrols().
  void enrol(EnrolmentRequest request);
  [[nodiscard]] bool enrols() const { return enrolment_ != nullptr; }
  // REQUIRES: this cluster has a map.
  void start_command(DeploymentRequest request);
  // For an operator. REQUIRES: there is no link to this shard of the map.
  [[nodiscard]] std::string why_no_link(const storage::Shard& shard) const;

  // Those of kSettingParts that the other shard does not have as this one does.
  [[nodiscard]] std::string differences_of(const ShardLink& other) const;
  ShardLinks& links() { return links_; }
  MessageRelay& relay() { return relay_; }
  MessageHandOver& hand_over() { return hand_over_; }
  ShardSearch& search() { return search_; }
  // Moves published messages and the parts of searches on. True if it may have given something to a
  // link.
  bool end_turn();

  // --- See LeaderConnections::Events. They make no record, as they may run inside REPLCONF.
  void received(LinkChannel& channel, std::string_view bytes);
  [[nodiscard]] bool wanted(std::string_view name) const;
  void node_answered(const std::string& address, std::string_view name, std::string_view leader);

 private:
  void refuse_malformed(const ShardLink& from);
  void handle_status_and_offer(ShardLink& from);
  void pass_answer(const shard_link::Status& from, const shard_link::Answer& answer);
  [[nodiscard]] bool has_move_spread();
  void confirm_release(ShardLink& to) const;
  void announce();
  void tell_status();
  void choose_addresses();

  const ShardContext& context_;
  const ShardState& state_;
  const LeaderConnections& connections_;
  const LogFence fence_;
  MapKeeper keeper_;
  ShardLinks links_;
  MessageInbox inbox_;
  MessageRelay relay_;
  MessageHandOver hand_over_;
  const LeaderParts parts_{context_, state_, keeper_, links_};
  ShardCopyCheck copy_check_{parts_};
  MoveSender sender_{parts_};
  MoveReceiver receiver_{parts_};
  KeySweeper sweeper_{parts_};
  OrderExecutor orders_{parts_};
  UserExchange user_exchange_{parts_};
  ShardSearch search_{parts_, [this](const storage::Shard& shard) { return why_no_link(shard); }};
  std::list<DeploymentCommand> deployment_commands_;
  std::set<storage::ShardId> malformed_from_;  // their last link was closed by refuse_malformed()
  bool move_has_spread_ = false;
  bool has_heard_ = false;  // a status or a request, since the last advance()
  std::unique_ptr<Enrolment> enrolment_;
  std::vector<std::string> addresses_;
  uint64_t addresses_of_ = 0;  // ShardState::changes()
  bool may_dial_ = false;      // the last result of copy_check_.tick()
  shard_link::Figures figures_;
  int64_t figures_due_us_ = 0;
};

}  // namespace kvorum::server
