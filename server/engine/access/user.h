// A user without its name: whether it may log in, with which passwords, and its rights. Reads and
// writes Redis's rules (docs/operate/users.md). Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/access/password.h"
#include "server/engine/access/selector.h"
#include "server/engine/session/login.h"

namespace kvorum::server {

inline constexpr std::string_view kDefaultUser = "default";

// The error if no user can have this name; empty otherwise.
[[nodiscard]] std::string_view check_user_name(std::string_view name);

struct RuleError {
  enum class Kind : uint8_t { kBadRule, kOpenSelector, kTooLarge };

  Kind kind = Kind::kBadRule;
  std::string rule;  // may contain a password
  std::string_view reason;
};

class User {
 public:
  // Limits for one user: patterns, command rules, passwords and selectors together.
  static constexpr size_t kMaxRules = 10'000;
  static constexpr size_t kMaxBytes = 1 << 20;

  // A new user: off, without a password or a right.
  explicit User(const RuleContext& context) : selectors_{Selector(context.all_channels)} {}
  // The initial default user: has every right, and the password of the option requirepass.
  [[nodiscard]] static User unchanged_default();

  // Applies rules. A selector may be one word, or several from "(" to ")". An error leaves the user
  // partly changed.
  [[nodiscard]] std::optional<RuleError> apply(std::span<const std::string_view> words,
                                               const RuleContext& context,
                                               const Requirepass& requirepass);

  // True if the password is the value of requirepass. A password rule ends that.
  [[nodiscard]] bool follows_requirepass() const { return follows_requirepass_; }
  void follow_requirepass();  // in place of its passwords
  // Makes the user follow requirepass if its password already equals the option's value.
  void follow_if_same(const Requirepass& requirepass);
  // Returns a copy. If the user follows requirepass, the copy has that value as a fixed password.
  [[nodiscard]] User with_own_password(const Requirepass& requirepass) const;

  [[nodiscard]] bool enabled() const { return enabled_; }
  [[nodiscard]] bool needs_password(const Requirepass& requirepass) const;
  [[nodiscard]] bool accepts(const Credential& credential, const Requirepass& requirepass) const;
  // The first selector holds the rules outside parentheses.
  [[nodiscard]] const std::vector<Selector>& selectors() const { return selectors_; }
  void set_selectors(const std::vector<Selector>& selectors) { selectors_ = selectors; }
  [[nodiscard]] const std::vector<PasswordHash>& passwords() const { return passwords_; }
  [[nodiscard]] std::vector<std::string_view> flags() const;

  // The rules as ACL LIST shows them. REQUIRES: !follows_requirepass().
  [[nodiscard]] std::string text() const { return join_rules(' '); }
  // The rules as the log stores them: one selector per line, so that any pattern parses back.
  [[nodiscard]] std::string stored_text() const { return join_rules('\n'); }
  // Parses stored_text(). Malformed text gives a disabled user without rights.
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
