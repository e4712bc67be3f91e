#include "storage/values/large_string.h"

#include <algorithm>
#include <cstring>
#include <new>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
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
  return copy;
}

LargeValue::Reference LargeString::relocate(Relocation& relocation) {
  if (!relocation.wants(this, sizeof(*this))) return nullptr;
  Reference moved(new LargeString);
  moved->size_ = size_;
  moved->capacity_ = capacity_;
  moved->hash_ = hash_;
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

void LargeString::replace(const Replacement& replacement) {
  const auto [offset, removed, bytes] = replacement;
  CHECK(!shared() && offset <= size_ && removed <= size_ - offset);
  const size_t new_length = size_ - removed + bytes.size();
  const size_t begin = offset - offset % kValueChunkBytes;
  const size_t end = new_length == size_ ? offset + removed : std::max(size_, new_length);
  hash_ -= hash_long(view(), begin, end);
  if (new_length > capacity_) reserve(new_length);  // rounded up to a size class
  move_long(data_ + offset + bytes.size(), data_ + offset + removed, size_ - offset - removed);
  base::copy_long(data_ + offset, bytes);
  size_ = new_length;
  hash_ += hash_long(view(), begin, end);
}

std::string replaced(std::string_view text, const Replacement& replacement) {
  std::string result;
  base::reserve_long(result, text.size() - replacement.removed + replacement.bytes.size());
  base::append_long(result, text.substr(0, replacement.offset));
  base::append_long(result, replacement.bytes);
  base::append_long(result, text.substr(replacement.offset + replacement.removed));
  return result;
}

}  // namespace kvorum::storage
