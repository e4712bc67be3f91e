#include "storage/archive/catalog.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <tuple>
#include <utility>

namespace kvorum::storage {
namespace {

// The records at which an object ends and none goes on, the highest lsn first.
std::vector<RecordMark> find_tips(const std::vector<ArchiveObject>& objects) {
  std::set<RecordMark> tips;
  for (const ArchiveObject& object : objects) {
    const RecordMark& end = object.end();
    const auto first = std::ranges::lower_bound(objects, end, {}, &ArchiveObject::from);
    const auto last = std::ranges::upper_bound(objects, end, {}, &ArchiveObject::from);
    const auto goes_on = [](const ArchiveObject& each) { return each.end() != each.from; };
    if (std::none_of(first, last, goes_on)) tips.insert(end);
  }
  return {tips.rbegin(), tips.rend()};
}

// All objects from which a path leads to `tip`. `by_end` is sorted by ArchiveObject::end.
ObjectList objects_before(const RecordMark& tip, const ObjectList& by_end) {
  ObjectList found;
  // The highest mark comes first, so none is added again after its turn.
  for (std::set<RecordMark> open = {tip}; !open.empty();) {
    const RecordMark mark = open.extract(std::prev(open.end())).value();
    auto each = std::ranges::lower_bound(by_end, mark, {}, &ArchiveObject::end);
    for (; each != by_end.end() && (*each)->end() == mark; ++each) {
      found.push_back(*each);
      if ((*each)->from != mark) open.insert((*each)->from);
    }
  }
  std::ranges::sort(found);
  return found;
}

absl::StatusOr<bool> has_record_inside(const ArchiveChain& chain, const RecordMark& mark,
                                       ArchiveFolder::ReadMark read_mark) {
  for (const ArchiveObject* object : chain.objects) {
    if (object->from.lsn >= mark.lsn) break;
    if (object->is_snapshot() || !object->from.may_precede(mark) || !mark.may_precede(object->to)) {
      continue;
    }
    const auto found = read_mark(*object, mark.lsn);
    if (!found.ok()) return found.status();
    if (*found != RecordMark{}) return *found == mark;
  }
  return false;
}

std::vector<ArchiveSpan> find_spans(const ObjectList& objects) {
  std::vector<ArchiveSpan> spans;
  auto next = objects.begin();  // the objects before it cannot extend any later span
  for (const ArchiveObject* snapshot : objects) {
    if (!snapshot->is_snapshot()) continue;
    if (spans.empty() || snapshot->from.lsn > spans.back().last().lsn) spans.emplace_back();
    ArchiveSpan& span = spans.back();
    span.snapshots.push_back(snapshot);
    while (true) {
      const Lsn reached = span.last().lsn;
      const ArchiveObject* furthest = nullptr;
      for (; next != objects.end() && (*next)->from.lsn <= reached; ++next) {
        const Lsn best = furthest == nullptr ? reached : furthest->to.lsn;
        if (!(*next)->is_snapshot() && (*next)->to.lsn > best) furthest = *next;
      }
      if (furthest == nullptr) break;
      span.logs.push_back(furthest);
    }
  }
  return spans;
}

}  // namespace

uint64_t ArchiveSpan::last_ms() const {
  return std::max(snapshots.back()->max_ms, logs.empty() ? 0 : logs.back()->max_ms);
}

uint64_t ArchiveChain::last_write_ms() const {
  uint64_t write_ms = 0;
  for (auto each = objects.rbegin(); each != objects.rend(); ++each) {
    const ArchiveObject* object = *each;
    write_ms = std::max(write_ms, object->write_ms);
    // A snapshot is not enough: the log object that contains its cut may have a later write.
    if (object->write_ms != 0 && !object->is_snapshot()) break;
  }
  return write_ms;
}

void ArchiveFolder::add(std::string_view path, uint64_t bytes) {
  if (const auto origin = path.starts_with("origin") ? parse_origin_name(path) : std::nullopt) {
    if (!origin_.has_value() || origin->unix_ms < origin_->unix_ms) origin_ = origin;
    return;
  }
  if (path.starts_with("beside")) {
    if (const auto other = parse_beside_name(path)) beside_.push_back(*other);
    return;
  }
  const size_t slash = path.rfind('/');
  const std::string_view parent = path.substr(0, slash == path.npos ? 0 : slash);
  const std::string_view name = path.substr(slash + 1), final_name = without_upload_suffix(name);
  const std::optional<uint64_t> hour = parse_hour_folder_name(parent);
  if (hour.has_value()) hours_[*hour].has_folder = true;
  auto object = parse_object_name(incarnation_, final_name);
  if (!object.has_value()) return;
  object->is_flat = parent.empty() && object->hour().has_value();
  const bool in_place = object->is_run()             ? parent == kLogFolder
                        : object->hour().has_value() ? hour == object->hour()
                                                     : parent.empty();
  if (!in_place) return;
  if (hour.has_value()) hours_[*hour].has_objects = true;
  if (final_name != name || (!object->is_run() && bytes != object->bytes)) {
    unfinished_.push_back({std::string(name), *object});
  } else if (!object->is_run()) {
    objects_.push_back(*object);
  } else if (auto& runs = hours_[*object->hour()].runs; std::ranges::count(runs, *object) == 0) {
    runs.push_back(*object);
  }
}

void ArchiveFolder::use_runs(uint64_t hour) {
  ArchiveHour& found = hours_.at(hour);
  found.by_runs = found.has_objects = true;
  objects_.insert(objects_.end(), found.runs.begin(), found.runs.end());
}

void ArchiveFolder::forget_objects_after(Lsn last) {
  std::erase_if(objects_, [last](const ArchiveObject& each) { return each.end().lsn > last; });
}

absl::Status ArchiveFolder::link(ReadMark read_mark) {
  std::ranges::sort(objects_, {}, [](const ArchiveObject& each) {
    return std::tie(each.from, each.kind, each.to, each.min_ms, each.writer.uptime_ms, each.crc);
  });
  // Some stores can have two files of one name.
  objects_.erase(std::unique(objects_.begin(), objects_.end()), objects_.end());
  std::ranges::sort(unfinished_, {}, &UnfinishedObject::name);
  ObjectList by_end;
  for (const ArchiveObject& object : objects_) by_end.push_back(&object);
  std::ranges::sort(by_end, {}, &ArchiveObject::end);
  for (const RecordMark& tip : find_tips(objects_)) {
    ObjectList objects = objects_before(tip, by_end);
    bool merged = false;
    for (ArchiveChain& longer : chains_) {
      const auto inside = has_record_inside(longer, tip, read_mark);
      if (!inside.ok()) return inside.status();
      if (!*inside) continue;
      ObjectList both;
      std::ranges::set_union(longer.objects, objects, std::back_inserter(both));
      longer.objects = std::move(both);
      merged = true;
    }
    if (!merged) chains_.push_back({tip, std::move(objects), {}});
  }
  for (ArchiveChain& chain : chains_) chain.spans = find_spans(chain.objects);
  std::ranges::stable_sort(chains_, std::greater(), [](const auto& each) { return each.tip.hlc; });
  return absl::OkStatus();
}

}  // namespace kvorum::storage
