// What FT.PROFILE measures of the matchers of a command's searches. Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <utility>

#include "absl/functional/function_ref.h"
#include "storage/search/matcher.h"

namespace kvorum::search {

class Profile {
 public:
  // The figures of one part of a query. Its time includes that of its parts.
  struct Part {
    const Query& query;
    uint64_t estimate = 0;  // of its matches
    uint64_t judged = 0;    // documents. An intersection may ask twice: to filter, and to score.
    size_t expanded_terms = 0;
    int64_t us = 0;
    std::list<Part> parts = {};
    const VectorQuery* nearest = nullptr;  // the KNN whose filter it is
  };

  explicit Profile(std::function<int64_t()> stopwatch_us)
      : stopwatch_us_(std::move(stopwatch_us)) {}
  Profile(const Profile&) = delete;
  Profile& operator=(const Profile&) = delete;

  // Returns the matcher that `make` gives for the query, inside one that measures it.
  std::unique_ptr<Matcher> measure(const Query& query, const QueryContext& context,
                                   absl::FunctionRef<std::unique_ptr<Matcher>()> make);
  // For the search that was measured last.
  void note_nearest(const VectorQuery& nearest) { queries_.back().nearest = &nearest; }
  // One for each search.
  [[nodiscard]] const std::list<Part>& queries() const { return queries_; }

 private:
  const std::function<int64_t()> stopwatch_us_;
  std::list<Part> queries_;
  std::list<Part>* open_parts_ = &queries_;  // of the matcher that is being made
};

}  // namespace kvorum::search
