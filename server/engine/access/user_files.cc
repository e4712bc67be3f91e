#include "server/engine/access/user_files.h"

#include <algorithm>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/access/password.h"
#include "server/engine/access/user.h"
#include "server/engine/options/settings.h"

namespace kvorum::server {

namespace {

// Collects users, and what is wrong with them.
class UserLines {
 public:
  // `beside_requirepass`: the lines are in the same file as that option.
  UserLines(const Options& options, const RuleContext& context, bool beside_requirepass)
      : requirepass_(requirepass_of(options.requirepass)),
        context_(context),
        may_follow_(beside_requirepass || !requirepass_.has_value()) {}

  // `words`: the name, then rules.
  void add(std::span<const std::string_view> words, std::string_view origin) {
    const std::string_view name = words.front();
    if (const std::string_view error = check_user_name(name); !error.empty()) {
      return complain(origin, error);
    }
    if (users_.contains(name))
      return complain(origin, base::concat("Duplicate user '", name, "' found"));
    User user(context_);
    if (const std::optional<RuleError> error =
            user.apply(words.subspan(1), context_, requirepass_)) {
      return complain(origin, describe(*error, words));
    }
    std::string& written = written_[std::string(name)] = digest_of_setting(user.stored_text());
    const RuleContext other{context_.find_command, !context_.all_channels};
    User otherwise(other);
    std::ignore = otherwise.apply(words.subspan(1), other, requirepass_);
    written.insert(other.all_channels ? written.size() : 0,
                   digest_of_setting(otherwise.stored_text()));
    // Redis's CONFIG REWRITE and ACL SAVE write a line for the default user though nobody has
    // changed its password. That must not switch requirepass off.
    if (name == kDefaultUser && may_follow_) user.follow_if_same(requirepass_);
    users_.emplace(name, user.stored_text());
  }

  void complain(std::string_view origin, std::string_view error) {
    constexpr size_t kMaxErrors = 10;
    if (++error_count_ > kMaxErrors) return;
    errors_ += base::concat(errors_.empty() ? "" : " ", origin, ": ", error, ".");
  }

  absl::StatusOr<UserFile> finish() {
    if (!errors_.empty()) return absl::InvalidArgumentError(errors_);
    users_.emplace(kDefaultUser, User::unchanged_default().stored_text());
    return UserFile{std::move(users_), std::move(written_)};
  }

 private:
  // A rule that cannot be read may be a password without its `>`, so only its place is named.
  static std::string describe(const RuleError& error, std::span<const std::string_view> words) {
    if (error.kind != RuleError::Kind::kBadRule) return std::string(error.reason);
    if (error.reason == kUnknownInRule && !error.rule.starts_with('(')) {
      constexpr size_t kShownBytes = 64;
      return base::concat("Error in applying operation '", error.rule.substr(0, kShownBytes),
                          "': ", error.reason);
    }
    const auto place = std::find(words.begin() + 1, words.end(), error.rule);
    if (place == words.end()) return base::concat("in a selector: ", error.reason);
    return base::concat(
        "rule ", place - words.begin(), ": ", error.reason,
        error.reason == kRuleSyntaxError ? " (a password begins with >, and has no blank)" : "");
  }

  const Requirepass requirepass_;
  const RuleContext context_;
  const bool may_follow_;
  UserRules users_;
  SettingValues written_;
  std::string errors_;
  size_t error_count_ = 0;
};

}  // namespace

std::string digest_of_setting(std::string_view value) {
  return hex_of_password(hash_password(value));
}

absl::StatusOr<UserFile> parse_user_file(std::string_view text, const Options& options,
                                         const RuleContext& context) {
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff")) {
    return absl::InvalidArgumentError(
        base::concat(options.aclfile, ": it is saved as UTF-16; save it as UTF-8."));
  }
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  const char line_end = text.find('\n') == std::string_view::npos ? '\r' : '\n';
  UserLines lines(options, context, /*beside_requirepass=*/false);
  base::LongLoop loop;
  for (size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find(line_end));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    loop.step_over(line.size());
    const std::vector<std::string_view> words = base::split(line, " \t\r");
    if (words.empty() || words.front().starts_with('#')) continue;
    const std::string origin = base::concat(options.aclfile, ":", number);
    if (words.size() < 2 || !base::equal_ignoring_case(words.front(), "user")) {
      lines.complain(origin, "should start with user keyword followed by the username");
    } else {
      lines.add(std::span(words).subspan(1), origin);
    }
  }
  return lines.finish();
}

absl::StatusOr<UserFile> read_user_file(storage::FileSystem& files, const Options& options,
                                        const RuleContext& context) {
  const auto file = files.open(options.aclfile, storage::OpenMode::kRead);
  if (!file.ok()) return file.status();
  const absl::StatusOr<uint64_t> size = (*file)->size();
  if (!size.ok()) return size.status();
  if (*size > kMaxUserFileBytes) {
    return absl::InvalidArgumentError(
        base::concat(options.aclfile, ": it is longer than ", kMaxUserFileBytes >> 20, " MiB."));
  }
  std::string text(*size + 1, '\0');
  const absl::StatusOr<size_t> read = (*file)->read_at(0, text.data(), text.size());
  if (!read.ok()) return read.status();
  // A pipe would be empty the next time, as if all users had been removed.
  if (*size == 0 && *read != 0) {
    return absl::InvalidArgumentError(
        base::concat(options.aclfile, ": it is not a regular file, so it cannot be read again."));
  }
  text.resize(std::min<size_t>(*read, *size));
  return parse_user_file(text, options, context);
}

absl::StatusOr<UserFile> configured_users(storage::FileSystem& files, const Options& options,
                                          const RuleContext& context) {
  if (!options.aclfile.empty() && !options.user_lines.empty()) {
    return absl::InvalidArgumentError(base::concat(
        options.user_lines.front().origin, ": users are given here and by aclfile; use only one."));
  }
  if (!options.aclfile.empty()) return read_user_file(files, options, context);
  UserLines lines(options, context, /*beside_requirepass=*/true);
  for (const UserLine& line : options.user_lines) {
    const std::vector<std::string_view> words(line.words.begin(), line.words.end());
    lines.add(words, line.origin);
  }
  return lines.finish();
}

std::string pack_users(const UserRules& users) { return pack_settings(users); }

std::optional<UserRules> unpack_users(std::string_view bytes) {
  std::optional<UserRules> users = unpack_settings(bytes);
  if (!users.has_value() || !users->contains(kDefaultUser)) return std::nullopt;
  for (const auto& [name, rules] : *users) {
    if (!check_user_name(name).empty()) return std::nullopt;
  }
  return users;
}

}  // namespace kvorum::server
