#include "server/regions/core/quorums.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/text.h"

namespace kvorum::server {

QuorumSizes quorum_sizes(const Options& options, const Session& session,
                         const storage::RegionTable& table) {
  using replication::WriteQuorum;
  const auto size = [&table](std::optional<uint16_t> own, std::string_view option) -> size_t {
    if (!own.has_value() && option == "1") return 1;
    const WriteQuorum quorum =
        own.has_value() ? WriteQuorum(*own) : WriteQuorum::parse(option).value_or(WriteQuorum(1));
    return quorum.needed(table.count());
  };
  return {size(session.regions.read_quorum, options.region_read_quorum),
          size(session.regions.write_quorum, options.region_write_quorum)};
}

Placement Quorums::place(Session& session, bool writes) {
  using Kind = Placement::Kind;
  const auto [read, write] = quorum_sizes(node_.options().values(), session, ledger_.table);
  if (read == 1 && write == 1) return {};
  if (node_.cluster_status().members > 1)
    return {Kind::kRefused, std::string(kQuorumsNeedSingleNodes)};
  const size_t linked = links_.all().size();
  if (writes && 1 + linked < write) {
    session.regions.round = 0;
    return {Kind::kRefused, base::concat("NOREPLICAS The write quorum is ", write,
                                         " regions, and this one is linked with ", linked)};
  }
  return read == 1 ? Placement() : place_read(session, read - 1);
}

Placement Quorums::place_read(Session& session, size_t others) {
  using Kind = Placement::Kind;
  RegionSession& own = session.regions;
  const uint64_t inputs = session.connection.inputs + 1;
  if (inputs <= own.answered_inputs) return {};
  const int64_t now_us = node_.clock().patience_us();
  if (own.round <= first_round_) {
    own.round = round_ + 1;
    own.asked_us = now_us;
    own.asked_inputs = inputs;
    round_wanted_ = true;
  }
  const auto answers = static_cast<size_t>(
      std::count_if(answered_by_.begin(), answered_by_.end(),
                    [&own](const auto& each) { return each.second >= own.round; }));
  if (answers >= others) {
    own.round = 0;
    own.answered_inputs = own.asked_inputs;
    return {};
  }
  const bool hopeless = links_.all().size() + answers < others;
  if (!hopeless && now_us - own.asked_us < 1000 * node_.options().values().write_timeout_ms) {
    return {Kind::kRetryLater};
  }
  own.round = 0;
  return {Kind::kRefused,
          base::concat("TRYAGAIN The read quorum is ", others + 1, " regions, and this one ",
                       hopeless ? base::concat("is linked with ", links_.all().size())
                                : base::concat("has caught up with ", answers, " in time"))};
}

// A read under a quorum waits too: else a later read elsewhere might not see what this one has.
void Quorums::extend_gate(const Session& session, bool wrote, std::optional<Gate>& gate) const {
  const auto [read, write] = quorum_sizes(node_.options().values(), session, ledger_.table);
  if (write == 1 || (!wrote && read == 1)) return;
  const size_t others = std::min(write - 1, storage::kMaxRegions);
  const storage::Lsn lsn = ledger_.data_lsn();
  if (others <= confirmed_.size() && confirmed_[others - 1] >= lsn) return;
  if (!gate.has_value()) gate = Gate{.deadline_us = node_.gates().deadline_us()};
  gate->lsn = std::max(gate->lsn, lsn);
  gate->regions = static_cast<uint8_t>(others);
}

uint64_t Quorums::begin_round() { return std::exchange(round_wanted_, false) ? ++round_ : round_; }

bool Quorums::follow_links() {
  if (node_.cluster_status().members > 1) return false;
  bool news = false;
  const auto raise = [&news](auto& value, auto to) {
    news |= to > value;
    value = std::max(value, to);
  };
  for (Link* link : links_.all()) {
    raise(confirmed_by_[link->region()], link->sender().confirmed());
    raise(answered_by_[link->region()], link->answered_round());
  }
  const auto removed = [this](const auto& each) { return ledger_.table.find(each.first)->removed; };
  absl::erase_if(confirmed_by_, removed);
  absl::erase_if(answered_by_, removed);
  confirmed_.clear();
  for (const auto& [region, lsn] : confirmed_by_) confirmed_.push_back(lsn);
  std::sort(confirmed_.begin(), confirmed_.end(), std::greater<>());
  return news;
}

}  // namespace kvorum::server
