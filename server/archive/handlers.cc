#include "server/archive/handlers.h"

#include <algorithm>

#include "server/archive/archiver.h"
#include "server/engine/node.h"
#include "server/engine/stats/info_lines.h"

namespace kvorum::server {

std::unique_ptr<LoopParticipant> make_archiver(Node& node) {
  return std::make_unique<Archiver>(node.tasks(), node.persistence(), node.shut_down());
}

std::optional<ArchiveFigures> archive_figures(Node& node) {
  return static_cast<Archiver&>(node.archiver()).figures();
}

void write_archive_section(Node& node, InfoLines& lines) {
  const std::optional<ArchiveFigures> figures = archive_figures(node);
  lines.add("archive_state", figures.has_value() ? figures->state : "off");
  if (!figures.has_value()) return;
  const auto add_text = [&lines](std::string_view name, std::string text) {
    std::ranges::replace_if(
        text, [](char c) { return c == '\r' || c == '\n'; }, ' ');
    lines.add(name, std::string_view(text));
  };
  add_text("archive_location", figures->location);
  lines.add("archive_uploaded_objects", figures->counts.objects);
  lines.add("archive_uploaded_bytes", figures->counts.bytes);
  lines.add("archive_failures", figures->counts.failures);
  if (!figures->leads) return;
  lines.add("archive_lsn", figures->lsn);
  lines.add("archive_age_ms", figures->age_ms.value_or(-1));
  lines.add("archive_lag_ms", figures->lag_ms);
  add_text("archive_trouble", figures->trouble);
}

}  // namespace kvorum::server
