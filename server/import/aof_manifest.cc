#include "server/import/aof_manifest.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "base/text.h"
#include "resp/inline_arguments.h"

namespace kvorum::server {
namespace {

struct ManifestEntry {
  std::string file;
  std::optional<uint64_t> sequence;
  std::string type;
};

// Returns what is wrong with the line; empty: nothing.
std::string_view parse_manifest_line(std::string line, ManifestEntry& entry) {
  constexpr size_t kMaxWords = 64;
  std::vector<std::string_view> words;
  if (resp::split_inline(line, kMaxWords, words) != resp::InlineResult::kSplit ||
      words.size() % 2 != 0) {
    return "not pairs of a name and a value";
  }
  // Later versions add pairs, such as startoffset.
  for (size_t i = 0; i < words.size(); i += 2) {
    const std::string name = base::lower(words[i]);
    if (name == "file") entry.file = words[i + 1];
    if (name == "seq") entry.sequence = base::parse_integer<uint64_t>(words[i + 1]);
    if (name == "type") entry.type = words[i + 1];
  }
  if (entry.file.empty() || entry.sequence.value_or(0) == 0) return "no file, or no valid seq";
  if (entry.file.find_first_of(std::string_view("/\0", 2)) != std::string::npos) {
    return "a path in place of a file's name";
  }
  if (entry.type != "b" && entry.type != "i" && entry.type != "h") return "unknown file type";
  return {};
}

class ManifestFiles {
 public:
  // As parse_manifest_line().
  std::string_view add(std::string_view line) {
    ManifestEntry entry;
    const std::string_view error = parse_manifest_line(std::string(line), entry);
    if (!error.empty() || entry.type == "h") return error;
    if (!seen_.insert(entry.file).second) return "the same file twice";
    if (entry.type == "b") {
      if (std::exchange(has_base_, true)) return "a second base file";
      names_.insert(names_.begin(), entry.file);
      return {};
    }
    const uint64_t sequence = entry.sequence.value_or(0);
    if (std::exchange(last_sequence_, sequence) >= sequence) return "seq is out of order";
    names_.push_back(entry.file);
    return {};
  }
  [[nodiscard]] const std::vector<std::string>& names() const { return names_; }

 private:
  std::vector<std::string> names_;
  std::set<std::string> seen_;
  bool has_base_ = false;
  uint64_t last_sequence_ = 0;
};

}  // namespace

absl::StatusOr<std::vector<std::string>> parse_aof_manifest(std::string_view text) {
  if (text.size() > kMaxManifestBytes) {
    return absl::DataLossError(base::concat("longer than ", kMaxManifestBytes, " bytes"));
  }
  ManifestFiles files;
  for (size_t number = 1; !text.empty(); ++number) {
    const size_t end = std::min(text.find('\n'), text.size());
    if (!text.starts_with('#')) {
      // If a line is cut short, others may be missing.
      const std::string_view error =
          end == text.size() ? "cut short" : files.add(text.substr(0, end));
      if (!error.empty()) return absl::DataLossError(base::concat("line ", number, ": ", error));
    }
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  if (files.names().empty()) return absl::DataLossError("names no file");
  return files.names();
}

}  // namespace kvorum::server
