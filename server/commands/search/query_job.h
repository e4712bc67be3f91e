// What the commands that read an index share: their rows are written apart from the session's
// output, as other clients are served in between. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "server/engine/command/command.h"
#include "server/engine/search/sliced_query.h"
#include "storage/search/expansions.h"
#include "storage/search/profile.h"

namespace kvorum::search {
class Pipeline;
}  // namespace kvorum::search

namespace kvorum::server {

class QueryJob : public SlicedQuery {
 public:
  QueryJob(CommandContext& context, uint64_t timeout_ms);

  // Works on the job, and replies. A long one blocks the session, except in a script or
  // transaction.
  static void run(CommandContext& context, const std::shared_ptr<QueryJob>& job);

 protected:
  // The result of the session's PatternJob; null if there is none. Takes over its time and error.
  [[nodiscard]] search::Expansions* take_over_patterns(const Session& session);
  // For the job's searches. Null unless the command is FT.PROFILE.
  [[nodiscard]] search::Profile* profile() { return profile_.get(); }

  // Writes the whole reply. REQUIRES: it is complete.
  virtual void reply(CommandContext& context) = 0;
  // The same for FT.PROFILE, up to where the profile follows.
  virtual void reply_before_profile(CommandContext& context);

  [[nodiscard]] resp::ReplyWriter row_writer() { return {rows_, protocol_}; }
  // The pipeline's current row, as a map.
  void write_properties(resp::ReplyWriter& reply, const search::Pipeline& pipeline);
  // Call it after each row, with its elements in the array of a RESP2 reply.
  void row_written(size_t elements);
  [[nodiscard]] size_t row_count() const { return row_count_; }
  // Only the rows so far. It forgets them.
  void reply_bare_rows(CommandContext& context);
  // The rows so far, with the first number of the reply.
  void reply_rows(CommandContext& context, uint64_t total);

 private:
  void reply_or_fail(CommandContext& context);

  std::unique_ptr<search::Profile> profile_;
  int64_t patterns_us_ = 0;
  int64_t preparing_us_ = 0;  // for the profile: the time from the constructor to run()
  resp::Protocol protocol_ = resp::Protocol::kResp2;
  // The rows lie in pieces, so neither their growth nor the reply copies all of them.
  std::vector<std::string> full_pieces_;
  std::string rows_;
  size_t full_bytes_ = 0, row_count_ = 0, elements_ = 0, counted_bytes_ = 0;
};

}  // namespace kvorum::server
