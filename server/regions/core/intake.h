// Validates, applies and logs the records that arrive from other regions. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string>

#include "server/regions/links/links.h"
#include "server/regions/merge/merger.h"

namespace kvorum::server {

class Access;

class Intake {
 public:
  Intake(TaskContext& task, Access& access, Ledger& ledger, Merger& merger, Links& links)
      : task_(task), access_(access), ledger_(ledger), merger_(merger), links_(links) {}

  // Logs one batch as one local record. True: a record was made, and more may be waiting.
  bool step(TimeSlice& time);
  [[nodiscard]] uint64_t records() const { return records_; }

 private:
  // The link whose next record has the lowest stamp; null: none has one.
  Link* next_link();
  void prefetch(RecordQueue& queue);
  // Why the record must be rejected; empty: it is valid.
  [[nodiscard]] std::string objection_to(const storage::RegionRecord& record) const;
  [[nodiscard]] bool fits(const storage::Item& item, const storage::RegionRecord& record) const;
  // True if the record has changed the table of regions.
  bool apply(const storage::RegionRecord& record);

  TaskContext& task_;
  Access& access_;
  Ledger& ledger_;
  Merger& merger_;
  Links& links_;
  std::string note_;
  bool changed_users_ = false;
  uint64_t records_ = 0;
};

}  // namespace kvorum::server
