#include "storage/search/highlight/fragments.h"

#include <algorithm>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/ascii.h"
#include "storage/search/highlight/growth.h"
#include "storage/search/unicode.h"

namespace kvorum::search::highlight {
namespace {

// With these two numbers, summaries are the same as in Redis.
constexpr size_t kBytesOfTypicalWord = 6;
constexpr size_t kMostWordsToNextHit = 8;

// A backslash is no place to cut, as it may join two words.
bool is_place_to_cut(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte < 0x80 && !absl::ascii_isalnum(byte) && c != '_' && c != '\\';
}

// Of two fragments with the same weight, the earlier one is better.
bool is_better_fragment(const Fragment& one, const Fragment& other) {
  return one.weight != other.weight ? one.weight > other.weight : one.begin < other.begin;
}

// The hits at the front that are near each other. REQUIRES: there is one.
Fragment first_fragment(std::span<const Hit> hits, absl::flat_hash_set<uint32_t>& terms,
                        QueryBudget& budget) {
  terms.clear();
  uint64_t weight = 0;
  size_t count = 0;
  do {
    if (terms.insert(hits[count].term.number).second) weight += hits[count].term.weight;
    ++count;
  } while (count < hits.size() && budget.spend(2) &&
           hits[count].position - hits[count - 1].position <= kMostWordsToNextHit);
  return {hits.first(count), weight, hits.front().begin, hits[count - 1].end};
}

// Chinese, for example, has neither blanks nor punctuation from ASCII.
bool is_cut_between_letters(std::string_view context) {
  return std::ranges::none_of(context, is_place_to_cut) && !is_ascii(context);
}

// The bytes from `first` to `last` are within reach. The words at both of them are left out, as
// they may be incomplete.
void add_context(std::string_view text, size_t first, size_t last, Fragment& fragment) {
  if (is_cut_between_letters(text.substr(first, fragment.begin - first))) {
    first = start_of_letter(text, first);
  } else {
    while (first < fragment.begin && !is_place_to_cut(text[first])) ++first;
    while (first < fragment.begin && is_place_to_cut(text[first])) ++first;
  }
  fragment.begin = first;
  if (last < fragment.end ||
      !is_cut_between_letters(text.substr(fragment.end, last + 1 - fragment.end))) {
    while (last > fragment.end && !is_place_to_cut(text[last])) --last;
    while (last > fragment.end && is_place_to_cut(text[last])) --last;
  } else if (last + 1 < text.size()) {
    --last;  // the next fragment may begin there
  }
  const size_t end = last + 1 < text.size() ? start_of_letter(text, last + 1) : text.size();
  fragment.end = std::max(fragment.end, end);
}

}  // namespace

std::vector<Fragment> choose_fragments(std::string_view text, std::span<const Hit> hits,
                                       const Summary& summary, QueryBudget& budget) {
  std::vector<Fragment> best;  // a heap with the worst on top
  absl::flat_hash_set<uint32_t> terms;
  while (!hits.empty()) {
    if (!budget.spend(kStepsPerLookup) || !make_room(best, 1, budget)) return {};
    best.push_back(first_fragment(hits, terms, budget));
    hits = hits.subspan(best.back().hits.size());
    std::ranges::push_heap(best, is_better_fragment);
    if (best.size() <= summary.fragments) continue;
    std::ranges::pop_heap(best, is_better_fragment);
    best.pop_back();
  }
  std::ranges::sort(best, {}, &Fragment::begin);
  for (size_t i = 0; i < best.size(); ++i) {
    Fragment& fragment = best[i];
    const size_t words_between =
        fragment.hits.back().position - fragment.hits.front().position + 1 - fragment.hits.size();
    if (summary.context_words <= words_between) continue;
    const size_t reach = (summary.context_words - words_between) / 2 * kBytesOfTypicalWord;
    const size_t after_previous = i == 0 ? 0 : best[i - 1].hits.back().end;
    const size_t next = i + 1 < best.size() ? best[i + 1].begin : text.size() - 1;
    const size_t first = fragment.begin - std::min(reach, fragment.begin - after_previous);
    const size_t last = std::min(fragment.end + reach, next);
    if (!budget.spend(1 + (last - first) / 16)) return {};
    add_context(text, first, last, fragment);
  }
  return best;
}

std::string_view beginning_of(std::string_view text, const Summary& summary, QueryBudget& budget) {
  const size_t most = (summary.fragments * summary.context_words + 1) * kBytesOfTypicalWord;
  size_t end = text.size();
  if (end > most) {
    end = most;
    while (end > 1 && !is_place_to_cut(text[end - 1]) && budget.spend()) --end;
    if (end == 1) end = start_of_letter(text, most);  // within the first word
  }
  while (end > 0 && absl::ascii_isspace(static_cast<unsigned char>(text[end - 1])) &&
         budget.spend()) {
    --end;
  }
  return text.substr(0, end);
}

}  // namespace kvorum::search::highlight
