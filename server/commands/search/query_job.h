// What the commands that read an index share: their rows are written apart from the session's
// output, as other clients are served in between. A shard's part sends its rows in pages instead.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/commands/search/access.h"
#include "server/commands/search/pages.h"
#include "server/commands/search/profile_reply.h"
#include "server/engine/command/command.h"
#include "server/engine/search/sliced_query.h"
#include "storage/search/aggregate/pipeline.h"
#include "storage/search/expansions.h"
#include "storage/search/profile.h"

namespace kvorum::server {

class QueryJob : public SlicedQuery {
 public:
  // REQUIRES: check_parts().
  QueryJob(CommandContext& context, search::Index& index, uint64_t timeout_ms);

  // Works on the job, and replies. A long one blocks the session, except in a script or
  // transaction.
  static void run(CommandContext& context, const std::shared_ptr<QueryJob>& job);
  // True if the command asks for the next page of a part, and this has run its job.
  [[nodiscard]] static bool continues_part(CommandContext& context);

  // As search::Search::use_value().
  void use_value(const storage::Entry& entry);
  bool awaits_shard() const final { return parts_.has_value() && parts_->awaits_page(); }
  bool release() override;

 protected:
  // Only for the constructors. It has the result of the session's PatternJob, whose time and error
  // the job has taken over.
  [[nodiscard]] const search::SearchBasis& basis() const { return basis_; }
  // The request outlives the first release().
  search::Search& start_search(const search::QueryRequest& request,
                               const search::Selection& selection) {
    return searches_.emplace_back(request, selection, basis_);
  }
  // REQUIRES: the role is kMerge.
  [[nodiscard]] PageReader& parts() { return *parts_; }

  // Goes on with the rows. False: it has paused. By default they come from the pipeline, to
  // send_row() or write_row().
  virtual bool make_rows();
  // For the pipeline's current row, unless the role is kPart.
  virtual void write_row() {}
  // What a part tells besides its rows.
  [[nodiscard]] virtual uint64_t total() const { return pipeline_.total(); }
  // Writes the whole reply. REQUIRES: it is complete.
  virtual void reply(CommandContext& context) { reply_rows(context, total()); }
  // The same for FT.PROFILE, up to where the profile follows.
  virtual void reply_before_profile(CommandContext& context);
  // The same if the role is kPart.
  virtual void reply_part(CommandContext& context);

  // Adds a row to a part's page. The budget pauses when that is full.
  void send_row(const search::aggregate::Row& row);
  [[nodiscard]] resp::ReplyWriter row_writer() { return {rows_, protocol_}; }
  [[nodiscard]] resp::Protocol protocol() const { return protocol_; }
  // The pipeline's current row, as a map.
  void write_properties(resp::ReplyWriter& reply, const search::aggregate::Steps& steps);
  // Adds a piece of a row that a shard has written.
  void write_encoded(std::string_view bytes) {
    if (budget_.may_allocate(2 * bytes.size())) base::append_long(rows_, bytes);
  }
  // Call it after each row, with its elements in the array of a RESP2 reply.
  void row_written(size_t elements);
  [[nodiscard]] size_t row_count() const { return row_count_; }
  // Only the rows so far. It forgets them.
  void reply_bare_rows(CommandContext& context);
  // The rows so far, with the first number of the reply.
  void reply_rows(CommandContext& context, uint64_t total);

  const SearchRole role_;
  search::Pipeline pipeline_;

 private:
  bool proceed() final;
  [[nodiscard]] bool page_is_full() const { return page_.bytes() > page_bytes_; }
  void take_over_patterns(const Session& session);
  void reply_or_fail(CommandContext& context);
  [[nodiscard]] ProfileTotals profile_totals() const;

  std::unique_ptr<search::Profile> profile_;
  int64_t patterns_us_ = 0;
  int64_t preparing_us_ = 0;  // for the profile: the time from the constructor to run()
  search::Counts counts_;
  search::SearchBasis basis_;
  std::list<search::Search> searches_;
  std::optional<PageReader> parts_;
  PageWriter page_;
  size_t page_bytes_ = SIZE_MAX;
  bool has_all_rows_ = false;
  resp::Protocol protocol_;
  // The rows lie in pieces, so neither their growth nor the reply copies all of them.
  std::vector<std::string> full_pieces_;
  std::string rows_;
  size_t full_bytes_ = 0, row_count_ = 0, elements_ = 0, counted_bytes_ = 0;
};

}  // namespace kvorum::server
