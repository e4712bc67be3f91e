#include "server/commands/search/contents.h"

#include <algorithm>
#include <span>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/json/number.h"
#include "storage/json/quoting.h"
#include "storage/search/aggregate/value.h"
#include "storage/search/numbers.h"
#include "storage/search/path_values.h"

namespace kvorum::server {
namespace {

// As Redis does up to dialect 2: a string loses its quotes, and true is 1.
void reply_as_scalar(resp::ReplyWriter& reply, std::string_view value) {
  switch (json::kind_of(value)) {
    case json::Kind::kNull:
      return reply.null();
    case json::Kind::kBoolean:
      return reply.bulk(value == "true" ? "1" : "0");
    case json::Kind::kString:
      return reply.bulk(json::unquote(value));
    case json::Kind::kNumber:
      if (json::is_integer(value)) return reply.bulk(value);
      return reply.bulk(search::text_of_stored(json::to_double(value)));
    default:
      return reply.bulk(value);
  }
}

// A text that is no number is returned as it is.
void reply_as_number(resp::ReplyWriter& reply, std::string_view text) {
  const std::optional<search::Value> number = search::stored_number_in(text);
  number.has_value() ? reply.bulk(text_of(*number)) : reply.bulk(text);
}

}  // namespace

SearchContents::SearchContents(const search::Request& request, const search::SearchBasis& basis)
    : definition_(basis.index.definition()), request_(request), budget_(basis.budget) {
  if (!request.with_content) return;
  if (request.highlighting.has_value())
    highlighter_ = std::make_unique<search::highlight::Highlighter>(request, basis.index, budget_,
                                                                    basis.counts);
  const search::Field* const sort_by = request.selection.sort_field;
  if (!request.returned.has_value()) {
    for (const std::string& name : request.distance_names) add_column(name, name);
    if (sort_by != nullptr) {
      columns_.push_back({.name = sort_by->name,
                          .in_hash = sort_by->identifier,
                          .path = sort_by->path,
                          .is_sortable = sort_by->sortable,
                          .named = named_for(sort_by->name, sort_by->name)});
      // This column then stands for the hash's field, which the schema may have under more names.
      if (highlighter_ != nullptr && sort_by->name == sort_by->identifier)
        columns_.back().named = highlighter_->choice().named_identifier(sort_by->identifier);
    }
    if (definition_.is_on_json())
      columns_.push_back({.name = "$", .in_hash = {}, .path = {}, .named = named_for("$", "$")});
    return;
  }
  for (const search::NamedField& item : *request.returned) add_column(item.source, item.name);
  // As in Redis, what is sorted by comes first.
  std::stable_partition(columns_.begin(), columns_.end(), [&](const Column& column) {
    return sort_by != nullptr && column.name == sort_by->name;
  });
}

void SearchContents::add_column(std::string_view source, std::string_view name) {
  const std::vector<std::string>& distances = request_.distance_names;
  if (const auto found = std::ranges::find(distances, source); found != distances.end()) {
    distances_.emplace_back(found - distances.begin(), name);
  } else if (const search::Field* field = definition_.find(source)) {
    columns_.push_back({name, field->identifier, field->path,
                        field->type == search::FieldType::kNumeric, field->sortable,
                        named_for(source, name)});
  } else if (source == "__key") {
    name_of_key_ = name;
  } else if (!definition_.is_on_json()) {
    columns_.push_back({name, source, {}, false, false, named_for(source, name)});
  } else if (source.starts_with('$')) {
    if (absl::StatusOr<json::Path> path = search::parse_field_path(source); path.ok())
      columns_.push_back({name, {}, *std::move(path), false, false, named_for(source, name)});
  }
}

search::highlight::Treatment SearchContents::named_for(std::string_view source,
                                                       std::string_view name) const {
  if (highlighter_ == nullptr) return {};
  return highlighter_->choice().named_column(source, name);
}

void SearchContents::reply_highlighted(resp::ReplyWriter& reply, std::string_view text,
                                       const search::highlight::Treatment& named) {
  const search::highlight::Treatment treatment = highlighter_->choice().complete(named);
  if (!treatment.changes_text()) return reply.bulk(text);
  const std::string rewritten = highlighter_->rewrite_text(text, treatment);
  budget_.may_allocate(2 * rewritten.size()) ? reply.bulk(rewritten) : reply.null();
}

void SearchContents::reply(resp::ReplyWriter& reply, const search::Match& match) {
  const storage::Entry& entry = match.value.entry;
  if (highlighter_ != nullptr) highlighter_->begin_row(match.value);
  const size_t mark = reply.begin_map();
  size_t pairs = 0;
  for (const auto& [which, name] : distances_) {
    if (std::isnan(match.distances[which])) continue;
    reply.bulk(name);
    reply.bulk(search::text_of_computed(match.distances[which]));
    ++pairs;
  }
  if (definition_.is_on_json()) {
    for (const Column& column : columns_) pairs += reply_of_document(reply, entry.string(), column);
  } else {
    pairs += reply_of_hash(reply, match.value);
  }
  if (name_of_key_.has_value()) {
    reply.bulk(*name_of_key_);
    const search::highlight::Treatment named = named_for("__key", *name_of_key_);
    named.has_clause() ? reply_highlighted(reply, entry.key(), named) : reply.bulk(entry.key());
    ++pairs;
  }
  reply.end_map(mark, pairs);
}

size_t SearchContents::reply_of_hash(resp::ReplyWriter& reply, const search::IndexedValue& hash) {
  const storage::Elements fields = hash.entry.elements(hash.hash_seed);
  size_t pairs = 0;
  for (const Column& column : columns_) {
    const auto place = fields.find(column.in_hash);
    if (place.at_end()) continue;
    const std::string_view value = place.row().value;
    if (!budget_.may_allocate(2 * value.size())) break;
    reply.bulk(column.name);
    if (highlighter_ != nullptr &&
        !(column.is_number && search::stored_number_in(value).has_value())) {
      reply_highlighted(reply, value, column.named);
    } else {
      column.is_number ? reply_as_number(reply, value) : reply.bulk(value);
    }
    ++pairs;
  }
  if (request_.returned.has_value() || !budget_.may_allocate(2 * hash.entry.value_bytes()))
    return pairs;
  const bool has_first = pairs != 0;
  base::LongLoop loop;
  for (auto place = fields.begin(); !place.at_end(); place.next(), loop.step()) {
    const storage::Row row = place.row();
    if (has_first && row.name == columns_.front().name) continue;
    if (definition_.hides(row.name)) continue;
    reply.bulk(row.name);
    if (highlighter_ == nullptr) {
      reply.bulk(row.value);
    } else {
      reply_highlighted(reply, row.value, highlighter_->choice().named_identifier(row.name));
    }
    ++pairs;
  }
  return pairs;
}

size_t SearchContents::reply_of_document(resp::ReplyWriter& reply, std::string_view document,
                                         const Column& column) {
  const json::Matches matches = search::find_path_matches(document, column.path, budget_);
  if (matches.empty() || !budget_.may_allocate(2 * matches.front().in(document).size())) return 0;
  reply.bulk(column.name);
  const std::string_view first = matches.front().in(document);
  const bool is_single = matches.size() == 1 && json::kind_of(first) != json::Kind::kArray;
  const bool is_scalar = request_.dialect < 3 || (is_single && column.is_sortable);
  if (highlighter_ != nullptr) {
    const std::string values = highlighter_->rewrite_json(
        document, std::span(matches).first(is_scalar ? 1 : matches.size()), column.named);
    if (!budget_.may_allocate(3 * values.size())) {
      reply.null();
    } else {
      is_scalar ? reply_as_scalar(reply, values) : reply.bulk(base::concat("[", values, "]"));
    }
  } else if (is_scalar) {
    reply_as_scalar(reply, first);
  } else {
    reply.bulk(search::as_json_array(document, matches, budget_));
  }
  return 1;
}

}  // namespace kvorum::server
