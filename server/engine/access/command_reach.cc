#include "server/engine/access/command_reach.h"

#include <algorithm>

#include "base/text.h"
#include "server/engine/access/selector.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/command/key_places.h"

namespace kvorum::server {

namespace {

bool has_option(resp::Arguments options, std::string_view word) {
  return std::ranges::any_of(
      options, [word](std::string_view each) { return base::equal_ignoring_case(each, word); });
}

}  // namespace

CommandReach::CommandReach(const Command& command) : name_(command.name), range_(command.keys) {
  for (KeySpec& spec : key_specs(command.keys)) {
    const auto has = [&](std::string_view flag) {
      return std::ranges::count(spec.flags, flag) != 0;
    };
    if (has("not_key") || (spec.first == 0 && !has("OW"))) continue;  // the patterns of SORT
    const bool changes = has("insert") || has("update") || has("delete");
    const auto uses = static_cast<uint8_t>((has("access") ? kReadsKey : kUsesKey) |
                                           (changes ? kWritesKey : kUsesKey));
    const bool varies = has("variable_flags");
    keys_.push_back({std::move(spec), uses, varies});
  }
  if (publishes(command)) channels_ = Channels::kFirst;
  if (changes_subscriptions(command) && !name_.ends_with("unsubscribe")) channels_ = Channels::kAll;
}

bool CommandReach::names_only_first_key() const {
  if (keys_.size() != 1 || name_.starts_with("sort")) return false;
  const KeySpec& spec = keys_.front().spec;
  return spec.first == 1 && spec.last == 0 && !spec.counted && spec.keyword.empty();
}

uint8_t CommandReach::uses_of(const Keys& keys, resp::Arguments arguments) const {
  if (!keys.varies) return keys.uses;
  if (name_ == "set" && !has_option(arguments.subspan(3), "GET")) return kWritesKey;
  const resp::Arguments options = arguments.subspan(2);
  if (name_ == "bitfield" && !has_option(options, "SET") && !has_option(options, "INCRBY")) {
    return kReadsKey;
  }
  return keys.uses;
}

void CommandReach::for_each_key(resp::Arguments arguments, KeyVisitor visit) const {
  for (const Keys& keys : keys_) {
    const uint8_t uses = uses_of(keys, arguments);
    const auto visit_place = [&](size_t index) { return visit(index, uses); };
    if (!for_each_key_place(name_, range_, keys.spec, arguments, visit_place)) return;
  }
}

size_t CommandReach::channels_end(resp::Arguments arguments) const {
  return channels_ == Channels::kAll ? arguments.size() : channels_ == Channels::kFirst ? 2 : 1;
}

std::string_view CommandReach::option_with_pattern(resp::Arguments arguments) const {
  std::string_view found;
  if (!name_.starts_with("sort")) return found;
  for_each_sort_option(arguments, [&](std::string_view option, size_t at) {
    const bool is_pattern = arguments[at].find('*') != std::string_view::npos;
    if (found.empty() && option != "STORE" && is_pattern) found = option;
  });
  return found;
}

}  // namespace kvorum::server
