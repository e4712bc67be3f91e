// Reads golden/*.txt, in the format that golden/record describes.
#pragma once

#include <ostream>
#include <string>
#include <string_view>
#include <vector>

namespace kvorum::server::golden {

struct Exchange {
  int line = 0;
  std::string prefix;
  std::vector<std::string> arguments;
  std::string reply;  // as the file writes it
};

// Every test process reads all sections, so only the one that runs is parsed.
struct Section {
  std::string file, name;
  int first_line = 0;
  std::string text;

  std::vector<Exchange> exchanges() const;
};

inline void PrintTo(const Section& section, std::ostream* out) { *out << section.name; }

// Of all files.
std::vector<Section> read_sections();

}  // namespace kvorum::server::golden
