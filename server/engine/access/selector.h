// One set of rights: which commands may be run, on which keys and channels. A user has one or more,
// and a command has to pass one of them as a whole. docs/operate/users.md has the rules. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/command/command.h"
#include "server/engine/command/command_lookup.h"

namespace kvorum::server {

// How a command uses a key, or which uses a pattern allows. For a command that neither reads nor
// writes the value, such as EXISTS, any matching pattern is enough.
enum KeyUse : uint8_t { kUsesKey = 0, kReadsKey = 1, kWritesKey = 2, kReadsAndWritesKey = 3 };

// Settings for parsing rules.
struct RuleContext {
  CommandLookup::Find find_command = nullptr;
  bool all_channels = false;  // what a new selector starts with: the option acl-pubsub-default
  // The rules come from the log. They have no repeats, and may name the commands of a later build.
  bool stored = false;
};

inline constexpr std::string_view kRuleSyntaxError = "Syntax error";
inline constexpr std::string_view kUnknownInRule = "Unknown command or category name in ACL";
// True if `text` has whitespace or a NUL byte. Names and patterns must have neither.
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
    std::vector<std::string_view> first_arguments;  // if !allowed: exceptions, as in +select|0
  };

  // Starts with no rights, except to all channels if `all_channels` is set.
  explicit Selector(bool all_channels) : all_channels_(all_channels) {}

  // Returns the error, or an empty text.
  [[nodiscard]] std::string_view apply(std::string_view rule, const RuleContext& context);

  // The views are valid until the selector changes.
  [[nodiscard]] Verdict verdict_on(const Command& command) const;
  [[nodiscard]] bool allows_key(std::string_view key, uint8_t uses) const;
  [[nodiscard]] bool allows_all_keys(uint8_t uses) const;
  // True if it surely allows all keys that begin so.
  [[nodiscard]] bool allows_prefix(std::string_view prefix, uint8_t uses) const;
  // `is_pattern`: `channel` is a PSUBSCRIBE pattern, and must equal an allowed pattern exactly.
  [[nodiscard]] bool allows_channel(std::string_view channel, bool is_pattern) const;
  [[nodiscard]] bool allows_everything() const;
  // True if it surely allows all keys and channels that `other` does.
  [[nodiscard]] bool covers_patterns_of(const Selector& other) const;
  [[nodiscard]] const std::vector<KeyPattern>& key_patterns() const { return keys_; }

  // The rules as ACL GETUSER shows them.
  [[nodiscard]] std::string commands_text() const;
  [[nodiscard]] std::string keys_text() const;
  [[nodiscard]] std::string channels_text() const;
  // The rules that recreate this selector, separated by spaces.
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
  std::vector<CommandRule> commands_;  // override all_commands_; the last match decides
  std::vector<KeyPattern> keys_;
  std::vector<std::string> channels_;
};

}  // namespace kvorum::server
