#include "storage/regions/list_diff.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/long_work.h"
#include "storage/values/collection.h"
#include "storage/values/digest.h"
#include "storage/values/list_hash.h"

namespace kvorum::storage {

namespace {

// So many equal rows in a row show that the lists agree again. One could be chance.
constexpr size_t kAgreeingRows = 8;
constexpr uint64_t kFirstListWindow = 16;

uint64_t rows_apart(uint64_t a, uint64_t b) { return std::max(a, b) - std::min(a, b); }

// The rows of a list from `rank` to `end`, read from the front.
class ListPart {
 public:
  ListPart(const Elements& elements, uint64_t rank, uint64_t end)
      : place_(elements.at_rank(rank)), rank_(rank), end_(end) {}

  [[nodiscard]] uint64_t rank() const { return rank_; }
  [[nodiscard]] uint64_t size() const { return end_ - rank_; }
  [[nodiscard]] std::string_view front() const { return place_.bytes(); }
  void skip(uint64_t rows) {
    for (; rows > 0; --rows, ++rank_, place_.next()) loop_.step_over(front().size());
  }
  // Skips a row, and returns its share of the list's hash.
  uint64_t take_hash(uint64_t seed) {
    const uint64_t hash = hash_rows(ValueType::kList, seed, front()).hash;
    skip(1);
    return list_hash::shift(hash, static_cast<int64_t>(rank_ - 1));
  }
  [[nodiscard]] uint64_t hash(uint64_t seed) const {
    uint64_t sum = 0;
    for (ListPart rest = *this; rest.size() > 0;) sum = list_hash::add(sum, rest.take_hash(seed));
    return sum;
  }
  [[nodiscard]] std::vector<uint64_t> hashes_of_first(uint64_t rows, uint64_t seed) const {
    std::vector<uint64_t> hashes;
    for (ListPart rest = *this; rest.size() > 0 && hashes.size() < rows; rest.skip(1)) {
      hashes.push_back(hash_key(rest.front(), seed));
    }
    return hashes;
  }

 private:
  Elements::Place place_;
  uint64_t rank_, end_;
  base::LongLoop loop_;
};

// The rank at which `from` has all of `to` but `margin` rows at each end. Hashes of both middles
// follow from those of the lists and of their ends, so only the ends are read.
std::optional<uint64_t> find_shared_middle(const HashedList& from, const HashedList& to,
                                           uint64_t margin, uint64_t seed) {
  using list_hash::subtract;
  const uint64_t from_size = from.elements.size(), to_size = to.elements.size();
  const uint64_t length = to_size - 2 * margin;
  if (length > from_size) return std::nullopt;
  uint64_t wanted = subtract(to.hash, ListPart(to.elements, 0, margin).hash(seed));
  wanted = subtract(wanted, ListPart(to.elements, to_size - margin, to_size).hash(seed));
  wanted = list_hash::shift(wanted, -static_cast<int64_t>(margin));

  ListPart leaving(from.elements, 0, from_size), entering(from.elements, length, from_size);
  uint64_t window = subtract(from.hash, entering.hash(seed));
  std::optional<uint64_t> best;
  for (uint64_t rank = 0;; ++rank, wanted = list_hash::shift(wanted, 1)) {
    // Where rows repeat, several ranks fit.
    if (window == wanted && (!best || rows_apart(rank, margin) < rows_apart(*best, margin))) {
      best = rank;
    }
    if (entering.size() == 0) return best;
    window = list_hash::add(subtract(window, leaving.take_hash(seed)), entering.take_hash(seed));
  }
}

// How many rows of each come before the nearest place where they agree.
std::optional<std::pair<size_t, size_t>> find_agreement(const std::vector<uint64_t>& from,
                                                        const std::vector<uint64_t>& to) {
  base::LongLoop loop;
  const auto hash_at = [&loop](const std::vector<uint64_t>& rows, size_t first) {
    loop.step();
    return XXH3_64bits(&rows[first], kAgreeingRows * sizeof(uint64_t));
  };
  absl::flat_hash_map<uint64_t, size_t> places;
  for (size_t i = 0; i + kAgreeingRows <= from.size(); ++i) places.emplace(hash_at(from, i), i);
  std::optional<std::pair<size_t, size_t>> best;
  for (size_t j = 0; j + kAgreeingRows <= to.size(); ++j) {
    const auto place = places.find(hash_at(to, j));
    if (place == places.end()) continue;
    if (!best || place->second + j < best->first + best->second) best = {place->second, j};
  }
  return best;
}

// REQUIRES: the parts do not begin with the same row.
std::optional<ListHunk> find_first_hunk(const ListPart& from, const ListPart& to, uint64_t seed,
                                        uint64_t gap) {
  if (from.size() == 0 || to.size() == 0) {
    return ListHunk{from.rank(), from.size(), to.rank(), to.size()};
  }
  for (uint64_t window = kFirstListWindow;; window *= 4) {
    std::vector<uint64_t> old_rows = from.hashes_of_first(window, seed);
    std::vector<uint64_t> new_rows = to.hashes_of_first(window, seed);
    if (const auto agreement = find_agreement(old_rows, new_rows)) {
      return ListHunk{from.rank(), agreement->first, to.rank(), agreement->second};
    }
    if (window >= std::max(from.size(), to.size())) {
      while (!old_rows.empty() && !new_rows.empty() && old_rows.back() == new_rows.back()) {
        old_rows.pop_back();
        new_rows.pop_back();
      }
      return ListHunk{from.rank(), old_rows.size(), to.rank(), new_rows.size()};
    }
    // Fewer than kAgreeingRows equal rows may lie between any two that differ.
    if (window / kAgreeingRows > gap) return std::nullopt;
  }
}

bool diff_list_parts(ListPart from, ListPart to, uint64_t seed, uint64_t gap,
                     std::vector<ListHunk>& hunks) {
  while (from.size() > 0 || to.size() > 0) {
    if (from.size() > 0 && to.size() > 0 && from.front() == to.front()) {
      from.skip(1);
      to.skip(1);
      continue;
    }
    const std::optional<ListHunk> hunk = find_first_hunk(from, to, seed, gap);
    if (!hunk || hunk->removed + hunk->added == 0) return false;  // the latter if hashes collide
    hunks.push_back(*hunk);
    from.skip(hunk->removed);
    to.skip(hunk->added);
  }
  return true;
}

}  // namespace

std::optional<std::vector<ListHunk>> diff_lists(const HashedList& from, const HashedList& to,
                                                uint64_t hash_seed, ListDiffLimits limits) {
  const uint64_t from_size = from.elements.size(), to_size = to.elements.size();
  if (rows_apart(from_size, to_size) > limits.gap) return std::nullopt;
  std::vector<ListHunk> hunks;
  const auto diff = [&](uint64_t from_rank, uint64_t from_end, uint64_t to_rank, uint64_t to_end) {
    return diff_list_parts({from.elements, from_rank, from_end}, {to.elements, to_rank, to_end},
                           hash_seed, limits.gap, hunks);
  };
  for (uint64_t margin = kFirstListWindow; 2 * margin < to_size; margin *= 4) {
    if (const auto rank = find_shared_middle(from, to, margin, hash_seed)) {
      const bool found = diff(0, *rank, 0, margin) &&
                         diff(*rank + to_size - 2 * margin, from_size, to_size - margin, to_size);
      return found ? std::optional(std::move(hunks)) : std::nullopt;
    }
    if (margin > limits.depth) return std::nullopt;
  }
  return diff(0, from_size, 0, to_size) ? std::optional(std::move(hunks)) : std::nullopt;
}

}  // namespace kvorum::storage
