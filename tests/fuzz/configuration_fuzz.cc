// A configuration file and flags are read or refused with a message; what CONFIG REWRITE writes
// over a file that was read says the same as the options in force.
//
// Input: the text of the file, and behind a zero byte one flag after the other.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/options.h"
#include "server/shell/config/command_line.h"
#include "server/shell/config/config_file.h"
#include "server/shell/config/config_rewrite.h"
#include "tests/fuzz/config_files.h"

namespace kvorum::server {
namespace {

void check_rewritten(std::string_view text, const OptionTable& options) {
  const absl::StatusOr<std::string> rewritten = rewrite_config(text, "file", options);
  if (!rewritten.ok()) return;
  OptionTable again;
  const absl::Status status = read_config(*rewritten, "rewritten", again);
  CHECK(status.ok()) << status << " in\n" << *rewritten;
  for (const Option& option : OptionTable::options()) {
    if (option.is_for_one_run()) continue;
    CHECK(again.get(option) == options.get(option))
        << option.name << ": " << again.get(option) << " for " << options.get(option);
  }
}

void check(std::string_view text, const std::vector<std::string_view>& flags) {
  OptionTable options;
  const absl::Status status = read_config(text, "file", options);
  CHECK(status.ok() || base::view(status.message()).starts_with("file:"));
  if (status.ok()) check_rewritten(text, options);

  const auto command_line = read_command_line(flags, options, fuzz::FuzzedConfigFiles({text}));
  if (!command_line.ok()) CHECK(!command_line.status().message().empty());
}

}  // namespace
}  // namespace kvorum::server

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  std::vector<std::string_view> parts;
  while (true) {
    const size_t end = rest.find('\0');
    parts.push_back(rest.substr(0, end));
    if (end == std::string_view::npos) break;
    rest.remove_prefix(end + 1);
  }
  const std::string_view text = parts.front();
  parts.erase(parts.begin());
  kvorum::server::check(text, parts);
  return 0;
}
