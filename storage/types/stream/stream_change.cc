#include "storage/types/stream/stream_change.h"

#include "base/long_work.h"

namespace kvorum::storage {

namespace {

bool take_removable_name(std::string_view& change, Row& row) {
  return take_row(change, RowTail::kNothing, row) && row.expiry_ms == 0 && !row.name.empty() &&
         part_of(row.name) > StreamPart::kHead && part_of(row.name) <= StreamPart::kOwned;
}

}  // namespace

void append_take_step(std::string_view name, std::string& change) {
  change += static_cast<char>(StreamStep::Kind::kTake);
  append_row({.name = name}, RowTail::kNothing, change);
}

void append_take_range_step(std::string_view first, std::string_view last, std::string& change) {
  change += static_cast<char>(StreamStep::Kind::kTakeRange);
  append_row({.name = first}, RowTail::kNothing, change);
  append_row({.name = last}, RowTail::kNothing, change);
}

bool take_stream_step(std::string_view& change, StreamStep& step) {
  if (change.empty()) return false;
  step.kind = static_cast<StreamStep::Kind>(change.front());
  change.remove_prefix(1);
  switch (step.kind) {
    case StreamStep::Kind::kPut:
      step.bytes = change;
      if (!take_row(change, RowTail::kValue, step.row)) return false;
      step.bytes.remove_suffix(change.size());
      return true;
    case StreamStep::Kind::kTake:
      if (!take_removable_name(change, step.row)) return false;
      step.last_name = step.row.name;
      return !is_index(part_of(step.row.name));
    case StreamStep::Kind::kTakeRange: {
      Row last;
      if (!take_removable_name(change, step.row) || !take_removable_name(change, last))
        return false;
      step.last_name = last.name;
      return part_of(step.row.name) == part_of(last.name);
    }
  }
  return false;
}

bool is_stream_change(std::string_view change) {
  StreamStep step;
  for (base::LongLoop loop; take_stream_step(change, step); loop.step()) {
    if (step.kind == StreamStep::Kind::kPut && !is_stream_row(step.row)) return false;
    if (change.empty()) return true;
  }
  return false;
}

}  // namespace kvorum::storage
