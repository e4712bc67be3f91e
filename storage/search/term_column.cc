#include "storage/search/term_column.h"

#include <bit>
#include <cstring>
#include <string>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"

namespace kvorum::search {

using storage::Row;
using storage::RowTail;
using storage::Tree;

namespace {

constexpr size_t kPostingKeyBytes = sizeof(TermNumber) + sizeof(DocumentNumber);

// The row of a posting.
class Posting {
 public:
  Posting(TermNumber term, DocumentNumber document, std::string_view value = {}) {
    CHECK(1 + kPostingKeyBytes + value.size() <= bytes_.size());
    bytes_[0] = static_cast<char>(kPostingKeyBytes + value.size());
    storage::store_little_endian(&bytes_[1], std::byteswap(uint64_t{term} << 32 | document));
    value.copy(&bytes_[1 + kPostingKeyBytes], value.size());
  }
  std::string_view row() const { return {bytes_.data(), 1 + static_cast<size_t>(bytes_[0])}; }
  std::string_view name() const { return row().substr(1); }

 private:
  std::array<char, 1 + kPostingKeyBytes + size_t{3} * storage::kMaxVarintBytes> bytes_;
};

void insert_numbered(Tree& tree, std::string_view name, TermNumber number) {
  std::string row;
  append_row({.name = name, .score = static_cast<double>(number)}, RowTail::kScore, row);
  tree.insert(row);
}

storage::Elements::Place place_of_name(const Tree& tree, std::string_view name) {
  const auto place = tree.lower_bound(name);
  CHECK(!place.at_end() && place.row().name == name) << "an extract and its index differ";
  return place;
}

// `skipped`: bytes of each name that are no part of its term.
void visit_names(const Tree& tree, std::string_view prefix, size_t skipped,
                 TermColumn::VisitTerm visit) {
  for (auto place = tree.lower_bound(prefix); !place.at_end(); place.next()) {
    const Row row = place.row();
    if (!row.name.starts_with(prefix)) return;
    if (!visit(row.name.substr(skipped), static_cast<TermNumber>(row.score))) return;
  }
}

}  // namespace

Postings::Postings(const Tree& tree, TermNumber term, DocumentNumber first)
    : tree_(tree), term_(term), place_(tree.lower_bound(Posting(term, first).name())) {
  load();
}

void Postings::load() {
  name_ = {};
  if (place_.at_end()) return;
  const std::string_view name = place_.row().name;
  const uint64_t key = std::byteswap(storage::load_little_endian<uint64_t>(name.data()));
  if (key >> 32 == term_) name_ = name;
  document_ = static_cast<DocumentNumber>(key);
}

void Postings::next() {
  place_.next();
  load();
}

void Postings::skip_to(DocumentNumber document) {
  constexpr int kStepsPerSearch = 16;  // cost about the same
  for (int steps = 0; !at_end() && document_ < document; ++steps) {
    if (steps < kStepsPerSearch) {
      place_.next();
    } else {
      place_ = tree_.lower_bound(Posting(term_, document).name());
    }
    load();
  }
}

void TermColumn::replace(DocumentNumber document, std::string_view from, std::string_view to) {
  if (from == to) return;
  TermReader before(from), after(to);
  for (base::LongLoop loop; before.has_term || after.has_term; loop.step()) {
    const int order = !after.has_term    ? -1
                      : !before.has_term ? 1
                                         : before.term.name.compare(after.term.name);
    if (order > 0) {
      add(document, after.term);
    } else if (order < 0 || before.term.value != after.term.value) {
      remove(document, before.term, order == 0 ? &after.term : nullptr);
    }
    if (order <= 0) before.next();
    if (order >= 0) after.next();
  }
}

void TermColumn::add(DocumentNumber document, const Row& term) {
  const auto place = dictionary_.lower_bound(term.name);
  const bool known = !place.at_end() && place.row().name == term.name;
  const auto number = known ? static_cast<TermNumber>(place.row().score) : add_term(term.name);
  postings_.insert(Posting(number, document, term.value).row());
}

// `successor`: the same term with another value, or null.
void TermColumn::remove(DocumentNumber document, const Row& term, const Row* successor) {
  const auto number = static_cast<TermNumber>(place_of_name(dictionary_, term.name).row().score);
  const auto place = place_of_name(postings_, Posting(number, document, term.value).name());
  auto next = place;
  next.next();
  const bool has_more =
      !next.at_end() && next.row().name.starts_with(place.row().name.substr(0, sizeof(number)));
  postings_.erase(place);
  if (successor != nullptr) {
    postings_.insert(Posting(number, document, successor->value).row());
  } else if (!has_more && postings(number).at_end()) {
    remove_term(term.name, number);
  }
}

TermNumber TermColumn::add_term(std::string_view term) {
  CHECK(dictionary_.size() < UINT32_MAX);
  auto number = static_cast<TermNumber>(dictionary_.size());
  if (free_numbers_.size() != 0) {
    number = static_cast<TermNumber>(free_numbers_.begin().row().score);
    free_numbers_.erase(free_numbers_.begin());
  }
  insert_numbered(dictionary_, term, number);
  if (const std::string name = stem_row_name(term); !name.empty())
    insert_numbered(stems_, name, number);
  return number;
}

void TermColumn::remove_term(std::string_view term, TermNumber number) {
  dictionary_.erase(place_of_name(dictionary_, term));
  if (const std::string name = stem_row_name(term); !name.empty())
    stems_.erase(place_of_name(stems_, name));
  insert_numbered(free_numbers_, {}, number);
  // The highest numbers need not be listed: add_term() comes to them by counting.
  while (free_numbers_.size() != 0) {
    const auto last = free_numbers_.at_rank(free_numbers_.size() - 1);
    if (static_cast<uint64_t>(last.row().score) + 1 != dictionary_.size() + free_numbers_.size())
      break;
    free_numbers_.erase(last);
  }
}

std::string TermColumn::stem_row_name(std::string_view word) const {
  constexpr size_t kShortestStemmed = 4;  // as in Redis
  if (stemmer_ == nullptr || word.size() < kShortestStemmed) return {};
  const std::string_view stem = stemmer_->stem_of(word);
  return stem == word ? std::string() : base::concat(stem, std::string_view("\0", 1), word);
}

void TermColumn::visit_equal(std::string_view term, VisitTerm visit) const {
  visit_with_prefix(term, [&](std::string_view found, TermNumber number) {
    if (found.size() == term.size()) visit(found, number);
    return false;
  });
}

void TermColumn::visit_with_prefix(std::string_view prefix, VisitTerm visit) const {
  visit_names(dictionary_, prefix, 0, visit);
}

void TermColumn::visit_with_stem(std::string_view stem, VisitTerm visit) const {
  visit_names(stems_, base::concat(stem, std::string_view("\0", 1)), stem.size() + 1, visit);
}

uint64_t TermColumn::count_documents(TermNumber term) const {
  return postings_.rank_of(postings_.lower_bound(Posting(term + 1, 0).name())) -
         postings_.rank_of(postings_.lower_bound(Posting(term, 0).name()));
}

}  // namespace kvorum::search
