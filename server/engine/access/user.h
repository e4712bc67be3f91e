// A user without its name: whether it may log in, with which passwords, and its rights. Reads and
// writes Redis's rules (docs/operate/users.md). Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/access/selector.h"
#include "server/engine/session/login.h"

namespace kvorum::server {

inline constexpr std::string_view kDefaultUser = "default";

// The error if no user can have this name; empty otherwise.
[[nodiscard]] std::string_view check_user_name(std::string_view name);

struct RuleError {
  enum class Kind : uint8_t { kBadRule, kOpenSelector, kTooLarge };

  Kind kind = Kind::kBadRule;
  std::string rule;  // it may be a password
  std::string_view reason;
};

class User {
 public:
  // Patterns, command rules, passwords and selectors together.
  static constexpr size_t kMaxRules = 10'000;
  static constexpr size_t kMaxBytes = 1 << 20;

  // A new user: off, without a password or a right.
  explicit User(const RuleContext& context) : selectors_{Selector(context.all_channels)} {}
  // The default user where nobody has changed it: it may do everything, and has the password of the
  // option requirepass.
  [[nodiscard]] static User unchanged_default();

  // A selector may be one word, or several from "(" to ")". After an error the user is half
  // changed. REQUIRES: `requirepass` is the option's value.
  [[nodiscard]] std::optional<RuleError> apply(std::span<const std::string_view> words,
                                               const RuleContext& context,
                                               std::string_view requirepass);

  // Its password is that of each node's option requirepass, until a rule says otherwise.
  [[nodiscard]] bool follows_requirepass() const { return follows_requirepass_; }
  // It does from now on, if that changes nothing at this node.
  void follow_if_same(std::string_view requirepass);
  // A copy that has this password as its own, if it follows the option.
  [[nodiscard]] User with_own_password(std::string_view requirepass) const;

  [[nodiscard]] bool enabled() const { return enabled_; }
  [[nodiscard]] bool needs_password(std::string_view requirepass) const;
  [[nodiscard]] bool accepts(const Credential& credential, std::string_view requirepass) const;
  // The first is that of the rules outside of parentheses.
  [[nodiscard]] const std::vector<Selector>& selectors() const { return selectors_; }
  [[nodiscard]] const std::vector<PasswordHash>& passwords() const { return passwords_; }
  [[nodiscard]] std::vector<std::string_view> flags() const;

  // Its rules as ACL LIST shows them. REQUIRES: !follows_requirepass().
  [[nodiscard]] std::string text() const { return join_rules(' '); }
  // For the log, where selectors must be read back whatever their patterns are.
  [[nodiscard]] std::string stored_text() const { return join_rules('\n'); }
  // What cannot be read gives a user who is off and has no right.
  [[nodiscard]] static User from_stored(std::string_view text);

 private:
  std::string_view apply_rule(std::string_view rule, const RuleContext& context);
  std::string_view apply_password_rule(std::string_view rule);
  std::string_view add_selector(std::string_view rules, const RuleContext& context);
  [[nodiscard]] size_t rule_count() const;
  [[nodiscard]] std::string join_rules(char separator) const;

  bool enabled_ = false;
  bool no_password_ = false;
  bool follows_requirepass_ = false;
  bool skips_sanitizing_ = false;  // only shown: RESTORE checks every payload
  std::vector<PasswordHash> passwords_;
  std::vector<Selector> selectors_;
};

}  // namespace kvorum::server
