// The archiver's entry points for NodeParts, INFO and the metrics.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/engine/interfaces/loop_participant.h"

namespace kvorum::server {

class InfoLines;
class Node;

// docs/reference/metrics.md explains the fields.
struct ArchiveFigures {
  struct Counts {
    uint64_t objects = 0, bytes = 0, failures = 0;
  };

  std::string location;
  std::string_view state;
  Counts counts;
  bool leads = false;  // only then are the fields below known
  uint64_t lsn = 0;
  std::optional<int64_t> age_ms = {};
  int64_t lag_ms = 0;
  std::string trouble = {};
  bool alarm = false;
};

std::unique_ptr<LoopParticipant> make_archiver(Node& node);
// nullopt: the node has no archive. REQUIRES: it was made with make_archiver().
[[nodiscard]] std::optional<ArchiveFigures> archive_figures(Node& node);
void write_archive_section(Node& node, InfoLines& lines);

}  // namespace kvorum::server
