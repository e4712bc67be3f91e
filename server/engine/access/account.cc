#include "server/engine/access/account.h"

#include <algorithm>
#include <utility>

#include "base/long_work.h"
#include "base/text.h"

namespace kvorum::server {

namespace {

// What one selector has against a command, and at which argument.
struct Objection {
  Denial::Reason reason = Denial::Reason::kNone;
  size_t index = 0;

  auto operator<=>(const Objection&) const = default;
};

Objection objection_of(const Selector& selector, const CommandReach& reach,
                       resp::Arguments arguments) {
  using Reason = Denial::Reason;
  Objection objection;
  if (!selector.allows_all_keys(kReadsAndWritesKey)) {
    reach.for_each_key(arguments, [&](size_t index, uint8_t uses) {
      if (!selector.allows_key(arguments[index], uses)) objection = {Reason::kKey, index};
      return objection.reason == Reason::kNone;
    });
  }
  if (objection.reason != Reason::kNone) return objection;
  base::LongLoop loop;
  for (size_t i = 1; i < reach.channels_end(arguments); ++i, loop.step()) {
    if (!selector.allows_channel(arguments[i], reach.channels_are_patterns())) {
      return {Reason::kChannel, i};
    }
  }
  const bool reads_any_key = !reach.option_with_pattern(arguments).empty();
  return {reads_any_key && !selector.allows_all_keys(kReadsKey) ? Reason::kSortPattern
                                                                : Reason::kNone};
}

bool allows_first_argument(const Selector::Verdict& verdict, resp::Arguments arguments) {
  return arguments.size() >= 2 &&
         std::ranges::any_of(verdict.first_arguments, [&](std::string_view each) {
           return base::equal_ignoring_case(each, arguments[1]);
         });
}

}  // namespace

Account::Account(std::string name, uint64_t id, std::string stored_rules)
    : name_(std::move(name)),
      id_(id),
      stored_rules_(std::move(stored_rules)),
      user_(User::from_stored(stored_rules_)) {}

bool Account::restricted() const { return !user_.selectors().front().allows_everything(); }

Account::Plan Account::make_plan(const Command& command) const {
  constexpr size_t kMaxPrefixes = 8;
  Plan plan{.reach = CommandReach(command)};
  for (const Selector& selector : user_.selectors()) {
    Selector::Verdict verdict = selector.verdict_on(command);
    const bool allowed = verdict.allowed;
    if (allowed || !verdict.first_arguments.empty()) {
      plan.choices.push_back({&selector, std::move(verdict)});
    }
    if (!allowed) continue;
    plan.always |= plan.reach.names_nothing();
    if (!plan.reach.names_only_first_key()) continue;
    const uint8_t uses = plan.reach.most_uses();
    plan.always |= selector.allows_all_keys(uses);
    for (const Selector::KeyPattern& each : selector.key_patterns()) {
      const std::string_view pattern = each.pattern;
      const bool is_prefix = pattern.size() > 1 && pattern.ends_with('*') &&
                             pattern.find_first_of("*?[\\") == pattern.size() - 1;
      if (is_prefix && (each.uses & uses) == uses && plan.prefixes.size() < kMaxPrefixes) {
        plan.prefixes.push_back(pattern.substr(0, pattern.size() - 1));
      }
    }
  }
  return plan;
}

Denial Account::check(const Command& command, resp::Arguments arguments) {
  using Reason = Denial::Reason;
  auto row = plans_.find(&command);
  if (row == plans_.end()) row = plans_.emplace(&command, make_plan(command)).first;
  const Plan& plan = row->second;
  last_command_ = &command;
  last_plan_ = &plan;
  if (plainly_allows(command, arguments)) return {};
  Objection nearest{Reason::kCommand};
  for (const Choice& choice : plan.choices) {
    if (!choice.verdict.allowed && !allows_first_argument(choice.verdict, arguments)) continue;
    const Objection objection = objection_of(*choice.selector, plan.reach, arguments);
    if (objection.reason == Reason::kNone) return {};
    nearest = std::max(nearest, objection);
  }
  if (nearest.reason == Reason::kCommand) return {nearest.reason, command.name};
  if (nearest.reason != Reason::kSortPattern) return {nearest.reason, arguments[nearest.index]};
  return {nearest.reason, plan.reach.option_with_pattern(arguments)};
}

}  // namespace kvorum::server
