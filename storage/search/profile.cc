#include "storage/search/profile.h"

#include <vector>

namespace kvorum::search {
namespace {

class MeasuredMatcher final : public Matcher {
 public:
  MeasuredMatcher(std::unique_ptr<Matcher> inner, Profile::Part& figures,
                  const std::function<int64_t()>& stopwatch_us)
      : inner_(std::move(inner)), figures_(figures), stopwatch_us_(stopwatch_us) {
    overall_estimate = inner_->overall_estimate;
  }

  bool mark(DocumentSet& candidates) override {
    const int64_t begin_us = stopwatch_us_();
    const bool is_done = inner_->mark(candidates);
    figures_.us += stopwatch_us_() - begin_us;
    return is_done;
  }
  void keep_matches(DocumentPage& documents, PageScores* scores) override {
    const int64_t begin_us = stopwatch_us_();
    figures_.judged += documents.size();
    inner_->keep_matches(documents, scores);
    figures_.us += stopwatch_us_() - begin_us;
  }

  uint64_t estimate() const override { return inner_->estimate(); }
  uint64_t effort() const override { return inner_->effort(); }
  bool is_of_words() const override { return inner_->is_of_words(); }
  void list_words(std::vector<WordInFields>& words) const override { inner_->list_words(words); }
  bool has_position() const override { return inner_->has_position(); }
  void expect_next(const Matcher& next) override { inner_->expect_next(next); }
  std::bitset<256> hints_that_allow_it() const override { return inner_->hints_that_allow_it(); }
  std::span<const Matcher* const> word_parts() const override { return inner_->word_parts(); }

 private:
  const std::unique_ptr<Matcher> inner_;
  Profile::Part& figures_;
  const std::function<int64_t()>& stopwatch_us_;
};

}  // namespace

std::unique_ptr<Matcher> Profile::measure(const Query& query, const QueryContext& context,
                                          absl::FunctionRef<std::unique_ptr<Matcher>()> make) {
  Part& part = open_parts_->emplace_back(query);
  std::list<Part>* const outer_parts = std::exchange(open_parts_, &part.parts);
  const size_t terms_before = context.expanded_terms;
  const int64_t begin_us = stopwatch_us_();
  std::unique_ptr<Matcher> inner = make();
  part.us = stopwatch_us_() - begin_us;
  part.estimate = inner->estimate();
  part.expanded_terms = context.expanded_terms - terms_before;
  open_parts_ = outer_parts;
  return std::make_unique<MeasuredMatcher>(std::move(inner), part, stopwatch_us_);
}

}  // namespace kvorum::search
