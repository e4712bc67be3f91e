#include "server/engine/stats/info_lines.h"

#include "absl/strings/str_format.h"
#include "base/text.h"

namespace kvorum::server {

std::string human_bytes(uint64_t bytes) {
  if (bytes < 1024) return base::concat(bytes, "B");
  auto value = static_cast<double>(bytes) / 1024;
  for (const char unit : {'K', 'M', 'G', 'T', 'P'}) {
    if (value < 1024) return absl::StrFormat("%.2f%c", value, unit);
    value /= 1024;
  }
  return base::concat(bytes, "B");
}

void InfoLines::heading(std::string_view name) {
  if (!out_.empty()) out_ += "\r\n";
  out_ += "# ";
  out_ += name;
  out_ += "\r\n";
}

void InfoLines::add(std::string_view name, std::string_view value) {
  out_ += name;
  out_ += ':';
  out_ += value;
  out_ += "\r\n";
}

void InfoLines::add_real(std::string_view name, double value, int digits) {
  add(name, std::string_view(absl::StrFormat("%.*f", digits, value)));
}

void InfoLines::add_percent(std::string_view name, double part, double whole) {
  const double percent = whole > 0 ? 100 * part / whole : 0;
  add(name, std::string_view(absl::StrFormat("%.2f%%", percent)));
}

void InfoLines::add_bytes(std::string_view name, uint64_t bytes) {
  add(name, bytes);
  add(base::concat(name, "_human"), std::string_view(human_bytes(bytes)));
}

}  // namespace kvorum::server
