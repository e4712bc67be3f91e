#include "resp/reply_writer.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstring>
#include <iterator>
#include <type_traits>

#include "base/check.h"
#include "base/long_work.h"

namespace kvorum::resp {
namespace {

// Longer than any header or number line: a type, 20 digits, CR, LF.
constexpr size_t kLineBytes = 32;
// Bulk strings up to this go into the buffer in one piece with their header and line end.
constexpr size_t kSmallBulkBytes = 128;

// "00" to "99".
constexpr std::array<char, 200> kTwoDigits = [] {
  std::array<char, 200> digits{};
  for (size_t i = 0; i < digits.size(); ++i) {
    digits[i] = static_cast<char>('0' + (i % 2 == 0 ? i / 20 : i / 2 % 10));
  }
  return digits;
}();

// Writes ":<value>\r\n", or a line of another type, so that it ends just before `end`; returns
// where it begins. Written from the back, as the last digit is computed first.
template <typename Integer>
char* write_number_line(char* end, char type, Integer value) {
  *--end = '\n';
  *--end = '\r';
  const bool negative = std::is_signed_v<Integer> && value < 0;
  auto rest = static_cast<uint64_t>(value);
  if (negative) rest = 0 - rest;  // right for the smallest integer too
  for (; rest >= 100; rest /= 100) {
    end -= 2;
    std::memcpy(end, &kTwoDigits[rest % 100 * 2], 2);
  }
  if (rest >= 10) {
    end -= 2;
    std::memcpy(end, &kTwoDigits[rest * 2], 2);
  } else {
    *--end = static_cast<char>('0' + rest);
  }
  if (negative) *--end = '-';
  *--end = type;
  return end;
}

template <typename Integer>
void append_number_line(std::string& out, char type, Integer value) {
  char line[kLineBytes];
  const char* const begin = write_number_line(std::end(line), type, value);
  out.append(begin, static_cast<size_t>(std::end(line) - begin));
}

// Lines of text that may not hold a line end.
void append_line(std::string& out, char type, std::string_view text) {
  out.push_back(type);
  out.append(text);
  out.append("\r\n", 2);
}

// The fewest digits that read back as this positive number. It gets an exponent where Redis gives
// it one. Returns the end of what it wrote.
char* write_shortest(double value, char* begin, char* limit) {
  char* const end = std::to_chars(begin, limit, value, std::chars_format::scientific).ptr;
  char* const mark = std::find(begin, end, 'e');  // "1.25e+07", "1e-07"
  int magnitude = 0;
  std::from_chars(mark + 2, end, magnitude);
  const int digits = std::max(static_cast<int>(mark - begin) - 1, 1);
  const int decimals = digits - 1 - (mark[1] == '-' ? -magnitude : magnitude);
  if (decimals <= 0 && decimals > -8) {
    char* const last = std::remove(begin, mark, '.');
    return std::fill_n(last, -decimals, '0');
  }
  if (decimals > 0 && (decimals < 7 || magnitude < 4)) {
    return std::to_chars(begin, limit, value, std::chars_format::fixed).ptr;
  }
  return std::to_chars(mark + 2, limit, magnitude).ptr;  // without a leading zero
}

}  // namespace

void ReplyWriter::simple_string(std::string_view text) {
  if (has_room(0)) append_line(out_, '+', text);
}

void ReplyWriter::error(std::string_view text) {
  constexpr std::string_view kLineEnds = "\r\n";
  const size_t first = text.find_first_not_of(kLineEnds);
  if (first == std::string_view::npos) {
    text = {};
  } else {
    text = text.substr(first, text.find_last_not_of(kLineEnds) - first + 1);
  }
  const size_t begin = out_.size();
  append_line(out_, '-', text);
  const size_t end = out_.size() - kLineEnds.size();
  for (size_t i = out_.find_first_of(kLineEnds, begin); i < end;
       i = out_.find_first_of(kLineEnds, i)) {
    out_[i] = ' ';
  }
}

bool ReplyWriter::ask_limit(size_t bytes) {
  if (last_bytes_ != 0) last_bytes_ = limit_->raise(out_.size() + bytes);
  return last_bytes_ != 0;
}

void ReplyWriter::integer(int64_t value) {
  if (has_room(0)) append_number_line(out_, ':', value);
}

void ReplyWriter::begin_bulk(size_t bytes) { append_number_line(out_, '$', bytes); }

void ReplyWriter::bulk(std::string_view bytes) {
  if (!has_room(bytes.size())) return;
  char reply[kLineBytes + kSmallBulkBytes + 2];
  char* const data = reply + kLineBytes;
  const char* const begin = write_number_line(data, '$', bytes.size());
  if (bytes.size() > kSmallBulkBytes) {
    out_.append(begin, static_cast<size_t>(data - begin));
    base::append_long(out_, bytes);
    out_.append("\r\n", 2);
    return;
  }
  if (!bytes.empty()) std::memcpy(data, bytes.data(), bytes.size());
  char* const end = data + bytes.size();
  end[0] = '\r';
  end[1] = '\n';
  out_.append(begin, static_cast<size_t>(end + 2 - begin));
}

void ReplyWriter::bulk_integer(int64_t value) {
  char digits[kLineBytes];
  const char* const end = std::to_chars(digits, digits + sizeof digits, value).ptr;
  bulk({digits, static_cast<size_t>(end - digits)});
}

void ReplyWriter::null() {
  if (!has_room(0)) return;
  if (protocol_ == Protocol::kResp2) {
    out_.append("$-1\r\n", 5);
  } else {
    out_.append("_\r\n", 3);
  }
}

void ReplyWriter::null_array() {
  if (!has_room(0)) return;
  if (protocol_ == Protocol::kResp2) {
    out_.append("*-1\r\n", 5);
  } else {
    out_.append("_\r\n", 3);
  }
}

void ReplyWriter::boolean(bool value) {
  if (!has_room(0)) return;
  if (protocol_ == Protocol::kResp2) {
    out_.append(value ? ":1\r\n" : ":0\r\n", 4);
  } else {
    out_.append(value ? "#t\r\n" : "#f\r\n", 4);
  }
}

std::string_view print_real(double value, std::array<char, kRealBytes>& buffer) {
  if (std::isnan(value)) return "nan";  // never "-nan", which no client reads
  if (std::isinf(value)) return value < 0 ? "-inf" : "inf";
  char* const begin = buffer.data();
  char* const limit = begin + buffer.size();
  char* at = begin;
  if (std::signbit(value)) *at++ = '-';
  const double magnitude = std::abs(value);
  const char* const end = magnitude <= 0x1p62 && std::trunc(magnitude) == magnitude
                              ? std::to_chars(at, limit, static_cast<int64_t>(magnitude)).ptr
                              : write_shortest(magnitude, at, limit);
  return {begin, static_cast<size_t>(end - begin)};
}

void ReplyWriter::real(double value) {
  std::array<char, kRealBytes> buffer;
  printed_real(print_real(value, buffer));
}

void ReplyWriter::printed_real(std::string_view text) {
  if (protocol_ == Protocol::kResp2) {
    bulk(text);
  } else if (has_room(0)) {
    append_line(out_, ',', text);
  }
}

void ReplyWriter::verbatim(std::string_view format, std::string_view text) {
  CHECK(format.size() == 3) << "a verbatim string's format has three characters";
  if (protocol_ == Protocol::kResp2) {
    bulk(text);
    return;
  }
  if (!has_room(text.size())) return;
  append_number_line(out_, '=', format.size() + 1 + text.size());
  out_.append(format).append(":", 1).append(text).append("\r\n", 2);
}

void ReplyWriter::big_number(std::string_view digits) {
  if (protocol_ == Protocol::kResp2) {
    bulk(digits);
  } else if (has_room(digits.size())) {
    append_line(out_, '(', digits);
  }
}

void ReplyWriter::array(size_t elements) {
  if (has_room(0)) append_number_line(out_, '*', elements);
}

void ReplyWriter::map(size_t pairs) {
  if (protocol_ == Protocol::kResp2) {
    array(2 * pairs);
  } else if (has_room(0)) {
    append_number_line(out_, '%', pairs);
  }
}

void ReplyWriter::set(size_t elements) {
  if (has_room(0)) append_number_line(out_, protocol_ == Protocol::kResp2 ? '*' : '~', elements);
}

void ReplyWriter::push(size_t elements) {
  if (has_room(0)) append_number_line(out_, protocol_ == Protocol::kResp2 ? '*' : '>', elements);
}

// Writes the header of an empty aggregate, which end_aggregate() replaces. With up to nine elements
// it is as long.
size_t ReplyWriter::begin_aggregate() {
  const size_t mark = out_.size();
  if (has_room(0)) out_.append("*0\r\n", 4);
  return mark;
}

void ReplyWriter::end_array(size_t mark, size_t elements) { end_aggregate(mark, '*', elements); }

void ReplyWriter::end_map(size_t mark, size_t pairs) {
  if (protocol_ == Protocol::kResp2) {
    end_aggregate(mark, '*', 2 * pairs);
  } else {
    end_aggregate(mark, '%', pairs);
  }
}

void ReplyWriter::end_aggregate(size_t mark, char type, size_t count) {
  if (last_bytes_ == 0) return;  // the reply is dropped
  CHECK(mark + 4 <= out_.size());
  char header[kLineBytes];
  const char* const begin = write_number_line(std::end(header), type, count);
  out_.replace(mark, 4, begin, static_cast<size_t>(std::end(header) - begin));
}

}  // namespace kvorum::resp
