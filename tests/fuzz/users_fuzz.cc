// A file of users is read, or refused with its name. What the log stores of a user, and what
// ACL LIST shows, give the same rights when they are read back.
//
// Input: the file. After a zero byte, lines with commands that each user is asked about.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/access/account.h"
#include "server/engine/access/user_files.h"

namespace kvorum::server {
namespace {

// The row that the words name, if they fit its arity.
const Command* row_of_fuzzed_call(const std::vector<std::string_view>& words) {
  const Command* row = words.empty() ? nullptr : find_command(words[0]);
  if (row != nullptr && !row->subcommands.empty() && words.size() > 1) {
    row = find_subcommand(*row, words[1]);
  }
  const auto count = static_cast<int>(words.size());
  return row != nullptr && (row->arity < 0 ? count >= -row->arity : count == row->arity) ? row
                                                                                         : nullptr;
}

// Account's answer, without its shortcuts and from rules that were never stored.
bool selector_allows_call(const Selector& selector, const Command& row, resp::Arguments words) {
  const Selector::Verdict verdict = selector.verdict_on(row);
  bool allowed = verdict.allowed;
  for (const std::string_view first : verdict.first_arguments) {
    allowed |= words.size() > 1 && base::equal_ignoring_case(first, words[1]);
  }
  const CommandReach reach(row);
  reach.for_each_key(words, [&](size_t index, uint8_t uses) {
    CHECK(index < words.size());
    return allowed &= selector.allows_key(words[index], uses);
  });
  for (size_t i = 1; i < reach.channels_end(words); ++i) {
    allowed &= selector.allows_channel(words[i], reach.channels_are_patterns());
  }
  return allowed &&
         (reach.option_with_pattern(words).empty() || selector.allows_all_keys(kReadsKey));
}

void check_fuzzed_rules(resp::Arguments rules, std::string_view calls, const RuleContext& context) {
  User user(context);
  if (user.apply(rules, context, {}).has_value()) return;
  Account account("u", 1, user.stored_text());
  CHECK(account.user().stored_text() == user.stored_text()) << user.stored_text();

  const std::string text = user.text();
  // A rule that ends with ")" ends its selector there, as in Redis. ACL SAVE refuses such a user.
  const auto ends_early = [](const Selector& each) {
    return each.text().find(") ") != std::string::npos;
  };
  if (std::none_of(user.selectors().begin() + 1, user.selectors().end(), ends_early)) {
    User again(context);
    CHECK(!again.apply(base::split(text, " "), context, {}).has_value()) << text;
    CHECK(again.stored_text() == user.stored_text()) << text;
  }

  for (const std::string_view line : base::split(calls, "\n")) {
    const std::vector<std::string_view> words = base::split(line, " ");
    const Command* row = row_of_fuzzed_call(words);
    if (row == nullptr) continue;
    const bool allowed = std::ranges::any_of(user.selectors(), [&](const Selector& each) {
      return selector_allows_call(each, *row, words);
    });
    CHECK(allowed || !account.plainly_allows(*row, words)) << text << "\n" << line;
    CHECK(allowed == !account.check(*row, words)) << text << "\n" << line;
  }
}

void check_user_file(std::string_view text, std::string_view calls) {
  Options options;
  options.aclfile = "users.acl";
  for (const bool all_channels : {false, true}) {
    const RuleContext context{find_command, all_channels};
    const absl::StatusOr<UserFile> users = parse_user_file(text, options, context);
    if (users.ok()) {
      CHECK(unpack_users(pack_users(users->rules)) == users->rules);
      for (const auto& [name, rules] : users->rules)
        CHECK(User::from_stored(rules).stored_text() == rules);
    } else {
      CHECK(base::view(users.status().message()).starts_with("users.acl:")) << users.status();
    }
    for (const std::string_view line : base::split(text, "\n")) {
      const std::vector<std::string_view> words = base::split(line, " \t\r");
      if (words.size() > 2) check_fuzzed_rules(resp::Arguments(words).subspan(2), calls, context);
    }
  }
  // As if they came from a damaged log or another node.
  std::ignore = User::from_stored(text).stored_text();
  if (const auto users = unpack_users(text)) CHECK(users->contains(kDefaultUser));
}

}  // namespace
}  // namespace kvorum::server

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls it by this name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const size_t end = std::min(input.find('\0'), size);
  kvorum::server::check_user_file(input.substr(0, end), input.substr(std::min(end + 1, size)));
  return 0;
}
