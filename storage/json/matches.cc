#include "storage/json/matches.h"

#include "absl/container/flat_hash_map.h"
#include "storage/json/quoting.h"
#include "storage/json/text.h"

namespace kvorum::json {
namespace {

// Visiting a value or testing a condition counts as scanning this many bytes.
constexpr size_t kVisitBytes = 8;

// Only numbers and strings have an order.
std::partial_ordering compare_values(std::string_view a, std::string_view b) {
  const Kind kind = kind_of(a);
  if (a.empty() || b.empty() || kind != kind_of(b)) return std::partial_ordering::unordered;
  if (kind == Kind::kNumber) return compare_numbers(a, b);
  if (kind == Kind::kString) return unquote(a) <=> unquote(b);
  return equal_documents(a, b) ? std::partial_ordering::equivalent
                               : std::partial_ordering::unordered;
}

// Finds the ends of matches only after the last step, so that a deep path scans no byte twice.
class Evaluator {
 public:
  Evaluator(std::string_view document, const MayAllocate& may_allocate)
      : document_(document), may_allocate_(may_allocate) {}

  absl::StatusOr<Matches> run(std::span<const Step> steps) {
    Matches matches = follow(Match(), steps);
    for (size_t i = 0; i < matches.size() && within_limits(); ++i) find_end(matches[i]);
    if (within_limits()) return matches;
    if (!status_.ok()) return status_;
    return absl::OutOfRangeError("the path scans the document too many times");
  }

 private:
  struct Found {
    bool exists = false;
    std::string_view value = {};  // empty unless there is exactly one
  };

  bool within_limits() const {
    return status_.ok() && scanned_ <= max_scanned_bytes(document_.size());
  }
  bool charge(size_t bytes) {
    loop_.step_over(bytes);
    scanned_ += bytes + kVisitBytes;
    return within_limits();
  }
  bool advance(Children& children) {
    if (!within_limits()) return false;
    const size_t before = children.scanned_bytes();
    const bool more = children.next();
    return charge(children.scanned_bytes() - before) && more;
  }
  void find_end(Match& match) {
    match.end = static_cast<uint32_t>(match.depth == 0 ? document_.size()
                                                       : value_end(document_, match.begin));
    charge(match.end - match.begin);
  }
  void add(const Match& match, Matches& out) {
    if (out.size() + held_ >= kMaxMatches) {
      status_ = absl::OutOfRangeError("the path matches too many values");
    } else if (!may_grow(out, 1, may_allocate_)) {
      status_ = no_memory_error();
    } else {
      out.push_back(match);
    }
  }

  Matches follow(const Match& start, std::span<const Step> steps) {
    Matches current = {start}, next;
    for (size_t i = 0; i < steps.size() && !current.empty(); ++i) {
      const size_t held = current.size() - 1;
      held_ += held;
      next.clear();
      for (const Match& match : current) apply(steps[i], match, next);
      held_ -= held;
      current.swap(next);
    }
    return current;
  }

  void apply(const Step& step, const Match& parent, Matches& out) {
    if (!opens(byte_at(document_, parent.begin)) || parent.depth >= kMaxDepth) return;
    for (const Selector& selector : step.selectors) {
      if (!charge(0)) return;
      select(selector, parent, out);
    }
    if (!step.descends) return;
    for (Children children(document_, parent.begin); advance(children);) {
      apply(step, begin_of_child(parent, children), out);
    }
  }

  void select(const Selector& selector, const Match& parent, Matches& out) {
    const bool is_array = document_[parent.begin] == '[';
    if (selector.type == Selector::kIndex || selector.type == Selector::kSlice) {
      if (is_array) select_by_index(selector, parent, out);
      return;
    }
    if (selector.type == Selector::kName && is_array) return;
    for (Children children(document_, parent.begin); advance(children);) {
      const Match child = begin_of_child(parent, children);
      if (selector.type == Selector::kName) {
        if (children.name() == selector.name) return add(child, out);
        continue;
      }
      held_ += out.size();
      const bool selected = selector.type == Selector::kAll || holds(selector.condition[0], child);
      held_ -= out.size();
      if (selected) add(child, out);
    }
  }

  void select_by_index(const Selector& selector, const Match& array, Matches& out) {
    int64_t size = 0;
    if (selector.start < 0 || selector.end < 0) {
      for (Children children(document_, array.begin); advance(children);) ++size;
    }
    const auto from_start = [size](int64_t index) {
      return index < 0 ? std::max<int64_t>(index + size, -1) : index;
    };
    const int64_t first = std::max<int64_t>(from_start(selector.start), 0);
    const int64_t last = selector.type == Selector::kIndex ? from_start(selector.start)
                                                           : from_start(selector.end) - 1;
    Children children(document_, array.begin);
    for (int64_t i = 0; i <= last && advance(children); ++i) {
      if (i >= first && (i - first) % selector.stride == 0)
        add(begin_of_child(array, children), out);
    }
  }

  bool holds(const Condition& condition, const Match& current) {
    if (!charge(0)) return false;
    const auto part_holds = [&](const Condition& part) { return holds(part, current); };
    if (condition.type == Condition::kOr) return std::ranges::any_of(condition.parts, part_holds);
    if (condition.type == Condition::kAnd) return std::ranges::all_of(condition.parts, part_holds);
    const Found left = evaluate(condition.left, current);
    if (condition.type == Condition::kExists) return left.exists;
    const Found right = evaluate(condition.right, current);
    if (!charge(left.value.size() + right.value.size())) return false;
    const std::partial_ordering order = compare_values(left.value, right.value);
    switch (condition.type) {
      case Condition::kEqual:
        return order == 0;
      case Condition::kLess:
        return order < 0;
      case Condition::kAtMost:
        return order <= 0;
      case Condition::kGreater:
        return order > 0;
      case Condition::kAtLeast:
        return order >= 0;
      default:
        return order != 0;
    }
  }

  Found evaluate(const Operand& operand, const Match& current) {
    if (!operand.literal.empty()) return {true, operand.literal};
    if (const auto known = from_root_.find(&operand); known != from_root_.end())
      return known->second;
    Matches matches = follow(operand.from_root ? Match() : current, operand.steps);
    Found found = {!matches.empty()};
    if (matches.size() == 1) {
      find_end(matches[0]);
      found.value = matches[0].in(document_);
    }
    if (operand.from_root) from_root_[&operand] = found;
    return found;
  }

  const std::string_view document_;
  const MayAllocate& may_allocate_;
  size_t scanned_ = 0;
  size_t held_ = 0;  // matches of earlier steps and outer conditions, which share kMaxMatches
  absl::Status status_;
  // Evaluating "$.limit" again for each element would take quadratic time.
  absl::flat_hash_map<const Operand*, Found> from_root_;
  base::LongLoop loop_;
};

}  // namespace

absl::StatusOr<Matches> find_matches(std::string_view document, std::span<const Step> steps,
                                     const MayAllocate& may_allocate) {
  if (document.size() > kMaxTextBytes) return too_long_error();
  return Evaluator(document, may_allocate).run(steps);
}

Matches outermost(Matches matches) {
  base::LongLoop loop;
  const auto earlier = [&loop](const Match& a, const Match& b) {
    loop.step();
    return a.begin < b.begin;
  };
  if (!std::ranges::is_sorted(matches, earlier)) std::ranges::sort(matches, earlier);
  size_t kept = 0;
  for (const Match& match : matches) {
    if (kept == 0 || match.begin >= matches[kept - 1].end) matches[kept++] = match;
  }
  matches.resize(kept);
  return matches;
}

Match begin_of_child(const Match& parent, const Children& children) {
  return {.begin = static_cast<uint32_t>(children.begin()),
          .name_begin = static_cast<uint32_t>(children.name_begin()),
          .parent = parent.begin,
          .depth = parent.depth + 1};
}

}  // namespace kvorum::json
