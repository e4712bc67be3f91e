// Clustered vectors in the hashes "k0", "k1" … of a node, and a model of their distances.
#pragma once

#include <map>

#include "tests/support/random.h"
#include "tests/unit/node/search/search_fixture.h"

namespace kvorum::server {

class VectorFixture : public SearchFixture {
 protected:
  static constexpr size_t kDimensions = 20;
  using Vector = std::array<float, kDimensions>;

  template <class Elements>
  static std::string bytes_of(const Elements& elements) {
    return {reinterpret_cast<const char*>(elements.data()), elements.size() * sizeof(elements[0])};
  }
  template <class Elements>
  static search::VectorBlock block_of(const Elements& elements) {
    return search::VectorBlock::copy_of(bytes_of(elements));
  }
  static double squared_distance(const Vector& a, const Vector& b) {
    double sum = 0;
    for (size_t i = 0; i < kDimensions; ++i) sum += (a[i] - b[i]) * (a[i] - b[i]);
    return sum;
  }

  // Whole numbers, so that distances are exact.
  Vector draw_vector() {
    simulation::Random center(random_.below(30));
    Vector vector;
    for (float& each : vector)
      each = static_cast<float>(center.between(-150, 150) + random_.between(-100, 100));
    return vector;
  }
  void create(std::string_view algorithm) {
    check(base::concat("FT.CREATE i SCHEMA n NUMERIC t TAG w TEXT v VECTOR ", algorithm,
                       " 6 TYPE FLOAT32 DIM ", kDimensions, " DISTANCE_METRIC L2 -> +OK"));
  }
  // Without letting the linker work.
  void write(uint64_t number) { write(number, draw_vector()); }
  void write(uint64_t number, const Vector& vector) {
    constexpr const char* kWords[] = {"red oak", "oak red", "walks", "walking tall", "red wall"};
    vectors_[number] = vector;
    execute(*client, {"HSET", base::concat("k", number), "v", bytes_of(vector), "n",
                      std::to_string(number % 100), "t", base::concat("t", random_.below(700)), "w",
                      random_.pick(kWords)});
  }
  void remove(uint64_t number) {
    vectors_.erase(number);
    execute(*client, {"DEL", base::concat("k", number)});
  }
  void fill(uint64_t keys) {
    for (uint64_t i = 0; i < keys; ++i) write(i);
    link();
  }
  // Until all graphs are complete.
  void link() {
    tick();
    settle();
    take(*client);
  }

  // The numbers of the keys that the query finds, in the reply's order.
  std::vector<uint64_t> numbers(const std::string& query, const Vector& vector) {
    const std::string reply =
        run_waiting({"FT.SEARCH", "i", query, "NOCONTENT", "LIMIT", "0", "10000", "DIALECT", "2",
                     "PARAMS", "2", "v", bytes_of(vector)});
    EXPECT_TRUE(reply.starts_with('*')) << reply;
    std::vector<uint64_t> found;
    for (const std::string_view line : base::split(reply, "\r\n")) {
      if (line[0] == 'k')
        found.push_back(base::parse_integer<uint64_t>(line.substr(1)).value_or(0));
    }
    return found;
  }
  // Of the keys whose n is below this, rising.
  std::vector<double> model_distances(const Vector& vector, uint64_t n_below = 100) const {
    std::vector<double> distances;
    for (const auto& [number, other] : vectors_) {
      if (number % 100 < n_below) distances.push_back(squared_distance(vector, other));
    }
    std::ranges::sort(distances);
    return distances;
  }

  simulation::Random random_{1};
  std::map<uint64_t, Vector> vectors_;
};

}  // namespace kvorum::server
