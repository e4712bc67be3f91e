// Every setting that the manual shows can be pasted into a configuration file.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "server/shell/config/config_file.h"
#include "server/shell/config/directive_reader.h"

namespace kvorum::server {
namespace {

struct Setting {
  std::string page, text;
  bool is_toml = false;
};

// Every second part is enclosed by the mark.
std::vector<std::string_view> parts_between(std::string_view text, std::string_view mark) {
  std::vector<std::string_view> parts;
  for (size_t at = 0; (at = text.find(mark)) != std::string_view::npos;) {
    parts.push_back(text.substr(0, at));
    text.remove_prefix(at + mark.size());
  }
  parts.push_back(text);
  return parts;
}

// `fsync = "always"` is TOML, and `fsync always` is Redis's syntax.
void add_from_prose(const std::string& page, std::string_view prose, std::vector<Setting>& all) {
  const std::vector<std::string_view> parts = parts_between(prose, "`");
  for (size_t i = 1; i < parts.size(); i += 2) {
    const std::vector<std::string_view> words = base::split(parts[i], " ");
    const Option* option = words.size() < 2 ? nullptr : OptionTable::find(words[0]);
    if (option == nullptr || words[0] != base::lower(words[0])) continue;  // or it is a command
    if (words[1] == "=") {
      all.push_back({page, base::concat("[", option->section, "]\n", parts[i]), true});
    } else if (words.size() == 2) {
      all.push_back({page, std::string(parts[i]), false});
    }
  }
}

void add_from_page(const std::filesystem::path& path, std::vector<Setting>& all) {
  std::ostringstream stream;
  stream << std::ifstream(path).rdbuf();
  const std::string page = path.filename(), text = stream.str();
  const std::vector<std::string_view> parts = parts_between(text, "```");
  for (size_t i = 0; i < parts.size(); ++i) {
    if (i % 2 == 0) {
      add_from_prose(page, parts[i], all);
    } else if (const bool is_toml = parts[i].starts_with("toml\n");
               is_toml || parts[i].starts_with("conf\n")) {
      all.push_back({page, std::string(parts[i].substr(parts[i].find('\n'))), is_toml});
    }
  }
}

TEST(ManualSettings, EachCanBePastedIntoAFile) {
  std::vector<Setting> settings;
  add_from_page(KVORUM_SOURCE_DIR "/README.md", settings);
  for (const auto& file :
       std::filesystem::recursive_directory_iterator(KVORUM_SOURCE_DIR "/docs")) {
    if (file.path().extension() == ".md") add_from_page(file.path(), settings);
  }
  EXPECT_GT(settings.size(), 30U);
  const SystemConfigFiles files;
  for (const Setting& each : settings) {
    OptionTable options;
    const absl::Status status =
        each.is_toml ? read_config(each.text, each.page, options)
                     : DirectiveReader(options, files).read_text(each.text, each.page);
    EXPECT_TRUE(status.ok()) << each.text << "\n" << status.message();
  }
}

}  // namespace
}  // namespace kvorum::server
