// The scores of the documents on one page, and the buffers that a query's matchers use for them.
// One thread.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <vector>

#include "storage/search/document_page.h"

namespace kvorum::search {

// What a document gets if it has several scores.
enum class Joining : uint8_t { kSum, kBest };

// Only those of a DocumentPage's members mean anything.
class PageScores {
 public:
  [[nodiscard]] double& operator[](DocumentNumber number) {
    return all_[number % DocumentPage::kSize];
  }

 private:
  std::array<double, DocumentPage::kSize> all_;
};

// These three do nothing to scores that are null.
inline void set_scores(const DocumentPage& documents, PageScores* scores, double score) {
  if (scores != nullptr) documents.for_each([&](DocumentNumber each) { (*scores)[each] = score; });
}
inline void add_scores(const DocumentPage& documents, PageScores* scores, PageScores* more) {
  if (scores != nullptr)
    documents.for_each([&](DocumentNumber each) { (*scores)[each] += (*more)[each]; });
}
// Adds `more` to `documents`.
inline void join_matches(DocumentPage& documents, PageScores* scores, const DocumentPage& more,
                         PageScores* more_scores, Joining joining) {
  if (scores != nullptr) {
    more.for_each([&](DocumentNumber each) {
      const double added = (*more_scores)[each];
      double& score = (*scores)[each];
      score = !documents.has(each)       ? added
              : joining == Joining::kSum ? score + added
                                         : std::max(score, added);
    });
  }
  documents.add_all(more);
}

// A query needs only as many buffers as it is deep.
class ScoreBuffers {
 public:
  class Borrowed {
   public:
    Borrowed(ScoreBuffers& buffers, bool is_needed) : buffers_(buffers) {
      if (!is_needed) return;
      if (buffers.free_.empty())
        buffers.free_.push_back(std::make_unique_for_overwrite<PageScores>());
      scores_ = std::move(buffers.free_.back());
      buffers.free_.pop_back();
    }
    ~Borrowed() {
      if (scores_ != nullptr) buffers_.free_.push_back(std::move(scores_));
    }
    Borrowed(const Borrowed&) = delete;
    Borrowed& operator=(const Borrowed&) = delete;

    // Null if it is not needed.
    [[nodiscard]] PageScores* get() const { return scores_.get(); }

   private:
    ScoreBuffers& buffers_;
    std::unique_ptr<PageScores> scores_;
  };

  // For a search that waits a long time, as a cursor does.
  void clear() { free_.clear(); }

 private:
  std::vector<std::unique_ptr<PageScores>> free_;
};

}  // namespace kvorum::search
