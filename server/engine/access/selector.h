// One set of rights: which commands may be run, on which keys and channels. A user has one or more,
// and a command has to pass one of them as a whole. docs/operate/users.md has the rules. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/session/command.h"
#include "server/engine/session/command_lookup.h"

namespace kvorum::server {

// What a command does with a key, or a pattern allows. A command that does neither, such as EXISTS,
// needs any pattern that matches.
enum KeyUse : uint8_t { kUsesKey = 0, kReadsKey = 1, kWritesKey = 2, kReadsAndWritesKey = 3 };

// How rules are read.
struct RuleContext {
  CommandLookup::Find find_command = nullptr;
  bool all_channels = false;  // what a new selector starts with: the option acl-pubsub-default
  // The rules come from the log. They have no repeats, and may name the commands of a later build.
  bool stored = false;
};

inline constexpr std::string_view kRuleSyntaxError = "Syntax error";
inline constexpr std::string_view kUnknownInRule = "Unknown command or category name in ACL";
// Rules are separated by these, so no name or pattern has one.
[[nodiscard]] bool has_blank_or_zero(std::string_view text);

class Selector {
 public:
  struct KeyPattern {
    std::string pattern;
    uint8_t uses = kUsesKey;
  };
  // Whether a command may be run.
  struct Verdict {
    bool allowed = false;
    std::vector<std::string_view> first_arguments;  // if not allowed: it is with one of these
  };

  // Without any right but, perhaps, that to all channels.
  explicit Selector(bool all_channels) : all_channels_(all_channels) {}

  // Returns the error, or an empty text.
  [[nodiscard]] std::string_view apply(std::string_view rule, const RuleContext& context);

  // The views are valid until the selector changes.
  [[nodiscard]] Verdict verdict_on(const Command& command) const;
  [[nodiscard]] bool allows_key(std::string_view key, uint8_t uses) const;
  [[nodiscard]] bool allows_all_keys(uint8_t uses) const;
  // `is_pattern`: of PSUBSCRIBE. It has to be one of the selector's, letter for letter.
  [[nodiscard]] bool allows_channel(std::string_view channel, bool is_pattern) const;
  [[nodiscard]] bool allows_everything() const;
  [[nodiscard]] const std::vector<KeyPattern>& key_patterns() const { return keys_; }

  // As ACL GETUSER shows them.
  [[nodiscard]] std::string commands_text() const;
  [[nodiscard]] std::string keys_text() const;
  [[nodiscard]] std::string channels_text() const;
  // Rules that make this selector of a new one, separated by blanks.
  [[nodiscard]] std::string text() const;
  [[nodiscard]] size_t rule_count() const {
    return commands_.size() + keys_.size() + channels_.size();
  }

 private:
  struct CommandRule {
    bool allows = false;
    std::string name;  // in lower case: "get", "config|get", "select|0", "@read"
  };

  std::string_view add_command_rule(std::string_view rule, const RuleContext& context);
  std::string_view add_key_pattern(std::string_view rule, const RuleContext& context);
  std::string_view add_channel_pattern(std::string_view pattern, const RuleContext& context);

  bool all_commands_ = false;
  bool all_keys_ = false;
  bool all_channels_;
  std::vector<CommandRule> commands_;  // after all_commands_; the last that fits decides
  std::vector<KeyPattern> keys_;
  std::vector<std::string> channels_;
};

}  // namespace kvorum::server
