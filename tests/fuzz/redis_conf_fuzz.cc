// A file in Redis's syntax is read, or refused with its name and line. What CONFIG REWRITE writes
// over it says the same as the options in force, and a second rewrite changes nothing.
//
// Input: the texts of the files `a`, `b` and so on, separated by zero bytes. The server is started
// with `a`; `b` is also applied after it, in place of flags and CONFIG SET.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/options/options.h"
#include "server/shell/config/directive_reader.h"
#include "server/shell/config/redis_rewrite.h"
#include "tests/fuzz/config_files.h"

namespace kvorum::server {
namespace {

absl::Status read_redis_texts(std::string_view first, std::string_view second,
                              const ConfigFiles& files, OptionTable& options,
                              CommandNames& renamed_by_first) {
  DirectiveReader reader(options, files);
  absl::Status status = reader.read_text(first, "a");
  renamed_by_first = reader.command_names();
  if (status.ok()) status = reader.read_text(second, "b");
  return status.ok() ? reader.finish(/*as_redis=*/true) : status;
}

void check_redis_conf(const std::vector<std::string_view>& texts) {
  const fuzz::FuzzedConfigFiles files(texts);
  OptionTable options;
  CommandNames renamed;
  const absl::Status status =
      read_redis_texts(texts[0], texts.size() > 1 ? texts[1] : "", files, options, renamed);
  if (!status.ok()) {
    CHECK(base::view(status.message()).find(':') != std::string_view::npos) << status;
    return;
  }
  const absl::StatusOr<std::string> rewritten =
      rewrite_redis_config(texts[0], "a", options, renamed, files);
  if (!rewritten.ok()) return;
  OptionTable again;
  CommandNames renamed_again;
  CHECK(read_redis_texts(*rewritten, "", files, again, renamed_again).ok()) << *rewritten;
  CHECK(renamed_again == renamed) << *rewritten;
  for (const Option& option : OptionTable::options()) {
    if (option.is_for_one_run()) continue;
    CHECK(again.get(option) == options.get(option)) << option.name << " in\n" << *rewritten;
  }
  CHECK(rewrite_redis_config(*rewritten, "a", options, renamed, files) == rewritten) << *rewritten;
}

}  // namespace
}  // namespace kvorum::server

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls it by this name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const auto texts = kvorum::base::split(input, std::string_view("\0", 1));
  if (!texts.empty()) kvorum::server::check_redis_conf(texts);
  return 0;
}
