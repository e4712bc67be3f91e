#include "tests/simulation/regions/commit_reader.h"

#include <algorithm>
#include <utility>

#include "storage/log/log_plan.h"
#include "storage/log/wal.h"

namespace kvorum::simulation {

void CommitReader::follow(SimulatedNode& machine, Visit visit) {
  if (!machine.loaded()) return;
  const server::RecordLog& log = machine.node()->log();
  const storage::Lsn end = std::min(log.commit().lsn, log.last().lsn);
  if (end <= last_.lsn) return;
  const auto take = [&](const storage::RecordView& record) {
    last_ = {record.header.term, record.header.lsn};
    visit(record);
    return true;
  };
  if (log.recent().base().lsn <= last_.lsn && end <= log.recent().last().lsn) {
    log.recent().for_each(last_.lsn, end, take);
  } else {
    read_disk(machine, end, take);
  }
}

void CommitReader::read_disk(SimulatedNode& machine, storage::Lsn end, Visit visit) {
  const storage::Lsn first = last_.lsn.next();
  storage::LogPlan plan = machine.node()->log().wal().plan(first);
  if (from_disk_ != nullptr && disk_of_ == machine.id() && from_disk_->next() == first) {
    from_disk_->extend(std::move(plan));
  } else {
    from_disk_ = std::make_unique<storage::LogReader>(machine.disk(), std::move(plan), first);
    disk_of_ = machine.id();
  }
  while (last_.lsn < end) {
    const absl::StatusOr<bool> read = from_disk_->read_some(/*max_bytes=*/1, slice_);
    if (!read.ok() || !*read) return from_disk_.reset();
    std::string_view bytes = slice_.bytes;
    visit(storage::take_record(bytes));
  }
}

}  // namespace kvorum::simulation
