#include "tests/benchmarks/reply_scanner.h"

#include <algorithm>
#include <charconv>

namespace kvorum::load {
namespace {

constexpr std::string_view kTypes = "+-:$*>_%~=,#(";

bool is_string(char type) { return type == '$' || type == '='; }
bool is_aggregate(char type) { return type == '*' || type == '>' || type == '%' || type == '~'; }

}  // namespace

ReplyCounts ReplyScanner::feed(std::string_view bytes) {
  ReplyCounts counts;
  while (!bytes.empty() && !malformed()) {
    size_t used = 0;
    switch (state_) {
      case State::kType:
        used = skip_short_strings(bytes, counts);
        if (used != 0) break;
        type_ = bytes.front();
        state_ = kTypes.contains(type_) ? State::kLine : State::kMalformed;
        in_push_ |= type_ == '>';
        used = 1;
        break;
      case State::kLine:
        used = feed_line(bytes, counts);
        break;
      case State::kBulkBody:
        used = std::min(bytes.size(), body_bytes_left_);
        body_bytes_left_ -= used;
        if (body_bytes_left_ == 0) {
          finish_value(counts);
          state_ = State::kType;
        }
        break;
      case State::kMalformed:
        break;
    }
    bytes.remove_prefix(used);
  }
  return counts;
}

size_t ReplyScanner::feed_line(std::string_view bytes, ReplyCounts& counts) {
  const size_t end = bytes.find('\n');
  if (end == std::string_view::npos) {
    line_.append(bytes);
    return bytes.size();
  }
  line_.append(bytes.substr(0, end));
  finish_line(counts);
  line_.clear();
  return end + 1;
}

void ReplyScanner::finish_line(ReplyCounts& counts) {
  if (line_.empty() || line_.back() != '\r') {
    state_ = State::kMalformed;
    return;
  }
  line_.pop_back();
  state_ = State::kType;
  if (is_string(type_) || is_aggregate(type_)) {
    int64_t length = 0;
    const auto [end, error] = std::from_chars(line_.data(), line_.data() + line_.size(), length);
    if (error != std::errc() || end != line_.data() + line_.size() || length < -1) {
      state_ = State::kMalformed;
      return;
    }
    if (is_string(type_) && length >= 0) {
      body_bytes_left_ = static_cast<size_t>(length) + 2;
      state_ = State::kBulkBody;
      return;
    }
    if (length > 0) {
      values_left_ += static_cast<uint64_t>(length) * (type_ == '%' ? 2 : 1);
    } else if (!in_push_) {
      ++counts.nils;
    }
  } else if (type_ == '_' && !in_push_) {
    ++counts.nils;
  } else if (type_ == '-') {
    ++counts.errors;
    if (first_error_.empty()) first_error_ = line_;
  }
  finish_value(counts);
}

void ReplyScanner::finish_value(ReplyCounts& counts) {
  if (--values_left_ != 0) return;
  if (!in_push_) ++counts.replies;
  in_push_ = false;
  values_left_ = 1;
}

size_t ReplyScanner::skip_short_strings(std::string_view bytes, ReplyCounts& counts) {
  constexpr size_t kShortest = std::string_view("$0\r\n\r\n").size();
  const auto digit = [bytes](size_t at) { return static_cast<size_t>(bytes[at] - '0'); };
  size_t used = 0;
  while (used + kShortest <= bytes.size() && bytes[used] == '$' && digit(used + 1) < 10) {
    size_t length = digit(used + 1);
    size_t at = used + 2;
    if (digit(at) < 10) length = 10 * length + digit(at++);
    const size_t end = at + 2 + length + 2;
    if (bytes[at] != '\r' || bytes[at + 1] != '\n' || end > bytes.size()) break;
    used = end;
    finish_value(counts);
  }
  return used;
}

}  // namespace kvorum::load
