// The pages in which a shard sends its part of a search, and how the asked leader reads them.
// docs/internals/shard-protocol.md has the bytes. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/engine/search/shard_parts.h"
#include "storage/search/index.h"
#include "storage/search/parts/merger.h"

namespace kvorum::server {

[[nodiscard]] absl::Status malformed_page();

struct PageHead {
  uint64_t total = 0;
  double best_score = 0;
  std::string profile = {};  // for FT.PROFILE: the shard's map in the reply, as of this page
};

class PageWriter {
 public:
  void add(const search::aggregate::Row& row);
  [[nodiscard]] size_t bytes() const { return rows_.size(); }
  // It is then empty again.
  void reply(resp::ReplyWriter& reply, const PageHead& head);

 private:
  std::string rows_;
};

// As a Search does, it fails the budget if the index goes.
class PageReader final : public search::PartRows, search::IndexReader {
 public:
  // REQUIRES: the parts are complete, without an error, and no page has been taken.
  PageReader(std::shared_ptr<GatheredParts> parts, search::Index& index,
             search::QueryBudget& budget);
  ~PageReader() override { release(); }

  size_t parts() const override { return pages_.size(); }
  uint64_t total() const override;
  double best_score() const override;
  search::Pull next(size_t part, size_t row_size, search::aggregate::Row& row) override;
  [[nodiscard]] const PageHead& head_of(size_t part) const { return pages_[part].head; }

  // The last next() has paused for a page.
  [[nodiscard]] bool awaits_page() const { return awaits_page_; }
  // `resume` is called when it no longer does.
  void when_page_comes(std::function<void()> resume) { resume_ = std::move(resume); }
  // Ends the parts. Nothing else may be done with it afterwards.
  void release();

 private:
  struct OpenPage : GatheredParts::Page {
    PageHead head;
    size_t read_bytes = 0;
  };

  // False: it has not come, or there is an error.
  bool open_next_page(size_t part);

  std::shared_ptr<GatheredParts> parts_;
  std::vector<OpenPage> pages_;  // the current one of each part
  bool awaits_page_ = false;
  std::function<void()> resume_;
};

}  // namespace kvorum::server
