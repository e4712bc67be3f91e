#include "tests/benchmarks/request_writer.h"

#include <cstdlib>
#include <cstring>
#include <sstream>
#include <utility>

namespace kvorum::load {
namespace {

constexpr size_t kValueOffsets = 65536;
constexpr size_t kPaddedDigits = 8;

std::string bulk(const std::string& text) {
  return "$" + std::to_string(text.size()) + "\r\n" + text + "\r\n";
}

}  // namespace

RequestWriter::RequestWriter(const Options& options)
    : keys_(options.keys),
      key_size_(options.key_size),
      value_size_(options.value_size),
      key_prefix_(options.key_prefix),
      sequential_(options.sequential),
      random_state_(options.seed) {
  value_pool_.resize(kValueOffsets + value_size_);
  for (char& byte : value_pool_) byte = static_cast<char>('!' + next_random() % 94);

  switch (options.workload) {
    case Workload::kGet:
      shape_ = "*2\r\n" + bulk("GET");
      append_key_argument();
      break;
    case Workload::kIncr:
      shape_ = "*2\r\n" + bulk("INCR");
      append_key_argument();
      break;
    case Workload::kSet:
      shape_ = "*3\r\n" + bulk("SET");
      append_key_argument();
      append_value_argument();
      break;
    case Workload::kMset:
      shape_ = "*" + std::to_string(1 + 2 * options.mset_keys) + "\r\n" + bulk("MSET");
      for (uint64_t i = 0; i < options.mset_keys; ++i) {
        append_key_argument();
        append_value_argument();
      }
      break;
    case Workload::kCommand:
      parse_command(options.command);
      break;
    case Workload::kInline:
      shape_ = options.command + "\r\n";
      break;
  }
}

void RequestWriter::parse_command(const std::string& command) {
  std::istringstream text(command);
  std::vector<std::string> words;
  for (std::string word; text >> word;) {
    word == ";" ? add_step(std::exchange(words, {})) : words.push_back(word);
  }
  add_step(words);
}

void RequestWriter::add_step(const std::vector<std::string>& words) {
  Step& step = steps_.emplace_back();
  step.rest = "*" + std::to_string(words.size()) + "\r\n";
  for (const std::string& word : words) {
    const size_t open = word.find('{');
    const size_t close = word.find('}', open);
    if (close == std::string::npos) {
      step.rest += bulk(word);
    } else if (word == "{value}") {
      step.rest += bulk(value_pool_.substr(0, value_size_));
    } else {
      step.numbered.push_back({std::exchange(step.rest, {}), word.substr(0, open),
                               std::strtoull(&word[open + 1], nullptr, 10),
                               word.substr(close + 1)});
    }
  }
}

void RequestWriter::append_step(std::string& out) {
  if (next_step_ == 0) number_ = next_key();
  const Step& step = steps_[next_step_];
  if (++next_step_ == steps_.size()) next_step_ = 0;
  for (const NumberedWord& word : step.numbered) {
    const std::string digits = std::to_string(number_ + word.offset);
    const bool padded = !word.prefix.empty() && digits.size() < kPaddedDigits;
    const size_t zeros = padded ? kPaddedDigits - digits.size() : 0;
    const size_t size = word.prefix.size() + zeros + digits.size() + word.suffix.size();
    out.append(word.before).append("$").append(std::to_string(size)).append("\r\n");
    out.append(word.prefix).append(zeros, '0').append(digits).append(word.suffix).append("\r\n");
  }
  out.append(step.rest);
}

void RequestWriter::append_key_argument() {
  shape_ += bulk(key_prefix_ + std::string(key_size_ - key_prefix_.size(), '0'));
  key_ends_.push_back(shape_.size() - 2);
}

void RequestWriter::append_value_argument() {
  shape_ += bulk(std::string(value_size_, 'v'));
  value_begins_.push_back(shape_.size() - 2 - value_size_);
}

uint64_t RequestWriter::next_random() {  // splitmix64
  uint64_t z = random_state_ += 0x9e3779b97f4a7c15;
  z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
  z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
  return z ^ (z >> 31);
}

uint64_t RequestWriter::next_key() {
  if (!sequential_) return next_random() % keys_;
  const uint64_t key = next_sequential_;
  next_sequential_ = key + 1 == keys_ ? 0 : key + 1;
  return key;
}

void RequestWriter::append_request(std::string& out) {
  if (!steps_.empty()) return append_step(out);
  const size_t begin = out.size();
  out.append(shape_);
  char* request = out.data() + begin;
  for (const size_t key_end : key_ends_) {
    char* digit = request + key_end;
    for (uint64_t key = next_key(); key != 0; key /= 10)
      *--digit = static_cast<char>('0' + key % 10);
  }
  for (const size_t value_begin : value_begins_) {
    std::memcpy(request + value_begin, value_pool_.data() + next_random() % kValueOffsets,
                value_size_);
  }
}

}  // namespace kvorum::load
