#include "storage/search/vectors/vector_query.h"

#include <cmath>

#include "base/text.h"
#include "storage/search/errors.h"
#include "storage/search/limits.h"
#include "storage/search/numbers.h"
#include "storage/search/token_reader.h"
#include "storage/search/words.h"

namespace kvorum::search {
namespace {

void fail_vector_option(TokenReader& in, std::string_view name, std::string_view reason) {
  in.fail(base::concat("Error parsing vector similarity parameters: ", reason, " `",
                       base::upper(excerpt(name)), "`"));
}

void read_field_and_vector(TokenReader& in, const Token& name, VectorQuery& query) {
  if (name.kind != Token::Kind::kField) in.fail_at(name);
  const Field* const field = in.field_of(name, FieldType::kVector);
  if (in.peek().kind != Token::Kind::kParameter) in.fail_at(in.peek());
  const std::string_view vector = in.value_of(in.take());
  if (field == nullptr) return;
  query.use_field(*field);
  if (const absl::Status status = query.use_vector(vector); !status.ok())
    in.fail(base::view(status.message()));
}

std::string take_vector_word(TokenReader& in) {
  const Token& token = in.take();
  if (token.kind == Token::Kind::kSymbol || token.kind == Token::Kind::kEnd) in.fail_at(token);
  return without_escapes(in.value_of(token));
}

}  // namespace

void VectorQuery::use_field(const Field& searched) {
  field = &searched;
  ef_runtime = searched.vector.ef_runtime;
  epsilon = searched.vector.epsilon;
}

absl::Status VectorQuery::use_vector(std::string_view bytes) {
  if (bytes.size() != field->vector.bytes()) {
    return absl::InvalidArgumentError(base::concat(
        "Error parsing vector similarity query: query vector blob size (", bytes.size(),
        ") does not match index's expected size (", field->vector.bytes(), ")."));
  }
  vector = bytes;
  return absl::OkStatus();
}

VectorQuery read_nearest(TokenReader& in) {
  VectorQuery query;
  if (in.is_first_dialect()) in.fail_at(in.peek(), "Syntax error: KNN needs DIALECT 2,");
  in.expect("[");
  if (const Token& word = in.take(); !base::equal_ignoring_case(word.text, "KNN"))
    in.fail_at(word, "Syntax error: expected KNN");
  const Token& count = in.peek();
  query.count = base::parse_integer<uint64_t>(take_vector_word(in)).value_or(UINT64_MAX);
  if (query.count > INT64_MAX) in.fail_at(count, "Syntax error: KNN needs a whole number");
  read_field_and_vector(in, in.take(), query);
  while (in.peek().kind == Token::Kind::kWord) {
    const std::string name = base::lower(in.take().text);
    if (!set_vector_option(in, name == "as" ? "yield_distance_as" : name, take_vector_word(in),
                           query)) {
      fail_vector_option(in, name, "Invalid option");
    }
  }
  in.expect("]");
  return query;
}

VectorQuery read_vector_range(TokenReader& in, const Token& field) {
  if (in.is_first_dialect()) in.fail_at(field, "Syntax error: VECTOR_RANGE needs DIALECT 2,");
  VectorQuery query{.radius = in.take_number()};
  if (*query.radius < 0) {
    in.fail(base::concat("Error parsing vector similarity query: negative radius (",
                         text_of_computed(*query.radius), ") given in a range query"));
  }
  read_field_and_vector(in, field, query);
  return query;
}

// Options that do not apply, such as EF_RUNTIME for FLAT, change nothing.
bool set_vector_option(TokenReader& in, std::string_view name, std::string_view value,
                       VectorQuery& query) {
  const uint64_t count = base::parse_integer<uint64_t>(value).value_or(0);
  bool valid = count > 0;
  if (name == "yield_distance_as") {
    if (!query.distance_name.empty()) {
      in.fail(base::concat("Distance field was specified twice for vector query: ",
                           excerpt(query.distance_name), " and ", excerpt(value)));
    }
    query.distance_name = value;
    valid = !value.empty();
  } else if (name == "ef_runtime") {
    query.ef_runtime = count;
  } else if (name == "epsilon") {
    query.epsilon = parse_real(value).value_or(0);
    valid = query.epsilon > 0 && std::isfinite(query.epsilon);
  } else if (name == "hybrid_policy") {
    query.is_exact = base::equal_ignoring_case(value, "ADHOC_BF");
    valid = query.is_exact || base::equal_ignoring_case(value, "BATCHES");
  } else if (name == "shard_k_ratio") {
    valid = parse_real(value).has_value();
  } else if (name != "batch_size") {
    return false;
  }
  if (!valid) fail_vector_option(in, name, "Invalid value was given for");
  return true;
}

}  // namespace kvorum::search
