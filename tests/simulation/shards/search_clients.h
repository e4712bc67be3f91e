// Clients that search all shards from any node, while others write the keys and move an alias
// between two indexes. An answer has each key once, with every write that was acknowledged before,
// and is of one index.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "tests/simulation/regions/federation.h"
#include "tests/simulation/shards/shard_sites.h"

namespace kvorum::simulation {

class SearchClients {
 public:
  explicit SearchClients(Federation& federation);

  void start();
  // The changes of the indexes are still repeated, as moves wait for them.
  void stop_searching() { searches_ = false; }
  // Repeats those until they succeed, and then a search has to. Lets time pass.
  void demand_answer();

 private:
  static constexpr size_t kKeys = 2 * kTags;
  using Versions = std::array<int64_t, kKeys>;  // by key; 0: none
  struct Found {
    size_t key;
    int64_t version;
  };
  struct Search {
    Versions acknowledged;  // when it began
    std::vector<Found> rows = {};
  };

  void later(int64_t most_us, std::function<void()> step);
  void write(RequestLine& line);
  void send_write(RequestLine& line, size_t key, int64_t version, Endpoint node);
  [[nodiscard]] std::vector<Words> changes() const;
  void change(RequestLine& line, size_t step);
  void search(RequestLine& line);
  void read_page(RequestLine& line, const Words& command, Search search);
  // False: it is an error that a search may get.
  bool has_rows(const resp::Reply* reply);
  void judge_search(const resp::Reply& reply, Search search);
  void judge_groups(const resp::Reply& reply, Search search);
  void judge(const Search& search);

  Federation& federation_;
  World& world_;
  Random random_;
  std::deque<RequestLine> lines_;
  Versions sent_ = {}, acknowledged_ = {};
  bool alias_is_of_all_ = true;  // or of the odd keys
  bool searches_ = false, changes_ = false;
};

}  // namespace kvorum::simulation
