#include "server/cluster/pubsub/left_behind.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <string_view>

#include "base/text.h"
#include "storage/keyspace/system_string.h"

namespace kvorum::server {

using storage::NodeId;

namespace {

constexpr std::string_view kLeftBehindKey = "left-behind";
constexpr WriteNeed kNeed = {
    .despite_pause = true, .despite_uncommitted = true, .despite_leaving = true};

}  // namespace

std::vector<NodeId> nodes_left_behind(const storage::Keyspace& keyspace) {
  std::vector<NodeId> nodes;
  for (const auto word : std::views::split(storage::system_string(keyspace, kLeftBehindKey), ' ')) {
    const auto id = base::parse_integer<NodeId::rep>(std::string_view(word));
    if (id.has_value() && *id != 0) nodes.emplace_back(*id);
  }
  return nodes;
}

// A new leader has applied its whole log, so it reads the newest list that any reply relied on.
void LeftBehind::began_leading() {
  listed_.clear();
  for (const auto& [peer, link] : cluster_.links()) sender_.leave_behind(peer, std::nullopt);
  for (const NodeId node : nodes_left_behind(task_.keyspace())) {
    listed_[node] = 0;
    if (cluster_.links().contains(node)) sender_.leave_behind(node, task_.log.last());
    announce({node});
  }
}

void LeftBehind::announce(const peer::Gap& gap) {
  receiver_.note_gap(gap, cluster_.term());
  if (cluster_.links().empty() || gap.node == cluster_.identity().node) return;
  const std::string text = peer::text_of(gap);
  sender_.add({peer::Gap::kChannel, text, task_.log.last(), 0, {}}, storage::Lsn{0});
}

bool LeftBehind::is_changing() const {
  return std::ranges::any_of(listed_, [&](const auto& row) { return sender_.keeps_up(row.first); });
}

void LeftBehind::tick() {
  for (auto& [node, marker] : listed_) {
    if (!sender_.keeps_up(node)) {
      marker = 0;
    } else if (marker == 0) {
      sender_.add_marker();
      marker = sender_.newest_marker();
    }
  }
  Markers wanted;
  for (const auto& [peer, link] : cluster_.links()) {
    const auto row = listed_.find(peer);
    if (row == listed_.end()) {
      if (sender_.falls_behind(peer)) wanted[peer] = 0;
    } else if (row->second == 0 || !sender_.is_confirmed_by(peer, row->second)) {
      wanted.insert(*row);
    }
  }
  if (std::ranges::equal(wanted | std::views::keys, listed_ | std::views::keys)) return;
  // If this leader is the one that is cut off, listing the others would needlessly disconnect their
  // subscribers later.
  const int64_t unheard_us = task_.clock.monotonic_us() - cluster_.replica().majority_heard_us();
  if (unheard_us >= cluster_.election_timeout_us() / 2 || task_.log.record_open() ||
      cluster_.replica().transfer_announced() || !task_.may_write(kNeed)) {
    return;
  }
  std::string text;
  for (const NodeId node : wanted | std::views::keys)
    text += base::concat(text.empty() ? "" : " ", node.value());
  task_.changes.set_system_key(kLeftBehindKey, text);
  task_.changes.seal();
  for (const auto& [peer, link] : cluster_.links()) {
    if (!wanted.contains(peer)) sender_.leave_behind(peer, std::nullopt);
    if (wanted.contains(peer) && !listed_.contains(peer))
      sender_.leave_behind(peer, task_.log.last());
  }
  listed_ = std::move(wanted);
}

}  // namespace kvorum::server
