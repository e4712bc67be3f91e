// HIGHLIGHT and SUMMARIZE among the arguments of FT.SEARCH. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage/search/argument_reader.h"
#include "storage/search/definition.h"
#include "storage/search/query_request.h"

namespace kvorum::search::highlight {

// docs/reference/highlights.md lists them for users.
inline constexpr size_t kMaxMarkBytes = 256;     // of a tag or a separator
inline constexpr size_t kMaxNamedFields = 1024;  // by all HIGHLIGHT, and by all SUMMARIZE
inline constexpr size_t kMaxFragments = 1024;
inline constexpr size_t kMaxContextWords = 100'000;
inline constexpr size_t kMaxStepsPerRow = 10'000'000;  // of a QueryBudget

struct Tags {
  std::string open = "<b>", close = "</b>";
};

struct Summary {
  size_t fragments = 3;
  size_t context_words = 20;
  std::string separator = "... ";
};

// Either option may come several times, with other settings for other fields.
template <typename Settings>
struct Clauses {
  std::optional<Settings> of_all = {};                       // without FIELDS
  std::vector<std::pair<std::string, Settings>> named = {};  // the last one for a name counts
};

struct Options {
  Clauses<Tags> tags = {};
  Clauses<Summary> summaries = {};
  bool escapes_html = false;
};

// These read what follows the word of the option. Errors go to `in`.
void read_highlight(ArgumentReader& in, const Definition& definition, Options& options);
void read_summarize(ArgumentReader& in, const Definition& definition, Options& options);
// Fails if FIELDS has a name that is neither in the schema nor in RETURN.
void check_names(ArgumentReader& in, const Definition& definition, const Options& options,
                 const std::optional<std::vector<NamedField>>& returned);

}  // namespace kvorum::search::highlight
