#include "tests/unit/node/golden_file.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <limits>
#include <sstream>
#include <utility>

#include "base/check.h"

namespace kvorum::server::golden {

namespace {

constexpr std::string_view kArm64Reply = "# arm64: ";
constexpr bool kHasDigitsOfArm64 = std::numeric_limits<long double>::digits == 113;

// The byte that stands behind the backslash at line[at]; moves `at` to the last character read.
char unescape(std::string_view line, size_t& at) {
  switch (line[++at]) {
    case 'r':
      return '\r';
    case 'n':
      return '\n';
    case 't':
      return '\t';
    case 'x': {
      unsigned byte = 0;
      std::from_chars(&line[at + 1], &line[at + 1] + 2, byte, 16);
      at += 2;
      return static_cast<char>(byte);
    }
    default:
      return line[at];
  }
}

bool is_comment(std::string_view line) { return line.empty() || line.starts_with("# "); }

std::vector<std::string> split_arguments(std::string_view line) {
  std::vector<std::string> arguments;
  bool quoted = false, inside = false;
  for (size_t at = 0; at < line.size(); ++at) {
    if (line[at] == ' ' && !quoted) {
      inside = false;
      continue;
    }
    if (!inside) arguments.emplace_back();
    inside = true;
    if (line[at] == '"') {
      quoted = !quoted;
    } else {
      arguments.back() += quoted && line[at] == '\\' ? unescape(line, at) : line[at];
    }
  }
  return arguments;
}

}  // namespace

std::vector<Exchange> Section::exchanges() const {
  std::vector<Exchange> all;
  std::istringstream stream(text);
  std::string line;
  for (int number = first_line; std::getline(stream, line); ++number) {
    if (kHasDigitsOfArm64 && line.starts_with(kArm64Reply)) {
      all.back().reply = line.substr(kArm64Reply.size());
    }
    if (is_comment(line)) continue;
    const size_t mark = line.find("> ");
    Exchange exchange{number, line.substr(0, mark), split_arguments(line.substr(mark + 2)), {}};
    std::getline(stream, exchange.reply);
    ++number;
    all.push_back(std::move(exchange));
  }
  return all;
}

std::vector<Section> read_sections() {
  std::vector<std::filesystem::path> paths;
  for (const auto& file :
       std::filesystem::directory_iterator(KVORUM_SOURCE_DIR "/tests/unit/node/golden")) {
    if (file.path().extension() == ".txt") paths.push_back(file.path());
  }
  std::sort(paths.begin(), paths.end());
  std::vector<Section> sections;
  for (const auto& path : paths) {
    std::ifstream stream(path);
    std::string line;
    bool in_section = false, is_reply = false;
    for (int number = 1; std::getline(stream, line); ++number) {
      if (!is_reply && line.starts_with('[')) {
        sections.push_back({path.stem().string(), line.substr(1, line.size() - 2), number + 1, {}});
        in_section = true;
        continue;
      }
      is_reply = !is_reply && !is_comment(line);
      CHECK(in_section || !is_reply);
      if (in_section) sections.back().text.append(line).push_back('\n');
    }
  }
  return sections;
}

}  // namespace kvorum::server::golden
