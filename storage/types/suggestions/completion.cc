#include "storage/types/suggestions/completion.h"

#include <cmath>
#include <iterator>
#include <string>

#include "absl/container/btree_set.h"
#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "storage/types/suggestions/folded_letters.h"
#include "storage/values/name_prefix.h"

namespace kvorum::storage {
namespace {

// A *variant* is the folded prefix, or what one edit makes of it. Each key that begins with a
// variant matches. Variants may overlap, so a suggestion can be offered more than once.
class CompletionSearch {
 public:
  CompletionSearch(const SuggestionIndex& index, const CompletionQuery& query)
      : index_(index), query_(query), letters_(append_folded_letters(query.prefix, folded_)) {}

  std::vector<Completion> run() {
    search_variant(folded_, letters_);
    if (query_.fuzzy) search_edited_variants();
    std::vector<Completion> found;
    found.reserve(best_.size());
    for (const Candidate& each : best_)
      found.push_back({IndexedSuggestion::text_of(each.key), each.score});
    return found;
  }

 private:
  // One search in a tree takes about as long as reading this many rows.
  static constexpr uint64_t kRowsPerSeek = 16;

  struct Candidate {
    // The better candidate sorts first.
    bool operator<(const Candidate& other) const {
      return score != other.score ? score > other.score : key < other.key;
    }

    float score;
    std::string_view key;
  };

  // Redis counts an edit for the empty prefix too.
  bool counts_edit(std::string_view key) const {
    return query_.fuzzy && (folded_.empty() || !key.starts_with(folded_));
  }

  // Rounds after each step, and compares letters with bytes, as Redis does.
  float score_of(float weight, size_t letters, bool edited) const {
    if (edited) weight = static_cast<float>(double{weight} * std::exp(-2.0));
    const size_t bytes = query_.prefix.size();
    const size_t extra = letters > bytes ? letters - bytes : bytes - letters;
    return static_cast<float>(double{weight} / std::sqrt(static_cast<double>(1 + extra)));
  }

  // Redis compares only the first half of the letters.
  bool counts_as_exact(const IndexedSuggestion& row) const {
    return row.letters == letters_ && IndexedSuggestion::text_of(row.key).starts_with(
                                          first_letters(folded_, (letters_ + 1) / 2));
  }

  bool is_full() const { return best_.size() == query_.most; }
  const Candidate& worst() const { return *best_.rbegin(); }
  bool may_enter(const Candidate& candidate) const { return !is_full() || candidate < worst(); }

  void offer(const IndexedSuggestion& row) {
    constexpr float kExactWeight = 0x1p31f;
    loop_.step();
    const float weight = counts_as_exact(row) ? kExactWeight : row.weight;
    const Candidate candidate{score_of(weight, row.letters, counts_edit(row.key)), row.key};
    if (!may_enter(candidate)) return;
    best_.insert(candidate);
    if (best_.size() > query_.most) best_.erase(std::prev(best_.end()));
  }

  void offer_all(Elements::Place place, std::string_view variant) {
    for (; !place.at_end(); place.next()) {
      const Row row = place.row();
      if (!row.name.starts_with(variant)) return;
      offer(IndexedSuggestion::of(row.name, row.value));
    }
  }

  // Offers the suggestions whose whole folded text equals `folded`.
  void offer_equal(std::string folded) {
    folded += '\0';
    offer_all(index_.by_letters.lower_bound(folded), folded);
  }

  // Calls visit(head + letter) for each letter that follows `head` in some key.
  void visit_longer_heads(std::string_view head, const auto& visit) {
    Elements::Place place = index_.by_letters.lower_bound(base::concat(head, "\1"));
    std::string previous;
    while (!place.at_end() && place.row().name.starts_with(head)) {
      constexpr size_t kLongestLetter = 4;
      const std::string_view rest = place.row().name.substr(head.size());
      const std::string_view letter = first_letters(rest, 1);
      const std::string longer = base::concat(head, letter);
      if (longer != previous) visit(longer);
      previous = longer;
      // In other keys, a lone lead byte may begin a whole letter.
      const bool is_lone = letter.size() == 1 && static_cast<unsigned char>(letter.front()) >= 0xc0;
      place = place_after_prefix(
          index_.by_letters, is_lone ? base::concat(head, rest.substr(0, kLongestLetter)) : longer);
      loop_.step();
    }
  }

  void search_edited_variants() {
    for (std::string_view rest = folded_; !rest.empty();) {
      const std::string_view head(folded_.data(), rest.data());
      const std::string_view tail = rest.substr(first_letters(rest, 1).size());
      search_variant(base::concat(head, tail), letters_ - 1);
      if (tail.empty()) return;  // that variant covers every edit of the last letter
      visit_longer_heads(head, [&](const std::string& longer) {
        if (longer == std::string_view(head.data(), tail.data())) return;
        search_variant(base::concat(longer, tail), letters_);
        search_variant(base::concat(longer, rest), letters_ + 1);
      });
      rest = tail;
    }
  }

  void search_variant(const std::string& variant, size_t variant_letters) {
    const Tree& keys = index_.by_letters;
    const Elements::Place first = keys.lower_bound(variant);
    loop_.step();
    if (first.at_end() || !first.row().name.starts_with(variant)) return;
    const uint64_t rows =
        keys.rank_of(place_after_prefix(index_.by_letters, variant)) - keys.rank_of(first);
    if (rows <= 4 * kRowsPerSeek || rows / 4 <= query_.most) return offer_all(first, variant);
    // The weight of an exact match does not count, so its group says nothing about its score.
    if (variant_letters == letters_) offer_equal(variant);
    if (variant_letters + 1 == letters_)
      visit_longer_heads(variant, [this](const std::string& longer) { offer_equal(longer); });
    if (!search_groups(variant, rows / kRowsPerSeek)) offer_all(first, variant);
  }

  // False if it has used up its seeks: then reading all keys of the variant is quicker.
  bool search_groups(std::string_view variant, uint64_t seeks) {
    // What an edited variant shares with the prefix itself has been searched before.
    const bool edited = counts_edit(variant);
    const size_t best_length = query_.prefix.size();
    for (SuggestionGroup from; seeks > 0; --seeks, loop_.step()) {
      const Elements::Place place = index_.by_group.lower_bound(from.name_with(variant));
      if (place.at_end()) return true;
      const std::string_view name = place.row().name;
      const SuggestionGroup group = SuggestionGroup::of_name(name);
      const float weight = group.highest_weight();
      // A negative score rises towards 0 with the length.
      const float best_of_rest = weight > 0 ? score_of(weight, best_length, edited) : 0;
      if (is_full() && best_of_rest < worst().score) return true;
      const float bound = score_of(weight, group.letters(), edited);
      if (is_full() && bound < worst().score) {
        from = weight > 0 && group.letters() >= best_length ? group.lighter() : group.longer();
      } else if (name.substr(SuggestionGroup::kBytes) < variant) {
        from = group;
      } else {
        offer_group(place, group.name_with(variant), bound);
        from = group.longer();
      }
    }
    return false;
  }

  void offer_group(Elements::Place place, std::string_view grouped_variant, float bound) {
    for (; !place.at_end(); place.next()) {
      const Row row = place.row();
      const std::string_view key = row.name.substr(SuggestionGroup::kBytes);
      if (!row.name.starts_with(grouped_variant) || !may_enter({bound, key})) return;
      offer(IndexedSuggestion::of(key, row.value));
    }
  }

  const SuggestionIndex& index_;
  const CompletionQuery query_;
  std::string folded_;    // the prefix
  const size_t letters_;  // of the prefix
  absl::btree_set<Candidate> best_;
  base::LongLoop loop_;
};

}  // namespace

std::vector<Completion> complete_prefix(const SuggestionIndex& index,
                                        const CompletionQuery& query) {
  CHECK(query.most > 0 && !query.prefix.contains('\0'));
  return CompletionSearch(index, query).run();
}

}  // namespace kvorum::storage
