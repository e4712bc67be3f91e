#include "storage/search/document_set.h"

namespace kvorum::search {

DocumentPage& DocumentSet::add_page(DocumentNumber number) {
  const size_t page = number / DocumentPage::kSize;
  if (page >= pages_.size()) pages_.resize(page + 1);
  pages_[page] = std::make_unique<DocumentPage>(number);
  return *pages_[page];
}

bool DocumentSet::erase(DocumentNumber number) {
  if (!has(number)) return false;
  page_for(number).erase(number);
  --size_;
  return true;
}

void DocumentSet::add_all(const DocumentPage& page) {
  if (page.empty()) return;
  DocumentPage& own = page_for(page.first_number());
  size_ -= own.size();
  own.add_all(page);
  size_ += own.size();
}

void DocumentSet::add_all(const DocumentSet& other) {
  for (const auto& page : other.pages_) {
    if (page != nullptr) add_all(*page);
  }
}

std::optional<DocumentNumber> DocumentSet::first_from(DocumentNumber from) const {
  for (size_t at = from / DocumentPage::kSize; size_ != 0 && at < pages_.size(); ++at) {
    if (pages_[at] == nullptr || pages_[at]->empty() || pages_[at]->back() < from) continue;
    if (pages_[at]->front() >= from) return pages_[at]->front();
    DocumentPage rest = *pages_[at];
    rest.erase_below(from);
    return rest.front();
  }
  return std::nullopt;
}

DocumentPage DocumentSet::take_first(DocumentNumber from, size_t most) {
  DocumentPage taken = page_for(*first_from(from)).take_first(most);
  size_ -= taken.size();
  return taken;
}

void DocumentSet::keep_members_in(DocumentPage& page) const {
  const DocumentPage* const own = find_page(page.first_number());
  own != nullptr ? page.keep_only(*own) : page.clear();
}

void DocumentSet::erase_members_from(DocumentPage& page) const {
  if (const DocumentPage* own = find_page(page.first_number())) page.erase_all(*own);
}

}  // namespace kvorum::search
