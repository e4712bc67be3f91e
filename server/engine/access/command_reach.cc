#include "server/engine/access/command_reach.h"

#include <algorithm>

#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/access/selector.h"
#include "server/engine/session/command_traits.h"

namespace kvorum::server {

namespace {

bool has_option(resp::Arguments options, std::string_view word) {
  return std::ranges::any_of(
      options, [word](std::string_view each) { return base::equal_ignoring_case(each, word); });
}

// Calls `visit` with each option of SORT that has one value, and the index of that value.
template <class Visit>
void for_each_sort_option(resp::Arguments arguments, const Visit& visit) {
  for (size_t i = 2; i + 1 < arguments.size(); ++i) {
    if (base::equal_ignoring_case(arguments[i], "LIMIT")) {
      i += 2;
      continue;
    }
    for (const std::string_view option : {"BY", "GET", "STORE"}) {
      if (!base::equal_ignoring_case(arguments[i], option)) continue;
      visit(option, ++i);
      break;
    }
  }
}

// MIGRATE host port key|"" database timeout [options] [KEYS key [key ...]]
std::pair<size_t, size_t> keys_of_migrate(resp::Arguments arguments) {
  for (size_t i = 6; i < arguments.size() && arguments[3].empty(); ++i) {
    if (base::equal_ignoring_case(arguments[i], "KEYS")) return {i + 1, arguments.size()};
    if (base::equal_ignoring_case(arguments[i], "AUTH")) {
      i += 1;
    } else if (base::equal_ignoring_case(arguments[i], "AUTH2")) {
      i += 2;
    }
  }
  return {3, 4};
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
    if (!visit_keys(keys, arguments, visit)) return;
  }
}

bool CommandReach::visit_keys(const Keys& keys, resp::Arguments arguments, KeyVisitor visit) const {
  const KeySpec& spec = keys.spec;
  const uint8_t uses = uses_of(keys, arguments);
  if (spec.first == 0) {
    size_t destination = 0;
    for_each_sort_option(arguments, [&](std::string_view option, size_t at) {
      if (option == "STORE") destination = at;
    });
    return destination == 0 || visit(destination, uses);
  }
  const auto count = static_cast<ptrdiff_t>(arguments.size());
  auto first = static_cast<size_t>(spec.first);
  auto end = static_cast<size_t>((spec.last < 0 ? count + spec.last : spec.first + spec.last) + 1);
  const auto step = static_cast<size_t>(std::max(spec.step, 1));
  const bool follows_keyword = !spec.keyword.empty() && range_.streams_from == 0;
  if (range_.streams_from != 0) {
    const StreamArguments streams = find_stream_arguments(arguments);
    first = streams.first_key;
    end = first + streams.keys;
  } else if (follows_keyword) {  // the handler takes the last one, so all are looked at
    ++first;
    end = arguments.size();
  } else if (spec.counted) {
    ++first;
    end = first + static_cast<size_t>(count_keys(range_, arguments)) * step;
  } else if (name_ == "migrate") {
    std::tie(first, end) = keys_of_migrate(arguments);
  }
  base::LongLoop loop;
  for (size_t i = first; i < std::min(end, arguments.size()); i += step) {
    loop.step_over(arguments[i].size());
    if (follows_keyword && !base::equal_ignoring_case(arguments[i - 1], spec.keyword)) continue;
    if (!visit(i, uses)) return false;
  }
  return true;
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
