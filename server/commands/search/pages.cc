#include "server/commands/search/pages.h"

#include <algorithm>
#include <utility>

#include "base/long_work.h"
#include "storage/regions/fields.h"

namespace kvorum::server {

absl::Status malformed_page() {
  return absl::DataLossError("ERR a shard has sent rows that this one cannot read");
}

void PageWriter::add(const search::aggregate::Row& row) {
  storage::append_varint(row.size(), rows_);
  for (const search::Value& value : row) append_value(value, rows_);
}

void PageWriter::reply(resp::ReplyWriter& reply, const PageHead& head) {
  std::string page;
  storage::append_varint(head.total, page);
  storage::append_real(head.best_score, page);
  storage::append_sized(head.profile, page);
  base::append_long(page, std::exchange(rows_, {}));
  reply.bulk(page);
}

PageReader::PageReader(std::shared_ptr<GatheredParts> parts, search::Index& index,
                       search::QueryBudget& budget)
    : IndexReader(budget), parts_(std::move(parts)), pages_(parts_->size()) {
  start_reading(index.readers());
  parts_->on_news = [this] {
    if (std::exchange(awaits_page_, false)) resume_();
  };
  for (size_t part = 0; part < pages_.size(); ++part) open_next_page(part);
}

uint64_t PageReader::total() const {
  uint64_t sum = 0;
  for (const OpenPage& page : pages_) sum += page.head.total;
  return sum;
}

double PageReader::best_score() const {
  double best = 0;
  for (const OpenPage& page : pages_) best = std::max(best, page.head.best_score);
  return best;
}

bool PageReader::open_next_page(size_t part) {
  std::optional<GatheredParts::Page> next = parts_->take_page(part);
  if (!next.has_value()) {
    budget_.fail(parts_->status());
    awaits_page_ = budget_.status().ok();
    return false;
  }
  OpenPage& page = pages_[part] = {*std::move(next), {}};
  storage::FieldReader fields(page.bytes);
  page.head = {fields.number(), fields.real(), std::string(fields.text())};
  page.read_bytes = page.bytes.size() - fields.rest().size();
  if (!fields.ok()) budget_.fail(malformed_page());
  return budget_.may_allocate(page.bytes.size());
}

search::Pull PageReader::next(size_t part, size_t row_size, search::aggregate::Row& row) {
  OpenPage& page = pages_[part];
  while (page.read_bytes == page.bytes.size()) {
    if (page.is_last) return search::Pull::kEnd;
    if (!open_next_page(part)) return search::Pull::kPause;
  }
  storage::FieldReader fields(std::string_view(page.bytes).substr(page.read_bytes));
  fields.require(fields.number() == row_size);
  row.resize(row_size);
  for (search::Value& value : row) value = search::read_value(fields);
  const size_t before = std::exchange(page.read_bytes, page.bytes.size() - fields.rest().size());
  if (!fields.ok()) budget_.fail(malformed_page());
  const bool goes_on = budget_.spend(2 * row_size + (page.read_bytes - before) / 32);
  return goes_on ? search::Pull::kItem : search::Pull::kPause;
}

void PageReader::release() {
  stop_reading();
  if (parts_ != nullptr) std::exchange(parts_, nullptr)->on_news = nullptr;
}

}  // namespace kvorum::server
