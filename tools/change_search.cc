#include "tools/change_search.h"

#include <algorithm>

#include "base/text.h"
#include "tools/print.h"

namespace kvorum::tools {
namespace {

std::string history_prefix(const std::string& id) {
  return id.empty() ? id : base::concat("history ", id, " ");
}

std::string lsn_and_time(const storage::RecordHeader& record) {
  return base::concat("lsn ", record.lsn.value(), " ", storage::time_text(record.unix_ms()));
}

}  // namespace

void ChangeSearch::Tally::add(const storage::RecordHeader& record) {
  // A cluster's first record has no time.
  if (count == 0 || first.unix_ms() == 0 || record.stamp.hlc < first.stamp.hlc) first = record;
  if (count == 0 || record.stamp.hlc >= last.stamp.hlc) last = record;
  ++count;
}

std::string ChangeSearch::Tally::range_text() const {
  return count == 0 ? "" : base::concat(", from ", lsn_and_time(first), " to ", lsn_and_time(last));
}

JsonObject ChangeSearch::Tally::json() const {
  JsonObject object;
  object.number("count", count);
  if (count == 0) return object;
  object.number("first_lsn", first.lsn.value()).number("first_unix_ms", first.unix_ms());
  object.number("last_lsn", last.lsn.value()).number("last_unix_ms", last.unix_ms());
  return object;
}

void ChangeSearch::record(const storage::RecordView& record) {
  record_ = record.header;
  newest_ = std::max(newest_, record_.lsn);
  if (filter_.window.contains(record_)) records_.add(record_);
}

void ChangeSearch::effect(const storage::Effect& effect) {
  if (!filter_.window.contains(record_) || !filter_.matches(effect)) return;
  changes_[{history_, effect_name(effect)}].add(record_);
  if (listing_ == Listing::kText) {
    print_line(
        base::concat(history_prefix(history_), lsn_and_time(record_), " ", describe(effect)));
  } else if (listing_ == Listing::kJson) {
    JsonObject object = effect_json(effect, record_.lsn);
    object.number("unix_ms", record_.unix_ms());
    if (!history_.empty()) object.text("history", history_);
    print_line(object.str());
  }
}

absl::Status ChangeSearch::check_window(uint64_t now_ms) const {
  constexpr uint64_t kYear2020 = 1'577'836'800, kYear = 365 * 86'400;
  for (const storage::Point& point : {filter_.window.since, filter_.window.until}) {
    const uint64_t number = point.lsn.value_or(storage::Lsn{0}).value();
    if (number <= newest_.value() || number < kYear2020 || number > now_ms / 1000 + kYear) continue;
    return absl::InvalidArgumentError(base::concat(number,
                                                   " is taken for an lsn, and the log has no such "
                                                   "record; for a time, give Unix milliseconds or ",
                                                   storage::time_text(number * 1000)));
  }
  return absl::OkStatus();
}

std::string ChangeSearch::text() const {
  std::string text = base::concat("searched ", records_.count, " records", records_.range_text());
  if (found_nothing()) return text + ": no change matches";
  for (const auto& [of, tally] : changes_) {
    text += base::concat("\n", history_prefix(of.first), of.second, ": ", tally.count,
                         tally.range_text());
  }
  return text;
}

JsonObject ChangeSearch::json() const {
  JsonList changes;
  for (const auto& [of, tally] : changes_) {
    JsonObject object = tally.json();
    if (!of.first.empty()) object.text("history", of.first);
    changes.json(object.text("effect", of.second));
  }
  JsonObject object;
  object.json("searched", records_.json()).json("changes", changes);
  return object;
}

}  // namespace kvorum::tools
