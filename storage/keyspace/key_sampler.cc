#include "storage/keyspace/key_sampler.h"

#include <algorithm>
#include <utility>

#include "base/long_work.h"
#include "base/prefetch.h"
#include "storage/keyspace/table.h"

namespace kvorum::storage {

namespace {

// If fewer than one key in so many has an expiry, a walk through the table finds them too slowly.
constexpr size_t kSparseExpiries = 8;
// A stock holds at least every 64th key with an expiry. So drawing a key costs at most that many
// steps through the index, on average.
constexpr size_t kMaxStockStride = 64;

size_t population_of(const Keyspace& keyspace, int database, bool expiring, uint32_t spared) {
  if (has_table(spared, database)) return 0;
  return expiring ? keyspace.expires(database) : keyspace.size(database);
}

}  // namespace

size_t KeySampler::population(const Keyspace& keyspace, bool expiring, uint32_t spared) {
  size_t keys = 0;
  for (const int database : keyspace.databases()) {
    keys += population_of(keyspace, database, expiring, spared);
  }
  return keys;
}

std::vector<SampledKey> KeySampler::draw(const Keyspace& keyspace, bool expiring, size_t count,
                                         uint32_t spared) {
  Sample sample;
  const size_t all = population(keyspace, expiring, spared);
  if (all == 0) return sample;
  count = std::min(count, all);
  sample.reserve(count);
  // Each database's share of the sample is rounded at random. Always rounding down would never draw
  // a key from a small database.
  size_t shares = random_.below(all);
  for (const int database : keyspace.databases()) {
    const size_t keys = population_of(keyspace, database, expiring, spared);
    shares += keys * count;
    if (keys == 0) continue;
    if (keys * kSparseExpiries < keyspace.size(database)) {
      take_from_stock(keyspace, database, shares / all, sample);
    } else {
      walk_table(keyspace, database, expiring, shares / all, sample);
    }
  }
  return sample;
}

void KeySampler::walk_table(const Keyspace& keyspace, int database, bool expiring, size_t size,
                            Sample& sample) {
  const auto table = keyspace.table(database);
  HashPrefix& cursor = cursors_[database];
  for (HashPrefix from = cursor; sample.size() < size; from = 0) {
    table->visit_from(from, [&](HashPrefix prefix, const Entry& entry) {
      base::prefetch(&entry);
      if (!expiring || entry.expiry_ms() != 0) sample.push_back({database, &entry});
      cursor = prefix + 1;
      return sample.size() < size;
    });
  }
}

void KeySampler::take_from_stock(const Keyspace& keyspace, int database, size_t size,
                                 Sample& sample) {
  const auto table = keyspace.table(database);
  std::vector<HashPrefix>& stock = stocks_[database];
  while (sample.size() < size) {
    if (stock.empty()) stock = make_stock(keyspace, database, size - sample.size());
    table->visit_at(stock.back(), [&](const Entry& entry) {
      if (entry.expiry_ms() != 0 && sample.size() < size) sample.push_back({database, &entry});
    });
    stock.pop_back();
  }
}

// Neighbours in the expiry index were mostly written together and are used alike, so a run of them
// would be no fair sample. The index has no random access: this takes keys from all over it in one
// pass, enough for many samples.
std::vector<HashPrefix> KeySampler::make_stock(const Keyspace& keyspace, int database,
                                               size_t at_least) {
  const size_t stride = std::min(keyspace.expires(database) / at_least, kMaxStockStride);
  std::vector<HashPrefix> stock;
  size_t place = 0, chosen = 0;  // within each run of `stride` keys
  base::LongLoop loop;
  keyspace.table(database)->expiries().for_each([&](const Entry& entry) {
    if (place == 0) chosen = random_.below(stride);
    if (place == chosen) {
      stock.push_back(keyspace.prefix_of(entry));
      std::swap(stock.back(), stock[random_.below(stock.size())]);
      loop.step();
    }
    if (++place == stride) place = 0;
  });
  return stock;
}

}  // namespace kvorum::storage
