#include "storage/types/document/document_indexes.h"

#include <optional>
#include <utility>

#include "storage/json/index.h"
#include "storage/keyspace/entry.h"
#include "storage/values/large_string.h"

namespace kvorum::storage {

class DocumentIndexes::Attached final : public StringIndex {
 public:
  void follow(std::string_view text, std::span<const Replacement> all) override {
    if (!index.has_value()) return;
    absl::InlinedVector<json::Index::Change, 4> changes;
    for (const auto& [offset, removed, bytes] : all)
      changes.push_back({offset, removed, bytes.size()});
    if (!index->follow(text, changes)) index.reset();
  }

  std::optional<json::Index> index;
  bool used = false;  // since it was last at the front of the queue
};

DocumentIndexes::DocumentIndexes() : memory_(std::make_shared<json::IndexMemory>()) {}

json::Document DocumentIndexes::open(const Entry& document) {
  const std::string_view text = document.string();
  if (text.size() < kLeastIndexedBytes) return text;
  std::shared_ptr<StringIndex>& slot = document.as<LargeString>().index();
  auto* attached = static_cast<Attached*>(slot.get());
  if (attached == nullptr || !attached->index.has_value()) {
    // Making an index takes longer than a scan. If they do not all fit, most would be dropped
    // unused.
    constexpr uint64_t kScansForAnIndex = 32;
    const bool crowded = memory_bytes() > memory_->limit_bytes / 4 * 3;
    if (crowded && ++misses_ % kScansForAnIndex != 0) return text;
    // Its place in the queue is taken last, so that it cannot be dropped here.
    auto made = std::make_shared<Attached>();
    made->index.emplace(text, memory_);
    attached = made.get();
    slot = made;
    drop_unused(/*kept=*/0);
    queue_.push_back(made);
  }
  attached->used = true;
  return {text, &*attached->index};
}

void DocumentIndexes::set_limit(size_t bytes) {
  memory_->limit_bytes = bytes;
  drop_unused(/*kept=*/1);
}

void DocumentIndexes::drop_unused(size_t kept) {
  if (queue_.size() >= next_purge_size_) {
    std::erase_if(queue_, [](const std::weak_ptr<Attached>& each) { return each.expired(); });
    next_purge_size_ = 2 * queue_.size() + 64;
  }
  base::LongLoop loop;
  for (; memory_bytes() > memory_->limit_bytes && queue_.size() > kept; queue_.pop_front()) {
    loop.step();
    const std::shared_ptr<Attached> oldest = queue_.front().lock();
    if (oldest == nullptr) continue;
    if (std::exchange(oldest->used, false)) {
      queue_.push_back(oldest);
    } else {
      oldest->index.reset();
    }
  }
}

size_t DocumentIndexes::memory_bytes() const {
  return memory_->used_bytes.load(std::memory_order_relaxed);
}

size_t DocumentIndexes::memory_bytes_of(const Entry& entry) {
  if (entry.type() != ValueType::kDocument || entry.string().size() <= kMaxInlineValueBytes)
    return 0;
  const auto* attached = static_cast<const Attached*>(entry.as<LargeString>().index().get());
  return attached != nullptr && attached->index.has_value() ? attached->index->memory_bytes() : 0;
}

}  // namespace kvorum::storage
