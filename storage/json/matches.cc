#include "storage/json/matches.h"

#include "absl/container/inlined_vector.h"
#include "absl/container/node_hash_map.h"
#include "storage/json/comparison.h"
#include "storage/json/patterns.h"
#include "storage/json/quoting.h"

namespace kvorum::json {
namespace {

// Visiting a value or testing a condition counts as scanning this many bytes.
constexpr size_t kVisitBytes = 8;

// Finds the ends of matches only after the last step, so that a deep path scans no byte twice.
class Evaluator {
 public:
  Evaluator(const Document& document, const MayAllocate& may_allocate)
      : document_(document), text_(document.text), may_allocate_(may_allocate) {}

  absl::StatusOr<Matches> run(std::span<const Step> steps) {
    Matches matches = follow(Match(), steps);
    for (size_t i = 0; i < matches.size() && within_limits(); ++i) find_end(matches[i]);
    if (within_limits()) return matches;
    if (!status_.ok()) return status_;
    return absl::OutOfRangeError("the path scans the document too many times");
  }

 private:
  using Values = absl::InlinedVector<std::string_view, 1>;

  bool within_limits() const { return status_.ok() && scanned_ <= max_scanned_bytes(text_.size()); }
  bool charge(size_t bytes) {
    loop_.step_over(bytes);
    scanned_ += bytes + kVisitBytes;
    return within_limits();
  }
  // `move` goes to another child, or returns false. What an index skips counts too, so that
  // the limit is about the same with and without one.
  template <class Move>
  bool advance(Children& children, const Move& move) {
    if (!within_limits()) return false;
    const size_t before = children.scanned_bytes();
    const bool found = move();
    return charge(children.scanned_bytes() - std::min(before, children.scanned_bytes())) && found;
  }
  bool advance(Children& children) {
    return advance(children, [&] { return children.next(); });
  }
  bool advance_to(Children& children, size_t number) {
    return advance(children, [&] { return children.find_number(number); });
  }
  void find_end(Match& match) {
    match.end =
        static_cast<uint32_t>(match.depth == 0 ? text_.size() : document_.value_end(match.begin));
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
    if (!opens(byte_at(text_, parent.begin)) || parent.depth >= kMaxDepth) return;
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
    const bool is_array = text_[parent.begin] == '[';
    if (selector.type == Selector::kIndex || selector.type == Selector::kSlice) {
      if (is_array) select_by_index(selector, parent, out);
      return;
    }
    Children children(document_, parent.begin);
    if (selector.type == Selector::kName) {
      if (!is_array && advance(children, [&] { return children.find_name(selector.name); }))
        add(begin_of_child(parent, children), out);
      return;
    }
    while (advance(children)) {
      const Match child = begin_of_child(parent, children);
      held_ += out.size();
      const bool selected = selector.type == Selector::kAll || holds(selector.condition[0], child);
      held_ -= out.size();
      if (selected) add(child, out);
    }
  }

  void select_by_index(const Selector& selector, const Match& array, Matches& out) {
    Children all(document_, array.begin);
    if (selector.start < 0 || selector.end < 0) advance_to(all, SIZE_MAX);
    if (!selector.clamps && selector.start < -static_cast<int64_t>(all.count())) return;
    const auto from_start = [&all](int64_t index) {
      return static_cast<size_t>(
          index < 0 ? std::max<int64_t>(index + static_cast<int64_t>(all.count()), 0) : index);
    };
    const size_t first = from_start(selector.start);
    const size_t end = selector.type == Selector::kIndex ? first + 1 : from_start(selector.end);
    Children children(document_, array.begin);
    for (size_t i = first; i < end && advance_to(children, i);
         i += static_cast<size_t>(selector.stride))
      add(begin_of_child(array, children), out);
  }

  // A comparison holds if it does for any values of its two sides. != is the opposite of ==.
  bool holds(const Condition& condition, const Match& current) {
    if (!charge(0)) return false;
    const auto part_holds = [&](const Condition& part) { return holds(part, current); };
    if (condition.type == Condition::kOr) return std::ranges::any_of(condition.parts, part_holds);
    if (condition.type == Condition::kAnd) return std::ranges::all_of(condition.parts, part_holds);
    const bool compares = condition.type != Condition::kExists;
    Values own_left, own_right;
    const Values& left = evaluate(condition.left, current, compares, own_left);
    if (!compares) return !left.empty();
    held_ += own_left.size();
    const Values& right = evaluate(condition.right, current, compares, own_right);
    held_ -= own_left.size();
    const bool negates = condition.type == Condition::kUnequal;
    for (const std::string_view a : left) {
      for (const std::string_view b : right) {
        if (!charge(a.size() + b.size())) return false;
        if (holds_for(negates ? Condition::kEqual : condition.type, a, b)) return !negates;
      }
    }
    return negates;
  }

  bool holds_for(Condition::Type type, std::string_view a, std::string_view b) {
    if (type != Condition::kMatches) return compare(a, type, b);
    if (kind_of(a) != Kind::kString || kind_of(b) != Kind::kString) return false;
    const absl::StatusOr<bool> found =
        patterns_.search(b, unquote(a), [this](size_t work) { return charge(work); });
    status_.Update(found.status());
    return found.value_or(false);
  }

  // Returns `own`, or what is kept of a path from the root. The values are empty unless they are
  // `wanted`, which saves scanning them.
  const Values& evaluate(const Operand& operand, const Match& current, bool wanted, Values& own) {
    if (!operand.literal.empty()) return own = {operand.literal};
    if (const auto known = from_root_.find(&operand); known != from_root_.end())
      return known->second;
    Matches matches = follow(operand.from_root ? Match() : current, operand.steps);
    if (matches.size() > 1 && !may_allocate_(matches.size() * sizeof(own[0])))
      status_ = no_memory_error();
    Values& values = operand.from_root ? from_root_[&operand] : own;
    for (size_t i = 0; i < matches.size() && within_limits(); ++i) {
      if (wanted) find_end(matches[i]);
      values.push_back(matches[i].in(text_));
    }
    return values;
  }

  const Document document_;
  const std::string_view text_;
  const MayAllocate& may_allocate_;
  size_t scanned_ = 0;
  size_t held_ = 0;  // matches of earlier steps and outer conditions, which share kMaxMatches
  absl::Status status_;
  // Evaluating "$.limit" again for each element would take quadratic time.
  absl::node_hash_map<const Operand*, Values> from_root_;
  Patterns patterns_;
  base::LongLoop loop_;
};

}  // namespace

absl::StatusOr<Matches> find_matches(const Document& document, std::span<const Step> steps,
                                     const MayAllocate& may_allocate) {
  if (document.text.size() > kMaxTextBytes) return too_long_error();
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

Match whole_child(const Match& parent, Children& children) {
  Match child = begin_of_child(parent, children);
  child.end = static_cast<uint32_t>(children.end());
  return child;
}

}  // namespace kvorum::json
