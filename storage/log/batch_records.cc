#include "storage/log/batch_records.h"

#include <utility>

#include "storage/disk/crc32c.h"

namespace kvorum::storage {

void BatchRecords::append(std::shared_ptr<const std::string> record) {
  shared_bytes_ += record->size();
  shared_.push_back({copied_.size(), std::move(record)});
}

void BatchRecords::keep_first(uint64_t records) {
  size_t end = 0, shared = 0;
  shared_bytes_ = 0;
  for (; records > 0; --records) {
    if (shared < shared_.size() && shared_[shared].at == end) {
      shared_bytes_ += shared_[shared++].record->size();
    } else {
      end += record_bytes(std::string_view(copied_).substr(end));
    }
  }
  copied_.resize(end);
  shared_.resize(shared);
}

void BatchRecords::clear() { keep_first(0); }

template <class Visit>
void BatchRecords::for_each_piece(const Visit& visit) const {
  const std::string_view copied = copied_;
  size_t begin = 0;
  for (const auto& [at, record] : shared_) {
    if (at > begin) visit(copied.substr(begin, at - begin), /*shared=*/false);
    visit(*record, /*shared=*/true);
    begin = at;
  }
  if (begin < copied.size()) visit(copied.substr(begin), /*shared=*/false);
}

void BatchRecords::gather(std::vector<std::string_view>& pieces) const {
  for_each_piece([&pieces](std::string_view piece, bool) { pieces.push_back(piece); });
}

uint32_t BatchRecords::checksum(const Incarnation& incarnation, uint32_t before) const {
  for_each_piece([&](std::string_view piece, bool shared) {
    before = shared ? crc32c_of_record(incarnation, piece, before) : crc32c(piece, before);
  });
  return before;
}

}  // namespace kvorum::storage
