// Equal vectors and zeros in the graph of an HNSW field.
#include <cmath>
#include <optional>
#include <set>

#include "storage/search/vectors/equal_vectors.h"
#include "storage/search/vectors/graph_walk.h"
#include "tests/unit/node/search/vector_fixture.h"

namespace kvorum::server {
namespace {

class VectorCopies : public VectorFixture {
 protected:
  using Metric = search::Metric;
  using Outcome = search::GraphWalk::Outcome;
  using Found = std::set<uint32_t>;
  static constexpr uint32_t kDocuments = 2000;

  void begin_column(Metric metric) {
    column_.emplace(search::VectorField{
        .metric = metric, .dimensions = kDimensions, .has_graph = true, .ef_construction = 100});
  }
  // Stops when the current graph is complete, so that it still has its dead nodes.
  void link_column() {
    while (column_->linked() == nullptr || column_->linked()->unlinked.size() != 0) {
      const search::LinkJob job = column_->begin_job();
      ASSERT_TRUE(job != nullptr);
      job();
      column_->end_job();
    }
  }
  static Vector scaled(Vector vector, double factor) {
    for (float& each : vector) each = static_cast<float>(each * factor);
    return vector;
  }
  // By IP, only among vectors of one length is each its own nearest.
  Vector draw_unit_vector() {
    const Vector vector = draw_vector();
    return scaled(vector, 1 / std::sqrt(squared_distance(vector, Vector{})));
  }
  // With other bytes, as far as the metric allows.
  Vector draw_equal_to(Vector vector, Metric metric) {
    for (float& each : vector) {
      if (each == 0 && random_.one_in(2)) each = -each;
    }
    if (metric != Metric::kCosine) return vector;
    return scaled(vector, static_cast<double>(random_.between(1, 9999)) / 7);
  }
  static search::VectorQuery knn(const Vector& vector, uint64_t count) {
    return {
        .vector = bytes_of(vector), .count = count, .ef_runtime = search::VectorField().ef_runtime};
  }
  // Among the documents from `least` on. Empty if the walk gives up.
  Found walk(const search::VectorQuery& query, uint32_t least = 0) {
    search::GraphWalk graph_walk(*column_, query, UINT64_MAX);
    const auto passes = [&](uint32_t document) { return document >= least; };
    Found found;
    if (graph_walk.run(passes, budget_) != Outcome::kDone) return found;
    search::DocumentSet nearest;
    graph_walk.take_nearest(nearest);
    for (auto each = nearest.first_from(0); each.has_value(); each = nearest.first_from(*each + 1))
      found.insert(*each);
    return found;
  }
  size_t percent_found(const std::map<uint32_t, Vector>& documents) {
    size_t found = 0;
    for (const auto& [document, vector] : documents) found += walk(knn(vector, 1)).count(document);
    return found * 100 / documents.size();
  }
  void expect_none_hidden(Metric metric) {
    for (const uint64_t one_in : {20, 2}) {
      for (const bool zeros : {false, true}) {
        SCOPED_TRACE(base::concat("one in ", one_in, zeros ? " is zeros" : " is the same"));
        Vector common = zeros ? Vector{} : draw_unit_vector();
        common[0] = 0;
        expect_none_hidden_by(common, one_in, metric);
      }
    }
  }
  void expect_none_hidden_by(const Vector& common, uint64_t one_in, Metric metric) {
    begin_column(metric);
    std::map<uint32_t, Vector> others;
    for (uint32_t i = 0; i < kDocuments; ++i) {
      if (i % one_in != 0) others[i] = draw_unit_vector();
      column_->replace(i, block_of(i % one_in == 0 ? draw_equal_to(common, metric) : others[i]));
    }
    link_column();
    EXPECT_LE(column_->linked()->extent.distinct_nodes, others.size() + 3);
    EXPECT_GE(percent_found(others), 98u);
    for (uint32_t i = 0; i < kDocuments; ++i) {
      if (i % one_in == 0) column_->replace(i, block_of(others[i] = draw_unit_vector()));
    }
    link_column();
    EXPECT_GE(percent_found(others), 98u) << "after they were replaced";
  }

  std::optional<search::VectorColumn> column_;
  search::QueryBudget budget_{[](size_t) { return absl::OkStatus(); }};
};

TEST_F(VectorCopies, HideNoOtherVectorByL2) { expect_none_hidden(Metric::kL2); }
TEST_F(VectorCopies, HideNoOtherVectorByInnerProduct) { expect_none_hidden(Metric::kInnerProduct); }
TEST_F(VectorCopies, HideNoOtherVectorByCosine) { expect_none_hidden(Metric::kCosine); }

// With so many dimensions, the centre is nearer to each vector than any other is.
TEST_F(VectorCopies, AVectorAtTheCentreHidesNoOther) {
  std::array<float, 64> vector = {};
  column_.emplace(
      search::VectorField{.dimensions = vector.size(), .has_graph = true, .ef_construction = 100});
  for (uint32_t i = 0; i < kDocuments; ++i) {
    for (float& each : vector) each = i % 20 == 0 ? 5.0F : random_.one_in(2) ? 4.0F : 6.0F;
    column_->replace(i, block_of(vector));
  }
  link_column();
  size_t found = 0;
  for (uint32_t i = 0; i < kDocuments; ++i) {
    const std::string own(column_->store().vectors_of(i));
    if (i % 20 != 0) found += walk({.vector = own, .count = 1, .ef_runtime = 10}).count(i);
  }
  EXPECT_GE(found * 100, size_t{kDocuments} / 20 * 19 * 98);
}

TEST_F(VectorCopies, OnlyAFloatHasASignThatZerosIgnore) {
  using enum search::ElementType;
  const auto is_zero = [](search::ElementType type, uint64_t bits) {
    const search::EqualVectors equal({.type = type, .dimensions = 8 / search::element_bytes(type)});
    return equal.is_zero(bytes_of(std::array{bits}).data());
  };
  for (const auto type : {kFloat32, kFloat64, kFloat16, kBfloat16, kInt8, kUint8}) {
    EXPECT_TRUE(is_zero(type, 0));
    EXPECT_FALSE(is_zero(type, 0x80));
    EXPECT_FALSE(is_zero(type, uint64_t{1} << 62));
    EXPECT_EQ(is_zero(type, uint64_t{1} << 63), search::element_bytes(type) > 1);
  }
}

TEST_F(VectorCopies, AWalkTakesOnlyAsManyAsItNeeds) {
  constexpr uint32_t kEqual = 100'000;
  constexpr size_t kFewSteps = 2000;
  for (const Vector& common : {Vector{}, draw_vector()}) {
    begin_column(Metric::kL2);
    for (uint32_t i = 0; i < kEqual; ++i) column_->replace(i, block_of(common));
    link_column();
    const auto steps_from = [&](uint32_t least) {
      const size_t before = budget_.spent_steps();
      EXPECT_EQ(walk(knn(common, 10), least).size(), 10u);
      return budget_.spent_steps() - before;
    };
    EXPECT_LT(steps_from(0), kFewSteps);
    EXPECT_LT(steps_from(kEqual / 2), kFewSteps);
    for (uint32_t i = 100; i < kEqual; ++i) column_->replace(i, {});
    EXPECT_LT(steps_from(0), kFewSteps + kEqual * search::kStepsPerLookup);
    EXPECT_LT(steps_from(0), kFewSteps) << "the first walk has dropped the dead copies";
  }
}

TEST_F(VectorCopies, APausedWalkMissesNoCopyThatStays) {
  begin_column(Metric::kL2);
  const Vector common = draw_vector();
  Found staying;
  for (uint32_t i = 0; i < kDocuments; ++i) {
    column_->replace(i, block_of(i % 4 == 0 ? common : draw_vector()));
    if (i % 4 == 0) staying.insert(i);
  }
  link_column();
  const search::VectorQuery query{.vector = bytes_of(common), .radius = 0.0};
  search::QueryBudget pausing([](size_t) { return absl::OkStatus(); });
  pausing.set_slice_over(true);
  search::GraphWalk paused(*column_, query, UINT64_MAX);
  Found offered;
  uint32_t last = 0;
  const auto offer = [&](uint32_t document) {
    EXPECT_TRUE(column_->store().documents().has(document));
    EXPECT_TRUE(offered.insert(last = document).second);
    return true;
  };
  Outcome outcome = Outcome::kPause;
  while ((outcome = paused.run(offer, pausing)) == Outcome::kPause) {
    if (!random_.one_in(8)) continue;
    // Another walk drops the copy at which this one stands, and perhaps the next.
    for (const uint32_t removed : {last, last - 4 * static_cast<uint32_t>(random_.below(3))}) {
      if (staying.erase(removed) != 0) column_->replace(removed, {});
    }
    walk(query);
  }
  EXPECT_EQ(outcome, Outcome::kDone);
  EXPECT_LT(staying.size(), kDocuments / 4);
  EXPECT_TRUE(std::ranges::includes(offered, staying));
}

TEST_F(VectorCopies, SearchesAgreeWithTheModelWhileKeysChange) {
  constexpr uint64_t kKeys = 3000;
  check(base::concat("FT.CREATE i SCHEMA n NUMERIC v VECTOR HNSW 10 TYPE FLOAT32 DIM ", kDimensions,
                     " DISTANCE_METRIC L2 EF_CONSTRUCTION 40 EF_RUNTIME 24 -> +OK"));
  std::vector<Vector> common(8);
  for (size_t i = 1; i < common.size(); ++i) common[i] = draw_vector();
  const auto draw = [&] { return random_.one_in(2) ? random_.pick(common) : draw_vector(); };
  for (uint64_t number = 0; number < kKeys; ++number) write(number, draw());
  size_t right = 0, wanted = 0;
  for (int round = 0; round < 60; ++round) {
    if (round % 2 == 0) link();
    for (int i = 0; i < 30; ++i) {
      const uint64_t number = random_.below(kKeys);
      random_.one_in(4) ? remove(number) : write(number, draw());
    }
    settle();
    take(*client);
    const Vector query = draw();
    for (const uint64_t n_below : {100, 60}) {
      const std::string filter = n_below == 100 ? "*" : base::concat("@n:[0 (", n_below, "]");
      const std::vector<uint64_t> found = numbers(filter + "=>[KNN 10 @v $v]", query);
      EXPECT_EQ(Found(found.begin(), found.end()).size(), 10u);
      const double tenth = model_distances(query, n_below)[9];
      for (const uint64_t number : found) {
        EXPECT_LT(number % 100, n_below);
        right += squared_distance(query, vectors_.at(number)) <= tenth ? 1 : 0;
      }
      wanted += 10;
    }
    const Vector shared = random_.pick(common);
    const std::vector<uint64_t> equal = numbers("@v:[VECTOR_RANGE 0 $v]", shared);
    EXPECT_EQ(std::ssize(equal), std::ranges::count(model_distances(shared), 0.0));
    for (const uint64_t number : equal) EXPECT_EQ(vectors_.at(number), shared);
  }
  EXPECT_GE(right * 100, wanted * 97);
}

}  // namespace
}  // namespace kvorum::server
