// Draws keys of all the clients' databases for eviction, each with the same chance.
//
// It goes round each table in hash order, which has nothing to do with how keys are used. That is
// cheaper than random places, and better: no unused key is overlooked for more than one round.
// Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/random_numbers.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::storage {

struct SampledKey {
  int database = 0;
  const Entry* entry = nullptr;
};

class KeySampler {
 public:
  explicit KeySampler(base::RandomNumbers& random) : random_(random) {}

  // How many keys there are to draw from. `expiring`: only those with an expiry. `spared`: the
  // table_bit() of each database to leave out.
  static size_t population(const Keyspace& keyspace, bool expiring, uint32_t spared = 0);
  // `count` of them, or all if there are fewer. A key is there twice only rarely.
  std::vector<SampledKey> draw(const Keyspace& keyspace, bool expiring, size_t count,
                               uint32_t spared = 0);

 private:
  using Sample = std::vector<SampledKey>;

  // Both add keys until the sample has `size`. REQUIRES: the database has enough.
  void walk_table(const Keyspace& keyspace, int database, bool expiring, size_t size,
                  Sample& sample);
  void take_from_stock(const Keyspace& keyspace, int database, size_t size, Sample& sample);
  std::vector<HashPrefix> make_stock(const Keyspace& keyspace, int database, size_t at_least);

  base::RandomNumbers& random_;
  absl::flat_hash_map<int, HashPrefix> cursors_;  // by database
  // For databases where few keys have an expiry: keys that recently had one, in random order.
  absl::flat_hash_map<int, std::vector<HashPrefix>> stocks_;
};

}  // namespace kvorum::storage
