// A string value above kMaxInlineValueBytes: contiguous, growing geometrically, with the hash of
// its chunks kept up to date. Thread: as LargeValue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "storage/values/large_value.h"

namespace kvorum::storage {

// `bytes` take the place of `removed` bytes from `offset` on, and what follows them moves.
struct Replacement {
  uint64_t offset = 0;
  uint64_t removed = 0;
  std::string_view bytes = {};
};

// REQUIRES: the removed bytes are within `text`.
[[nodiscard]] std::string replaced(std::string_view text, const Replacement& replacement);

class LargeString final : public LargeValue {
 public:
  using Reference = std::unique_ptr<LargeString, Release>;

  // Capacity is exactly what the bytes need.
  static Reference create(std::string_view bytes);

  // What splicing `bytes` into `old` gives: see splice().
  static Reference create_spliced(std::string_view old, size_t offset, std::string_view bytes,
                                  size_t length);

  [[nodiscard]] std::string_view view() const { return {data_, size_}; }

  [[nodiscard]] LargeValue::Reference clone() const override;
  [[nodiscard]] LargeValue::Reference relocate(Relocation& relocation) override;
  uint64_t relocate_parts(uint64_t cursor, Relocation& relocation) override;
  [[nodiscard]] uint64_t hash() const override { return hash_; }
  [[nodiscard]] uint64_t size() const override { return size_; }
  [[nodiscard]] size_t memory_bytes() const override;
  [[nodiscard]] uint64_t encoded_bytes() const override { return size_; }
  void visit_encoded(absl::FunctionRef<void(std::string_view)> visit) const override {
    visit(view());
  }

  // What takes a splice back: splice(offset, bytes, length) with these.
  struct Undo {
    size_t offset = 0;
    std::string bytes;
    size_t length = 0;
  };

  // Puts `bytes` at `offset` and makes the string `new_length` long; a gap is filled with zeros.
  // REQUIRES: !shared(), offset + bytes.size() <= new_length, `bytes` is not part of this string.
  void splice(size_t offset, std::string_view bytes, size_t new_length);
  [[nodiscard]] Undo undo_of_splice(size_t offset, size_t size, size_t new_length) const;
  // REQUIRES: !shared(), the removed bytes are within this string, and the new ones are not.
  void replace(const Replacement& replacement);

 private:
  LargeString() = default;
  ~LargeString() override;
  void reserve(size_t capacity);

  size_t size_ = 0;
  size_t capacity_ = 0;
  uint64_t hash_ = 0;
  char* data_ = nullptr;
};

}  // namespace kvorum::storage
