#include "storage/search/highlight/query_words.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "storage/search/folding.h"
#include "storage/search/highlight/growth.h"

namespace kvorum::search::highlight {
namespace {

// As in Redis, "@title:word" also marks the word in other fields. But a word that was cut for
// plain fields means nothing in those with FOLD, and the other way round.
TextFields fields_cut_alike(TextFields fields, const Definition& definition) {
  const TextFields folded = definition.folded_fields, plain = definition.text_fields & ~folded;
  TextFields alike = 0;
  if ((fields & folded) != 0) alike |= folded;
  if ((fields & plain) != 0) alike |= plain;
  return alike;
}

}  // namespace

QueryWords::QueryWords(const QueryRequest& request, const Index& index, QueryBudget& budget,
                       Counts* counts)
    : definition_(index.definition()),
      language_(request.language),
      budget_(budget),
      counts_(counts) {
  add_query(request.query, index);
}

void QueryWords::add_query(const Query& query, const Index& index) {
  if (query.kind == Query::Kind::kNot || !budget_.spend()) return;
  for (const Query& child : query.children) add_query(child, index);
  if (query.kind != Query::Kind::kWord) return;
  const TextFields fields = fields_cut_alike(query.text_fields, definition_);
  for (const TermPattern& pattern : query.terms) {
    // A fuzzy word has a few numbers for each of its letters.
    if (!budget_.may_allocate(sizeof(Pattern) + 16 * pattern.text.size())) return;
    if (pattern.is_expanded()) {
      patterns_.emplace_back(pattern, Word{fields, {term_count_++, 1}});
      continue;
    }
    add_exact(pattern.text, fields, index);
    if (pattern.kind == TermPattern::Kind::kStemmed) add_forms(pattern.text, fields, index);
  }
}

void QueryWords::add_exact(std::string_view text, TextFields fields, const Index& index) {
  const std::optional<TermNumber> number = index.words().find(text);
  const uint64_t documents = number.has_value() ? documents_with(*number, index) : 0;
  add_word(text, {fields, {term_count_++, weight_of(Counts::Of::kWord, text, documents, index)}},
           words_);
}

// As for scores, the other forms count as one word, and the stem as another.
void QueryWords::add_forms(std::string_view text, TextFields fields, const Index& index) {
  const std::string stem(index.stemmer().stem_of(text, language_));
  if (stem != text) add_exact(stem, fields, index);
  const TermColumn& column = index.words();
  uint64_t documents = 0;
  const bool has_languages = definition_.language_field.has_value();
  std::vector<std::pair<TermNumber, WordMap<Word>*>> forms;
  column.visit_with_stem(stem, [&](std::string_view, TermNumber number, Language language) {
    const PostingList& postings = column.postings(number);
    if (!budget_.spend(kTreeSteps + (has_languages ? postings.size() : 0))) return false;
    const uint64_t own =
        has_languages ? index.count_shown_in(language, postings) : documents_with(number, index);
    documents += own;
    if (own != 0) forms.emplace_back(number, has_languages ? &forms_[language] : &words_);
    return true;
  });
  const Word form{fields & definition_.stemmed_fields,
                  {term_count_++, weight_of(Counts::Of::kStem, stem, documents, index)}};
  for (const auto& [number, words] : forms) {
    if (budget_.spend(kTreeSteps)) add_word(column.text_of(number), form, *words);
  }
}

uint64_t QueryWords::documents_with(TermNumber word, const Index& index) const {
  const PostingList& postings = index.words().postings(word);
  return counts_ == nullptr || counts_->has_sums() ? postings.size() : index.count_shown(postings);
}

uint32_t QueryWords::weight_of(Counts::Of what, std::string_view text, uint64_t documents,
                               const Index& index) {
  uint64_t all = index.shown_size();
  if (counts_ != nullptr) {
    all = counts_->overall(Counts::Of::kDocuments, {}, all);
    documents = counts_->overall(what, text, documents);
  }
  return static_cast<uint32_t>(std::bit_width(1 + (all + 1) / std::max<uint64_t>(documents, 1)) -
                               1);
}

void QueryWords::add_word(std::string_view text, const Word& word, WordMap<Word>& words) {
  add_spelling(text, word, words);
  // The index also has words of FOLD fields with their accents, but find_in() sees them without.
  const TextFields folded = word.fields & definition_.folded_fields;
  if (folded != 0 && budget_.may_allocate(text.size()))
    add_spelling(fold_words(text), {folded, word.term}, words);
}

void QueryWords::add_spelling(std::string_view text, const Word& word, WordMap<Word>& words) {
  // The table doubles when it is seven eighths full.
  const bool may_grow = words.size() == words.capacity() - words.capacity() / 8;
  const size_t slots = may_grow ? 2 * words.capacity() : 0;
  if (!budget_.may_allocate(text.size() + slots * (sizeof(std::string) + sizeof(Word)))) return;
  words.try_emplace(std::string(text), word).first->second.fields |= word.fields;
}

std::optional<QueryTerm> QueryWords::term_of(std::string_view word, TextFields field) {
  for (const WordMap<Word>* words : {&std::as_const(words_), forms_of_key_}) {
    if (words == nullptr) continue;
    const auto found = words->find(word);
    if (found != words->end() && (found->second.fields & field) != 0) return found->second.term;
  }
  if (patterns_.empty()) return std::nullopt;
  constexpr size_t kMostWords = 14'000, kLongestWord = 64;
  if (word.size() > kLongestWord) return pattern_of(word, field);
  auto& remembered = remembered_[(field & definition_.folded_fields) != 0 ? 1 : 0];
  budget_.spend(2);
  if (const auto known = remembered.find(word); known != remembered.end()) return known->second;
  if (remembered.size() == kMostWords) remembered.clear();
  budget_.spend(kStepsPerLookup);
  return remembered.emplace(word, pattern_of(word, field)).first->second;
}

std::optional<QueryTerm> QueryWords::pattern_of(std::string_view word, TextFields field) {
  for (Pattern& pattern : patterns_) {
    if (!budget_.spend()) break;
    if ((pattern.word.fields & field) != 0 && pattern.scan.matches(word, budget_))
      return pattern.word.term;
  }
  return std::nullopt;
}

std::vector<Hit> QueryWords::find_in(std::string_view text, const Field& field) {
  std::vector<Hit> hits;
  // Cutting copies each word, and the text may be a single one.
  if (field.bit == 0 || term_count_ == 0 || !budget_.may_allocate(text.size())) return hits;
  // Cutting the text into words cannot stop early, so its cost is charged first.
  if (!budget_.spend(text.size() / (field.cutting == Cutting::kFolded ? 2 : 4))) return hits;
  size_t position = 0;
  for_each_word(text, field.cutting, [&](std::string_view word, std::string_view source) {
    if (!budget_.spend(4) || definition_.stop_words.has(word, source, field.cutting)) return;
    ++position;
    const auto begin = static_cast<size_t>(source.data() - text.data());
    const size_t end = begin + source.size();
    const std::optional<QueryTerm> term = term_of(word, field.bit);
    if (!term.has_value()) return;
    if (!hits.empty() && begin < hits.back().end) {  // FOLD has made several words of one letter
      hits.back().end = std::max(hits.back().end, end);
    } else if (make_room(hits, 1, budget_)) {
      hits.push_back({begin, end, position, *term});
    }
  });
  return hits;
}

}  // namespace kvorum::search::highlight
