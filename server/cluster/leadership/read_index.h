// Linearizable reads at followers: the read index of the Raft dissertation, section 6.4. The
// follower asks the leader for its commit position, which the leader tells once it is sure that it
// led when it was asked; the follower applies up to there and reads by itself. One request serves
// all reads that came before it was sent. Several are under way only if the leader is far away.
// docs/internals/replication.md, Lease and reads. Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/log/record_log.h"
#include "server/engine/options/options.h"
#include "server/engine/session/session.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class ReplyGates;
class Tracking;
class Users;
class WaitingSessions;

class ReadIndex {
 public:
  // See ClusterInterface::confirm_leadership.
  using ConfirmLeadership = std::function<int64_t(int64_t read_us)>;
  // See MessageSender::last_unconfirmed_by.
  using NewestMessage = std::function<uint64_t(storage::NodeId follower)>;

  ReadIndex(const ClusterView& cluster, const Options& options, const TurnClock& clock,
            const RecordLog& log, const ReplyGates& gates, WaitingSessions& waits,
            const Tracking& tracking, const Users& users, ConfirmLeadership confirm_leadership,
            NewestMessage newest_message)
      : cluster_(cluster),
        options_(options),
        clock_(clock),
        log_(log),
        gates_(gates),
        waits_(waits),
        tracking_(tracking),
        users_(users),
        confirm_leadership_(std::move(confirm_leadership)),
        newest_message_(std::move(newest_message)) {}

  // `boot`: the data directory's counter of starts. With it, answers to requests of an earlier
  // process are recognised.
  void start(uint64_t boot) { first_sequence_ = boot << 32; }
  bool started() const { return first_sequence_ != 0; }

  // --- Follower, for dispatch.
  // The session's next command, a read, may be executed here now: this node has applied every write
  // that was answered before the read came.
  bool ready(Session& session);
  // The leader has answered since the command came. Its records may not be applied yet.
  bool has_answer(Session& session);
  // It is not ready: the session is woken when it is, when this node leads, or when it has waited
  // for write-timeout-ms. REQUIRES: session.reads.wait.
  void ask(Session& session);
  // Sends a request only for the commit position that its answer brings.
  void ask_for_commit() { probe_due_ = true; }
  void session_closed(Session& session);
  // Wakes all sessions that wait: each checks again whether it still has to.
  void wake_all();
  // This node lacks so much, or has lacked it for so long, that reads had better go to the leader.
  bool behind() const;
  // It is behind until it has applied this record.
  void fell_behind(storage::Lsn lsn);
  // Requests sent since the start.
  uint64_t requests() const { return requests_; }

  // --- Any node, for client-side caching and users.
  // The keyspace has all that was committed before this time (monotonic); 0: no such time is known.
  // While clients track keys, or after keep_current(true), a follower asks for an index once per
  // heartbeat to learn it.
  int64_t current_us() const { return current_us_; }
  // This node has every change of users that was answered before this time, even if it lags.
  int64_t users_confirmed_us() const { return std::max(applied_us_, users_us_); }
  // Also counts the time for which this node has led by its own clock. That is wrong after the
  // machine was suspended, so no denial may rest on it.
  int64_t users_current_us() const { return std::max(users_confirmed_us(), led_by_clock_us_); }
  void keep_current(bool keep) { keeps_current_ = keep; }
  // For backups: the keyspace has every write that was answered before this time. If not, a
  // follower asks for an index.
  bool has_writes_until(int64_t time_us);
  // Done at each tick.
  void update_current();

  // --- Leader.
  // Leadership at some time has been confirmed, or the commit has moved: answers the requests that
  // it can.
  void serve();
  void stop_leading();

  // --- What happens.
  void receive(Session& from, const peer::ReadIndex& request);
  void receive(storage::NodeId from, const peer::ReadIndexAck& ack);
  void receive(storage::NodeId from, const peer::Count& count);
  void receive(storage::NodeId from, const peer::Counted& counted);
  // What was under way to or from the peer may be lost.
  void link_lost(storage::NodeId peer);
  void peer_session_closed(const Session& session);
  // Leader, term or role.
  void leader_changed();
  // Wakes what may go on, sends what waits.
  void end_turn();
  void tick();

 private:
  // A follower's, on the leader.
  struct Request {
    storage::NodeId follower{0};
    uint64_t link = 0;  // id of the session on which it came
    storage::Term term{0};
    uint64_t sequence = 0;
    storage::Lsn index{0};  // what the follower has to apply; 0: not known before we are settled
    int64_t read_us = 0;    // leadership is to be confirmed for then; INT64_MIN: already confirmed
    int64_t time_us = 0;    // the time of day when it came; 0: not known
    storage::Lsn countable{0};  // Replica::countable() when it came
  };

  // A request that this follower has sent.
  struct Round {
    uint64_t number = 0;
    int64_t sent_us = 0;
    std::optional<peer::ReadIndexAck> ack = {};
    std::vector<std::pair<storage::NodeId, storage::Lsn>> counted = {};  // by other followers
  };
  static constexpr size_t kMostRounds = 16;  // in flight

  void send_request(PeerLink& link);
  Round* find_round(storage::Term term, uint64_t sequence);
  std::optional<storage::Lsn> index_of(const Round& round) const;
  void confirm_newest_round();
  void confirm(const Round& round, storage::Lsn index);
  bool may_overlap() const;
  storage::Lsn index() const;
  void answer(const Request& request, bool refused);

  const ClusterView& cluster_;
  const Options& options_;
  const TurnClock& clock_;
  const RecordLog& log_;
  const ReplyGates& gates_;
  WaitingSessions& waits_;
  const Tracking& tracking_;
  const Users& users_;
  const ConfirmLeadership confirm_leadership_;
  const NewestMessage newest_message_;

  // Follower.
  std::vector<Session*> asking_;     // wait for an answer
  std::vector<Session*> confirmed_;  // know their index, which is not applied
  uint64_t first_sequence_ = 0;
  uint64_t round_ = 1;                        // of the next request
  uint64_t wanted_round_ = 0;                 // the newest that a read waits for
  std::vector<Round> in_flight_;              // oldest first
  std::optional<int64_t> shortest_round_us_;  // with this leader
  storage::NodeId asked_{0};
  storage::Term asked_term_{0};
  int64_t sent_us_ = 0;   // of the newest request
  bool refused_ = false;  // asked again with the next tick, or when somebody else leads
  uint64_t requests_ = 0;
  int64_t users_us_ = 0, led_by_clock_us_ = 0;
  storage::Lsn behind_until_{0};
  bool keeps_current_ = false;
  bool probe_due_ = false;  // a request is to be sent though no read waits
  // The oldest answer that current_us_ does not reflect yet.
  struct Answer {
    int64_t asked_us = 0;
    storage::Lsn index{0};
  };
  std::optional<Answer> answer_;
  int64_t current_us_ = 0;
  int64_t applied_us_ = 0;  // the same, but goes on while the disk is full
  int64_t wanted_us_ = 0;   // by has_writes_until()

  // Leader: the requests that are not answered yet, oldest first.
  std::vector<Request> open_;
};

}  // namespace kvorum::server
