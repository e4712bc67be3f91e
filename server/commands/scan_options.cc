#include "server/commands/scan_options.h"

#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <string>

#include "base/text.h"
#include "server/engine/arguments.h"

namespace kvorum::server {

bool read_cursor(CommandContext& context, std::string_view argument, uint64_t& cursor) {
  const std::string text(argument);
  char* end = nullptr;
  errno = 0;
  cursor = std::strtoull(text.c_str(), &end, 10);
  const bool space = std::isspace(static_cast<unsigned char>(text.c_str()[0])) != 0;
  if (!space && *end == '\0' && errno != ERANGE) return true;
  return fail_with(context, "ERR invalid cursor");
}

bool read_scan_options(CommandContext& context, size_t first, ScanOptions& options) {
  const resp::Arguments arguments = context.arguments;
  const bool of_keys = first == 2;
  for (size_t i = first; i < arguments.size(); i += 2) {
    const bool has_value = i + 1 < arguments.size();
    if (has_value && is_word(arguments[i], "COUNT")) {
      if (!read_integer(context, arguments[i + 1], options.count)) return false;
      if (options.count >= 1) continue;
    } else if (has_value && is_word(arguments[i], "MATCH")) {
      options.pattern = arguments[i + 1];
      continue;
    } else if (of_keys && has_value && is_word(arguments[i], "TYPE")) {
      options.type = arguments[i + 1];
      options.any_type = false;
      continue;
    } else if (has_value && context.command.group == "cluster" && is_word(arguments[i], "SLOT")) {
      options.slot = base::parse_integer<uint16_t>(arguments[i + 1]).value_or(UINT16_MAX);
      continue;
    } else if (is_word(arguments[i], "NOVALUES") || is_word(arguments[i], "NOSCORES")) {
      const bool values = is_word(arguments[i], "NOVALUES");
      if (context.command.group != (values ? "hash" : "sorted-set")) {
        return fail_with(context, values ? "ERR NOVALUES option can only be used in HSCAN"
                                         : "ERR NOSCORES option can only be used in ZSCAN");
      }
      options.names_only = true;
      --i;  // it has no value
      continue;
    }
    return fail_with(context, kSyntaxError);
  }
  return true;
}

}  // namespace kvorum::server
