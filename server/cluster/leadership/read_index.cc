#include "server/cluster/leadership/read_index.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "server/engine/access/users.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

using storage::Lsn;
using storage::NodeId;

// --- Follower.

bool ReadIndex::ready(Session& session) {
  if (session.reads.wait.has_value() && session.reads.wait->index != ReadWait::Index::kNotAsked) {
    const ReadWait& wait = *session.reads.wait;
    if (wait.index != ReadWait::Index::kConfirmed) return false;
    if (log_.applied().lsn < wait.index_lsn) return false;
    session.reads.indexed_inputs = wait.inputs;
    return true;
  }
  // Commands that were in the parser when the request was sent had come before it, too. So a
  // pipeline asks only once.
  return session.connection.inputs != 0 &&
         session.reads.indexed_inputs == session.connection.inputs;
}

bool ReadIndex::has_answer(Session& session) {
  const std::optional<ReadWait>& wait = session.reads.wait;
  return ready(session) || (wait.has_value() && wait->index == ReadWait::Index::kConfirmed);
}

void ReadIndex::ask(Session& session) {
  CHECK(session.reads.wait.has_value());
  ReadWait& wait = *session.reads.wait;
  if (wait.index != ReadWait::Index::kNotAsked) return;
  wait.index = ReadWait::Index::kAsked;
  // Waits for the next request, not for the one under way: the leader may have answered that one
  // before this read came.
  wait.round = wanted_round_ = round_;
  wait.inputs = session.connection.inputs;
  asking_.push_back(&session);
}

bool ReadIndex::behind() const { return log_.applied().lsn < behind_until_; }

void ReadIndex::fell_behind(Lsn lsn) {
  behind_until_ = std::max(behind_until_, lsn);
  for (Session* session : confirmed_) waits_.wake(*session);
}

void ReadIndex::session_closed(Session& session) {
  std::erase(asking_, &session);
  std::erase(confirmed_, &session);
}

ReadIndex::Round* ReadIndex::find_round(storage::Term term, uint64_t sequence) {
  const auto found = std::ranges::find(in_flight_, sequence - first_sequence_, &Round::number);
  return found == in_flight_.end() || term != asked_term_ ? nullptr : &*found;
}

void ReadIndex::receive(NodeId from, const peer::ReadIndexAck& ack) {
  Round* const round = find_round(ack.term, ack.sequence);
  if (round == nullptr || from != asked_) return;
  if (ack.refused) {
    in_flight_.erase(in_flight_.begin(), in_flight_.begin() + (round - in_flight_.data()) + 1);
    refused_ = true;
    return;
  }
  round->ack = ack;
  confirm_newest_round();
}

void ReadIndex::receive(NodeId from, const peer::Count& count) {
  if (const std::optional<Lsn> lsn = cluster_.replica().counted(count.request.term))
    cluster_.send_to(from, peer::Counted{count.request, *lsn});
}

void ReadIndex::receive(NodeId from, const peer::Counted& counted) {
  Round* const round = find_round(counted.request.term, counted.request.sequence);
  if (round == nullptr) return;
  round->counted.emplace_back(from, counted.lsn);
  confirm_newest_round();
}

// A follower that counts the commit may have answered more than the leader knows. If one does not
// say how much, the index is all that it could have counted.
std::optional<Lsn> ReadIndex::index_of(const Round& round) const {
  if (!round.ack.has_value()) return std::nullopt;
  const peer::ReadIndexAck& ack = *round.ack;
  const replication::Replica& replica = cluster_.replica();
  Lsn index = ack.index;
  for (const NodeId voter : ack.counting) {
    const auto told = std::ranges::find(round.counted, voter, &std::pair<NodeId, Lsn>::first);
    std::optional<Lsn> counted;
    if (told != round.counted.end()) counted = told->second;
    if (voter == cluster_.identity().node) counted = replica.counted(ack.term);
    if (!counted.has_value() && !replica.has_heard_commit({ack.term, ack.countable}))
      return std::nullopt;
    index = std::max(index, counted.value_or(ack.countable));
  }
  return index;
}

void ReadIndex::confirm_newest_round() {
  for (auto round = in_flight_.rbegin(); round != in_flight_.rend(); ++round) {
    const std::optional<Lsn> index = index_of(*round);
    if (!index.has_value()) continue;
    confirm(*round, *index);
    in_flight_.erase(in_flight_.begin(), round.base());  // it serves the earlier reads too
    return;
  }
}

void ReadIndex::confirm(const Round& round, Lsn index) {
  const peer::ReadIndexAck& ack = *round.ack;
  const int64_t sent_us = round.sent_us;
  if (!answer_.has_value()) answer_ = Answer{sent_us, index};
  if (ack.users == users_.revision()) users_us_ = sent_us;
  shortest_round_us_ =
      std::min(shortest_round_us_.value_or(INT64_MAX), clock_.monotonic_us() - sent_us);
  std::erase_if(asking_, [&](Session* session) {
    std::optional<ReadWait>& wait = session->reads.wait;
    // It does not wait for this any more.
    if (!wait.has_value() || wait->index != ReadWait::Index::kAsked) return true;
    if (wait->round > round.number) return false;
    wait->index = ReadWait::Index::kConfirmed;
    wait->index_lsn = index;
    session->reads.indexed_message = ack.message;
    session->reads.indexed_term = ack.term;
    confirmed_.push_back(session);
    return true;
  });
  // More than a follower applies in some tens of milliseconds.
  constexpr uint64_t kFarBehindRecords = 50'000;
  if (index.value() > log_.applied().lsn.value() + kFarBehindRecords) fell_behind(index);
}

void ReadIndex::end_turn() {
  confirm_newest_round();  // the commit may have moved
  const Lsn applied = log_.applied().lsn;
  std::erase_if(confirmed_, [&](Session* session) {
    const bool waits = session->reads.wait.has_value() && session->reads.wait->index_lsn > applied;
    if (!waits) waits_.wake(*session);
    return !waits;
  });
  const bool may_ask = started() && !refused_ && !cluster_.leads();
  if ((asking_.empty() && !probe_due_) || !may_ask) return;
  PeerLink* link = cluster_.ready_link(cluster_.leader());
  if (link != nullptr && (in_flight_.empty() || may_overlap())) send_request(*link);
}

void ReadIndex::send_request(PeerLink& link) {
  asked_ = cluster_.leader();
  asked_term_ = cluster_.term();
  sent_us_ = clock_.monotonic_us();
  probe_due_ = false;
  ++requests_;
  in_flight_.push_back({round_++, sent_us_});
  const peer::ReadIndex request{
      asked_term_, first_sequence_ + in_flight_.back().number,
      !cluster_.replica().doubtful() && link.version() >= peer::ReadIndex::kVouchesSince};
  link.send(request);
  if (cluster_.replica().countable() == Lsn{0}) return;
  for (const NodeId voter : cluster_.membership().voters()) {
    if (voter != asked_) cluster_.send_to(voter, peer::Count{request});
  }
}

// A read that waits for the request under way takes up to two round trips. Near the leader that
// costs less than more messages would.
bool ReadIndex::may_overlap() const {
  const int64_t round_us = shortest_round_us_.value_or(0);
  // Most of them are spread over the round trip, or a burst of reads would use them up.
  const bool is_spaced = in_flight_.size() < kMostRounds / 4 ||
                         clock_.monotonic_us() - sent_us_ >= round_us / int64_t{kMostRounds / 2};
  return wanted_round_ == round_ && round_us >= replication::kFarRoundUs &&
         in_flight_.size() < kMostRounds && is_spaced;
}

void ReadIndex::wake_all() {
  for (std::vector<Session*>* sessions : {&asking_, &confirmed_}) {
    for (Session* session : std::exchange(*sessions, {})) {
      session->reads.wait.reset();
      waits_.wake(*session);
    }
  }
}

void ReadIndex::leader_changed() {
  in_flight_.clear();
  shortest_round_us_.reset();
  refused_ = false;
  if (cluster_.leads()) return wake_all();
  for (Session* session : asking_) waits_.wake(*session);  // a login does not wait for an election
}

void ReadIndex::link_lost(NodeId peer) {
  if (peer == asked_) in_flight_.clear();
  std::erase_if(open_, [&](const Request& request) { return request.follower == peer; });
}

void ReadIndex::update_current() {
  const int64_t now_us = clock_.monotonic_us();
  // /ready depends on it, too.
  const bool wanted = tracking_.anyone() || keeps_current_ || options_.metrics_port != 0 ||
                      applied_us_ < wanted_us_;
  probe_due_ |= wanted && now_us - sent_us_ >= cluster_.heartbeat_us();
  if (cluster_.leads_alone()) {
    applied_us_ = now_us;
  } else if (cluster_.leads()) {
    const int64_t leads_us = std::min(now_us, cluster_.replica().reads_until_us());
    // Users are trusted by the clock anyway, and reads are confirmed without it.
    led_by_clock_us_ =
        std::max(led_by_clock_us_, std::min(now_us, cluster_.replica().leads_until_us()));
    if (!answer_.has_value()) answer_ = Answer{leads_us, cluster_.replica().newest_answered()};
  }
  const Lsn reached = cluster_.leads() ? log_.commit().lsn : log_.applied().lsn;
  if (answer_.has_value() && answer_->index <= reached) {
    applied_us_ = std::max(applied_us_, answer_->asked_us);
    answer_.reset();
  }
  if (!log_.disk().full()) current_us_ = applied_us_;  // else keys expire without a record
}

bool ReadIndex::has_writes_until(int64_t time_us) {
  if (cluster_.leads_alone()) return log_.applied() >= log_.last();
  if (time_us > wanted_us_ && cluster_.leads()) confirm_leadership_(time_us);
  wanted_us_ = std::max(wanted_us_, time_us);
  return applied_us_ >= time_us;
}

void ReadIndex::tick() {
  serve();
  update_current();
  refused_ = false;
  const int64_t now_us = clock_.monotonic_us();
  const int64_t election_us = cluster_.election_timeout_us();
  std::erase_if(in_flight_,
                [&](const Round& each) { return now_us - each.sent_us >= election_us; });
  const auto overdue = std::find_if(confirmed_.begin(), confirmed_.end(), [&](Session* session) {
    const std::optional<ReadWait>& wait = session->reads.wait;
    return wait.has_value() && clock_.patience_us() - wait->since_us >= election_us;
  });
  if (overdue != confirmed_.end()) fell_behind((*overdue)->reads.wait->index_lsn);
  const int64_t longest_us = int64_t{1000} * options_.write_timeout_ms;
  for (const std::vector<Session*>* sessions : {&asking_, &confirmed_}) {
    for (Session* session : *sessions) {
      const std::optional<ReadWait>& wait = session->reads.wait;
      const bool over = wait.has_value() && clock_.patience_us() - wait->since_us >= longest_us;
      if (over) waits_.wake(*session);
    }
  }
}

// --- Leader.

// With a write quorum below a majority a write may be answered before it is committed. Reads have
// to show it all the same.
Lsn ReadIndex::index() const { return std::max(log_.commit().lsn, gates_.newest_early_write()); }

void ReadIndex::receive(Session& from, const peer::ReadIndex& message) {
  Request request{from.peer,        from.id, message.term,
                  message.sequence, Lsn{0},  clock_.monotonic_us()};
  if (!cluster_.leads() || message.term != cluster_.term()) {
    answer(request, /*refused=*/true);
    return;
  }
  if (std::ranges::count(open_, from.peer, &Request::follower) == ptrdiff_t{kMostRounds}) {
    open_.erase(std::ranges::find(open_, from.peer, &Request::follower));  // it was given up
  }
  if (cluster_.replica().settled()) request.index = index();
  request.countable = cluster_.replica().countable();
  if (cluster_.replica().time().known()) request.time_us = std::max<int64_t>(clock_.now_us(), 0);
  // The asker was in this term after its reads had arrived. That says nothing about other reads.
  if (message.vouches && cluster_.replica().is_majority_with(from.peer, from.peer_instance)) {
    request.read_us = INT64_MIN;
  } else if (!cluster_.replica().lease_covers(request.read_us)) {
    request.read_us = confirm_leadership_(request.read_us);
  }
  open_.push_back(request);
  serve();
}

void ReadIndex::serve() {
  if (open_.empty()) return;
  const replication::Replica& replica = cluster_.replica();
  if (!replica.settled()) return;
  for (Request& request : open_) {
    if (request.index == Lsn{0}) request.index = index();
  }
  std::erase_if(open_, [&](const Request& request) {
    if (request.index > log_.commit().lsn) return false;
    if (replica.reads_until_us() < request.read_us) return false;
    // After a reset, the follower's connection may be back before the one that takes the answer.
    if (cluster_.ready_link(request.follower) == nullptr) return false;
    answer(request, /*refused=*/false);
    return true;
  });
}

void ReadIndex::stop_leading() {
  answer_.reset();  // its record may be lost
  for (const Request& request : std::exchange(open_, {})) answer(request, /*refused=*/true);
}

void ReadIndex::peer_session_closed(const Session& session) {
  if (session.peer == asked_) in_flight_.clear();
  std::erase_if(open_, [&](const Request& request) { return request.link == session.id; });
}

void ReadIndex::answer(const Request& request, bool refused) {
  // Without a link the follower asks again.
  if (PeerLink* link = cluster_.ready_link(request.follower)) {
    peer::ReadIndexAck ack{request.term, request.sequence, request.index, refused};
    if (!refused) {
      ack.users = users_.revision();
      ack.time_us = request.time_us;
      ack.message = newest_message_(request.follower);
    }
    if (!refused && request.countable <= log_.commit().lsn) {
      ack.index = std::max(ack.index, request.countable);
    } else if (!refused) {
      // A later membership cannot be committed before the countable record.
      ack.countable = request.countable;
      ack.counting = cluster_.replica().committed_membership().voters();
      std::erase(ack.counting, cluster_.identity().node);
    }
    link->send(ack);
    cluster_.tell_commit();
  }
}

}  // namespace kvorum::server
