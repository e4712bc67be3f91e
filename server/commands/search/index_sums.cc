#include "server/commands/search/index_sums.h"

#include <array>

namespace kvorum::server {
namespace {

constexpr std::array kSummedFigures = {
    &IndexSums::documents,    &IndexSums::numbers,    &IndexSums::terms,
    &IndexSums::rows,         &IndexSums::all_bytes,  &IndexSums::extract_bytes,
    &IndexSums::vector_bytes, &IndexSums::known_keys, &IndexSums::unread_keys,
    &IndexSums::builds,       &IndexSums::uses};

search::Value value_of_figure(uint64_t figure) {
  return search::Value::of_number(static_cast<double>(figure));
}

}  // namespace

IndexSums::IndexSums(const search::NamedIndex& named) {
  const search::Index& index = *named.index;
  documents = index.shown_size();
  numbers = index.documents().end();
  terms = index.words().term_count();
  rows = index.row_count();
  all_bytes = index.memory_bytes();
  extract_bytes = index.documents().memory_bytes();
  for (const search::VectorColumn* column : index.vector_columns())
    vector_bytes += column->memory_bytes();
  known_keys = index.size();
  unread_keys = index.listed();
  builds = named.is_building() ? 1 : 0;
  uses = named.uses;
  used_dialects = named.used_dialects;
  failures.push_back(index.failures());
  for (const search::Field& field : index.definition().fields)
    failures.push_back(index.failures(field));
}

search::aggregate::Row IndexSums::as_row() const {
  search::aggregate::Row row;
  for (const auto figure : kSummedFigures) row.push_back(value_of_figure(this->*figure));
  row.push_back(value_of_figure(used_dialects));
  for (const auto& [count, last_error, last_key] : failures) {
    row.insert(row.end(), {value_of_figure(count), search::Value::of_text(last_error),
                           search::Value::of_text(last_key)});
  }
  return row;
}

void IndexSums::add(const search::aggregate::Row& row) {
  auto next = row.begin();
  const auto take_figure = [&] { return static_cast<uint64_t>(number_in(*next++).value_or(0)); };
  for (const auto figure : kSummedFigures) this->*figure += take_figure();
  used_dialects |= take_figure();
  for (search::Index::Failures& each : failures) {
    const uint64_t count = take_figure();
    if (count != 0) each = {each.count + count, text_of(next[0]), text_of(next[1])};
    next += 2;
  }
}

}  // namespace kvorum::server
