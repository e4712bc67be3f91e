#include "storage/search/alike_matches.h"

#include <algorithm>
#include <array>

#include "base/prefetch.h"
#include "storage/search/path_values.h"

namespace kvorum::search {
namespace {

// Further matches stand for themselves. So the tables are copied and freed without a long wait.
constexpr size_t kMostKinds = 8192, kLongestKind = 1024;

}  // namespace

void AlikeMatches::keep_first_of_each_kind(DocumentPage& matches) {
  constexpr size_t kBatch = storage::Keyspace::kMaxPrefetched;
  const bool reads_keys = !std::ranges::all_of(fields_, &ComparedField::by_sort_text);
  std::array<DocumentNumber, kBatch> batch;
  size_t size = 0;
  DocumentPage firsts(matches.first_number());
  const auto count_batch = [&] {
    std::array<std::string_view, kBatch> keys;
    for (size_t i = 0; i < size && reads_keys; ++i) keys[i] = values_.key_of(batch[i]);
    if (reads_keys) values_.prefetch(std::span(keys).first(size));
    for (const DocumentNumber document : std::span(batch).first(std::exchange(size, 0))) {
      if (budget_.spend(kStepsPerLookup) && add(document)) firsts.add(document);
    }
  };
  matches.for_each([&](DocumentNumber document) {
    base::prefetch(documents_[document].bytes);
    batch[size++] = document;
    if (size == kBatch) count_batch();
  });
  count_batch();
  matches = firsts;
}

bool AlikeMatches::add(DocumentNumber document) {
  kind_.clear();
  for (const ComparedField& compared : fields_) {
    if (!add_to_kind(compared, document)) return true;
  }
  if (const auto known = kinds_.find(kind_); known != kinds_.end()) {
    ++*known->second;
    return false;
  }
  if (kinds_.size() == kMostKinds || !budget_.may_allocate(kind_.size() + 128)) return true;
  counts_[document] = kinds_[kind_] = &numbers_.emplace_back(1);
  return true;
}

bool AlikeMatches::add_to_kind(const ComparedField& compared, DocumentNumber document) {
  const Field& field = *compared.field;
  bool fits = true;
  const auto add_text = [&](std::string_view text) { fits = fits && add_to_kind(text); };
  if (compared.by_sort_text) {
    // A field that FT.ALTER has added may not be in the extract yet.
    if (field.number >= documents_[document].fields) return false;
    const std::string_view cell = sort_cell_in(documents_[document].extract(), field.number);
    return cell != kFailedCell && add_to_kind(cell);
  }
  const IndexedValue stored = values_.value_of(document);
  budget_.spend(kTreeSteps);
  if (stored.entry.type() == storage::ValueType::kHash) {
    std::ignore = for_each_value(stored, field, add_text);
  } else {
    const std::string_view json = stored.entry.string();
    for (const json::Match& match : find_path_matches(json, field.path, budget_))
      add_text(match.in(json));
  }
  kind_ += '\xff';  // no length begins so
  return fits;
}

bool AlikeMatches::add_to_kind(std::string_view text) {
  if (kind_.size() + text.size() > kLongestKind) return false;
  kind_ += static_cast<char>(text.size() >> 8);
  kind_ += static_cast<char>(text.size());
  kind_ += text;
  return true;
}

}  // namespace kvorum::search
