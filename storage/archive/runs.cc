#include "storage/archive/runs.h"

#include <algorithm>

#include "storage/archive/history.h"
#include "storage/disk/crc32c.h"

namespace kvorum::storage {
namespace {

uint32_t checksum_of_runs(const std::vector<ArchiveObject>& runs) {
  uint32_t sum = 0;
  for (ArchiveObject run : runs) {
    run.crc = 0;
    sum += crc32c(run.name());
  }
  return sum;
}

// rclone holds the listing of one folder in memory, but streams that of a tree.
bool has_long_flat_log(const ArchiveFolder& folder) {
  constexpr ptrdiff_t kMostObjects = 5000;
  return kMostObjects < std::ranges::count_if(
                            folder.objects(),
                            [](const ArchiveObject& each) {
                              return !each.is_snapshot() && !each.hour().has_value();
                            });
}

// Counts what refers to each record: beginnings and ends of objects, and tips.
class MarkUses {
 public:
  explicit MarkUses(const ArchiveFolder& folder) {
    marks_.reserve(2 * folder.objects().size() + folder.chains().size());
    for (const ArchiveObject& each : folder.objects())
      marks_.insert(marks_.end(), {each.from, each.to});
    for (const ArchiveChain& chain : folder.chains()) marks_.push_back(chain.tip);
    std::ranges::sort(marks_);
  }
  [[nodiscard]] ptrdiff_t of(const RecordMark& mark) const {
    return std::ranges::upper_bound(marks_, mark) - std::ranges::lower_bound(marks_, mark);
  }

 private:
  std::vector<RecordMark> marks_;
};

ObjectList logs_of_spans(const ArchiveFolder& folder) {
  ObjectList logs;
  for (const ArchiveChain& chain : folder.chains()) {
    for (const ArchiveSpan& span : chain.spans)
      logs.insert(logs.end(), span.logs.begin(), span.logs.end());
  }
  std::ranges::sort(logs);
  return logs;
}

bool can_extend(const ArchiveObject& run, const ArchiveObject& next) {
  return run.to == next.from && run.writer.version == next.writer.version &&
         run.writer.standalone == next.writer.standalone;
}

void extend_run(const ArchiveObject& next, ArchiveObject& run) {
  run.to = next.to;
  run.min_ms = std::min(run.min_ms, next.min_ms);
  run.max_ms = std::max(run.max_ms, next.max_ms);
  if (next.write_ms != 0) run.write_ms = next.write_ms;
  run.writer.uptime_ms = std::max(run.writer.uptime_ms, next.writer.uptime_ms);
  run.bytes += next.bytes;
  ++run.run_length;
}

}  // namespace

std::map<uint64_t, std::vector<ArchiveObject>> plan_runs(const ArchiveFolder& folder) {
  // A copy of the node may still upload into an hour that is over for this one.
  if (has_diverged(folder) || has_long_flat_log(folder)) return {};
  const MarkUses uses(folder);
  const ObjectList needed = logs_of_spans(folder);
  const std::vector<ArchiveObject>& objects = folder.objects();
  std::map<uint64_t, std::vector<ArchiveObject>> plan;
  for (size_t i = 0; i < objects.size(); ++i) {
    const ArchiveObject& object = objects[i];
    if (object.is_run() || !object.hour().has_value()) continue;
    // A deposed leader's late upload, for which every reader would download an object.
    if (uses.of(object.to) == 1 && !std::ranges::binary_search(needed, &object)) continue;
    std::vector<ArchiveObject>& runs = plan[*object.hour()];
    // A restore from a snapshot reads the object with its cut, and must need none before that.
    const bool is_overlapped = i + 1 < objects.size() && objects[i + 1].from.lsn < object.to.lsn;
    const bool is_only_successor =
        i > 0 && objects[i - 1].to == object.from && uses.of(object.from) == 2;
    if (is_only_successor && !is_overlapped && !runs.empty() && can_extend(runs.back(), object)) {
      extend_run(object, runs.back());
    } else {
      runs.emplace_back(object).run_length = 1;
    }
  }
  for (auto& [hour, runs] : plan) {
    const uint32_t checksum = checksum_of_runs(runs);
    for (ArchiveObject& run : runs) run.crc = checksum;
  }
  return plan;
}

bool are_whole_runs(const std::vector<ArchiveObject>& runs) {
  return !runs.empty() &&
         std::ranges::count(runs, checksum_of_runs(runs), &ArchiveObject::crc) == std::ssize(runs);
}

std::vector<ArchiveObject> objects_of_run(const ArchiveObject& run,
                                          std::vector<ArchiveObject> of_hour) {
  std::ranges::sort(of_hour, {}, &ArchiveObject::from);
  std::map<RecordMark, const ArchiveObject*> reached_by = {{run.from, nullptr}};
  for (const ArchiveObject& each : of_hour) {
    if (reached_by.contains(each.from) && (each.to == run.to || each.to.may_precede(run.to)))
      reached_by.emplace(each.to, &each);
  }
  std::vector<ArchiveObject> path;
  for (auto* each = reached_by.rbegin()->second; each != nullptr; each = reached_by.at(each->from))
    path.push_back(*each);
  std::ranges::reverse(path);
  return path;
}

}  // namespace kvorum::storage
