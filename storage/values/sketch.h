// A HyperLogLog: how many different elements were added, to within one percent, in at most 12 KiB.
// It is a string in Redis's format, so that clients may read and write it as one:
//
//   "HYLL" | form (1 byte: 0 dense, 1 sparse) | 3 zeros | last count (8, little-endian) | registers
//
// The highest bit of the last count says that elements were added since. There are 16384 registers
// of 6 bits. Dense, they lie one behind the other from the lowest bit on. Sparse, neighbours with
// the same value are a run:
//
//   00nnnnnn           n + 1 registers with 0
//   01nnnnnn nnnnnnnn  the same for longer runs
//   1vvvvvnn           n + 1 registers with v + 1
//
// The estimate is that of Ertl, "New cardinality estimation algorithms for HyperLogLog sketches"
// (2017). Pure functions, any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kvorum::storage::sketch {

inline constexpr size_t kRegisters = 16384;
using Registers = std::array<uint8_t, kRegisters>;

// An element raises one register to `value`, if that is lower.
struct Mark {
  size_t index = 0;
  uint8_t value = 0;
};
[[nodiscard]] Mark mark_of(std::string_view element);

// False: the string is none, whatever its registers are.
[[nodiscard]] bool is_sketch(std::string_view text);
[[nodiscard]] bool is_dense(std::string_view sketch);
// Without elements, and sparse.
[[nodiscard]] std::string make_empty();

// Raises the registers to those of the sketch. False if the sketch is damaged.
[[nodiscard]] bool raise(Registers& registers, std::string_view sketch);
[[nodiscard]] uint64_t estimate(const Registers& registers);

// The count that was stored in the sketch, unless elements were added since.
[[nodiscard]] std::optional<uint64_t> stored_count(std::string_view sketch);
void store_count(std::string& sketch, uint64_t count);
void forget_count(std::string& sketch);

// True if the sketch is dense, and adding the mark would not change it.
[[nodiscard]] bool dense_has(std::string_view sketch, Mark mark);

enum class Added : uint8_t { kNothingNew, kRaised, kDamaged };
// The sketch becomes dense where it would be longer than `max_sparse_bytes`.
[[nodiscard]] Added add(std::string& sketch, Mark mark, uint64_t max_sparse_bytes);

// Replaces all registers; sparse if wanted and possible.
void set_registers(std::string& sketch, const Registers& registers, bool sparse,
                   uint64_t max_sparse_bytes);

// The runs of a sparse sketch in words, for tests: "Z:1000 v:2,1 z:15" are 1000 registers with 0 in
// two bytes, one with 2, and 15 with 0.
[[nodiscard]] std::string describe_runs(std::string_view sketch);

}  // namespace kvorum::storage::sketch
