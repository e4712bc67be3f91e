#include "server/engine/options/redaction.h"

#include <algorithm>
#include <span>

#include "absl/strings/ascii.h"
#include "base/text.h"
#include "server/engine/options/options.h"
#include "server/engine/options/without_meaning.h"

namespace kvorum::server {
namespace {

constexpr std::string_view kRedacted = "(redacted)";

// Any "auth" may be the keyword, also after SETNAME if the name was forgotten. Goes backwards, so
// that a client named "auth" does not hide the keyword that follows.
void redact_hello(std::span<std::string_view> shown) {
  for (size_t i = shown.size() - 1; i > 0; --i) {
    if (!base::equal_ignoring_case(shown[i], "auth")) continue;
    for (size_t secret = i + 1; secret < shown.size() && secret <= i + 2; ++secret) {
      shown[secret] = kRedacted;
    }
  }
}

// Of Redis's names that are no option here.
bool is_harmless_directive(std::string_view name) {
  return name == "save" || name == "client-output-buffer-limit" || name.starts_with("auto-aof-") ||
         std::ranges::count(directives_without_meaning(), name) != 0;
}

void redact_config_set(std::span<std::string_view> shown) {
  // A word is missing or too many, so any of them may be a secret.
  if (shown.size() % 2 != 0) return std::fill(shown.begin() + 3, shown.end(), kRedacted);
  for (size_t i = 2; i + 1 < shown.size(); i += 2) {
    const Option* option = OptionTable::find(shown[i]);
    // An unknown name may be a misspelt one.
    const bool hidden = option != nullptr ? option->secret || option->name == "masteruser"
                                          : !is_harmless_directive(base::lower(shown[i]));
    if (hidden) shown[i + 1] = kRedacted;
  }
}

// MIGRATE host port key database timeout [options]. AUTH and AUTH2 have another server's password.
void redact_migrate(std::span<std::string_view> shown) {
  bool after_auth = false;
  for (size_t i = 6; i < shown.size(); ++i) {
    if (after_auth) shown[i] = kRedacted;
    after_auth |=
        base::equal_ignoring_case(shown[i], "auth") || base::equal_ignoring_case(shown[i], "auth2");
  }
}

// The third word begins another command. ONCE refuses those with secrets, but is logged with them.
bool wraps_a_command(std::span<const std::string_view> words) {
  return base::equal_ignoring_case(words[0], "once") ||
         (base::equal_ignoring_case(words[0], "command") &&
          base::lower(words[1]).starts_with("getkeys"));
}

}  // namespace

std::vector<std::string_view> redact(resp::Arguments arguments) {
  std::vector<std::string_view> all(arguments.begin(), arguments.end());
  std::span<std::string_view> shown = all;
  while (shown.size() > 2 && wraps_a_command(shown)) shown = shown.subspan(2);
  if (shown.empty()) return all;
  if (base::equal_ignoring_case(shown[0], "auth")) {
    for (size_t i = 1; i < shown.size(); ++i) shown[i] = kRedacted;
  } else if (base::equal_ignoring_case(shown[0], "hello")) {
    redact_hello(shown);
  } else if (base::equal_ignoring_case(shown[0], "replconf") && shown.size() > 2 &&
             base::equal_ignoring_case(shown[1], "hello")) {
    for (size_t i = 2; i < shown.size(); ++i) shown[i] = kRedacted;  // the cluster's secret
  } else if (base::equal_ignoring_case(shown[0], "acl") && shown.size() > 2) {
    // A rule may be a password, a mistyped one too. DRYRUN may be given any command. Redis hides
    // the names of users as well.
    const std::string subcommand = base::lower(shown[1]);
    const bool has_secrets = subcommand.ends_with("user") || subcommand == "dryrun";
    for (size_t i = 2; has_secrets && i < shown.size(); ++i) shown[i] = kRedacted;
  } else if (base::equal_ignoring_case(shown[0], "config") && shown.size() > 3 &&
             base::equal_ignoring_case(shown[1], "set")) {
    redact_config_set(shown);
  } else if (base::equal_ignoring_case(shown[0], "migrate")) {
    redact_migrate(shown);
  }
  return all;
}

void append_quoted(std::string& out, std::string_view bytes) {
  constexpr char kHex[] = "0123456789abcdef";
  constexpr std::string_view kEscaped = "\\\"\n\r\t\a\b", kEscapeLetters = "\\\"nrtab";
  out += '"';
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isprint(byte) && c != '\\' && c != '"') {
      out += c;
    } else if (const size_t at = kEscaped.find(c); at != std::string_view::npos) {
      out += {'\\', kEscapeLetters[at]};
    } else {
      out += {'\\', 'x', kHex[byte >> 4], kHex[byte & 15]};
    }
  }
  out += '"';
}

}  // namespace kvorum::server
