#include "server/commands/search/contents.h"

#include <algorithm>
#include <cmath>

#include "base/long_work.h"
#include "server/engine/arguments.h"
#include "server/engine/keys/key_access.h"
#include "storage/json/matches.h"
#include "storage/json/number.h"
#include "storage/json/quoting.h"
#include "storage/search/numbers.h"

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
      return reply.bulk(text_of_indexed_number(json::to_double(value)));
    default:
      return reply.bulk(value);
  }
}

}  // namespace

std::string text_of_indexed_number(double number) {
  if (std::abs(number) < 0x1p63 && number == std::trunc(number))
    return std::to_string(static_cast<int64_t>(number));
  std::array<char, resp::kRealBytes> buffer;
  return std::string(resp::print_real(number, buffer));
}

SearchContents::SearchContents(CommandContext& context, const search::Definition& definition,
                               const search::Request& request, search::QueryBudget& budget)
    : context_(context), definition_(definition), request_(request), budget_(budget) {
  if (!request.with_content) return;
  const search::Field* const sort_by = request.sort_by;
  if (!request.returned.has_value()) {
    if (sort_by != nullptr) add_column({sort_by->name, sort_by->name});
    if (definition.is_on_json()) columns_.push_back({.name = "$", .in_hash = {}, .path = {}});
    return;
  }
  for (const search::Returned& item : *request.returned) add_column(item);
  // As in Redis, what is sorted by comes first.
  std::stable_partition(columns_.begin(), columns_.end(), [&](const Column& column) {
    return sort_by != nullptr && column.name == sort_by->name;
  });
}

void SearchContents::add_column(const search::Returned& item) {
  if (const search::Field* field = definition_.find(item.source)) {
    columns_.push_back(
        {item.name, field->identifier, field->path, field->type == search::FieldType::kNumeric});
  } else if (item.source == "__key") {
    name_of_key_ = item.name;
  } else if (!definition_.is_on_json()) {
    columns_.push_back({item.name, item.source, {}});
  } else if (item.source.starts_with('$')) {
    if (absl::StatusOr<json::Path> path = json::parse_path(item.source); path.ok())
      columns_.push_back({item.name, {}, *std::move(path)});
  }
}

void SearchContents::reply(const storage::Entry& entry) {
  const size_t mark = context_.reply.begin_map();
  size_t pairs = 0;
  if (definition_.is_on_json()) {
    for (const Column& column : columns_) pairs += reply_of_document(entry.string(), column);
  } else {
    pairs = reply_of_hash(entry);
  }
  if (name_of_key_.has_value()) {
    context_.reply.bulk(*name_of_key_);
    context_.reply.bulk(entry.key());
    ++pairs;
  }
  context_.reply.end_map(mark, pairs);
}

size_t SearchContents::reply_of_hash(const storage::Entry& hash) {
  resp::ReplyWriter& reply = context_.reply;
  const storage::Elements fields = hash.elements(context_.keys.keyspace().hash_seed());
  size_t pairs = 0;
  for (const Column& column : columns_) {
    const auto place = fields.find(column.in_hash);
    if (place.at_end()) continue;
    const std::string_view value = place.row().value;
    const auto number = column.is_number ? search::parse_real(value) : std::nullopt;
    // An id of 19 digits keeps them all.
    const bool as_written = !number.has_value() || base::parse_integer<int64_t>(value).has_value();
    reply.bulk(column.name);
    as_written ? reply.bulk(value) : reply.bulk(text_of_indexed_number(*number));
    ++pairs;
  }
  if (request_.returned.has_value()) return pairs;
  const bool has_first = pairs != 0;
  base::LongLoop loop;
  for (auto place = fields.begin(); !place.at_end(); place.next(), loop.step()) {
    const storage::Row row = place.row();
    if (has_first && row.name == columns_.front().name) continue;
    if (definition_.score_field.has_value() && row.name == definition_.score_field->name) continue;
    reply.bulk(row.name);
    reply.bulk(row.value);
    ++pairs;
  }
  return pairs;
}

size_t SearchContents::reply_of_document(std::string_view document, const Column& column) {
  if (!budget_.spend(column.path.is_root() ? 1 : document.size() / 16)) return 0;
  const absl::StatusOr<json::Matches> matches = json::find_matches(document, column.path.steps);
  if (!matches.ok())
    budget_.fail(
        absl::OutOfRangeError(base::concat("ERR ", base::view(matches.status().message()))));
  if (!matches.ok() || matches->empty()) return 0;
  resp::ReplyWriter& reply = context_.reply;
  reply.bulk(column.name);
  if (request_.dialect < 3) {
    reply_as_scalar(reply, matches->front().in(document));
    return 1;
  }
  std::string all;
  for (const json::Match& match : *matches) {
    if (!context_.keys.has_room(2 * match.in(document).size())) break;
    all += all.empty() ? '[' : ',';
    base::append_long(all, match.in(document));
  }
  reply.bulk(all += ']');
  return 1;
}

}  // namespace kvorum::server
