#include "server/shell/process_title.h"

#include <sys/prctl.h>
#include <uv.h>

#include <algorithm>
#include <array>
#include <string>

#include "base/text.h"
#include "server/shell/config/flags.h"

namespace kvorum::server {

namespace {

// Listing the secret flags instead would miss new ones, and secrets inside the value of `archive`,
// `rename-command` or `loadmodule`.
constexpr std::string_view kFlagsInTitle[] = {"config", "data-dir", "dir",
                                              "id",     "port",     "tls-port"};

// It is never longer than the arguments, whose memory has to hold it.
std::string title_of_process(std::string_view program,
                             const std::vector<std::string_view>& arguments) {
  std::string title(program);
  const absl::StatusOr<SplitArguments> split = split_arguments(arguments);
  if (!split.ok()) return title;
  if (split->file) title += base::concat(" ", *split->file);
  for (const Directive& flag : split->flags) {
    if (std::ranges::count(kFlagsInTitle, flag.name) != 0 && !flag.values.empty())
      title += base::concat(" --", flag.name, " ", flag.values[0]);
  }
  return title;
}

}  // namespace

std::vector<std::string_view> hide_arguments(int count, char** values) {
  if (count < 1) return {};
  char** const copies = uv_setup_args(count, values);
  std::vector<std::string_view> arguments(copies + 1, copies + count);
  // libuv also renames the thread to the title's first bytes, but pgrep, top and the system's log
  // go by that name.
  std::array<char, 16> name{};
  ::prctl(PR_GET_NAME, name.data(), 0UL, 0UL, 0UL);
  uv_set_process_title(title_of_process(copies[0], arguments).c_str());
  ::prctl(PR_SET_NAME, name.data(), 0UL, 0UL, 0UL);
  return arguments;
}

}  // namespace kvorum::server
