#include "storage/search/vectors/range_matcher.h"

#include <optional>

#include "storage/search/vectors/graph_walk.h"

namespace kvorum::search {
namespace {

class RangeMatcher final : public Matcher {
 public:
  RangeMatcher(const VectorQuery& query, QueryContext& context)
      : query_(query), context_(context), column_(context.index.vectors(*query.field)) {}

  uint64_t estimate() const override { return column_.store().documents().size(); }
  uint64_t effort() const override {
    if (!GraphWalk::is_worth_it(column_, query_, estimate())) return estimate();
    return VectorColumn::kLeastForGraph + column_.linked()->unlinked.size();
  }

  bool mark(DocumentSet& candidates) override {
    if (!walk_.has_value() && GraphWalk::is_worth_it(column_, query_, estimate())) {
      candidates.add_all(column_.linked()->unlinked);
      walk_.emplace(column_, query_, estimate());
    }
    const auto add = [&](DocumentNumber document) {
      candidates.add(document);
      return true;
    };
    const GraphWalk::Outcome outcome =
        walk_.has_value() ? walk_->run(add, context_.budget) : GraphWalk::Outcome::kGivenUp;
    if (outcome == GraphWalk::Outcome::kGivenUp) candidates.add_all(column_.store().documents());
    return outcome != GraphWalk::Outcome::kPause;
  }

  void keep_matches(DocumentPage& documents, PageScores* scores) override {
    DocumentPage within(documents.first_number());
    measure_documents(documents, column_.store(), query_, context_.budget,
                      [&](DocumentNumber document, double distance) {
                        if (distance <= query_.radius) within.add(document);
                      });
    documents = within;
    set_scores(documents, scores, 0);
  }

 private:
  const VectorQuery& query_;
  QueryContext& context_;
  const VectorColumn& column_;
  std::optional<GraphWalk> walk_;
};

}  // namespace

std::unique_ptr<Matcher> make_range_matcher(const VectorQuery& query, QueryContext& context) {
  return std::make_unique<RangeMatcher>(query, context);
}

}  // namespace kvorum::search
