#include "storage/search/term_column.h"

#include <algorithm>
#include <bit>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/check.h"
#include "base/long_work.h"
#include "base/prefetch.h"
#include "base/text.h"
#include "storage/search/word_lists.h"

namespace kvorum::search {

using storage::Row;
using storage::RowTail;
using storage::Tree;

namespace {

static_assert(kLanguageCount <= 32);
uint32_t bit_of(Language language) { return uint32_t{1} << std::to_underlying(language); }

void insert_numbered(Tree& tree, std::string_view name, TermNumber number) {
  std::string row;
  append_row({.name = name, .score = static_cast<double>(number)}, RowTail::kScore, row);
  tree.insert(row);
}

void erase_named(Tree& tree, std::string_view name) {
  const auto place = tree.lower_bound(name);
  CHECK(!place.at_end() && place.row().name == name) << "a term is missing in its dictionary";
  tree.erase(place);
}

void visit_names(const Tree& tree, std::string_view first, TermColumn::VisitTerm visit) {
  for (auto place = tree.lower_bound(first); !place.at_end(); place.next()) {
    const Row row = place.row();
    if (!visit(row.name, static_cast<TermNumber>(row.score))) return;
  }
}

}  // namespace

TermNumber TermColumn::find_or_add(std::string_view term) {
  if (const std::optional<TermNumber> known = terms_.find(term)) return *known;
  const TermNumber number = terms_.add(term);
  insert_numbered(dictionary_, term, number);
  add_stem(number, language_);
  for (IndexReader* reader : readers_) reader->term_added(*this, number);
  return number;
}

// Each term notes where its tally is, so the cells are compared without sorting them.
uint64_t TermColumn::replace(DocumentNumber document, TermCell from, TermCell to) {
  struct Tally {
    Occurrences before, after;
    TermTable::Term* term;
    TermNumber number;
  };
  absl::InlinedVector<Tally, 64> tallies;
  base::LongLoop loop;
  const auto count = [&](TermCell cell, Occurrences Tally::*side) {
    size_t current = SIZE_MAX, previous = SIZE_MAX;  // the tallies of the last two words
    cell.for_each_term([&](TermNumber number, const Occurrences& once, bool is_form) {
      TermTable::Term& term = terms_[number];
      if (term.tally_at == 0) {
        tallies.push_back({{}, {}, &term, number});
        term.tally_at = static_cast<uint32_t>(tallies.size());
      }
      tallies[term.tally_at - 1].*side += once;
      loop.step();
      if (term.text.size() == 0) return;  // the term of INDEXEMPTY takes no position
      if (is_form) {
        (tallies[term.tally_at - 1].*side).next_words = UINT8_MAX;  // any word may follow
      } else {
        previous = std::exchange(current, term.tally_at - 1);
      }
      if (previous != SIZE_MAX) (tallies[previous].*side).next_words |= word_hint(number);
    });
  };
  from.for_each_term([&](TermNumber number, const Occurrences&, bool) {
    base::prefetch_bytes(&terms_[number], sizeof(TermTable::Term));
    loop.step();
  });
  count(to, &Tally::after);
  count(from, &Tally::before);
  uint64_t highest_frequency = 0;
  size_t changed = 0;
  for (const Tally& each : tallies) {
    loop.step();
    each.term->tally_at = 0;
    highest_frequency = std::max(highest_frequency, each.after.frequency);
    if (each.before != each.after) tallies[changed++] = each;
  }
  // While the postings of one term change, those of the next few are prefetched.
  constexpr size_t kAhead = 4;
  for (size_t i = 0; i < changed + 2 * kAhead; ++i, loop.step()) {
    if (i < changed) tallies[i].term->postings.prefetch_blocks();
    if (i >= kAhead && i - kAhead < changed)
      tallies[i - kAhead].term->postings.prefetch_postings(document);
    if (i < 2 * kAhead) continue;
    const auto& [before, after, term, number] = tallies[i - 2 * kAhead];
    if (after.frequency != 0) {
      posting_count_ += before.frequency == 0 ? 1 : 0;
      term->postings.put(Posting::of(document, after), terms_.array_bytes());
      continue;
    }
    --posting_count_;
    term->postings.erase(document, terms_.array_bytes());
    if (term->postings.size() == 0) remove_term(number);
  }
  return highest_frequency;
}

void TermColumn::remove_term(TermNumber number) {
  for (IndexReader* reader : readers_) reader->term_goes(*this, number);
  const std::string_view term = terms_[number].view();
  erase_named(dictionary_, term);
  for (uint32_t left = further_languages_[number] | bit_of(language_); left != 0;
       left &= left - 1) {
    const std::string name = stem_row_name(term, static_cast<Language>(std::countr_zero(left)));
    if (!name.empty()) erase_named(stems_, name);
  }
  if (further_languages_[number] != 0) further_languages_.set(number, 0);
  terms_.remove(number);
  if (terms_.size() == 0) further_languages_.clear();
}

void TermColumn::add_stems(TermCell words, Language language) {
  if (language == language_) return;
  base::LongLoop loop;
  words.for_each_term([&](TermNumber number, const Occurrences&, bool) {
    loop.step();
    const uint32_t known = further_languages_[number];
    if ((known & bit_of(language)) != 0) return;
    further_languages_.set(number, known | bit_of(language));
    add_stem(number, language);
  });
}

void TermColumn::add_stem(TermNumber number, Language language) {
  if (const std::string name = stem_row_name(text_of(number), language); !name.empty())
    insert_numbered(stems_, name, number);
}

std::string TermColumn::stem_row_name(std::string_view word, Language language) const {
  constexpr size_t kShortestStemmed = 4;  // as in Redis
  if (stemmer_ == nullptr || word.size() < kShortestStemmed) return {};
  const std::string_view stem = stemmer_->stem_of(word, language);
  const std::array<char, 2> middle = {'\0', static_cast<char>(language)};
  return stem == word ? std::string() : base::concat(stem, std::string_view(middle), word);
}

uint64_t TermColumn::count_with_prefix(std::string_view prefix) const {
  return range_with_prefix(dictionary_, prefix).count;
}

void TermColumn::visit_from(std::string_view first, VisitTerm visit) const {
  visit_names(dictionary_, first, visit);
}

void TermColumn::visit_with_stem(std::string_view stem, VisitForm visit) const {
  const std::string prefix = base::concat(stem, std::string_view("\0", 1));
  visit_names(stems_, prefix, [&](std::string_view name, TermNumber number) {
    return name.starts_with(prefix) && visit(name.substr(prefix.size() + 1), number,
                                             static_cast<Language>(name[prefix.size()]));
  });
}

}  // namespace kvorum::search
