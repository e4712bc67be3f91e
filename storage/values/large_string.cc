#include "storage/values/large_string.h"

#include <algorithm>
#include <cstring>
#include <new>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/disk/sized_bytes.h"
#include "storage/values/allocation_size.h"
#include "storage/values/digest.h"
#include "storage/values/relocation.h"

namespace kvorum::storage {
namespace {

// Like hash_chunks, with keep_alive() in between.
uint64_t hash_long(std::string_view value, size_t begin, size_t end) {
  uint64_t sum = 0;
  end = std::min(end, value.size());
  for (; begin + base::kStretchBytes < end; begin += base::kStretchBytes) {
    sum += hash_chunks(value, begin, begin + base::kStretchBytes);
    base::keep_alive();
  }
  return sum + hash_chunks(value, begin, end);
}

// Like memmove, with keep_alive() in between.
void move_long(char* to, const char* from, size_t bytes) {
  for (size_t done = 0; done < bytes && to != from; base::keep_alive()) {
    const size_t size = std::min(bytes - done, base::kStretchBytes);
    const size_t at = to < from ? done : bytes - done - size;
    std::memmove(to + at, from + at, size);
    done += size;
  }
}

}  // namespace

LargeString::~LargeString() { ::operator delete(data_); }

LargeString::Reference LargeString::create(std::string_view bytes) {
  Reference string(new LargeString);
  string->reserve(bytes.size());
  base::copy_long(string->data_, bytes);
  string->size_ = bytes.size();
  string->hash_ = hash_long(bytes, 0, bytes.size());
  return string;
}

LargeString::Reference LargeString::create_spliced(std::string_view old, size_t offset,
                                                   std::string_view bytes, size_t length) {
  CHECK(offset <= length && bytes.size() <= length - offset);
  old = old.substr(0, length);
  Reference string(new LargeString);
  string->reserve(length);
  base::copy_long(string->data_, old);
  base::fill_with_zeros(string->data_ + old.size(), length - old.size());
  base::copy_long(string->data_ + offset, bytes);
  string->size_ = length;
  string->hash_ = hash_long(string->view(), 0, length);
  return string;
}

LargeValue::Reference LargeString::clone() const {
  Reference copy(new LargeString);
  copy->reserve(size_);
  base::copy_long(copy->data_, view());
  copy->size_ = size_;
  copy->hash_ = hash_;
  copy->index_ = std::move(index_);
  return copy;
}

LargeValue::Reference LargeString::relocate(Relocation& relocation) {
  if (!relocation.wants(this, sizeof(*this))) return nullptr;
  Reference moved(new LargeString);
  moved->size_ = size_;
  moved->capacity_ = capacity_;
  moved->hash_ = hash_;
  moved->index_ = std::move(index_);
  moved->data_ = std::exchange(data_, nullptr);
  return moved;
}

uint64_t LargeString::relocate_parts(uint64_t /*cursor*/, Relocation& relocation) {
  relocation.relocate(data_, capacity_);
  return 0;
}

size_t LargeString::memory_bytes() const {
  return allocation_bytes(sizeof(LargeString)) + padded_bytes(capacity_);
}

void LargeString::reserve(size_t capacity) {
  if (capacity <= capacity_ && data_ != nullptr) return;
  capacity = allocation_bytes(capacity);
  char* data = static_cast<char*>(::operator new(capacity, std::nothrow));
  CHECK(data != nullptr) << "out of memory for " << capacity << " bytes";
  base::prepare_long(data, capacity);
  if (data_ != nullptr) {
    base::copy_long(data, view());
    ::operator delete(data_);
  }
  data_ = data;
  capacity_ = capacity;
}

LargeString::Undo LargeString::undo_of_splice(size_t offset, size_t size, size_t new_length) const {
  // Everything that changes lies in one range: the written bytes, and the end if it moves.
  size_t begin = std::min(offset, size_);
  size_t end = std::min(offset + size, size_);
  if (new_length < size_) {
    begin = std::min(begin, new_length);
    end = size_;
  }
  return Undo{begin, base::copy_of_long(view().substr(begin, end - begin)), size_};
}

void LargeString::splice(size_t offset, std::string_view bytes, size_t new_length) {
  CHECK(!shared() && offset <= new_length && bytes.size() <= new_length - offset);
  const size_t old_length = size_;
  size_t begin = offset;
  size_t end = offset + bytes.size();
  if (new_length != old_length) {
    begin = std::min({begin, old_length, new_length});
    end = std::max(old_length, new_length);
  }
  begin -= begin % kValueChunkBytes;

  hash_ -= hash_long(view(), begin, end);
  if (new_length > capacity_) reserve(std::max(new_length, capacity_ + capacity_ / 4));
  if (new_length > old_length) base::fill_with_zeros(data_ + old_length, new_length - old_length);
  base::copy_long(data_ + offset, bytes);
  size_ = new_length;
  hash_ += hash_long(view(), begin, end);
}

// The chunks whose bytes are replaced or moved, each once. They lie at the same offsets before and
// after the change, as the bytes between them stay where they are.
uint64_t LargeString::hash_of_changed(std::span<const Replacement> all) const {
  uint64_t sum = 0;
  size_t hashed = 0, shift = 0;  // wraps around if the text becomes shorter
  base::LongLoop loop;
  for (size_t i = 0; i < all.size(); ++i, loop.step(8)) {
    const size_t begin = std::max<size_t>(hashed, all[i].offset - all[i].offset % kValueChunkBytes);
    while ((shift += all[i].bytes.size() - all[i].removed) != 0 && i + 1 < all.size()) ++i;
    const size_t end = shift != 0 ? size_ : all[i].offset + all[i].removed;
    if (end <= begin) continue;
    sum += hash_long(view(), begin, end);
    hashed = (end + kValueChunkBytes - 1) / kValueChunkBytes * kValueChunkBytes;
  }
  return sum;
}

// What moves left goes first to last, and what moves right last to first. So nothing is overwritten
// before it has moved.
void LargeString::move_kept_bytes(std::span<const Replacement> all, size_t new_size) {
  const auto move_after = [&](size_t i, int64_t shift) {
    const size_t from = all[i].offset + all[i].removed;
    const size_t end = i + 1 < all.size() ? all[i + 1].offset : size_;
    move_long(data_ + from + shift, data_ + from, end - from);
  };
  const auto growth = [&](size_t i) {
    return std::ssize(all[i].bytes) - static_cast<int64_t>(all[i].removed);
  };
  int64_t shift = 0;
  for (size_t i = 0; i < all.size(); ++i) {
    if ((shift += growth(i)) < 0) move_after(i, shift);
  }
  for (size_t i = all.size(); i-- > 0; shift -= growth(i)) {
    if (shift > 0) move_after(i, shift);
  }
  size_ = new_size;
}

void LargeString::replace(std::span<const Replacement> all) {
  const std::optional<size_t> new_size = size_after(size_, all);
  CHECK(!shared() && new_size.has_value());
  hash_ -= hash_of_changed(all);
  if (*new_size > capacity_) reserve(*new_size);  // rounded up to a size class
  move_kept_bytes(all, *new_size);
  size_t shift = 0;
  for (const auto& [offset, removed, bytes] : all) {
    base::copy_long(data_ + (offset + shift), bytes);
    shift += bytes.size() - removed;
  }
  hash_ += hash_of_changed(all);
  if (index_ != nullptr) index_->follow(view(), all);
}

std::string LargeString::undo_of_replace(std::span<const Replacement> all) const {
  std::string undo;
  size_t shift = 0;
  for (const auto& [offset, removed, bytes] : all) {
    append_varint(offset + shift, undo);
    append_varint(bytes.size(), undo);
    append_varint(removed, undo);
    base::append_long(undo, view().substr(offset, removed));
    shift += bytes.size() - removed;
  }
  return undo;
}

void LargeString::undo_replace(std::string_view undo) {
  Replacements all;
  while (!undo.empty()) {
    Replacement& each = all.emplace_back();
    CHECK(take_varint(undo, each.offset) && take_varint(undo, each.removed) &&
          take_sized(undo, each.bytes));
  }
  replace(all);
}

std::optional<size_t> size_after(size_t size, std::span<const Replacement> all) {
  size_t result = size;
  for (const auto& [offset, removed, bytes] : all) {
    if (offset > size || removed > size - offset) return std::nullopt;
    result += bytes.size() - removed;
  }
  return result;
}

std::string replaced(std::string_view text, std::span<const Replacement> all) {
  std::string result;
  base::reserve_long(result, size_after(text.size(), all).value_or(0));
  size_t at = 0;
  for (const auto& [offset, removed, bytes] : all) {
    base::append_long(result, text.substr(at, offset - at));
    base::append_long(result, bytes);
    at = offset + removed;
  }
  base::append_long(result, text.substr(at));
  return result;
}

}  // namespace kvorum::storage
