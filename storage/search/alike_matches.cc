#include "storage/search/alike_matches.h"

#include <algorithm>
#include <array>

#include "base/prefetch.h"
#include "storage/search/path_values.h"

namespace kvorum::search {
namespace {

// Further matches stand for themselves. So the tables are copied and freed without a long wait.
constexpr size_t kMostGroups = 8192, kLongestValues = 1024;

}  // namespace

void AlikeMatches::keep_first_of_each_group(DocumentPage& matches) {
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
  values_of_group_.clear();
  for (const ComparedField& compared : fields_) {
    if (!append_value(compared, document)) return true;
  }
  if (const auto known = groups_.find(values_of_group_); known != groups_.end()) {
    ++*known->second;
    return false;
  }
  if (groups_.size() == kMostGroups || !budget_.may_allocate(values_of_group_.size() + 128))
    return true;
  counts_[document] = groups_[values_of_group_] = &numbers_.emplace_back(1);
  return true;
}

bool AlikeMatches::append_value(const ComparedField& compared, DocumentNumber document) {
  const Field& field = *compared.field;
  bool fits = true;
  const auto add_text = [&](std::string_view text) { fits = fits && append_value(text); };
  if (compared.by_sort_text) {
    // A field that FT.ALTER has added may not be in the extract yet.
    if (field.number >= documents_[document].fields) return false;
    const std::string_view cell = sort_cell_in(documents_[document].extract(), field.number);
    return cell != kFailedCell && append_value(cell);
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
  values_of_group_ += '\xff';  // no length begins so
  return fits;
}

bool AlikeMatches::append_value(std::string_view text) {
  if (values_of_group_.size() + text.size() > kLongestValues) return false;
  values_of_group_ += static_cast<char>(text.size() >> 8);
  values_of_group_ += static_cast<char>(text.size());
  values_of_group_ += text;
  return true;
}

}  // namespace kvorum::search
