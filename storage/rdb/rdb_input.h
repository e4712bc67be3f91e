// Takes the bytes of a value or of a whole file in Redis's format (RDB), one thing after the other.
// They may be damaged, or made up to do harm: every length is compared with what is there before it
// is used, and no memory is taken for what is not there.
//
// One thread at a time. With a file it blocks on the disk.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "base/long_work.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/sequential_file.h"

namespace kvorum::storage {

// The reason for refusing a value that is sound, but longer than its reader allows.
inline constexpr std::string_view kRdbValueTooLarge = "too large";

class RdbInput {
 public:
  static constexpr size_t kWindowBytes = size_t{1} << 20;

  // The bytes are all in memory, and outlive this.
  explicit RdbInput(std::string_view bytes) : total_(bytes.size()), window_(bytes), ended_(true) {}
  // Reads the file as it is needed: at least `window_bytes` at a time, or a long string at once.
  // The file outlives this.
  explicit RdbInput(SequentialFile& file, size_t window_bytes = kWindowBytes)
      : file_(&file), total_(file.size()), window_bytes_(window_bytes) {}
  RdbInput(const RdbInput&) = delete;
  RdbInput& operator=(const RdbInput&) = delete;

  [[nodiscard]] uint64_t offset() const { return window_offset_ + at_; }
  // REQUIRES: the bytes are in memory.
  [[nodiscard]] uint64_t remaining() const { return window_.size() - at_; }
  // What comes next, without taking it: at least `size` bytes, unless the input ends before or
  // status() has an error. Valid until the next call.
  [[nodiscard]] std::string_view peek(uint64_t size) {
    if (size > window_.size() - at_) fill(size);
    return window_.substr(at_);
  }
  // crc64 of everything before offset().
  [[nodiscard]] uint64_t checksum();

  // --- Each takes one thing. False if it is not there, or is damaged: then status() says where and
  // why, and nothing may be taken any more. A text is valid until the next call.
  [[nodiscard]] bool take(uint64_t size, std::string_view& bytes);
  [[nodiscard]] bool skip(uint64_t size);
  template <typename Integer>
  [[nodiscard]] bool take_number(Integer& number) {  // little-endian
    std::string_view bytes;
    if (!take(sizeof(number), bytes)) return false;
    number = load_little_endian<Integer>(bytes.data());
    return true;
  }
  // A length, or any other number that is mostly small.
  [[nodiscard]] bool take_length(uint64_t& length);
  // Numbers that were written as such come as text, compressed strings as they were.
  [[nodiscard]] bool take_string(std::string_view& text);
  [[nodiscard]] bool skip_string();
  // A count, then so many items. `take_item` takes one, of at least one byte.
  template <typename TakeItem>
  [[nodiscard]] bool take_counted(TakeItem take_item) {
    uint64_t count = 0;
    if (!take_length(count)) return false;
    for (; count > 0; --count, loop_.step()) {
      if (!take_item()) return false;
    }
    return true;
  }

  // Says why what was taken last is refused. False, for the caller to return.
  bool refuse(std::string_view why);
  // So that a short input cannot ask for much more memory than its value may take.
  void expect_value_of(uint64_t max_bytes) {
    max_value_bytes_ = std::min(max_bytes, kAnyValueBytes);
  }
  // For a flaw that Redis passes over when it loads a file. In a file it is noted, and the result
  // is true; in a single value it is refused. `flaw` is a constant.
  bool tolerate(std::string_view flaw);
  // The flaw that was tolerated since the last call, if any.
  [[nodiscard]] std::string_view take_flaw() { return std::exchange(flaw_, {}); }
  // kDataLoss with the offset of what is wrong, or what the file system said.
  [[nodiscard]] const absl::Status& status() const { return status_; }
  // The same with the file's name in front, and `where` behind.
  [[nodiscard]] absl::Status status_in(std::string_view path, std::string_view where = {}) const;

 private:
  static constexpr uint64_t kAnyValueBytes = uint64_t{1} << 32;

  enum class Encoding : uint8_t { kPlain, kInt8, kInt16, kInt32, kLzf };

  // What is in front of a string: how it is written, and its length where it is plain.
  bool take_string_head(Encoding& encoding, uint64_t& length);
  bool take_length_after(uint8_t first, uint64_t& length);
  template <typename Integer>
  bool take_digits(std::string_view& text);
  bool take_compressed(std::string_view& text);
  // Brings so many bytes into the window.
  bool reach(uint64_t size);
  // The same, as far as there are any.
  void fill(uint64_t size);
  bool refuse_as_cut_short(uint64_t size, uint64_t left);
  void sum_up();

  SequentialFile* const file_ = nullptr;
  const std::optional<uint64_t> total_;
  const size_t window_bytes_ = kWindowBytes;
  std::string_view window_;  // of the file: what is in buffer_; else everything
  bool ended_ = false;       // nothing comes behind the window
  std::string buffer_;
  uint64_t window_offset_ = 0;
  size_t at_ = 0;            // in the window
  size_t summed_ = 0;        // as far as it is in checksum_
  uint64_t checksum_ = 0;    // of what is before
  uint64_t last_taken_ = 0;  // its offset
  std::array<char, 12> digits_{};
  std::unique_ptr<char[]> unpacked_;
  size_t unpacked_capacity_ = 0;
  uint64_t max_value_bytes_ = kAnyValueBytes;
  base::LongLoop loop_;
  std::string_view flaw_;
  absl::Status status_;
};

}  // namespace kvorum::storage
