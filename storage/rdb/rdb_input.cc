#include "storage/rdb/rdb_input.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cstring>
#include <utility>

#include "base/text.h"
#include "storage/rdb/crc64.h"
#include "storage/rdb/lzf.h"

namespace kvorum::storage {
namespace {

constexpr uint8_t kLength14Bits = 0x40;
constexpr uint8_t kLength32Bits = 0x80;
constexpr uint8_t kLength64Bits = 0x81;
constexpr uint8_t kEncodedString = 0xc0;
// The longest value, such as a Bloom filter's bitmap. Some megabytes could ask for more.
constexpr uint64_t kMaxUnpackedBytes = uint64_t{3} << 30;
// No value may be as long. Where the input's length is not known, this keeps a damaged length from
// bringing all the rest into memory.
constexpr uint64_t kMaxTakenBytes = uint64_t{1} << 32;

}  // namespace

bool RdbInput::refuse(std::string_view why) {
  if (status_.ok()) {
    status_ = absl::DataLossError(base::concat("offset ", last_taken_, ": ", why));
  }
  return false;
}

bool RdbInput::tolerate(std::string_view flaw) {
  if (file_ == nullptr) return refuse(flaw);
  flaw_ = flaw;
  return true;
}

absl::Status RdbInput::status_in(std::string_view path, std::string_view where) const {
  if (!absl::IsDataLoss(status_)) return status_;  // it names the file
  return absl::DataLossError(base::concat(path, ": ", status_.message(), where));
}

uint64_t RdbInput::checksum() {
  sum_up();
  return checksum_;
}

void RdbInput::sum_up() {
  checksum_ = crc64(window_.substr(summed_, at_ - summed_), checksum_);
  summed_ = at_;
}

bool RdbInput::refuse_as_cut_short(uint64_t size, uint64_t left) {
  return refuse(
      base::concat("cut short: there should be ", size, " bytes, and ", left, " are left"));
}

bool RdbInput::reach(uint64_t size) {
  if (size <= window_.size() - at_) return true;
  if (total_.has_value() && size > *total_ - offset()) {
    return refuse_as_cut_short(size, *total_ - offset());
  }
  if (size > kMaxTakenBytes) return refuse(base::concat("a string of ", size, " bytes"));
  fill(size);
  return size <= window_.size() - at_ || refuse_as_cut_short(size, window_.size() - at_);
}

void RdbInput::fill(uint64_t size) {
  while (size > window_.size() - at_ && !ended_ && status_.ok()) {
    sum_up();
    const size_t kept = window_.size() - at_;
    // Doubling: no memory is taken for what a pipe may never bring, and nothing is moved often.
    size_t wanted = std::max(window_bytes_, 2 * kept);
    if (total_.has_value()) wanted = std::min(std::max<uint64_t>(size, wanted), *total_ - offset());
    if (wanted > buffer_.size()) {
      std::string larger;
      larger.reserve(wanted);
      larger.append(window_.substr(at_)).resize(wanted);
      buffer_ = std::move(larger);
    } else if (kept > 0) {
      std::memmove(buffer_.data(), window_.data() + at_, kept);
    }
    window_offset_ += at_;
    at_ = 0;
    summed_ = 0;
    const auto got = file_->read(buffer_.data() + kept, wanted - kept);
    status_ = got.status();
    window_ = std::string_view(buffer_).substr(0, kept + got.value_or(0));
    ended_ = window_.size() < wanted || window_offset_ + window_.size() == total_;
  }
}

bool RdbInput::take(uint64_t size, std::string_view& bytes) {
  last_taken_ = offset();
  if (!status_.ok() || !reach(size)) return false;
  bytes = window_.substr(at_, size);
  at_ += size;
  return true;
}

bool RdbInput::skip(uint64_t size) {
  const uint64_t begin = last_taken_ = offset();
  if (total_.has_value() && size > *total_ - begin)
    return refuse_as_cut_short(size, *total_ - begin);
  for (uint64_t left = size; left > 0;) {
    const size_t piece = std::min<uint64_t>(left, peek(1).size());
    if (piece == 0) return refuse_as_cut_short(size, offset() - begin);
    at_ += piece;
    left -= piece;
  }
  return status_.ok();
}

bool RdbInput::take_length(uint64_t& length) {
  uint8_t first = 0;
  return take_number(first) && take_length_after(first, length);
}

bool RdbInput::take_length_after(uint8_t first, uint64_t& length) {
  if (first < kLength14Bits) {
    length = first;
    return true;
  }
  if (first < kLength32Bits) {
    uint8_t low = 0;
    if (!take_number(low)) return false;
    length = uint64_t{first & 0x3fu} << 8 | low;
    return true;
  }
  if (first == kLength32Bits) {
    uint32_t big_endian = 0;
    if (!take_number(big_endian)) return false;
    length = std::byteswap(big_endian);
    return true;
  }
  if (first == kLength64Bits) {
    uint64_t big_endian = 0;
    if (!take_number(big_endian)) return false;
    length = std::byteswap(big_endian);
    return true;
  }
  return refuse("there should be a length");
}

bool RdbInput::take_string_head(Encoding& encoding, uint64_t& length) {
  uint8_t first = 0;
  if (!take_number(first)) return false;
  encoding = Encoding::kPlain;
  if (first < kEncodedString) return take_length_after(first, length);
  const uint8_t kind = first - kEncodedString;
  if (kind > 3) return refuse("a string in an unknown encoding");
  encoding = static_cast<Encoding>(kind + 1);
  return true;
}

template <typename Integer>
bool RdbInput::take_digits(std::string_view& text) {
  Integer number = 0;
  if (!take_number(number)) return false;
  const auto end = std::to_chars(digits_.data(), digits_.data() + digits_.size(), number).ptr;
  text = {digits_.data(), static_cast<size_t>(end - digits_.data())};
  return true;
}

bool RdbInput::take_compressed(std::string_view& text) {
  uint64_t packed_size = 0;
  uint64_t size = 0;
  std::string_view packed;
  if (!take_length(packed_size) || !take_length(size) || !take(packed_size, packed)) return false;
  if (size > packed_size * kMaxLzfGain || size > kMaxUnpackedBytes) {
    return refuse("a compressed string that would be too long");
  }
  // A packed collection may be longer than its value, but not by that much.
  if (size / 4 > max_value_bytes_ + (1 << 18)) return refuse(kRdbValueTooLarge);
  if (size > unpacked_capacity_) {
    unpacked_.reset(new char[size]);
    unpacked_capacity_ = size;
  }
  if (!unpack_lzf(packed, unpacked_.get(), size)) return refuse("a damaged compressed string");
  text = {unpacked_.get(), size};
  return true;
}

bool RdbInput::take_string(std::string_view& text) {
  Encoding encoding = Encoding::kPlain;
  uint64_t length = 0;
  if (!take_string_head(encoding, length)) return false;
  switch (encoding) {
    case Encoding::kPlain:
      return take(length, text);
    case Encoding::kInt8:
      return take_digits<int8_t>(text);
    case Encoding::kInt16:
      return take_digits<int16_t>(text);
    case Encoding::kInt32:
      return take_digits<int32_t>(text);
    case Encoding::kLzf:
      return take_compressed(text);
  }
  return false;
}

bool RdbInput::skip_string() {
  Encoding encoding = Encoding::kPlain;
  uint64_t length = 0;
  if (!take_string_head(encoding, length)) return false;
  switch (encoding) {
    case Encoding::kPlain:
      return skip(length);
    case Encoding::kInt8:
      return skip(1);
    case Encoding::kInt16:
      return skip(2);
    case Encoding::kInt32:
      return skip(4);
    case Encoding::kLzf: {
      uint64_t size = 0;
      return take_length(length) && take_length(size) && skip(length);
    }
  }
  return false;
}

}  // namespace kvorum::storage
