#include "server/engine/access/user.h"

#include <algorithm>
#include <tuple>

#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/access/password.h"

namespace kvorum::server {

namespace {

// In the log, in place of the default user's passwords.
constexpr std::string_view kRequirepassRule = "requirepass";

bool is_password_rule(std::string_view rule) {
  return (!rule.empty() && std::string_view("><#!").find(rule[0]) != std::string_view::npos) ||
         base::equal_ignoring_case(rule, "nopass") || base::equal_ignoring_case(rule, "resetpass");
}

RuleError user_too_large() {
  return {RuleError::Kind::kTooLarge, {}, "a user has at most 10000 rules, of 1 MiB together"};
}

}  // namespace

std::string_view check_user_name(std::string_view name) {
  constexpr size_t kMaxNameBytes = 1024;
  if (name.size() > kMaxNameBytes) return "Usernames have at most 1024 bytes";
  if (name.empty()) return "Usernames can't be empty";
  return has_blank_or_zero(name) ? "Usernames can't contain spaces or null characters" : "";
}

User User::unchanged_default() {
  return from_stored(base::concat("on\n", kRequirepassRule, "\n~* &* +@all"));
}

// --- Rules.

std::optional<RuleError> User::apply(std::span<const std::string_view> words,
                                     const RuleContext& context, const Requirepass& requirepass) {
  size_t bytes = 0;
  for (const std::string_view word : words) bytes += word.size() + 1;
  if (words.size() > 2 * kMaxRules || bytes > kMaxBytes) return user_too_large();
  for (size_t i = 0; i < words.size(); ++i) {
    std::string rule(words[i]);
    const size_t first = i;
    while (rule.starts_with('(') && !rule.ends_with(')')) {
      if (++i == words.size()) {
        return RuleError{RuleError::Kind::kOpenSelector, std::string(words[first]),
                         "Unmatched parenthesis in selector definition"};
      }
      rule += base::concat(" ", words[i]);
    }
    if (follows_requirepass_ && is_password_rule(rule)) *this = with_own_password(requirepass);
    const std::string_view error = apply_rule(rule, context);
    if (!error.empty()) return RuleError{RuleError::Kind::kBadRule, std::move(rule), error};
    if (i % 64 == 63) base::keep_alive();  // each rule is compared with those before it
  }
  if (rule_count() > kMaxRules || stored_text().size() > kMaxBytes) return user_too_large();
  return std::nullopt;
}

std::string_view User::apply_rule(std::string_view rule, const RuleContext& context) {
  const auto is = [rule](std::string_view word) { return base::equal_ignoring_case(rule, word); };
  if (is("on") || is("off")) {
    enabled_ = is("on");
  } else if (is("sanitize-payload") || is("skip-sanitize-payload")) {
    skips_sanitizing_ = is("skip-sanitize-payload");
  } else if (is("reset")) {
    *this = User(context);
  } else if (is("clearselectors")) {
    selectors_.erase(selectors_.begin() + 1, selectors_.end());
  } else if (context.stored && rule == kRequirepassRule) {
    follows_requirepass_ = true;
  } else if (is_password_rule(rule)) {
    return apply_password_rule(rule);
  } else if (rule.starts_with('(') && rule.ends_with(')')) {
    return add_selector(rule.substr(1, rule.size() - 2), context);
  } else if (!rule.empty()) {
    return selectors_.front().apply(rule, context);
  }
  return {};
}

std::string_view User::apply_password_rule(std::string_view rule) {
  const char sign = rule[0];
  const bool adds = sign == '>' || sign == '#';
  if (!adds && sign != '<' && sign != '!') {
    no_password_ = base::equal_ignoring_case(rule, "nopass");
    passwords_.clear();
    return {};
  }
  const std::optional<PasswordHash> hash =
      sign == '>' || sign == '<' ? hash_password(rule.substr(1)) : password_of_hex(rule.substr(1));
  if (!hash.has_value()) {
    return "The password hash must be exactly 64 characters and contain only lowercase hexadecimal "
           "characters";
  }
  if (!adds) {
    return std::erase(passwords_, *hash) != 0
               ? ""
               : "The password you are trying to remove from the user does not exist";
  }
  if (std::ranges::count(passwords_, *hash) == 0) passwords_.push_back(*hash);
  no_password_ = false;
  return {};
}

std::string_view User::add_selector(std::string_view rules, const RuleContext& context) {
  Selector selector(context.all_channels);
  for (const std::string_view rule : base::split(rules, " ")) {
    if (selector.rule_count() > kMaxRules) return user_too_large().reason;
    const std::string_view error = selector.apply(rule, context);
    if (!error.empty()) return error;
    if (selector.rule_count() % 64 == 63) base::keep_alive();
  }
  selectors_.push_back(std::move(selector));
  return {};
}

size_t User::rule_count() const {
  size_t count = passwords_.size() + selectors_.size() - 1;
  for (const Selector& selector : selectors_) count += selector.rule_count();
  return count;
}

// --- Passwords.

void User::follow_if_same(const Requirepass& requirepass) {
  const bool same = requirepass ? passwords_ == std::vector{*requirepass} : no_password_;
  if (same) follow_requirepass();
}

void User::follow_requirepass() {
  follows_requirepass_ = true;
  no_password_ = skips_sanitizing_ = false;
  passwords_.clear();
}

User User::with_own_password(const Requirepass& requirepass) const {
  User user = *this;
  if (!follows_requirepass_) return user;
  user.follows_requirepass_ = false;
  user.no_password_ = !requirepass.has_value();
  if (requirepass.has_value()) user.passwords_ = {*requirepass};
  return user;
}

bool User::needs_password(const Requirepass& requirepass) const {
  return follows_requirepass_ ? requirepass.has_value() : !no_password_;
}

bool User::accepts(const Credential& credential, const Requirepass& requirepass) const {
  bool right =
      follows_requirepass_ && requirepass && same_password(credential.password, *requirepass);
  for (const PasswordHash& each : passwords_) right |= same_password(credential.password, each);
  return enabled_ &&
         (!needs_password(requirepass) || credential.evidence == Evidence::kCertificate ||
          (credential.evidence == Evidence::kPassword && right));
}

// --- As text.

std::vector<std::string_view> User::flags() const {
  std::vector<std::string_view> flags = {enabled_ ? "on" : "off"};
  if (no_password_) flags.emplace_back("nopass");
  flags.emplace_back(skips_sanitizing_ ? "skip-sanitize-payload" : "sanitize-payload");
  return flags;
}

std::string User::join_rules(char separator) const {
  std::string text;
  const auto add = [&](std::string_view rule) {
    if (!text.empty()) text += separator;
    text += rule;
  };
  for (const std::string_view flag : flags()) add(flag);
  if (follows_requirepass_) add(kRequirepassRule);
  for (const PasswordHash& each : passwords_) add(base::concat("#", hex_of_password(each)));
  add(selectors_.front().text());
  for (const Selector& each : std::span(selectors_).subspan(1))
    add(base::concat("(", each.text(), ")"));
  return text;
}

User User::from_stored(std::string_view text) {
  const RuleContext context{.stored = true};
  User user(context);
  for (const std::string_view line : base::split(text, "\n")) {
    const std::vector<std::string_view> rules =
        line.starts_with('(') ? std::vector{line} : base::split(line, " ");
    for (const std::string_view rule : rules) {
      if (!user.apply_rule(rule, context).empty()) return User(context);
    }
  }
  return user;
}

}  // namespace kvorum::server
