#include "lua/pattern.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "lua/stack.h"

namespace kvorum::lua {
namespace {

using Kind = PatternItem::Kind;
using Capture = PatternItems::Capture;

constexpr int kMaxPatternDepth = 1000;
constexpr size_t kLongestCachedPattern = 256;

// Lua has one copy of each string, so a pattern mostly comes again at the same address.
const std::shared_ptr<PatternItems>& cached_items_of(std::string_view pattern) {
  struct Cached {
    std::string pattern;
    std::shared_ptr<PatternItems> items;
  };
  thread_local std::array<Cached, 61> cache;
  Cached& cached = cache[reinterpret_cast<uintptr_t>(pattern.data()) % cache.size()];
  if (cached.items == nullptr || cached.pattern != pattern) {
    cached = {std::string(pattern), std::make_shared<PatternItems>(pattern)};
    cached.items->parse_chunk(pattern.size() + 1);
  }
  return cached.items;
}

}  // namespace

Matcher::Matcher(lua_State* state, std::string_view subject, std::string_view pattern)
    : state_(state), supervisor_(Supervisor::of(state)), subject_(subject), memory_(state) {
  if (pattern.size() > kLongestCachedPattern) {
    items_ = std::make_shared<PatternItems>(pattern);
    return;
  }
  items_ = cached_items_of(pattern);
  // Counted for a cached pattern too, so that a script's work does not depend on earlier scripts.
  step(pattern.size() / 16);
}

// A long pattern is parsed only as far as a match gets, in chunks that double.
const PatternItem* Matcher::reach_chunk(size_t number) {
  if (number == items_->chunk_count()) {
    const size_t bytes = items_->unparsed_bytes(), count = std::min(size_t{2} << number, bytes + 1);
    memory_.add(count * PatternItems::kMostBytesPerItem);
    step();  // stops the script if it has no room for that
    items_->parse_chunk(count);
    step((bytes - items_->unparsed_bytes()) / 4);
  }
  return items_->chunk(number);
}

bool Matcher::search(size_t from, bool anchored) {
  const PatternItem& first = *reach_chunk(0);
  for (begin_ = from; begin_ <= subject_.size(); ++begin_) {
    if (!anchored && first.first_bytes != nullptr)
      begin_ = find_byte(*first.first_bytes, true, begin_);
    if (match(begin_, &first, 0)) return true;
    if (anchored) break;
  }
  return false;
}

std::string_view Matcher::text_of(size_t capture) const {
  const auto [begin, end] = captures_[capture];
  return subject_.substr(begin, end - begin);
}

void Matcher::push_capture(int index) const {
  if (index == 0 && !has_captures()) return push_string(state_, text());
  if (index >= std::ssize(items_->captures())) fail(state_, "invalid capture index");
  const Capture kind = items_->captures()[index];
  if (kind == Capture::kUnfinished) fail(state_, "unfinished capture");
  if (kind == Capture::kPosition) return lua_pushinteger(state_, captures_[index].begin + 1);
  push_string(state_, text_of(index));
}

int Matcher::push_captures() const {
  const int count = std::max(static_cast<int>(items_->captures().size()), 1);
  luaL_checkstack(state_, count, "too many captures");
  for (int i = 0; i < count; ++i) push_capture(i);
  return count;
}

// A match passes every item, so it overwrites the captures of all attempts that have failed.
bool Matcher::match(size_t at, const PatternItem* item, int depth) {
  if (depth > kMaxPatternDepth) fail(state_, "pattern too complex");
  for (; at != kNoMatch; ++item) {
    step();
    switch (item->kind) {
      case Kind::kOne:
        at = has_byte_of(*item->set, at) ? at + 1 : kNoMatch;
        break;
      case Kind::kOptional:
      case Kind::kZeroOrMore:
      case Kind::kOneOrMore:
      case Kind::kZeroOrMoreLazy:
        return match_repeated(at, item, depth + 1);
      case Kind::kOpenCapture:
        captures_[item->capture].begin = at;
        break;
      case Kind::kCloseCapture:
        captures_[item->capture].end = at;
        break;
      case Kind::kBackReference:
        at = skip_back_reference(at, item->capture);
        break;
      case Kind::kBalanced:
        at = skip_balanced(at, *item);
        break;
      case Kind::kFrontier:
        at = skip_frontier(at, *item->set);
        break;
      case Kind::kNextChunk:
        return match(at, reach_chunk(item->next_chunk), depth);
      case Kind::kEnd:
      case Kind::kEndOfSubject:
        end_ = at;
        return item->kind == Kind::kEnd || at == subject_.size();
      case Kind::kMalformed:
        fail(state_, "%s", items_->error());
    }
  }
  return false;
}

bool Matcher::match_repeated(size_t at, const PatternItem* item, int depth) {
  const ByteSet& set = *item->set;
  const auto rest_matches = [&](size_t from) {
    step();
    return may_begin(item[1], from) && match(from, item + 1, depth);
  };
  if (item->kind == Kind::kZeroOrMoreLazy) {
    while (!rest_matches(at)) {
      if (!has_byte_of(set, at++)) return false;
    }
    return true;
  }
  size_t end = item->kind == Kind::kOptional ? at + (has_byte_of(set, at) ? 1 : 0)
                                             : find_byte(set, false, at);
  for (; end > at; --end) {
    if (rest_matches(end)) return true;
  }
  return item->kind != Kind::kOneOrMore && rest_matches(at);
}

size_t Matcher::skip_balanced(size_t at, const PatternItem& item) {
  if (!subject_.substr(at).starts_with(item.opening)) return kNoMatch;
  for (size_t open = 1; ++at < subject_.size(); step()) {
    if (subject_[at] == item.closing) {
      if (--open == 0) return at + 1;
    } else if (subject_[at] == item.opening) {
      ++open;
    }
  }
  return kNoMatch;
}

// As in Lua, a zero byte stands before and after the subject.
size_t Matcher::skip_frontier(size_t at, const ByteSet& set) const {
  const bool was_inside = at > 0 ? has_byte_of(set, at - 1) : set[0];
  const bool is_inside = at < subject_.size() ? has_byte_of(set, at) : set[0];
  return !was_inside && is_inside ? at : kNoMatch;
}

size_t Matcher::skip_back_reference(size_t at, size_t capture) {
  if (items_->captures()[capture] == Capture::kPosition) return kNoMatch;
  const std::string_view earlier = text_of(capture);
  step(earlier.size() / 64);
  return subject_.substr(at).starts_with(earlier) ? at + earlier.size() : kNoMatch;
}

[[gnu::always_inline]] inline size_t Matcher::find_byte(const ByteSet& set, bool is_in_set,
                                                        size_t at) {
  constexpr size_t kBytesAtOnce = 1024;
  while (true) {
    const size_t begin = at, end = std::min(at + kBytesAtOnce, subject_.size());
    while (at < end && set[static_cast<unsigned char>(subject_[at])] != is_in_set) ++at;
    step(at - begin);
    if (at < begin + kBytesAtOnce) return at;
  }
}

}  // namespace kvorum::lua
