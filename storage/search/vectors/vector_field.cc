#include "storage/search/vectors/vector_field.h"

#include <array>
#include <cmath>
#include <optional>

#include "base/text.h"
#include "storage/search/errors.h"
#include "storage/search/limits.h"
#include "storage/search/numbers.h"

namespace kvorum::search {
namespace {

constexpr std::array<std::string_view, 6> kElementNames = {"FLOAT32",  "FLOAT64", "FLOAT16",
                                                           "BFLOAT16", "INT8",    "UINT8"};
constexpr std::array<std::string_view, 3> kMetricNames = {"L2", "IP", "COSINE"};

class VectorFieldParser {
 public:
  explicit VectorFieldParser(ArgumentReader& in) : in_(in) {}

  VectorField parse();

 private:
  void set(std::string_view name, std::string_view value);
  void fail(std::string_view name, std::string_view reason) {
    in_.fail(base::concat("Bad arguments for vector similarity ", algorithm_, " index `", name,
                          "`: ", reason));
  }
  size_t choice(std::string_view name, std::string_view value, Arguments choices);
  uint64_t count(std::string_view name, std::string_view value, uint64_t least, uint64_t most);

  ArgumentReader& in_;
  std::string_view algorithm_;
  VectorField result_;
  bool has_type_ = false, has_metric_ = false;
};

VectorField VectorFieldParser::parse() {
  if (in_.accept("SVS-VAMANA")) in_.fail(not_supported("SVS-VAMANA"));
  algorithm_ = in_.accept_any("FLAT HNSW");
  if (algorithm_.empty())
    in_.fail("Bad arguments for vector similarity algorithm: expected FLAT or HNSW");
  result_.has_graph = algorithm_ == "HNSW";
  const Arguments words = in_.take_list("vector similarity number of parameters");
  if (words.size() % 2 != 0) {
    in_.fail(base::concat("Bad number of arguments for vector similarity index: got ", words.size(),
                          " but expected even number"));
  }
  for (size_t i = 0; i + 1 < words.size(); i += 2) set(base::upper(words[i]), words[i + 1]);
  const std::string_view missing = !has_type_                ? "TYPE"
                                   : result_.dimensions == 0 ? "DIM"
                                   : !has_metric_            ? "DISTANCE_METRIC"
                                                             : "";
  if (!missing.empty()) {
    in_.fail(base::concat("Missing mandatory parameter: cannot create ", algorithm_,
                          " index without specifying ", missing, " argument"));
  }
  return result_;
}

void VectorFieldParser::set(std::string_view name, std::string_view value) {
  const bool graph = result_.has_graph;
  if (name == "TYPE") {
    result_.type = static_cast<ElementType>(choice(name, value, kElementNames));
    has_type_ = true;
  } else if (name == "DISTANCE_METRIC") {
    result_.metric = static_cast<Metric>(choice(name, value, kMetricNames));
    has_metric_ = true;
  } else if (name == "DIM") {
    result_.dimensions = count(name, value, 1, kMaxDimensions);
  } else if (name == "INITIAL_CAP" || name == "BLOCK_SIZE") {
    count(name, value, 0, INT64_MAX);  // each vector has a block of its own
  } else if (graph && name == "M") {
    result_.links = count(name, value, 2, kMaxLinks);
  } else if (graph && name == "EF_CONSTRUCTION") {
    result_.ef_construction = count(name, value, 1, kMaxEfConstruction);
  } else if (graph && name == "EF_RUNTIME") {
    result_.ef_runtime = count(name, value, 1, kMaxResults);
  } else if (graph && name == "EPSILON") {
    result_.epsilon = parse_real(value).value_or(0);
    if (result_.epsilon <= 0 || std::isinf(result_.epsilon)) fail(name, "expected more than 0");
  } else {
    in_.fail(base::concat("Bad arguments for algorithm ", algorithm_, ": ", excerpt(name)));
  }
}

size_t VectorFieldParser::choice(std::string_view name, std::string_view value, Arguments choices) {
  std::string all;
  for (size_t i = 0; i < choices.size(); ++i) {
    if (base::equal_ignoring_case(value, choices[i])) return i;
    all += base::concat(" ", choices[i]);
  }
  fail(name, base::concat("expected one of", all));
  return 0;
}

uint64_t VectorFieldParser::count(std::string_view name, std::string_view value, uint64_t least,
                                  uint64_t most) {
  const std::optional<uint64_t> number = base::parse_integer<uint64_t>(value);
  if (number.has_value() && *number >= least && *number <= most) return *number;
  fail(name, base::concat("expected a number from ", least, " to ", most));
  return least;
}

}  // namespace

std::string_view name_of(ElementType type) { return kElementNames[static_cast<size_t>(type)]; }
std::string_view name_of(Metric metric) { return kMetricNames[static_cast<size_t>(metric)]; }

VectorField read_vector_field(ArgumentReader& in) { return VectorFieldParser(in).parse(); }

}  // namespace kvorum::search
