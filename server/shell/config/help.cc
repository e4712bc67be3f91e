#include "server/shell/config/help.h"

#include <cstdint>

#include "base/text.h"
#include "server/engine/options/byte_amount.h"
#include "server/engine/options/options.h"
#include "server/engine/options/version.h"

namespace kvorum::server {

namespace {

constexpr std::string_view kIntroduction =
    R"(kvorum-server: a Redis-protocol server that keeps what it acknowledges

usage: kvorum-server [FILE | --config FILE] [--OPTION VALUE ...] [-]

Examples:
  kvorum-server --port 7000 --data-dir data
      A standalone node.
  kvorum-server --id 1 --cluster-id shop --peers 1=a:6379,2=b:6379,3=c:6379
      The first of three nodes, on the hosts a, b and c. On a network, also give
      --bind, --requirepass and --cluster-secret.
  kvorum-server --config /etc/kvorum/kvorum.toml
      Reads its options from a TOML file. Flags win over the file.
  kvorum-server redis.conf
      The same for a file in Redis's syntax. Redis's directives are flags too:
      --dir, --save, --appendfsync, --rename-command and others.
  kvorum-server -
      Reads options in Redis's syntax from standard input.

Usual options, with their defaults:
  -h, --help
      Prints this text.
  -v, --version
      Prints the release and the commit.
)";

std::string indented_lines(std::string_view text) {
  constexpr size_t kColumns = 80;
  constexpr std::string_view kIndent = "     ";
  std::string lines, line(kIndent);
  for (const std::string_view word : base::split(text, " ")) {
    if (line != kIndent && line.size() + 1 + word.size() > kColumns) {
      lines += line + "\n";
      line = kIndent;
    }
    line += base::concat(" ", word);
  }
  return base::concat(lines, line, "\n");
}

std::string option_entry(const Option& option) {
  std::string value = OptionTable::default_value(option);
  if (option.type == OptionType::kBytes) {
    value = bytes_text(base::parse_integer<int64_t>(value).value_or(0));
  }
  std::string text(option.documentation);
  if (!option.choices.empty()) {
    text += " One of";
    for (const std::string_view choice : base::split(option.choices, "|")) {
      text += base::concat(" ", choice, ",");
    }
    text.back() = '.';
  }
  if (option.key() != option.name) text += base::concat(" In TOML: ", option.key(), ".");
  return base::concat("  --", option.name, " (", value.empty() ? "empty" : value, ")\n",
                      indented_lines(text));
}

}  // namespace

std::string help_text() {
  std::string text(kIntroduction);
  for (const std::string_view name :
       {"port", "bind", "data-dir", "requirepass", "maxmemory", "fsync", "id", "cluster-id",
        "peers", "cluster-secret", "write-quorum"}) {
    text += option_entry(*OptionTable::find(name));
  }
  text += "\nAll options follow, under their sections of the TOML file.\n";
  std::string_view section;
  for (const Option& option : OptionTable::options()) {
    if (option.section != section) {
      section = option.section;
      text += base::concat("\n[", section, "]\n");
    }
    text += option_entry(option);
  }
  return text;
}

// Scripts pick words of it by their position, so what is new goes at the end.
std::string version_text(std::string_view commit) {
  return base::concat("kvorum-server ", kVersion, " (speaks the protocol of Redis ", kRedisVersion,
                      ") commit ", commit);
}

}  // namespace kvorum::server
