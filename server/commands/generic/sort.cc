// SORT: the elements of a list, a set or a sorted set in another order, or what other keys hold for
// them.
#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

#include "base/long_work.h"
#include "server/commands/collections.h"
#include "server/commands/generic/handlers.h"
#include "server/commands/long_reply.h"
#include "server/commands/partial_sort.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/node.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

using storage::Elements;
using storage::Entry;
using storage::ValueType;

namespace {

// Names a key, or the field of a hash, for each element: "weight_*", "user:*->name". "#" is the
// element itself. Without an asterisk it names nothing.
class ElementPattern {
 public:
  explicit ElementPattern(std::string_view text) : is_element_(text == "#") {
    const size_t asterisk = text.find('*');
    varies_ = asterisk != std::string_view::npos;
    if (!varies_) return;
    before_ = text.substr(0, asterisk);
    after_ = text.substr(asterisk + 1);
    const size_t arrow = after_.find("->");
    if (arrow == std::string_view::npos || arrow + 2 == after_.size()) return;
    field_ = after_.substr(arrow + 2);
    after_ = after_.substr(0, arrow);
  }

  [[nodiscard]] bool varies() const { return varies_; }

  // Valid until that key changes.
  [[nodiscard]] std::optional<std::string_view> look_up(CommandContext& context,
                                                        std::string_view element) const {
    if (is_element_) return element;
    if (!varies_) return std::nullopt;
    const std::string_view name = field_;
    const std::string key = base::concat(before_, element, after_);
    const bool needs_certainty =
        (context.command.flags & command_flag::kWrite) || context.node.clock_doubt().refuses_keys();
    if (needs_certainty && !context.keys.check_expiry_is_known(context.session.database, key)) {
      return std::nullopt;
    }
    const Entry* entry = context.keys.lookup_fields(key, Lookup::kRead, {&name, 1});
    if (entry == nullptr) return std::nullopt;
    if (field_.empty()) {
      return entry->type() == ValueType::kString ? std::optional(entry->string()) : std::nullopt;
    }
    if (entry->type() != ValueType::kHash) return std::nullopt;
    const auto field = elements_by_name(context, entry, ValueType::kHash).find(field_);
    return field.at_end() ? std::nullopt : std::optional(field.row().value);
  }

 private:
  const bool is_element_;
  bool varies_ = false;
  std::string_view before_, after_, field_;
};

struct SortOptions {
  bool descending = false;
  bool as_text = false;
  int64_t offset = 0;
  int64_t count = -1;
  std::optional<ElementPattern> by;
  std::vector<ElementPattern> get;
  std::optional<std::string_view> store;
};

bool read_sort_options(CommandContext& context, bool may_store, SortOptions& options) {
  const resp::Arguments arguments = context.arguments;
  for (size_t i = 2; i < arguments.size(); ++i) {
    const size_t left = arguments.size() - i - 1;
    if (is_word(arguments[i], "ASC")) {
      options.descending = false;
    } else if (is_word(arguments[i], "DESC")) {
      options.descending = true;
    } else if (is_word(arguments[i], "ALPHA")) {
      options.as_text = true;
    } else if (is_word(arguments[i], "LIMIT") && left >= 2) {
      if (!read_integer(context, arguments[i + 1], options.offset)) return false;
      if (!read_integer(context, arguments[i + 2], options.count)) return false;
      i += 2;
    } else if (may_store && is_word(arguments[i], "STORE") && left >= 1) {
      options.store = arguments[++i];
    } else if (is_word(arguments[i], "BY") && left >= 1) {
      options.by.emplace(arguments[++i]);
    } else if (is_word(arguments[i], "GET") && left >= 1) {
      options.get.emplace_back(arguments[++i]);
    } else {
      return fail_with(context, kSyntaxError);
    }
  }
  return true;
}

struct Sorted {
  std::string_view element;
  double number = 0;
  std::optional<std::string_view> text;
};

// As Redis reads it: white space may come first, and a zero byte ends the text.
bool read_weight(std::string_view text, double& number) {
  const std::string copy = base::copy_of_long(text);
  char* end = nullptr;
  errno = 0;
  number = std::strtod(copy.c_str(), &end);
  return *end == '\0' && errno != ERANGE && !std::isnan(number);
}

// False if an element has to be compared as a number and is none.
bool weigh(CommandContext& context, const SortOptions& options, std::vector<Sorted>& elements) {
  base::LongLoop loop;
  bool numbers = true;
  for (Sorted& each : elements) {
    each.text = options.by ? options.by->look_up(context, each.element) : each.element;
    loop.step_over(each.element.size() + (each.text ? each.text->size() : 0));
    if (!options.as_text && each.text) numbers &= read_weight(*each.text, each.number);
  }
  return numbers;
}

// Puts those from `begin` to `end` into order, as if all were sorted.
void sort_range(const SortOptions& options, std::vector<Sorted>& elements, size_t begin,
                size_t end) {
  base::LongLoop loop;
  const auto compare = [&](const Sorted& a, const Sorted& b) {
    loop.step_over(a.element.size() + (a.text ? a.text->size() : 0));
    const Sorted& first = options.descending ? b : a;
    const Sorted& second = options.descending ? a : b;
    if (options.as_text) {
      if (first.text != second.text) return first.text < second.text;  // none is before all
    } else if (first.number != second.number) {
      return first.number < second.number;
    }
    return first.element < second.element;
  };
  const auto at = [&elements](size_t i) { return elements.begin() + static_cast<ptrdiff_t>(i); };
  if (begin > 0) std::nth_element(at(0), at(begin), elements.end(), compare);
  if (end < elements.size()) std::nth_element(at(begin), at(end), elements.end(), compare);
  std::sort(at(begin), at(end), compare);
}

// Whether elements with equal weights give different results within the range. REQUIRES: sorted.
bool ties_show(CommandContext& context, const SortOptions& options,
               const std::vector<Sorted>& elements, size_t begin, size_t end) {
  const auto differ = [&](const Sorted& a, const Sorted& b) {
    return options.get.empty() || std::ranges::any_of(options.get, [&](const ElementPattern& get) {
             const std::string first(get.look_up(context, a.element).value_or(""));
             return first != get.look_up(context, b.element).value_or("");
           });
  };
  base::LongLoop loop;
  for (size_t i = 1, first = 0; i < elements.size() && begin < end; ++i, loop.step()) {
    if (elements[i].text != elements[first].text) {
      first = i;
    } else if (first < end && (i >= begin || elements[i].text == elements[begin].text) &&
               differ(elements[first], elements[i])) {
      return true;
    }
  }
  return false;
}

// With BY and ALPHA, Redis does not break ties by the element. Their order follows from that of a
// list, and from the memory of a set. False: the error has been answered.
bool sort_replayed(CommandContext& context, const SortOptions& options, ValueType type,
                   std::vector<Sorted>& elements, size_t begin, size_t end) {
  if (type == ValueType::kList) {
    base::LongLoop loop;
    sort_as_redis_does(elements, begin, end, [&](const Sorted& a, const Sorted& b) {
      loop.step_over(a.text ? a.text->size() : 0);
      return options.descending ? b.text <=> a.text : a.text <=> b.text;
    });
    return true;
  }
  sort_range(options, elements, 0, elements.size());
  return !replays_source(context.node) || !ties_show(context, options, elements, begin, end) ||
         fail_with(context,
                   "ERR cannot replay the source's SORT: with BY and ALPHA, the order of members "
                   "with equal weights is undefined");
}

std::vector<Sorted> load_elements(const Elements& elements, uint64_t rank, uint64_t count) {
  std::vector<Sorted> found;
  found.reserve(count);
  base::LongLoop loop;
  for (auto place = elements.at_rank(rank); found.size() < count; place.next(), loop.step()) {
    found.push_back({.element = place.row().name, .text = {}});
  }
  return found;
}

// Those that LIMIT leaves, in their order. False: it has failed or is refused.
bool select_elements(CommandContext& context, SortOptions& options, const Entry* entry,
                     std::vector<Sorted>& selected) {
  const ValueType type = entry == nullptr ? ValueType::kList : entry->type();
  const Elements elements = elements_of(context, entry, type);
  const uint64_t size = elements.size();
  const uint64_t begin =
      std::min(static_cast<uint64_t>(std::max<int64_t>(options.offset, 0)), size);
  const uint64_t count = options.count < 0
                             ? size - begin
                             : std::min(static_cast<uint64_t>(options.count), size - begin);
  // BY without an asterisk keeps the order. But a set has no defined order, so it is sorted anyway
  // if the result is stored or given to a script.
  const bool keeps_order = options.by && !options.by->varies();
  if (keeps_order && type == ValueType::kSet && (options.store || context.session.inside.script)) {
    options.as_text = true;
    options.by.reset();
  } else if (keeps_order) {
    if (!context.keys.has_room(count * sizeof(Sorted))) return false;
    const bool reversed = options.descending && type != ValueType::kSet;
    selected = load_elements(elements, reversed ? size - begin - count : begin, count);
    if (reversed) std::reverse(selected.begin(), selected.end());
    return true;
  }
  if (!context.keys.has_room(size * sizeof(Sorted))) return false;
  selected = load_elements(elements, 0, size);
  if (!weigh(context, options, selected)) {
    return fail_with(context, "ERR One or more scores can't be converted into double");
  }
  if (!options.by || !options.as_text || !context.node.clock().replays()) {
    sort_range(options, selected, begin, begin + count);
  } else if (!sort_replayed(context, options, type, selected, begin, begin + count)) {
    return false;
  }
  selected.resize(begin + count);
  selected.erase(selected.begin(), selected.begin() + static_cast<ptrdiff_t>(begin));
  return true;
}

// What is answered or stored: the elements, or what GET names for each.
template <class Visit>
void visit_results(CommandContext& context, const SortOptions& options,
                   const std::vector<Sorted>& elements, const Visit& visit) {
  base::LongLoop loop;
  for (const Sorted& each : elements) {
    loop.step();
    if (options.get.empty()) visit(std::optional(each.element));
    for (const ElementPattern& pattern : options.get) {
      if (context.keys.refused()) return;
      loop.step_over(each.element.size());
      visit(pattern.look_up(context, each.element));
    }
  }
}

void sort_elements(CommandContext& context, bool may_store) {
  SortOptions options;
  if (!read_sort_options(context, may_store, options)) return;
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kRead);
  if (entry != nullptr && (entry->type() == ValueType::kString ||
                           entry->type() == ValueType::kHash || !is_built_in(entry->type()))) {
    return context.reply.error(kWrongType);
  }
  std::vector<Sorted> selected;
  if (!select_elements(context, options, entry, selected)) return;
  if (options.store) {
    NewCollection list(context, ValueType::kList);
    visit_results(context, options, selected, [&list](std::optional<std::string_view> value) {
      list.add({.name = value.value_or("")});
    });
    list.store(*options.store, storage::CollectionEvent::kSortStore);
    return context.reply.integer(static_cast<int64_t>(list.size()));
  }
  context.reply.array(selected.size() * std::max<size_t>(options.get.size(), 1));
  LongReply reply(context);
  visit_results(context, options, selected, [&](std::optional<std::string_view> value) {
    if (!reply.make_room()) return;
    value ? context.reply.bulk(*value) : context.reply.null();
  });
}

}  // namespace

// SORT key [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC | DESC] [ALPHA]
//     [STORE destination]
void sort_command(CommandContext& context) { sort_elements(context, true); }

// SORT_RO key [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC | DESC]
//     [ALPHA]
void sort_ro_command(CommandContext& context) { sort_elements(context, false); }

}  // namespace kvorum::server
