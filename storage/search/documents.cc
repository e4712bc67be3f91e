#include "storage/search/documents.h"

#include <new>
#include <string>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/values/allocation_size.h"

namespace kvorum::search {

using storage::RowTail;

Documents::Documents(uint64_t hash_seed)
    : numbers_(storage::Elements::Order::kHash, RowTail::kScore, hash_seed) {}

Documents::~Documents() { release(SIZE_MAX); }

std::optional<DocumentNumber> Documents::find(std::string_view key) const {
  const auto place = numbers_.find(key);
  if (place.at_end()) return std::nullopt;
  return static_cast<DocumentNumber>(place.row().score);
}

DocumentNumber Documents::add(std::string_view key) {
  DocumentNumber number = first_free_;
  if (number == kNone) {
    number = end();
    CHECK(number != kNone);
    all_.push_back({});
  } else {
    first_free_ = all_[number].next_free;
  }
  all_[number] = {.slot = static_cast<uint16_t>(storage::hash_slot(key))};
  hide_unless_shown(number);
  std::string row;
  append_row({.name = key, .score = static_cast<double>(number)}, RowTail::kScore, row);
  numbers_.insert(row);
  row.clear();
  append_row({.name = key}, RowTail::kNothing, row);
  set_extract(number, row);
  return number;
}

void Documents::remove(DocumentNumber number) {
  numbers_.erase(numbers_.find(all_[number].key()));
  set_extract(number, {});
  all_[number] = {.next_free = std::exchange(first_free_, number)};
  if (hidden_.erase(number)) hidden_length_ -= length_of(number);
  indexed_.erase(number);
  if (size() != 0) return;
  all_ = PagedArray<Document>();
  indexed_ = DocumentSet();
  stamps_.clear();
  figures_.clear();
  first_free_ = kNone;
}

void Documents::set_indexed(DocumentNumber number, storage::Hlc stamp, ScoreFigures figures) {
  if (hidden_.has(number)) hidden_length_ = hidden_length_ - length_of(number) + figures.length;
  indexed_.add(number);
  stamps_.set(number, stamp);
  figures_.set(number, figures);
}

void Documents::show_only(const Slots* slots) {
  if (slots == nullptr ? shown_slots_ == nullptr : shown_slots_ && *shown_slots_ == *slots) return;
  shown_slots_ = slots == nullptr ? nullptr : std::make_unique<Slots>(*slots);
  hidden_ = DocumentSet();
  hidden_length_ = 0;
  base::LongLoop loop;
  for (DocumentNumber number = 0; slots != nullptr && number < end(); ++number, loop.step()) {
    if (!all_[number].is_free()) hide_unless_shown(number);
  }
}

void Documents::hide_unless_shown(DocumentNumber number) {
  if (shown_slots_ == nullptr || shown_slots_->test(all_[number].slot)) return;
  hidden_.add(number);
  hidden_length_ += length_of(number);
}

void Documents::set_extract(DocumentNumber number, std::string_view extract) {
  CHECK(extract.size() <= UINT32_MAX);
  Document& document = all_[number];
  if (extract.size() != document.size) {
    if (document.size != 0) extract_bytes_ -= storage::allocation_bytes(document.size);
    ::operator delete(std::exchange(document.bytes, nullptr));
    document.size = static_cast<uint32_t>(extract.size());
    if (extract.empty()) return;
    document.bytes = static_cast<char*>(::operator new(extract.size()));
    extract_bytes_ += storage::allocation_bytes(extract.size());
  }
  base::copy_long(document.bytes, extract);
}

void Documents::relocate(DocumentNumber number, storage::Relocation& relocation) {
  if (Document& document = all_[number]; document.size != 0)
    relocation.relocate(document.bytes, document.size);
  all_.relocate_page_at(number, relocation);
  stamps_.relocate_page_at(number, relocation);
  figures_.relocate_page_at(number, relocation);
}

bool Documents::release(size_t max) {
  for (; max > 0 && !all_.empty(); --max, all_.pop_back()) set_extract(end() - 1, {});
  return !all_.empty();
}

}  // namespace kvorum::search
