#include "server/regions/backlog/own_record_search.h"

namespace kvorum::server {

OwnRecordSearch::OwnRecordSearch(TaskContext& task, Ledger& ledger)
    : OwnRecordSearch(task, ledger,
                      ledger.mark().resume.lsn > ledger.mark().floor.lsn ? ledger.mark().resume
                                                                         : ledger.mark().floor) {}

OwnRecordSearch::OwnRecordSearch(TaskContext& task, Ledger& ledger, const storage::Checkpoint& from)
    : task_(task),
      ledger_(ledger),
      cursor_(task.host, task.log, ledger.self(), from),
      newest_(from.vector[ledger.self()]) {}

bool OwnRecordSearch::step(TimeSlice& time) {
  const BacklogCursor::Stop stop = cursor_.read(
      task_.log.last().lsn,
      [&](const storage::RegionRecord& record) {
        if (record.origin == ledger_.self()) newest_ = record.stamp;
        time.over(1 + record.items.size() / 256);
      },
      [&time] { return time.over(); });
  if (stop == BacklogCursor::Stop::kAtEnd) ledger_.note_found_own(newest_);
  return stop == BacklogCursor::Stop::kEnough;
}

}  // namespace kvorum::server
