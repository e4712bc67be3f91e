// What `dump` and `stats` do with a filter: they list or count the changes that match it. Prints to
// standard output; one thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "tools/change_filter.h"
#include "tools/json.h"
#include "tools/segment_dump.h"

namespace kvorum::tools {

class ChangeSearch final : public LogVisitor {
 public:
  enum class Listing : uint8_t { kNone, kText, kJson };

  ChangeSearch(ChangeFilter filter, Listing listing)
      : filter_(std::move(filter)), listing_(listing) {}

  void history(std::string_view id) override { history_ = id; }
  void record(const storage::RecordView& record) override;
  void effect(const storage::Effect& effect) override;

  // After the search: an error if an lsn of the window is beyond the log, and looks like a time.
  [[nodiscard]] absl::Status check_window(uint64_t now_ms) const;
  [[nodiscard]] bool found_nothing() const { return changes_.empty(); }
  // What was searched, and a line for each kind of change. No newline at the end.
  [[nodiscard]] std::string text() const;
  [[nodiscard]] JsonObject json() const;

 private:
  struct Tally {
    void add(const storage::RecordHeader& record);
    [[nodiscard]] std::string range_text() const;
    [[nodiscard]] JsonObject json() const;

    uint64_t count = 0;
    storage::RecordHeader first, last;
  };

  const ChangeFilter filter_;
  const Listing listing_;
  std::string history_;           // empty unless there are several
  storage::RecordHeader record_;  // whose effects come next
  storage::Lsn newest_{0};        // of all records, also outside the window
  Tally records_;
  std::map<std::pair<std::string, std::string_view>, Tally> changes_;  // by history and kind
};

}  // namespace kvorum::tools
