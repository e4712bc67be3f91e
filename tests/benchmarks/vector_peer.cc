// kvorum_vector_peer VECTORS QUERIES DIMENSIONS: makes clustered vectors of length 1 for the
// section `vectors` of scripts/bench, and measures what the server is compared with. It answers
// each line of its input:
//
//   vectors, queries          with their FLOAT32 numbers, in binary
//   bandwidth                 with the bytes that one core reads from memory in a second
//   build M EF_CONSTRUCTION   with the seconds that hnswlib takes to build its graph
//   search COUNT EF           with the seconds for all queries, then the COUNT neighbours of each

#include <hnswlib/hnswlib.h>

#include <chrono>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <iostream>
#include <memory>
#include <numeric>
#include <random>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

namespace kvorum::load {
namespace {

using Clock = std::chrono::steady_clock;

constexpr size_t kClusters = 100;
// As in real embeddings, a cluster spreads in few directions. With equal noise in all of them, all
// its vectors would be about equally far from each other.
constexpr size_t kDirectionsOfCluster = 32;
constexpr float kSpread = 0.2F;
constexpr size_t kBandwidthBytes = size_t{1} << 30;  // more than the caches hold

double seconds_since(Clock::time_point begin) {
  return std::chrono::duration<double>(Clock::now() - begin).count();
}

// Draws the same vectors in each run.
class Clusters {
 public:
  explicit Clusters(size_t dimensions)
      : dimensions_(dimensions), axes_(kClusters * (1 + kDirectionsOfCluster) * dimensions) {
    for (float& number : axes_) number = normal_(random_);
  }

  std::vector<float> draw(size_t count) {
    std::vector<float> numbers(count * dimensions_);
    for (size_t i = 0; i < count; ++i) {
      draw_into(std::span(numbers).subspan(i * dimensions_, dimensions_));
    }
    return numbers;
  }

 private:
  void draw_into(std::span<float> vector) {
    const size_t centre = random_() % kClusters * (1 + kDirectionsOfCluster);
    for (size_t axis = centre; axis <= centre + kDirectionsOfCluster; ++axis) {
      const float weight = axis == centre ? 1 : kSpread * normal_(random_);
      for (size_t i = 0; i < dimensions_; ++i) vector[i] += weight * axes_[axis * dimensions_ + i];
    }
    const float length =
        std::sqrt(std::inner_product(vector.begin(), vector.end(), vector.begin(), 0.0F));
    for (float& number : vector) number /= length;
  }

  size_t dimensions_;
  std::vector<float> axes_;  // for each cluster, its centre and then its directions
  std::mt19937 random_;
  std::normal_distribution<float> normal_;
};

class Peer {
 public:
  Peer(size_t vectors, size_t queries, size_t dimensions)
      : dimensions_(dimensions), space_(dimensions) {
    Clusters clusters(dimensions);
    queries_ = clusters.draw(queries);
    vectors_ = clusters.draw(vectors);
  }

  void answer(const std::string& request) {
    if (request == "vectors") {
      write(vectors_);
    } else if (request == "queries") {
      write(queries_);
    } else if (request == "bandwidth") {
      measure_bandwidth();
    } else if (request == "build") {
      build();
    } else if (request == "search" && graph_) {
      search();
    } else {
      throw std::runtime_error("unexpected request: " + request);
    }
    std::cout.flush();
  }

 private:
  static size_t read_number() {
    size_t number = 0;
    if (!(std::cin >> number)) throw std::runtime_error("a request lacks a number");
    return number;
  }

  static void write(const std::vector<float>& numbers) {
    std::cout.write(reinterpret_cast<const char*>(numbers.data()),
                    static_cast<std::streamsize>(numbers.size() * sizeof(float)));
  }

  void measure_bandwidth() {
    ones_.resize(kBandwidthBytes / sizeof(uint64_t), 1);
    const auto begin = Clock::now();
    // Using the sum keeps the compiler from removing the loop.
    const uint64_t words = std::accumulate(ones_.begin(), ones_.end(), uint64_t{0});
    std::cout << static_cast<double>(words * sizeof(uint64_t)) / seconds_since(begin) << '\n';
  }

  void build() {
    const size_t links = read_number();
    const size_t ef_construction = read_number();
    const size_t count = vectors_.size() / dimensions_;
    const auto begin = Clock::now();
    graph_ = std::make_unique<Graph>(&space_, count, links, ef_construction);
    for (size_t i = 0; i < count; ++i) graph_->addPoint(&vectors_[i * dimensions_], i);
    std::cout << seconds_since(begin) << '\n';
  }

  void search() {
    const size_t count = read_number();
    graph_->setEf(read_number());
    std::vector<size_t> neighbours;
    const auto begin = Clock::now();
    for (size_t at = 0; at < queries_.size(); at += dimensions_) {
      for (auto found = graph_->searchKnn(&queries_[at], count); !found.empty(); found.pop()) {
        neighbours.push_back(found.top().second);
      }
    }
    std::cout << seconds_since(begin);
    for (const size_t neighbour : neighbours) std::cout << ' ' << neighbour;
    std::cout << '\n';
  }

  using Graph = hnswlib::HierarchicalNSW<float>;

  size_t dimensions_;
  hnswlib::InnerProductSpace space_;  // the cosine distance, for vectors of length 1
  std::vector<float> queries_;
  std::vector<float> vectors_;
  std::vector<uint64_t> ones_;
  std::unique_ptr<Graph> graph_;
};

}  // namespace
}  // namespace kvorum::load

int main(int argc, char** argv) {
  const std::span arguments(argv, static_cast<size_t>(argc));
  if (arguments.size() != 4) {
    std::cerr << "Usage: kvorum_vector_peer VECTORS QUERIES DIMENSIONS\n";
    return 2;
  }
  try {
    kvorum::load::Peer peer(std::stoul(arguments[1]), std::stoul(arguments[2]),
                            std::stoul(arguments[3]));
    for (std::string request; std::cin >> request;) peer.answer(request);
  } catch (const std::exception& error) {
    std::cerr << "kvorum_vector_peer: " << error.what() << '\n';
    return 1;
  }
  return 0;
}
