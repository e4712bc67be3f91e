#include "server/regions/core/quorums.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/text.h"
#include "replication/membership.h"
#include "server/engine/replies/reply_gates.h"
#include "server/regions/core/unmerged_commands.h"
#include "server/regions/state/quorum_members.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server {

using replication::WriteQuorum;

namespace {

constexpr FixedRefusal kKeyIsUnmerged = {
    RefusalKind::kTryAgain,
    "The command needs changes of another region that are still being merged"};

WriteQuorum region_quorum(std::optional<uint16_t> own, std::string_view option) {
  if (own.has_value()) return WriteQuorum(*own);
  return option == "1" ? WriteQuorum(1) : WriteQuorum::parse(option).value_or(WriteQuorum(1));
}

}  // namespace

QuorumSizes quorum_sizes(const Options& options, const RegionSession& session, size_t members) {
  return {region_quorum(session.read_quorum, options.region_read_quorum).needed(members),
          region_quorum(session.write_quorum, options.region_write_quorum).needed(members)};
}

Quorums::Quorums(Node& node, const Ledger& ledger, const Merger& merger, Links& links,
                 uint64_t& round)
    : node_(node),
      ledger_(ledger),
      merger_(merger),
      links_(links),
      round_(round),
      first_round_(++round),
      members_(quorum_members(ledger.table(), ledger.progress())) {}

bool Quorums::counts(storage::RegionId region) const {
  return counts_for_quorums(ledger_.table(), ledger_.progress(), region);
}

size_t Quorums::linked_members() const {
  return static_cast<size_t>(std::ranges::count_if(
      links_.all(), [this](const Link* each) { return counts(each->region()); }));
}

bool Quorums::all_count_this_region() const {
  return std::ranges::all_of(ledger_.table().regions, [this](const storage::Region& each) {
    return each.removed || each.id >= ledger_.self() ||
           has_seen_join(ledger_.table(), ledger_.progress(), each.id, ledger_.self());
  });
}

Placement Quorums::place(Session& session, const Invocation& invocation, bool writes) {
  using Kind = Placement::Kind;
  session_judged_by_keys_ = 0;
  const Options& options = node_.options().values();
  const auto [read, write] = quorum_sizes(options, session.regions, members_);
  if (read == 1 && write == 1) return {};
  const auto refuse = [](const auto&... parts) {
    return Placement{Kind::kRefused, other_refusal(base::concat(parts...))};
  };
  if (node_.cluster_status().members > 1) return refuse(kQuorumsNeedSingleNodes);
  if (read > 1 && links_.directory_unverified()) return {Kind::kRefused, kDirectoryUnverified};
  // "All" leaves a new region out until the others have heard that it has joined.
  if (std::min(read, write) == 1 && std::max(read, write) == members_ && !all_count_this_region()) {
    return refuse("LOADING This region has joined, and not all others know that yet");
  }
  if (const size_t linked = linked_members(); writes && 1 + linked < write) {
    return refuse("NOREPLICAS The write quorum is ", write,
                  " regions, and this one is linked with ", linked);
  }
  return read == 1 ? Placement() : place_read(session, invocation, read - 1);
}

Placement Quorums::place_read(Session& session, const Invocation& invocation, size_t others) {
  using Kind = Placement::Kind;
  RegionSession& own = session.regions;
  const uint64_t inputs = session.connection.inputs + 1;
  const auto keys_are_merged = [&] {
    return !meets_unmerged_key(node_, merger_, session, invocation);
  };
  if (inputs <= own.answered_inputs && keys_are_merged()) {
    session_judged_by_keys_ = session.id;
    return {};
  }
  const int64_t now_us = node_.clock().patience_us();
  if (own.round <= first_round_) {
    own.round = round_ + 1;
    own.asked_us = now_us;
    own.asked_inputs = inputs;
    round_wanted_ = true;
  }
  size_t logged = 0, shown = 0;
  for (const auto& [region, rounds] : answered_by_) {
    logged += rounds.logged >= own.round ? 1 : 0;
    shown += rounds.shown >= own.round ? 1 : 0;
  }
  if (shown >= others || (logged >= others && keys_are_merged())) {
    own.round = 0;
    own.answered_inputs = own.asked_inputs;
    if (shown < others) session_judged_by_keys_ = session.id;
    return {};
  }
  const bool hopeless = linked_members() + logged < others;
  if (!hopeless && now_us - own.asked_us < 1000 * node_.options().values().write_timeout_ms) {
    return {Kind::kRetryLater};
  }
  if (logged >= others) return {Kind::kRefused, kKeyIsUnmerged};
  return {Kind::kRefused,
          {RefusalKind::kTryAgain,
           base::concat("The read quorum is ", others + 1, " regions, and this one ",
                        hopeless ? base::concat("is linked with ", linked_members())
                                 : base::concat("has caught up with ", logged, " in time"))}};
}

Refusal Quorums::refusal_inside(const Session& session, const Invocation& invocation) const {
  const bool refused = session.id == session_judged_by_keys_ &&
                       meets_unmerged_key(node_, merger_, session, invocation);
  return refused ? kKeyIsUnmerged : Refusal();
}

// A read under a quorum waits too: else a later read elsewhere might not see what this one has. So
// does a write that has changed nothing: it may be the retry of one that is only here.
void Quorums::extend_gate(const Session& session, bool writes, std::optional<Gate>& gate) const {
  const Options& options = node_.options().values();
  const auto [read, write] = quorum_sizes(options, session.regions, members_);
  if (write == 1 || (!writes && read == 1)) return;
  const uint16_t setting =
      region_quorum(session.regions.write_quorum, options.region_write_quorum).setting();
  const size_t regions = setting == WriteQuorum::kMajority ? kMajorityGate
                         : setting == WriteQuorum::kAll    ? kAllGate
                                                        : std::min(write - 1, storage::kMaxRegions);
  const storage::Lsn lsn = ledger_.data_lsn();
  if (confirmed_[regions - 1] >= lsn) return;
  if (!gate.has_value()) gate = Gate{.deadline_us = node_.gates().deadline_us()};
  gate->lsn = std::max(gate->lsn, lsn);
  gate->regions = static_cast<uint8_t>(regions);
}

uint64_t Quorums::begin_round() { return std::exchange(round_wanted_, false) ? ++round_ : round_; }

bool Quorums::follow_links() {
  const size_t members = quorum_members(ledger_.table(), ledger_.progress());
  bool news = std::exchange(members_, members) != members;
  if (node_.cluster_status().members > 1) return false;
  const auto raise_both = [&news](auto& value, auto to) {
    news |= to.logged > value.logged || to.shown > value.shown;
    value = {std::max(value.logged, to.logged), std::max(value.shown, to.shown)};
  };
  for (Link* link : links_.all()) {
    if (!counts(link->region())) continue;
    raise_both(confirmed_by_[link->region()], link->sender().confirmed());
    raise_both(answered_by_[link->region()], link->answered_rounds());
  }
  const auto removed = [this](const auto& each) {
    return ledger_.table().find(each.first)->removed;
  };
  absl::erase_if(confirmed_by_, removed);
  absl::erase_if(answered_by_, removed);
  // A reader waits for the merge of its keys, unless its read quorum is 1. A region that is too old
  // to link with this one may not wait, and can still read at a third one. So for those a write has
  // to be shown, and for the others logged.
  static_assert(storage::kOldestRunningVersion == 16, "no such region is left: all readers wait");
  const bool readers_wait = node_.region_status().common_version >= storage::kOldestRunningVersion;
  confirmed_.fill(storage::Lsn{0});
  size_t count = 0;
  storage::Lsn shown_by_all = storage::Lsn::max();
  for (const auto& [region, places] : confirmed_by_) {
    confirmed_.at(count++) = readers_wait ? places.logged : places.shown;
    shown_by_all = std::min(shown_by_all, places.shown);
  }
  std::ranges::sort(std::span(confirmed_).first(count), std::greater<>());
  if (count > 0 && count + 1 >= members) confirmed_[count - 1] = shown_by_all;
  const auto in_others = [&](size_t others) {
    return others == 0      ? storage::Lsn::max()
           : others > count ? storage::Lsn{0}
                            : confirmed_[others - 1];
  };
  confirmed_[kMajorityGate - 1] = in_others(members / 2);
  confirmed_[kAllGate - 1] = in_others(members - 1);
  return news;
}

}  // namespace kvorum::server
