#include "server/import/import_report.h"

#include <utility>

#include "base/text.h"

namespace kvorum::server {

uint64_t ImportReport::keys() const {
  uint64_t keys = 0;
  for (const auto& [number, database] : databases) keys += database.keys;
  return keys;
}

uint64_t ImportReport::expired_keys() const {
  uint64_t keys = 0;
  for (const auto& [number, database] : databases) keys += database.expired;
  return keys;
}

uint64_t ImportReport::unsupported_keys() const {
  uint64_t keys = 0;
  for (const auto& [what, found] : unsupported) keys += found.keys;
  return keys;
}

std::vector<std::string> ImportReport::unsupported_lines() const {
  std::vector<std::string> lines = failed_libraries;
  for (const auto& [what, found] : unsupported) {
    lines.push_back(base::concat(what, ": ", found.keys, " keys, the first is ", found.first));
  }
  if (facts.old_functions > 0) {
    lines.push_back(base::concat("old format: ", facts.old_functions, " libraries"));
  }
  for (const auto& [what, why] : failed_indexes) lines.push_back(base::concat(what, ": ", why));
  return lines;
}

void ImportReport::warn(std::string text) {
  constexpr size_t kMaxWarnings = 50;
  if (warnings.size() > kMaxWarnings) return;
  if (warnings.size() == kMaxWarnings) text = "more warnings are left out";
  warnings.push_back(std::move(text));
}

}  // namespace kvorum::server
