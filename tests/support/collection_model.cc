#include "tests/support/collection_model.h"

#include <algorithm>
#include <vector>

#include "base/check.h"
#include "storage/disk/byte_order.h"
#include "storage/types/stream/stream_change.h"
#include "storage/values/collection.h"
#include "storage/values/field_expiry.h"

namespace kvorum::storage {

namespace {

ModelCollection parse(RowTail tail, std::string_view rows) {
  ModelCollection model;
  Row row;
  while (!rows.empty()) {
    CHECK(take_row(rows, tail, row));
    model.push_back({std::string(row.name), std::string(row.value), row.score, row.expiry_ms});
  }
  return model;
}

std::string change_stream_rows(std::string rows, std::string_view change) {
  if (rows.empty()) append_stream_row(StreamHead(), rows);
  ModelCollection model = parse(RowTail::kValue, rows);
  for (StreamStep step; !change.empty();) {
    CHECK(take_stream_step(change, step));
    const bool put = step.kind == StreamStep::Kind::kPut;
    std::erase_if(model, [&](const ModelElement& each) {
      return each.name >= step.row.name && each.name <= (put ? step.row.name : step.last_name);
    });
    if (put) model.push_back({std::string(step.row.name), std::string(step.row.value), 0, 0});
  }
  return print_rows(ValueType::kStream, std::move(model));
}

// The rows need not agree with each other.
void append_random_stream_step(const std::function<uint64_t(uint64_t)>& below,
                               std::string& change) {
  const StreamId id{below(40) << (below(4) == 0 ? 58 : 4), below(3) * 200};
  const StreamId later{id.ms + below(100), id.sequence};
  const std::string group(below(3), '\xff');
  const std::string consumer(below(4), 'c');
  const std::string value(below(20) == 0 ? below(2000) : below(40), 'v');
  const std::string_view words[] = {"field", value};
  switch (const uint64_t dice = below(32)) {
    case 0:
      return append_put_step(StreamHead{id, later, below(1000)}, change);
    case 1:
      return append_put_step(StreamNode{id, later, below(100)}, change);
    case 2:
      return append_put_step(StreamGroup{group, id, below(3) - 1}, change);
    case 3:
      return append_put_step(StreamConsumer{group, consumer, below(3), below(4) - 1}, change);
    case 4:
      return append_take_step(stream_name::entry(id), change);
    case 5:
      return append_take_step(stream_name::pending(group, id), change);
    case 6:
      return append_take_step(stream_name::consumer(group, consumer), change);
    case 7:
      return append_take_range_step(stream_name::entry(id), stream_name::entry(later), change);
    case 8:
      return append_take_range_step(stream_name::pending(group, id),
                                    stream_name::pending(group, later), change);
    case 9:
      return append_put_step(StreamIdempotence{below(9), below(9), below(999), below(9)}, change);
    case 10:
    case 11:
      return append_put_step(StreamToken{group, consumer, id}, change);
    case 12:
      return append_take_step(stream_name::token(group, consumer), change);
    case 13:
      return append_put_step(StreamPending{group, id, "", 0, below(5), 1 + below(300)}, change);
    default:
      if (dice % 2 == 0) return append_put_step(NewStreamEntry{id, words}, change);
      return append_put_step(StreamPending{group, id, consumer, below(1000), below(5)}, change);
  }
}

void expire_in_model(ModelCollection& model, std::string_view change) {
  ExpiryMs expiry_ms = 0;
  CHECK(take_field_expiry(change, expiry_ms));
  for (const ModelElement& named : parse(RowTail::kNothing, change)) {
    for (ModelElement& each : model) {
      if (each.name == named.name) each.expiry_ms = expiry_ms;
    }
  }
}

void take_due_in_model(ModelCollection& model, std::string_view change) {
  DueFields due;
  CHECK(parse_due_fields(change, due));
  std::sort(model.begin(), model.end(), [](const ModelElement& a, const ModelElement& b) {
    return a.expiry_ms != b.expiry_ms ? a.expiry_ms < b.expiry_ms : a.name < b.name;
  });
  uint64_t taken = 0;
  std::erase_if(model, [&](const ModelElement& each) {
    return each.expiry_ms != 0 && each.expiry_ms <= due.until_ms && taken++ < due.most;
  });
}

}  // namespace

ModelCollection parse_rows(ValueType type, std::string_view rows) {
  return parse(row_tail(type), rows);
}

std::string print_rows(ValueType type, ModelCollection elements) {
  if (type != ValueType::kList) {
    std::sort(elements.begin(), elements.end(), [](const ModelElement& a, const ModelElement& b) {
      return a.score != b.score ? a.score < b.score : a.name < b.name;
    });
  }
  std::string rows;
  for (const ModelElement& each : elements) {
    append_row({each.name, each.value, each.score, each.expiry_ms}, row_tail(type), rows);
  }
  return rows;
}

std::string model_rows(ValueType type, const Elements& elements) {
  std::string rows;
  for (auto place = elements.begin(); !place.at_end(); place.next()) rows += place.bytes();
  return print_rows(type, parse_rows(type, rows));
}

std::string change_rows(ValueType type, std::string_view rows, std::string_view change) {
  if (type == ValueType::kStream) return change_stream_rows(std::string(rows), change);
  ModelCollection model = parse_rows(type, rows);
  const auto kind = static_cast<CollectionChange>(change.front());
  change.remove_prefix(1);
  if (kind == CollectionChange::kExchange) {
    uint64_t rank = 0;
    uint64_t removed = 0;
    CHECK(take_varint(change, rank) && take_varint(change, removed));
    const auto from =
        model.begin() + static_cast<ptrdiff_t>(std::min<uint64_t>(rank, model.size()));
    const auto left = static_cast<uint64_t>(model.end() - from);
    const auto at = model.erase(from, from + static_cast<ptrdiff_t>(std::min(removed, left)));
    const ModelCollection added = parse(RowTail::kNothing, change);
    model.insert(at, added.begin(), added.end());
    return print_rows(type, model);
  }
  if (kind == CollectionChange::kExpire || kind == CollectionChange::kTakeDue) {
    (kind == CollectionChange::kExpire ? expire_in_model : take_due_in_model)(model, change);
    return print_rows(type, model);
  }
  const bool put = kind == CollectionChange::kPut;
  for (const ModelElement& each : parse(put ? row_tail(type) : RowTail::kNothing, change)) {
    std::erase_if(model, [&](const ModelElement& other) { return other.name == each.name; });
    if (put) model.push_back(each);
  }
  return print_rows(type, model);
}

std::string random_change(ValueType type, uint64_t size,
                          const std::function<uint64_t(uint64_t)>& below) {
  std::string change;
  if (type == ValueType::kStream) {
    for (uint64_t i = 1 + below(12); i > 0; --i) append_random_stream_step(below, change);
    return change;
  }
  const auto text = [&] {
    return std::string(below(20) == 0 ? below(2000) : below(12), 'x') + std::to_string(below(99));
  };
  const bool growing = below(3) != 0;
  if (type == ValueType::kList) {
    const uint64_t end = below(3);
    begin_exchange(end == 0   ? 0
                   : end == 1 ? size
                              : below(size + 1),
                   below(growing ? 2 : 30), change);
  } else if (growing) {
    begin_put(change);
  } else {
    begin_take(change);
    for (uint64_t i = below(60); i > 0; --i) {
      append_row({.name = text()}, RowTail::kNothing, change);
    }
    return change;
  }
  for (uint64_t i = below(growing ? 12 : 2); i > 0; --i) {
    const std::string name = text();
    const std::string value = text();
    append_row({.name = name, .value = value, .score = static_cast<double>(below(5))},
               row_tail(type), change);
  }
  return change;
}

}  // namespace kvorum::storage
