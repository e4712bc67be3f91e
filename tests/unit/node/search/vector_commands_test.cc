// Vector fields: their types, their queries and their errors.
#include <bit>
#include <cmath>

#include "storage/search/vectors/distance.h"
#include "storage/search/vectors/vector_bytes.h"
#include "tests/unit/node/search/vector_fixture.h"

namespace kvorum::server {
namespace {

using search::append_json_vector;
using search::distance_function;
using search::ElementType;
using search::Metric;

TEST(VectorDistances, AgreeWithPlainSumsForEveryTypeAndLength) {
  simulation::Random random(1);
  for (int draw = 0; draw < 6 * 3 * 70; ++draw) {
    const search::VectorField field{static_cast<ElementType>(draw % 6),
                                    static_cast<Metric>(draw / 6 % 3),
                                    static_cast<size_t>(1 + draw / 18)};
    const int least = field.type == ElementType::kUint8 ? 1 : -100;
    std::string a_text, b_text, a, b;
    double squares = 0, product = 0, a_length = 0, b_length = 0;
    for (size_t i = 0; i < field.dimensions; ++i) {
      const int64_t x = random.between(least, 100), y = random.between(1, 100);
      a_text += base::concat(i == 0 ? "[" : ",", x);
      b_text += base::concat(i == 0 ? "[" : ",", y);
      squares += static_cast<double>((x - y) * (x - y));
      product += static_cast<double>(x * y);
      a_length += static_cast<double>(x * x);
      b_length += static_cast<double>(y * y);
    }
    ASSERT_TRUE(append_json_vector(field, a_text + "]", a).ok());
    ASSERT_TRUE(append_json_vector(field, b_text + "]", b).ok());
    ASSERT_EQ(a.size(), field.bytes());
    const double expected[] = {squares, 1 - product,
                               a_length == 0 ? 1 : 1 - product / std::sqrt(a_length * b_length)};
    EXPECT_NEAR(distance_function(field)(a.data(), b.data(), field.dimensions, b.data()),
                expected[draw / 6 % 3], 1e-6)
        << draw;
  }
}

TEST(VectorDistances, TheCosineDoesNotDependOnTheLength) {
  const auto between = [](ElementType type, std::string_view exponent) {
    const search::VectorField field{type, Metric::kCosine, 2};
    std::string a, b;
    EXPECT_TRUE(
        append_json_vector(field, base::concat("[3", exponent, ",4", exponent, "]"), a).ok());
    EXPECT_TRUE(append_json_vector(field, "[1,0]", b).ok());
    return distance_function(field)(a.data(), b.data(), 2, b.data());
  };
  for (const char* exponent : {"e20", "e37", "e-20", "e-25"})
    EXPECT_NEAR(between(ElementType::kFloat32, exponent), 0.4, 1e-6) << exponent;
  for (const char* exponent : {"e200", "e-200"})
    EXPECT_NEAR(between(ElementType::kFloat64, exponent), 0.4, 1e-12) << exponent;
}

TEST(VectorDistances, ShortFloatsAreRoundedAsIeeeSays) {
  const auto bits = [](ElementType type, std::string_view number) {
    std::string bytes;
    if (!append_json_vector({type, Metric::kL2, 1}, base::concat("[", number, "]"), bytes).ok())
      return -1;
    return static_cast<uint8_t>(bytes[0]) | static_cast<uint8_t>(bytes[1]) << 8;
  };
  EXPECT_EQ(bits(ElementType::kFloat16, "1"), 0x3c00);
  EXPECT_EQ(bits(ElementType::kFloat16, "-0.1"), 0xae66);
  EXPECT_EQ(bits(ElementType::kFloat16, "2049"), 0x6800);
  EXPECT_EQ(bits(ElementType::kFloat16, "1.9999"), 0x4000);
  EXPECT_EQ(bits(ElementType::kFloat16, "65504"), 0x7bff);
  EXPECT_EQ(bits(ElementType::kFloat16, "0.00000006"), 1);
  EXPECT_EQ(bits(ElementType::kFloat16, "70000"), -1);
  EXPECT_EQ(bits(ElementType::kBfloat16, "3.14159"), 0x4049);
  EXPECT_EQ(bits(ElementType::kBfloat16, "0"), 0);
  const uint16_t least = 1, zero = 0;
  const auto* const vector = reinterpret_cast<const char*>(&least);
  EXPECT_EQ(distance_function({ElementType::kFloat16, Metric::kL2, 1})(
                vector, reinterpret_cast<const char*>(&zero), 1, vector),
            0x1p-48);
}

// The bytes of INT8 can be written as letters.
class VectorCommands : public SearchFixture {
 protected:
  VectorCommands() {
    check(
        R"(FT.CREATE i SCHEMA t TAG n NUMERIC v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2
... INDEXMISSING -> +OK
HSET far v ea t x n 1 -> :3
HSET near v ba t y n 2 -> :3
HSET same v aa t x n 3 -> :3
HSET none t x -> :1)");
  }
  std::string near(const std::string& query, std::string_view options = {}) {
    return find(query, base::concat("DIALECT 2 PARAMS 4 v aa k 2 ", options));
  }
};

TEST_F(VectorCommands, KnnGivesTheNearestFirst) {
  EXPECT_EQ(near("*=>[KNN 10 @v $v]"), "same near far");
  EXPECT_EQ(near("* => [knn $k @v $v AS d]", "SORTBY d DESC"), "near same");
  EXPECT_EQ(near("(*)=>[KNN 2 @v $v]=>{$YIELD_DISTANCE_AS: d}", "SORTBY n"), "near same");
  EXPECT_EQ(near("@t:{x} @n:[0 9]=>[KNN 2 @v $v HYBRID_POLICY BATCHES BATCH_SIZE 5]"), "same far");
  EXPECT_EQ(near("*=>[KNN 2 @v $v]", "FILTER n 1 2"), "near far");
  EXPECT_EQ(near("*=>[KNN 0 @v $v]"), "");
  EXPECT_EQ(near("ismissing(@v)"), "none");
}

TEST_F(VectorCommands, ARangeIsAConditionLikeOthers) {
  EXPECT_EQ(near("@v:[VECTOR_RANGE 1 $v]"), "near same");
  EXPECT_EQ(near("@v:[VECTOR_RANGE 16 $v] @t:{x}"), "far same");
  EXPECT_EQ(near("-@v:[VECTOR_RANGE 1 $v]"), "far none");
  EXPECT_EQ(near("@v:[VECTOR_RANGE 1 $v]=>{$yield_distance_as: d} | @n:[1 1]", "SORTBY d"),
            "same near far");
}

TEST_F(VectorCommands, TheDistanceIsAFurtherField) {
  const auto reply = [this](std::initializer_list<std::string> more) {
    Words words = {"FT.SEARCH", "i", "@t:{y}=>[KNN 1 @v $v]", "DIALECT", "2", "PARAMS", "2",
                   "v",         "aa"};
    words.insert(words.end(), more);
    return shown(run_waiting(words));
  };
  EXPECT_EQ(reply({}), "*3 :1 near *8 __v_score 1 v ba t y n 2");
  EXPECT_EQ(reply({"RETURN", "1", "n"}), "*3 :1 near *2 n 2");
  EXPECT_EQ(reply({"RETURN", "3", "__v_score", "AS", "d", "SORTBY", "__v_score", "WITHSORTKEYS"}),
            "*4 :1 near #1 *2 d 1");
}

TEST_F(VectorCommands, AVectorOfAnotherLengthLeavesItsKeyOut) {
  check("HSET near v abc -> :0");
  EXPECT_EQ(near("*=>[KNN 10 @v $v]"), "same far");
  EXPECT_EQ(info("hash_indexing_failures"), "1");
  EXPECT_EQ(info("last indexing error"), "Could not add vector with blob size 3 (expected size 2)");
  check("HSET near v ab -> :0");
  EXPECT_EQ(near("*=>[KNN 10 @v $v]"), "same near far");
}

TEST_F(VectorCommands, TheNearestVectorOfADocumentCounts) {
  check(R"(FT.DROPINDEX i -> +OK
FT.CREATE i ON JSON SCHEMA $..v AS v VECTOR HNSW 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2 -> +OK
JSON.SET one $ {"v":[97,99]} -> +OK
JSON.SET two $ [{"v":[0,0]},{"v":[97,98]},{"v":null}] -> +OK
JSON.SET short $ {"v":[97]} -> +OK
JSON.SET text $ {"v":"aa"} -> +OK
JSON.SET large $ {"v":[97,128]} -> +OK)");
  EXPECT_EQ(near("*=>[KNN 10 @v $v]"), "two one");
  EXPECT_EQ(info("hash_indexing_failures"), "3");
}

TEST_F(VectorCommands, BadQueriesNameTheirFault) {
  EXPECT_EQ(find("*=>[KNN 1 @v $v]", "DIALECT 2 PARAMS 2 v abc"),
            "-Error parsing vector similarity query: query vector blob size (3) does not match "
            "index's expected size (2).");
  EXPECT_EQ(find("*=>[KNN 1 @v $v]", "PARAMS 2 v aa"),
            "-Syntax error: KNN needs DIALECT 2, at offset 3 near [");
  EXPECT_EQ(near("*=>[KNN 1 @t $v]"), "-Expected a VECTOR field at offset 10 near t");
  EXPECT_EQ(near("*=>[KNN -1 @v $v]"),
            "-Syntax error: KNN needs a whole number at offset 8 near -1");
  EXPECT_EQ(near("*=>[KNN 1 @v $v EF 3]"),
            "-Error parsing vector similarity parameters: Invalid option `EF`");
  EXPECT_EQ(near("*=>[KNN 1 @v $v AS n]"), "-Property `n` already exists in schema");
  EXPECT_EQ(near("(*=>[KNN 1 @v $v]) @t:{x}"), "-Syntax error at offset 2 near =>");
  EXPECT_EQ(near("@v:[VECTOR_RANGE -1 $v]"),
            "-Error parsing vector similarity query: negative radius (-1) given in a range query");
}

TEST_F(VectorCommands, BadDefinitionsNameTheirFault) {
  check(
      R"(FT.CREATE j SCHEMA v VECTOR TREE 0
... -> -Bad arguments for vector similarity algorithm: expected FLAT or HNSW
FT.CREATE j SCHEMA v VECTOR FLAT 4 TYPE INT8 DIM 2
... -> -Missing mandatory parameter: cannot create FLAT index without specifying DISTANCE_METRIC
... argument
FT.CREATE j SCHEMA v VECTOR FLAT 2 DIM 32769
... -> -Bad arguments for vector similarity FLAT index `DIM`: expected a number from 1 to 32768
FT.CREATE j SCHEMA v VECTOR HNSW 2 DISTANCE_METRIC L1
... -> -Bad arguments for vector similarity HNSW index `DISTANCE_METRIC`:
... expected one of L2 IP COSINE
FT.CREATE j SCHEMA v VECTOR FLAT 2 M 4 -> -Bad arguments for algorithm FLAT: M
FT.CREATE j SCHEMA v VECTOR FLAT 1 DIM 2
... -> -Bad number of arguments for vector similarity index: got 1 but expected even number)");
}

}  // namespace
}  // namespace kvorum::server
