#include "storage/values/sketch.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <limits>
#include <numbers>

#include "base/long_work.h"
#include "base/text.h"
#include "base/wide_vectors.h"
#include "storage/disk/byte_order.h"
#include "storage/values/murmur_hash.h"

namespace kvorum::storage::sketch {

namespace {

constexpr std::string_view kMagic = "HYLL";
constexpr size_t kFormAt = 4, kCountAt = 8, kHeaderBytes = 16;
constexpr char kDense = 0, kSparse = 1;
constexpr uint64_t kOldCount = uint64_t{1} << 63;

constexpr int kRegisterBits = 6;
constexpr uint32_t kRegisterMask = (1u << kRegisterBits) - 1;
constexpr size_t kDenseBytes = kHeaderBytes + kRegisters * kRegisterBits / 8;
// A register is chosen by so many bits of the hash; the others give its value.
constexpr int kIndexBits = 14;
constexpr int kValueBits = 64 - kIndexBits;

constexpr size_t kShortZeros = 64;  // in a run of one byte
constexpr size_t kMaxSparseRun = 4;
constexpr uint8_t kMaxSparseValue = 32;

struct SketchRun {
  uint8_t value = 0;
  size_t registers = 0;  // 0: the sketch ends in the middle of it
  size_t bytes = 1;
};

SketchRun run_at(std::string_view sketch, size_t at) {
  const auto first = static_cast<uint8_t>(sketch[at]);
  if ((first & 0x80) != 0) {
    return {.value = static_cast<uint8_t>((first >> 2 & 0x1f) + 1), .registers = (first & 3u) + 1};
  }
  const size_t high = first & 0x3f;
  if ((first & 0x40) == 0) return {.registers = high + 1};
  if (at + 1 == sketch.size()) return {};
  return {.registers = (high << 8 | static_cast<uint8_t>(sketch[at + 1])) + 1, .bytes = 2};
}

void append_run(std::string& out, uint8_t value, size_t registers) {
  if (registers == 0) return;
  const size_t count = registers - 1;
  if (value != 0) {
    out += static_cast<char>(0x80 | (value - 1) << 2 | static_cast<int>(count));
  } else if (registers <= kShortZeros) {
    out += static_cast<char>(count);
  } else {
    out += static_cast<char>(0x40 | count >> 8);
    out += static_cast<char>(count & 0xff);
  }
}

uint8_t dense_register(std::string_view sketch, size_t index) {
  const size_t bit = index * kRegisterBits;
  const size_t at = kHeaderBytes + bit / 8;
  const size_t shift = bit % 8;
  uint32_t bits = static_cast<uint8_t>(sketch[at]);
  if (shift > 8 - kRegisterBits) bits |= uint32_t{static_cast<uint8_t>(sketch[at + 1])} << 8;
  return static_cast<uint8_t>(bits >> shift & kRegisterMask);
}

// No wider: the compiler works byte by byte if the processor's vectors are narrower, as on arm64.
using RegisterVector [[gnu::vector_size(16)]] = uint8_t;

void merge_dense(Registers& registers, std::string_view sketch) {
  using Words [[gnu::vector_size(sizeof(RegisterVector))]] = uint32_t;
  // 16 registers fill 12 bytes. Each load ends with them, so none passes the sketch's end.
  const char* packed = &sketch[kHeaderBytes - 4];
  for (size_t i = 0; i < kRegisters; i += sizeof(RegisterVector), packed += 12) {
    RegisterVector own, other;
    std::memcpy(&own, packed, sizeof(own));
    // Each word gets the three bytes of four registers.
    auto words = std::bit_cast<Words>(
        __builtin_shufflevector(own, own, 4, 5, 6, 6, 7, 8, 9, 9, 10, 11, 12, 12, 13, 14, 15, 15));
    words = (words & 0x00000fff) | (words << 4 & 0x0fff0000);
    own = std::bit_cast<RegisterVector>((words & 0x003f003f) | (words << 2 & 0x3f003f00));
    std::memcpy(&other, &registers[i], sizeof(other));
    own = own > other ? own : other;
    std::memcpy(&registers[i], &own, sizeof(own));
  }
}

// How many registers have each value. They have few different ones, so a pass with vectors for each
// value is quicker than one pass that counts register by register.
using RegisterCounts = std::array<int, kRegisterMask + 1>;
RegisterCounts count_values(const Registers& registers) {
  constexpr size_t kBlock = 64 * sizeof(RegisterVector);  // so that a byte holds each count
  RegisterCounts having = {};
  for (size_t begin = 0; begin < kRegisters; begin += kBlock) {
    uint8_t value = kRegisterMask;
    for (size_t i = 0; i < kBlock; ++i) value = std::min(value, registers[begin + i]);
    for (size_t counted = 0; counted < kBlock; ++value) {
      RegisterVector counts = {}, some;
#pragma GCC unroll 8
      for (size_t i = 0; i < kBlock; i += sizeof(some)) {
        std::memcpy(&some, &registers[begin + i], sizeof(some));
        counts -= std::bit_cast<RegisterVector>(some == value);  // true is -1
      }
      uint16_t sum = 0;
      for (size_t i = 0; i < sizeof(counts); ++i) sum += counts[i];
      having[value] += sum;
      counted += sum;
    }
  }
  return having;
}

// Four registers fill three bytes.
void append_dense(std::string& out, const Registers& registers) {
  for (size_t i = 0; i < kRegisters; i += 4) {
    const uint32_t four = registers[i] | uint32_t{registers[i + 1]} << 6 |
                          uint32_t{registers[i + 2]} << 12 | uint32_t{registers[i + 3]} << 18;
    for (const int shift : {0, 8, 16}) out += static_cast<char>(four >> shift & 0xff);
  }
}

bool append_sparse(std::string& out, const Registers& registers) {
  for (size_t i = 0; i < kRegisters;) {
    const uint8_t value = registers[i];
    if (value > kMaxSparseValue) return false;
    const size_t most = value == 0 ? kRegisters : i + kMaxSparseRun;
    const size_t begin = i;
    while (i < std::min(most, kRegisters) && registers[i] == value) ++i;
    append_run(out, value, i - begin);
  }
  return true;
}

// Joins runs of the same value among the few from `at` on.
void join_runs(std::string& sketch, size_t at) {
  constexpr int kRunsAround = 5;
  for (int i = 0; i < kRunsAround && at < sketch.size(); ++i) {
    const SketchRun run = run_at(sketch, at);
    const size_t behind = at + run.bytes;
    if (run.value != 0 && behind < sketch.size()) {
      const SketchRun next = run_at(sketch, behind);
      if (next.value == run.value && run.registers + next.registers <= kMaxSparseRun) {
        std::string joined;
        append_run(joined, run.value, run.registers + next.registers);
        sketch.replace(at, run.bytes + next.bytes, joined);
        continue;  // perhaps with the one behind, too
      }
    }
    at = behind;
  }
}

Added add_dense(std::string& sketch, Mark mark) {
  if (dense_register(sketch, mark.index) >= mark.value) return Added::kNothingNew;
  const size_t bit = mark.index * kRegisterBits;
  const size_t at = kHeaderBytes + bit / 8;
  const size_t shift = bit % 8;
  const auto put = [&sketch](size_t place, uint32_t mask, uint32_t bits) {
    sketch[place] = static_cast<char>((static_cast<uint8_t>(sketch[place]) & ~mask) | bits);
  };
  put(at, kRegisterMask << shift & 0xff, uint32_t{mark.value} << shift & 0xff);
  if (shift > 8 - kRegisterBits) {
    put(at + 1, kRegisterMask >> (8 - shift), uint32_t{mark.value} >> (8 - shift));
  }
  return Added::kRaised;
}

Added add_as_dense(std::string& sketch, Mark mark) {
  Registers registers = {};
  if (!raise(registers, sketch)) return Added::kDamaged;
  set_registers(sketch, registers, false, 0);
  return add_dense(sketch, mark);
}

// σ and τ of the paper: what the registers with 0, and those with the highest value, add to the
// estimate. Both are sums that are followed until nothing changes any more.
double sigma(double x) {
  if (x == 1) return std::numeric_limits<double>::infinity();
  double sum = x;
  double before = 0;
  for (double weight = 1; sum != before; weight += weight) {
    x *= x;
    before = sum;
    sum += x * weight;
  }
  return sum;
}

double tau(double x) {
  if (x == 0 || x == 1) return 0;
  double sum = 1 - x;
  double before = 0;
  for (double weight = 0.5; sum != before; weight *= 0.5) {
    x = std::sqrt(x);
    before = sum;
    sum -= (1 - x) * (1 - x) * weight;
  }
  return sum / 3;
}

}  // namespace

Mark mark_of(std::string_view element) {
  constexpr uint64_t kSeedOfRedis = 0xadc83b19;
  const uint64_t hash = murmur_hash(element, kSeedOfRedis);
  const uint64_t rest = hash >> kIndexBits | uint64_t{1} << kValueBits;
  return {.index = hash & (kRegisters - 1),
          .value = static_cast<uint8_t>(std::countr_zero(rest) + 1)};
}

bool is_sketch(std::string_view text) {
  if (text.size() < kHeaderBytes || !text.starts_with(kMagic)) return false;
  return text[kFormAt] == kSparse || (is_dense(text) && text.size() == kDenseBytes);
}

bool is_dense(std::string_view sketch) { return sketch[kFormAt] == kDense; }

std::string make_empty() {
  std::string sketch(kMagic);
  sketch += kSparse;
  sketch.resize(kHeaderBytes);
  append_run(sketch, 0, kRegisters);
  return sketch;
}

bool raise(Registers& registers, std::string_view sketch) {
  if (is_dense(sketch)) {
    base::with_wide_vectors([&] { merge_dense(registers, sketch); });
    return true;
  }
  size_t done = 0;
  for (size_t at = kHeaderBytes; at < sketch.size();) {
    const SketchRun run = run_at(sketch, at);
    if (run.registers == 0 || run.registers > kRegisters - done) return false;
    if (run.value != 0) {
      for (size_t i = done; i < done + run.registers; ++i) {
        registers[i] = std::max(registers[i], run.value);
      }
    }
    done += run.registers;
    at += run.bytes;
  }
  return done == kRegisters;
}

uint64_t estimate(const Registers& registers) {
  constexpr double kCount = kRegisters;
  constexpr double kAlpha = std::numbers::log2e / 2;
  const RegisterCounts having = base::with_wide_vectors([&] { return count_values(registers); });
  double z = kCount * tau((kCount - having[kValueBits + 1]) / kCount);
  for (size_t value = kValueBits; value > 0; --value) z = (z + having[value]) * 0.5;
  z += kCount * sigma(having[0] / kCount);
  const double result = std::round(kAlpha * kCount * kCount / z);
  // Only registers that no element can have set give more.
  constexpr double kMost = 9e18;
  return result < kMost ? static_cast<uint64_t>(result) : static_cast<uint64_t>(kMost);
}

std::optional<uint64_t> stored_count(std::string_view sketch) {
  const auto count = load_little_endian<uint64_t>(&sketch[kCountAt]);
  return (count & kOldCount) == 0 ? std::optional(count) : std::nullopt;
}

void store_count(std::string& sketch, uint64_t count) {
  store_little_endian(&sketch[kCountAt], count);
}

void forget_count(std::string& sketch) {
  store_count(sketch, load_little_endian<uint64_t>(&sketch[kCountAt]) | kOldCount);
}

bool dense_has(std::string_view sketch, Mark mark) {
  return is_dense(sketch) && dense_register(sketch, mark.index) >= mark.value;
}

Added add(std::string& sketch, Mark mark, uint64_t max_sparse_bytes) {
  if (is_dense(sketch)) return add_dense(sketch, mark);
  if (mark.value > kMaxSparseValue) return add_as_dense(sketch, mark);
  size_t at = kHeaderBytes, before = kHeaderBytes, first = 0;
  SketchRun run;
  for (;; at += run.bytes, first += run.registers) {
    if (at >= sketch.size()) return Added::kDamaged;
    run = run_at(sketch, at);
    if (run.registers == 0) return Added::kDamaged;
    if (mark.index < first + run.registers) break;
    before = at;
  }
  if (run.value >= mark.value) return Added::kNothingNew;
  std::string parts;
  append_run(parts, run.value, mark.index - first);
  append_run(parts, mark.value, 1);
  append_run(parts, run.value, first + run.registers - mark.index - 1);
  const bool grows = parts.size() > run.bytes;
  if (grows && sketch.size() + parts.size() - run.bytes > max_sparse_bytes) {
    return add_as_dense(sketch, mark);
  }
  sketch.replace(at, run.bytes, parts);
  join_runs(sketch, before);
  return Added::kRaised;
}

void set_registers(std::string& sketch, const Registers& registers, bool sparse,
                   uint64_t max_sparse_bytes) {
  sketch.resize(kHeaderBytes);
  sketch[kFormAt] = kSparse;
  if (sparse && append_sparse(sketch, registers) && sketch.size() <= max_sparse_bytes) return;
  sketch.resize(kHeaderBytes);
  sketch[kFormAt] = kDense;
  append_dense(sketch, registers);
}

std::string describe_runs(std::string_view sketch) {
  std::string text;
  for (size_t at = kHeaderBytes; at < sketch.size();) {
    const SketchRun run = run_at(sketch, at);
    if (!text.empty()) text += ' ';
    if (run.value != 0) {
      text += base::concat("v:", run.value, ",", run.registers);
    } else {
      text += base::concat(run.bytes == 2 ? "Z:" : "z:", run.registers);
    }
    at += run.bytes;
  }
  return text;
}

}  // namespace kvorum::storage::sketch
