// Damages a log at a place that the scenario chooses. The machine is down meanwhile.
#pragma once

#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/log/frame.h"
#include "tests/simulation/scenario.h"

namespace kvorum::simulation {

inline void note_damage(Scenario& story, SimulatedNode& node) {
  node.needs_repair = true;
  story.simulation().node_observer().disk_damaged(node);
}

// The segment that holds `value`, and the offset.
inline std::pair<std::string, size_t> place_in_log(SimulatedNode& node, std::string_view value) {
  const auto names = node.disk().list("data");
  for (const std::string& name : names.ok() ? *names : std::vector<std::string>()) {
    const std::string path = "data/" + name;
    const size_t at = node.disk().contents(path).find(value);
    if (name.starts_with("segment-") && at != std::string::npos) return {path, at};
  }
  ADD_FAILURE() << value << " is not in the log";
  return {};
}

// Flips a bit of `value` in the log of a machine that is down, or of the header of its frame.
inline void damage_log(Scenario& story, SimulatedNode& node, std::string_view value,
                       bool header = false) {
  const auto [path, at] = place_in_log(node, value);
  node.disk().flip_bit(path, header ? at / storage::kFrameUnitBytes * storage::kFrameUnitBytes : at,
                       0);
  note_damage(story, node);
}

// Makes everything unreadable that the segment has after `value`.
inline void damage_behind(Scenario& story, SimulatedNode& node, std::string_view value) {
  const auto [path, at] = place_in_log(node, value);
  const size_t end = node.disk().contents(path).find_last_not_of('\0');
  for (size_t sector = at / storage::kFrameUnitBytes + 1; sector * storage::kFrameUnitBytes <= end;
       ++sector) {
    node.disk().flip_bit(path, sector * storage::kFrameUnitBytes, 0);
  }
  note_damage(story, node);
}

}  // namespace kvorum::simulation
