#include "storage/search/term_matcher.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "storage/search/expansions.h"
#include "storage/search/folding.h"
#include "storage/search/limits.h"
#include "storage/search/term_patterns.h"

namespace kvorum::search {
namespace {

// Documents with any of some terms. They come in groups: a document gets the sum of the groups'
// scores, and in a group the best one.
//
// A term may go during a pause, and another one get its number. Then only documents that have
// changed are among its postings, and those are no candidates.
class TermMatcher final : public Matcher {
 public:
  TermMatcher(const Query& query, QueryContext& context);

  uint64_t estimate() const override { return postings_; }
  bool mark(DocumentSet& candidates) override;
  void keep_matches(DocumentPage& documents, PageScores* scores) override;

  bool is_of_words() const override { return query_.kind == Query::Kind::kWord; }
  void list_words(std::vector<WordInFields>& words) const override {
    for (const Group& group : groups_) {
      for (const Term& term : group.terms)
        words.push_back({group.fields, term.number, group.language});
    }
  }
  bool has_position() const override;
  void expect_next(const Matcher& next) override { allowed_hints_ = next.hints_that_allow_it(); }
  std::bitset<256> hints_that_allow_it() const override;

 private:
  static constexpr size_t kManyTerms = 64;

  struct Term {
    TermNumber number = 0;
    uint32_t documents = 0;
    double factor = NAN;  // of its scores; NaN until one is needed
    // No posting lies between these two, or at the first. It spares most pages a lookup.
    DocumentNumber gap_begin = 0, gap_end = 0;
  };
  struct Group {
    TextFields fields = 0;
    std::vector<Term> terms = {};           // by number
    uint64_t documents = 0;                 // for the idf of all its terms; 0: each has its own
    std::optional<Language> language = {};  // of the documents that count; none: all
  };
  // The matches of one group on one page.
  struct Finding {
    const DocumentPage& candidates;
    size_t candidate_count;
    DocumentPage& found;
    PageScores* scores;
  };

  // `matches`: how many of its documents count; by default all.
  bool add_to_last_group(TermNumber number, std::optional<uint32_t> matches = std::nullopt);
  void use_overall_counts(std::span<Term> terms);
  void add_exact(std::string_view text);
  void add_expanded_terms();
  void add_forms(const std::string& word, TextFields fields);

  [[nodiscard]] bool is_worth_reading_extracts(size_t candidates) const;
  void find(Group& group, const Finding& finding);
  void find_by_postings(const Group& group, Term& term, const Finding& finding);
  void find_by_extract(Group& group, DocumentNumber document, const Finding& finding);
  // For those of the postings that are of candidates. REQUIRES: they are of one block.
  void add_matches(const Group& group, Term& term, std::span<const Posting> postings,
                   const Finding& finding);

  const Query& query_;
  QueryContext& context_;
  const TermColumn& column_;
  std::vector<Group> groups_;
  uint64_t postings_ = 0;
  std::bitset<256> allowed_hints_ =
      std::bitset<256>().set();  // the next_words that a match may have
  TermSet expanded_;             // empty unless the first group has just these terms
  // Where mark() goes on.
  size_t marked_groups_ = 0, marked_terms_ = 0;
  DocumentNumber next_to_mark_ = 0;
};

TermMatcher::TermMatcher(const Query& query, QueryContext& context)
    : query_(query),
      context_(context),
      column_(column_of(query, context.index)),
      groups_{{is_of_words() ? query.text_fields : kAllTextFields}} {
  if (query.kind == Query::Kind::kMissing) add_exact(query.field->name);
  add_expanded_terms();
  for (const TermPattern& pattern : query.terms) {
    if (!pattern.is_expanded()) add_exact(pattern.text);
  }
  if (query.origin == Query::Origin::kExpansion)
    groups_.front().documents = context.overall(Counts::Of::kExpansion, postings_);
  if (is_of_words() && query.terms.front().kind == TermPattern::Kind::kStemmed) {
    add_forms(query.terms.front().text,
              query.text_fields & context.index.definition().stemmed_fields);
  }
  std::erase_if(groups_, [](const Group& group) { return group.terms.empty(); });
  for (Group& group : groups_) {
    if (!std::ranges::is_sorted(group.terms, {}, &Term::number))
      std::ranges::sort(group.terms, {}, &Term::number);
    if (context.counts != nullptr && is_of_words() && group.documents == 0)
      use_overall_counts(group.terms);
  }
}

void TermMatcher::use_overall_counts(std::span<Term> terms) {
  for (Term& term : terms) {
    const std::string_view word = column_.text_of(term.number);
    if (!context_.budget.may_allocate(128 + word.size())) return;
    term.factor = query_.weight * context_.scorer.rarity(context_.counts->overall(
                                      Counts::Of::kWord, word, term.documents));
  }
}

bool TermMatcher::add_to_last_group(TermNumber number, std::optional<uint32_t> matches) {
  const PostingList& postings = column_.postings(number);
  const bool is_counted =
      context_.counts != nullptr && !context_.counts->has_sums() && is_of_words();
  const uint32_t documents = is_counted ? context_.index.count_shown(postings) : postings.size();
  groups_.back().terms.push_back({number, documents});
  postings_ += matches.value_or(documents);
  return context_.budget.spend(kTreeSteps);
}

void TermMatcher::add_exact(std::string_view text) {
  if (const std::optional<TermNumber> number = column_.find(text)) add_to_last_group(*number);
}

// The terms pass through a set, as sorting very many would keep other clients waiting.
void TermMatcher::add_expanded_terms() {
  QueryBudget& budget = context_.budget;
  TermSet terms;
  const auto check_count = [&] {
    if (context_.expanded_terms + terms.size() > kMaxExpansions) budget.fail(too_many_expansions());
  };
  const bool corrects_last_word = !query_.terms.empty() && query_.terms.front().is_prefix;
  for (const TermPattern& pattern : query_.terms) {
    if (!pattern.is_expanded()) continue;
    if (context_.expansions != nullptr &&
        context_.expansions->add_terms(column_, pattern, budget, terms))
      continue;
    PatternScan(pattern).proceed(column_, /*may_pause=*/false, budget, [&](TermNumber number) {
      terms.add(number);
      if (!corrects_last_word) check_count();
    });
  }
  // A search box must give no error, so a word with too many corrections gets none.
  if (corrects_last_word && terms.size() > kMaxCompletions) return;
  check_count();
  context_.expanded_terms += terms.size();
  if (terms.size() == 0 || !budget.may_allocate(terms.size() * sizeof(Term))) return;
  groups_.back().terms.reserve(terms.size());
  const Definition& definition = context_.index.definition();
  const bool is_for_folded_fields =
      is_of_words() && definition.folded_fields != 0 &&
      (query_.text_fields & definition.text_fields & ~definition.folded_fields) == 0;
  if (terms.size() > kManyTerms && query_.terms.size() == 1) expanded_.add_all(terms);
  for (TermNumber from = 0; terms.size() != 0;) {
    const DocumentPage page = terms.take_first(from, DocumentPage::kSize);
    from = page.first_number();
    page.for_each([&](TermNumber number) {
      if (!is_for_folded_fields || !is_accented_form(column_.text_of(number)))
        add_to_last_group(number);
    });
  }
}

// As in Redis, the other forms count as one word, and the stem as another.
void TermMatcher::add_forms(const std::string& word, TextFields fields) {
  const std::string stem(context_.index.stemmer().stem_of(word, context_.language));
  if (stem != word) {
    groups_.push_back({fields});
    add_exact(stem);
  }
  const size_t first_group = groups_.size();
  const uint64_t before = postings_;
  const bool has_languages = context_.index.definition().language_field.has_value();
  column_.visit_with_stem(stem, [&](std::string_view, TermNumber number, Language language) {
    std::optional<uint32_t> matches;
    if (has_languages) {
      const PostingList& postings = column_.postings(number);
      if (!context_.budget.spend(postings.size())) return false;
      matches = context_.index.count_shown_in(language, postings);
    }
    if (matches == 0U) return context_.budget.spend();
    const auto of_group = has_languages ? std::optional(language) : std::nullopt;
    if (groups_.size() == first_group || groups_.back().language != of_group)
      groups_.push_back({.fields = fields, .language = of_group});
    return add_to_last_group(number, matches);
  });
  const uint64_t documents = context_.overall(Counts::Of::kForms, postings_ - before);
  for (Group& group : std::span(groups_).subspan(first_group)) group.documents = documents;
}

bool TermMatcher::has_position() const {
  const std::optional<TermNumber> empty = column_.find({});  // of INDEXEMPTY
  const auto has_empty = [&](const Group& group) {
    return empty.has_value() && std::ranges::binary_search(group.terms, *empty, {}, &Term::number);
  };
  return is_of_words() && std::ranges::none_of(groups_, has_empty);
}

std::bitset<256> TermMatcher::hints_that_allow_it() const {
  std::bitset<256> values;
  for (const Group& group : groups_) {
    for (const Term& term : group.terms) {
      const unsigned bits = word_hint(term.number);
      if (values[bits]) continue;
      for (unsigned value = bits; value < values.size(); value = (value + 1) | bits)
        values.set(value);
    }
  }
  return values;
}

bool TermMatcher::mark(DocumentSet& candidates) {
  // With so many postings nearly every page has a match, and marking would only read them twice.
  if (postings_ > context_.index.size() / 32 && !is_worth_reading_extracts(DocumentPage::kSize)) {
    candidates.add_all(context_.index.documents().indexed());
    return true;
  }
  for (; marked_groups_ < groups_.size(); ++marked_groups_, marked_terms_ = 0) {
    const std::vector<Term>& terms = groups_[marked_groups_].terms;
    for (; marked_terms_ < terms.size(); ++marked_terms_, next_to_mark_ = 0) {
      for (PostingList::Cursor cursor(column_.postings(terms[marked_terms_].number), next_to_mark_);
           !cursor.at_end(); cursor.skip(cursor.run().size())) {
        cursor.prefetch_next_run();
        for (const Posting& posting : cursor.run()) candidates.add(posting.document);
        next_to_mark_ = cursor.run().back().document + 1;
        context_.budget.spend(kStepsPerLookup + cursor.run().size());
        if (context_.budget.must_pause()) return false;
      }
    }
  }
  return true;
}

// Reading an extract takes about as long as so many lookups of a term's postings.
bool TermMatcher::is_worth_reading_extracts(size_t candidates) const {
  const uint64_t mean_length = context_.index.total_length() / (context_.index.size() + 1);
  const size_t lookups_per_extract =
      is_of_words() ? std::clamp<size_t>(mean_length / 4, 16, 256) : 2;
  return !groups_.empty() && groups_.front().terms.size() > lookups_per_extract * candidates;
}

void TermMatcher::keep_matches(DocumentPage& documents, PageScores* scores) {
  const DocumentPage candidates = documents;
  const size_t count = candidates.size();
  documents.clear();
  if (groups_.empty()) return;
  find(groups_.front(), {candidates, count, documents, scores});
  const ScoreBuffers::Borrowed more(context_.buffers, scores != nullptr && groups_.size() > 1);
  for (Group& group : std::span(groups_).subspan(1)) {
    DocumentPage found(candidates.first_number());
    find(group, {candidates, count, found, more.get()});
    join_matches(documents, scores, found, more.get(), context_.scorer.of_alternatives());
  }
}

void TermMatcher::find(Group& group, const Finding& finding) {
  if (&group == &groups_.front() && is_worth_reading_extracts(finding.candidate_count)) {
    finding.candidates.for_each(
        [&](DocumentNumber each) { find_by_extract(group, each, finding); });
    return;
  }
  const DocumentNumber front = finding.candidates.front(), back = finding.candidates.back();
  for (Term& term : group.terms) {
    if (!context_.budget.spend()) return;
    if (front < term.gap_begin || back >= term.gap_end) find_by_postings(group, term, finding);
  }
}

void TermMatcher::find_by_postings(const Group& group, Term& term, const Finding& finding) {
  // Looking a document up takes as long as reading so many postings.
  constexpr uint64_t kPostingsPerLookup = 16;
  const DocumentPage& candidates = finding.candidates;
  const DocumentNumber front = candidates.front(), back = candidates.back();
  PostingList::Cursor cursor(column_.postings(term.number), front);
  const uint64_t expected_postings =
      uint64_t{term.documents} * (back - front) / context_.index.documents().end();
  context_.budget.spend(kStepsPerLookup);
  if (expected_postings > kPostingsPerLookup * finding.candidate_count) {
    context_.budget.spend(kStepsPerLookup * finding.candidate_count);
    candidates.for_each([&](DocumentNumber document) {
      if (!cursor.at_end()) cursor.skip_to(document);
      if (!cursor.at_end() && cursor.document() == document)
        add_matches(group, term, cursor.run().first(1), finding);
    });
    return;
  }
  while (!cursor.at_end() && cursor.document() <= back) {
    cursor.prefetch_next_run();
    std::span<const Posting> run = cursor.run();
    if (run.back().document > back) run = run.first(PostingList::count_below(run, back + 1));
    context_.budget.spend(run.size());
    add_matches(group, term, run, finding);
    cursor.skip(run.size());
  }
  term.gap_begin = back + 1;
  term.gap_end = cursor.at_end() ? UINT32_MAX : cursor.document();
}

void TermMatcher::find_by_extract(Group& group, DocumentNumber document, const Finding& finding) {
  const Document& stored = context_.index.documents()[document];
  const TermCell cell =
      is_of_words() ? stored.words() : TermCell{values_in(stored.extract(), query_.field->number)};
  const bool has_set = expanded_.size() != 0;
  if (!context_.budget.spend(kTreeSteps + cell.bytes.size() * (has_set ? 1 : 4))) return;
  absl::InlinedVector<Term*, 8> terms;
  cell.for_each_term([&](TermNumber number, const Occurrences&, bool) {
    if (has_set && !expanded_.has(number)) return;
    const auto term = std::ranges::lower_bound(group.terms, number, {}, &Term::number);
    if (term != group.terms.end() && term->number == number) terms.push_back(&*term);
  });
  std::ranges::sort(terms);
  for (Term* term : std::ranges::subrange(terms.begin(), std::ranges::unique(terms).begin()))
    add_matches(group, *term,
                PostingList::Cursor(column_.postings(term->number), document).run().first(1),
                finding);
}

void TermMatcher::add_matches(const Group& group, Term& term, std::span<const Posting> postings,
                              const Finding& finding) {
  const bool are_words = is_of_words(), has_one_term = group.terms.size() == 1;
  const auto first_fields = static_cast<uint8_t>(group.fields);
  // A score includes all forms of the word, also those that the next word does not follow.
  const bool ignores_hints = finding.scores != nullptr || allowed_hints_.all();
  // No branch depends on the posting, as it is a toss-up whether its document is a candidate.
  const auto is_wanted = [&](const Posting& posting) {
    const bool hint_fits = ignores_hints || allowed_hints_.test(posting.next_words);
    if (group.language.has_value() &&
        context_.index.language_of(posting.document) != *group.language) {
      return false;
    }
    return (int{finding.candidates.has(posting.document)} & int{hint_fits}) != 0;
  };
  if (finding.scores == nullptr && (!are_words || group.fields == kAllTextFields)) {
    for (const Posting& posting : postings) finding.found.add(posting.document, is_wanted(posting));
    return;
  }
  std::array<Posting, PostingList::kBlockPostings + 1> buffer;
  size_t count = 0;
  for (const Posting& posting : postings) {
    buffer[count] = posting;
    count += is_wanted(posting) ? 1 : 0;
  }
  const Scorer& scorer = context_.scorer;
  if (finding.scores != nullptr && std::isnan(term.factor))
    term.factor =
        query_.weight * scorer.rarity(group.documents != 0 ? group.documents : term.documents);
  for (const Posting& posting : std::span(buffer).first(count)) {
    const DocumentNumber document = posting.document;
    uint64_t frequency = posting.frequency;
    if (are_words && !posting.has_occurrences()) [[unlikely]] {
      const TermCell words = context_.index.documents()[document].words();
      if (!context_.budget.spend(kStepsPerLookup + words.bytes.size() / 8)) return;
      const Occurrences occurrences = words.occurrences_of(term.number);
      if ((occurrences.fields & group.fields) == 0) continue;
      frequency = occurrences.frequency;
    } else if (are_words && (posting.fields & first_fields) == 0) {
      continue;
    }
    if (finding.scores != nullptr) {
      const double score = are_words ? term.factor * scorer.of_word(document, frequency) : 0;
      double& best = (*finding.scores)[document];
      best = !has_one_term && finding.found.has(document) ? std::max(best, score) : score;
    }
    finding.found.add(document);
  }
}

}  // namespace

std::unique_ptr<Matcher> make_term_matcher(const Query& query, QueryContext& context) {
  return std::make_unique<TermMatcher>(query, context);
}

}  // namespace kvorum::search
