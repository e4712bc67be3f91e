// What the parts of the query parser share: the tokens, the parameters, and the first error.
// After an error only the end is left, so every loop stops. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "storage/search/definition.h"
#include "storage/search/query.h"
#include "storage/search/query_tokens.h"
#include "storage/search/synonyms.h"

namespace kvorum::search {

// The options of FT.SEARCH that decide what a query means.
struct QueryOptions {
  int dialect = 1;
  size_t shortest_affix = 2;  // a shorter prefix, suffix or infix matches nothing
  absl::flat_hash_map<std::string_view, std::string_view> parameters;
  bool verbatim = false;  // no stemming
  bool keeps_stop_words = false;
  TextFields text_fields = kAllTextFields;  // for words without a field
  Nearness nearness;                        // of intersections that name none
  Synonyms synonyms;
};

class TokenReader {
 public:
  TokenReader(std::string_view query, std::vector<Token> tokens, const Definition& definition,
              const QueryOptions& options)
      : definition(definition), options(options), query_(query), tokens_(std::move(tokens)) {}

  [[nodiscard]] bool is_first_dialect() const { return options.dialect == 1; }

  [[nodiscard]] const Token& peek(size_t ahead = 0) const {
    return tokens_[std::min(next_ + ahead, tokens_.size() - 1)];
  }
  // True if nothing stands between the next token and the one after it.
  [[nodiscard]] bool touches_next() const { return peek().text.end() == peek(1).text.begin(); }
  const Token& take();
  bool accept(std::string_view symbol);
  void expect(std::string_view symbol);

  // The value of a parameter; of another token its contents.
  // Of a parameter, only the first `most_bytes` count.
  std::string_view value_of(const Token& token, size_t most_bytes = SIZE_MAX);
  // Call it for each word or pattern that enters the query. False: there are too many.
  bool count_word();
  // Takes a number, or a parameter that has one.
  double take_number();
  // The field that the token names. Null if the index has no such field of this type. That is an
  // error in every dialect: without the condition, a query would find keys that it excludes.
  const Field* field_of(const Token& token, std::optional<FieldType> type);

  void fail(std::string_view error);
  // Adds the token's place to the error.
  void fail_at(const Token& token, std::string_view error = "Syntax error");
  [[nodiscard]] const absl::Status& status() const { return status_; }

  const Definition& definition;
  const QueryOptions& options;

 private:
  const std::string_view query_;
  const std::vector<Token> tokens_;
  size_t next_ = 0;
  size_t parameter_bytes_ = 0, words_ = 0;
  absl::Status status_;
};

}  // namespace kvorum::search
