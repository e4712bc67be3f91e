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
  all_[number] = {};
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
  indexed_.erase(number);
  if (size() != 0) return;
  all_ = PagedArray<Document>();
  indexed_ = DocumentSet();
  stamps_.clear();
  figures_.clear();
  first_free_ = kNone;
}

void Documents::set_indexed(DocumentNumber number, storage::Hlc stamp, ScoreFigures figures) {
  indexed_.add(number);
  stamps_.set(number, stamp);
  figures_.set(number, figures);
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
