#include "server/engine/access/selector.h"

#include <algorithm>
#include <ranges>

#include "base/text.h"
#include "server/engine/command/command_categories.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/options/glob.h"
#include "server/engine/options/redis_modules.h"

namespace kvorum::server {

namespace {

constexpr std::string_view kKeyAfterAll =
    "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have "
    "any effect. Try 'resetkeys' to start with an empty list of patterns";
constexpr std::string_view kChannelAfterAll =
    "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not "
    "have any effect. Try 'resetchannels' to start with an empty list of channels";

// "config|get" is below "config", and so is "select|0" below "select".
bool is_below(std::string_view name, std::string_view command) {
  return name.size() > command.size() && name.starts_with(command) && name[command.size()] == '|';
}

// Commands and categories of Redis 8.8 and Valkey 9.1 that kvorum lacks. Rules may name them, so
// that the users of those servers can be taken over.
bool is_name_of_other_servers(std::string_view name) {
  constexpr std::string_view kAbsentNames =
      "@array arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen "
      "armget armset arnext arop arring arscan arseek arset cluster|bumpepoch "
      "cluster|count-failure-reports cluster|delslots cluster|delslotsrange "
      "cluster|flushslot cluster|flushslots cluster|migration cluster|saveconfig "
      "cluster|set-config-epoch cluster|syncslots module|load module|loadex "
      "module|unload trimslots vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember "
      "vrange vrem vsetattr vsim";
  return std::ranges::count(base::split(kAbsentNames, " "), name) != 0 ||
         find_absent_feature(name) != nullptr ||
         name.starts_with("ft.");  // search is built in part
}

// The error, if the name of a rule with + or - stands for nothing.
std::string_view check_rule_name(std::string_view name, bool allows, CommandLookup::Find find) {
  if (is_name_of_other_servers(name)) return {};
  if (name.starts_with('@')) {
    return std::ranges::count(all_categories(), name.substr(1)) == 0 ? kUnknownInRule : "";
  }
  const size_t bar = name.find('|');
  const Command* command = find(name.substr(0, bar));
  if (command == nullptr) return kUnknownInRule;
  if (bar == std::string_view::npos) return {};
  const std::string_view rest = name.substr(bar + 1);
  const size_t second_bar = rest.find('|');
  const bool is_subcommand = find_subcommand(*command, rest.substr(0, second_bar)) != nullptr;
  if (second_bar != std::string_view::npos) {
    return allows && is_subcommand ? "Allowing first-arg of a subcommand is not supported"
                                   : kUnknownInRule;
  }
  if (is_subcommand) return {};
  if (allows && rest.empty()) return kRuleSyntaxError;
  return allows && command->subcommands.empty() ? "" : kUnknownInRule;  // a first argument
}

void add_word(std::string& text, std::string_view word) {
  if (!text.empty() && !word.empty()) text += ' ';
  text += word;
}

}  // namespace

bool has_blank_or_zero(std::string_view text) {
  using namespace std::string_view_literals;
  return text.find_first_of(" \t\n\v\f\r\0"sv) != std::string_view::npos;
}

// --- Rules.

std::string_view Selector::apply(std::string_view rule, const RuleContext& context) {
  const auto is = [rule](std::string_view word) { return base::equal_ignoring_case(rule, word); };
  if (has_blank_or_zero(rule)) return kRuleSyntaxError;
  if (is("allkeys") || is("~*") || is("resetkeys")) {
    all_keys_ = !is("resetkeys");
    keys_.clear();
  } else if (is("allchannels") || is("&*") || is("resetchannels")) {
    all_channels_ = !is("resetchannels");
    channels_.clear();
  } else if (is("allcommands") || is("+@all") || is("nocommands") || is("-@all")) {
    all_commands_ = is("allcommands") || is("+@all");
    commands_.clear();
  } else if (rule.starts_with('~') || rule.starts_with('%')) {
    return add_key_pattern(rule, context);
  } else if (rule.starts_with('&')) {
    return add_channel_pattern(rule.substr(1), context);
  } else if (rule.starts_with('+') || rule.starts_with('-')) {
    return add_command_rule(rule, context);
  } else if (!is("alldbs")) {  // Valkey 9 writes it into every user's line
    return kRuleSyntaxError;
  }
  return {};
}

std::string_view Selector::add_command_rule(std::string_view rule, const RuleContext& context) {
  CommandRule added{rule[0] == '+', base::lower(rule.substr(1))};
  if (!context.stored) {
    const std::string_view error = check_rule_name(added.name, added.allows, context.find_command);
    if (!error.empty()) return error;
    std::erase_if(commands_, [&](const CommandRule& each) {
      return each.name == added.name || is_below(each.name, added.name);
    });
  }
  commands_.push_back(std::move(added));
  return {};
}

std::string_view Selector::add_key_pattern(std::string_view rule, const RuleContext& context) {
  if (all_keys_ && keys_.empty()) return kKeyAfterAll;
  const size_t tilde = rule.find('~');
  if (tilde == std::string_view::npos) return kRuleSyntaxError;
  uint8_t uses = tilde == 0 ? kReadsAndWritesKey : kUsesKey;
  for (size_t i = 1; i < tilde; ++i) {
    const char letter = base::upper(rule[i]);
    if (letter != 'R' && letter != 'W') return kRuleSyntaxError;
    uses |= letter == 'R' ? kReadsKey : kWritesKey;
  }
  if (uses == kUsesKey) return kRuleSyntaxError;
  const std::string_view pattern = rule.substr(tilde + 1);
  auto known =
      context.stored ? keys_.end() : std::ranges::find(keys_, pattern, &KeyPattern::pattern);
  if (known == keys_.end()) known = keys_.insert(known, {std::string(pattern), kUsesKey});
  known->uses |= uses;
  // Redis takes more patterns after `%RW~*`. It is written as `~*`, after which none can be read,
  // so keys_text() leaves the others out.
  all_keys_ |= pattern == "*" && known->uses == kReadsAndWritesKey;
  return {};
}

std::string_view Selector::add_channel_pattern(std::string_view pattern,
                                               const RuleContext& context) {
  if (all_channels_) return kChannelAfterAll;
  if (context.stored || std::ranges::count(channels_, pattern) == 0)
    channels_.emplace_back(pattern);
  return {};
}

// --- Rights.

Selector::Verdict Selector::verdict_on(const Command& command) const {
  Verdict verdict{.allowed = all_commands_, .first_arguments = {}};
  for (const CommandRule& rule : commands_) {
    const std::string_view name = rule.name;
    const bool fits = name.starts_with('@') ? has_category(command, name.substr(1))
                                            : name == command.name || is_below(command.name, name);
    if (fits) {
      verdict = {.allowed = rule.allows, .first_arguments = {}};
    } else if (rule.allows && command.subcommands.empty() && is_below(name, command.name)) {
      verdict.first_arguments.push_back(name.substr(command.name.size() + 1));
    }
  }
  return verdict;
}

bool Selector::allows_key(std::string_view key, uint8_t uses) const {
  return all_keys_ || std::ranges::any_of(keys_, [&](const KeyPattern& each) {
           return (each.uses & uses) == uses &&
                  (each.pattern == "*" || glob_matches(each.pattern, key, false));
         });
}

bool Selector::allows_all_keys(uint8_t uses) const {
  return all_keys_ || std::ranges::any_of(keys_, [&](const KeyPattern& each) {
           return (each.uses & uses) == uses && each.pattern == "*";
         });
}

bool Selector::allows_prefix(std::string_view prefix, uint8_t uses) const {
  // A last star that matches the end of the prefix also matches what follows.
  return all_keys_ || std::ranges::any_of(keys_, [&](const KeyPattern& each) {
           return (each.uses & uses) == uses && each.pattern.ends_with('*') &&
                  each.pattern.find_first_of("[\\") == std::string::npos &&
                  (each.pattern == "*" || glob_matches(each.pattern, prefix, false));
         });
}

bool Selector::allows_channel(std::string_view channel, bool is_pattern) const {
  return all_channels_ || std::ranges::any_of(channels_, [&](const std::string& each) {
           return is_pattern ? each == channel : glob_matches(each, channel, false);
         });
}

bool Selector::allows_everything() const {
  return all_keys_ && all_channels_ && all_commands_ &&
         std::ranges::all_of(commands_, &CommandRule::allows);
}

bool Selector::covers_patterns_of(const Selector& other) const {
  const auto includes = [](std::string_view wide, std::string_view narrow) {
    const std::string_view prefix = wide.substr(0, wide.find_first_of("*?[\\"));
    return wide == narrow || (wide.substr(prefix.size()) == "*" && narrow.starts_with(prefix));
  };
  const auto covers_key = [&](const KeyPattern& wanted) {
    return std::ranges::any_of(keys_, [&](const KeyPattern& each) {
      return (each.uses & wanted.uses) == wanted.uses && includes(each.pattern, wanted.pattern);
    });
  };
  const auto covers_channel = [&](const std::string& wanted) {
    return std::ranges::any_of(channels_,
                               [&](const std::string& each) { return includes(each, wanted); });
  };
  return (all_keys_ || (!other.all_keys_ && std::ranges::all_of(other.keys_, covers_key))) &&
         (all_channels_ ||
          (!other.all_channels_ && std::ranges::all_of(other.channels_, covers_channel)));
}

// --- As text.

std::string Selector::commands_text() const {
  std::string text = all_commands_ ? "+@all" : "-@all";
  for (const CommandRule& rule : commands_)
    text += base::concat(rule.allows ? " +" : " -", rule.name);
  return text;
}

std::string Selector::keys_text() const {
  if (all_keys_) return "~*";
  std::string text;
  for (const KeyPattern& each : keys_) {
    const std::string_view prefix = each.uses == kReadsKey    ? "%R~"
                                    : each.uses == kWritesKey ? "%W~"
                                                              : "~";
    add_word(text, base::concat(prefix, each.pattern));
  }
  return text;
}

std::string Selector::channels_text() const {
  std::string text = all_channels_ ? "&*" : "";
  for (const std::string& each : channels_) add_word(text, base::concat("&", each));
  return text;
}

std::string Selector::text() const {
  std::string text = keys_text();
  if (!all_channels_) add_word(text, "resetchannels");
  add_word(text, channels_text());
  add_word(text, commands_text());
  return text;
}

}  // namespace kvorum::server
