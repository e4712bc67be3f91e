#include "storage/disk/byte_range.h"

namespace kvorum::storage {

void ByteSource::fail(const absl::Status& status) {
  status_.Update(status);
  window_ = {};
}

bool ByteSource::move_window(uint64_t offset, size_t size) {
  if (!status_.ok()) return false;
  const auto has_bytes = [&](const Page& page) {
    return page.offset <= offset && offset + size <= page.offset + page.bytes.size();
  };
  auto* page = std::ranges::find_if(pages_, has_bytes);
  if (page == pages_.end() && file_ != nullptr) {
    page = &pages_[pages_read_++ % pages_.size()];
    page->offset = offset;
    page->bytes.resize(std::max(size, kPageBytes));
    const auto read = file_->read_at(offset, page->bytes.data(), page->bytes.size());
    page->bytes.resize(read.value_or(0));
    status_ = read.status();
  }
  if (page == pages_.end() || !has_bytes(*page)) {
    fail(absl::DataLossError("cut short while it is read"));
    return false;
  }
  window_ = page->bytes;
  window_offset_ = page->offset;
  return true;
}

bool ByteRange::malformed() const {
  if (source_ != nullptr) source_->fail(absl::DataLossError("malformed entry"));
  return false;
}

bool have_same_bytes(ByteRange one, ByteRange other) {
  if (one.size() != other.size()) return false;
  while (!one.empty()) {
    const std::string piece(one.take(ByteSource::kPageBytes).view());
    if (piece != other.take(ByteSource::kPageBytes).view()) return false;
  }
  return true;
}

}  // namespace kvorum::storage
