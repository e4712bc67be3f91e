#include "tests/simulation/archive_checker.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"
#include "base/progress.h"
#include "base/text.h"
#include "server/archive/handlers.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/log/record_log.h"
#include "storage/archive/archive.h"
#include "storage/disk/compressed_file.h"
#include "storage/restore/archive_restore.h"

namespace kvorum::simulation {

ArchiveChecker::ArchiveChecker(World& world, const LogChecker& logs, SimulatedBucket& bucket)
    : world_(world),
      logs_(logs),
      bucket_(bucket),
      random_(world.parameters.seed ^ 0x726573746f7265u) {
  add_foreign_history();
  bucket.store().on_put = [this](const std::string& folder, const std::string& name,
                                 std::string_view bytes) { judge_put(folder, name, bytes); };
  bucket.store().on_change = [this] {
    judge_bucket();
    if (random_.one_in(8)) judge_restores();
  };
}

storage::ArchiveAccess ArchiveChecker::access() {
  return {*bucket_.store().sound, bucket_.store().disk, "."};
}

// Two snapshots of 1970, so that any retention would remove the first. Only their names are real.
void ArchiveChecker::add_foreign_history() {
  const std::string contents = "of another cluster";
  for (uint64_t lsn = 1; lsn <= 2; ++lsn) {
    storage::ArchiveObject object;
    object.kind = storage::ArchiveObject::Kind::kSnapshot;
    object.writer.incarnation.fill(0xf0);
    object.writer.version = storage::newest_version();
    object.from = {storage::Lsn{lsn}, storage::Term{1}, storage::Hlc{lsn}};
    object.bytes = contents.size();
    CHECK(bucket_.store().sound->put(object.folder(), object.name(), contents).ok());
    foreign_[access().shown(object)] = contents;
  }
}

void ArchiveChecker::turn_ended(SimulatedNode& machine) {
  if (!machine.leads()) return;
  const server::RecordLog& log = machine.node()->log();
  incarnation_ = log.disk().identity().incarnation;
  newest_term_ = std::max(newest_term_, log.term());
  const uint64_t committed = std::max(logs_.committed(), log.commit().lsn.value());
  if (committed > committed_us_.size()) committed_us_.resize(committed, world_.now_us());
}

void ArchiveChecker::expect_second_history() {
  ++most_histories_;
  const auto folder =
      storage::read_archive_folder(access(), incarnation_, storage::ListedHours::kAll);
  CHECK(folder.ok());
  for (const storage::ArchiveObject& object : folder->objects()) {
    const std::string path = access().shown(object);
    foreign_[path] = bucket_.store().disk.contents(path);
  }
}

// --- Uploads.

void ArchiveChecker::judge_put(const std::string& folder, const std::string& name,
                               std::string_view bytes) {
  world_.print("archive: put ", name);
  world_.trace.add(std::string_view(name));
  if (storage::parse_beside_name(name).has_value() &&
      folder == storage::archive_folder_name(incarnation_)) {
    return;
  }
  auto object = storage::parse_object_name(incarnation_, name);
  if (object.has_value()) object->is_flat = folder == storage::archive_folder_name(incarnation_);
  if (!object.has_value() || folder != object->folder() ||
      (!object->is_run() && bytes.size() != object->bytes)) {
    return world_.fail("the archive gets ", folder, "/", name, ", no object of this cluster");
  }
  const uint64_t hash = hash_bytes(bytes);
  if (sent_.try_emplace(name, hash).first->second != hash) {
    world_.fail("the archive gets ", name, " again, with other bytes");
  }
  if (knows_log() && !is_committed(*object, bytes)) {
    world_.fail("the archive gets ", name, ", which is not of the committed log");
  }
  const bool leaves_gap =
      object->is_snapshot() && newest_ != 0 && object->from.lsn.value() > newest_;
  if (leaves_gap && !may_begin_anew(*object)) {
    world_.fail("the archive gets a gap without a cause: after lsn ", newest_, " comes ", name);
  }
}

bool ArchiveChecker::is_committed(const storage::RecordMark& mark) const {
  const uint64_t lsn = mark.lsn.value();
  return lsn != 0 && lsn <= logs_.committed() && logs_.committed_term(lsn) == mark.term &&
         logs_.model().stamp(lsn).hlc == mark.hlc;
}

bool ArchiveChecker::is_committed(const storage::ArchiveObject& object,
                                  std::string_view bytes) const {
  constexpr size_t kHeaderBytes = 52;  // docs/internals/archive-format.md, Log object
  if (!is_committed(object.from) || !is_committed(object.end())) return false;
  if (object.is_snapshot() || object.is_run()) return true;  // restores judge their contents
  storage::SimulatedDisk disk;
  CHECK(disk.create_directory("d").ok());
  disk.set_contents("d/object", std::string(bytes));
  const auto file = storage::open_unpacked(disk, "d/object", "").value();
  std::string plain(file->size().value(), '\0');
  bytes = {plain.data(), file->read_at(0, plain.data(), plain.size()).value()};
  bytes.remove_prefix(std::min(kHeaderBytes, bytes.size()));
  storage::Lsn last = object.from.lsn;
  for (storage::RecordView record; !bytes.empty(); last = last.next()) {
    if (storage::decode_record(incarnation_, bytes, record) != storage::RecordError::kNone ||
        record.header.lsn != last.next() || !logs_.is_committed(record)) {
      return false;
    }
  }
  return last == object.to.lsn;
}

bool ArchiveChecker::may_begin_anew(const storage::ArchiveObject& snapshot) const {
  // Its writer may have listed the archive while the very first object was on its way.
  if (snapshot.to == storage::RecordMark() && snapshot.from.term <= term_at_first_object_) {
    return true;
  }
  const Parameters& parameters = world_.parameters;
  if (bucket_.has_ever_failed() || most_histories_ > 1 || parameters.begins_old() ||
      parameters.disk_bytes != UINT64_MAX) {
    return true;
  }
  // After each of these a leader may lack a part of the log.
  constexpr std::array<Fault, 5> kCauses = {Fault::kDiskFull, Fault::kWipe, Fault::kBitFlip,
                                            Fault::kFaultsInARow, Fault::kLogReplaced};
  return std::ranges::any_of(kCauses, [this](Fault each) { return world_.faults.of(each) != 0; });
}

// --- The bucket.

void ArchiveChecker::judge_bucket() {
  const storage::SimulatedDisk& disk = bucket_.store().disk;
  for (const auto& [path, contents] : foreign_) {
    if (disk.exists(path) && disk.contents(path) == contents) continue;
    world_.fail(path, " is of another history, and was changed or removed");
  }
  const auto folder = storage::read_archive_folder(access(), incarnation_);
  if (!folder.ok()) {
    return world_.fail("the archive cannot be read: ", base::view(folder.status().message()));
  }
  const std::vector<storage::ArchiveHistory> histories = storage::find_histories(*folder);
  if (histories.size() > most_histories_) {
    world_.fail("the archive has ", histories.size(), " histories of one cluster");
  }
  judge_retention(histories);
  if (histories.empty()) return;
  if (history_.empty()) term_at_first_object_ = newest_term_;
  const storage::ArchiveHistory& latest = *std::ranges::max_element(
      histories, {}, [](const storage::ArchiveHistory& each) { return each.tip().hlc.value(); });
  history_ = latest.id;
  spans_.clear();
  for (const storage::ArchiveSpan* span : latest.spans) {
    spans_.push_back({span->first().lsn.value(), span->last().lsn.value()});
  }
  newest_ = spans_.empty() ? 0 : spans_.back().last;
}

void ArchiveChecker::judge_retention(const std::vector<storage::ArchiveHistory>& histories) {
  std::vector<bool> restorable(restorable_.size(), false);
  for (const storage::ArchiveHistory& history : histories) {
    for (const storage::ArchiveSpan* span : history.spans) {
      const uint64_t last = span->last().lsn.value();
      if (last >= restorable.size()) restorable.resize(last + 1, false);
      for (uint64_t lsn = span->first().lsn.value(); lsn <= last; ++lsn) restorable[lsn] = true;
    }
  }
  // A leader's monotonic clock may run 2 % fast.
  const int64_t promised_us = world_.parameters.archive_keep_for_s * 950'000;
  bool pruned = false;
  for (uint64_t lsn = 1; lsn < restorable_.size(); ++lsn) {
    if (!restorable_[lsn] || restorable[lsn]) continue;
    pruned = true;
    // A record is the state of every moment until the next one is committed.
    const int64_t age_us = lsn < committed_us_.size() ? world_.now_us() - committed_us_[lsn] : 0;
    if (age_us >= promised_us) continue;
    return world_.fail("the archive has lost lsn ", lsn, ", the state of ", age_us / 1000,
                       " ms ago");
  }
  if (pruned) world_.faults.count(Fault::kArchivePruned);
  restorable_ = std::move(restorable);
}

// --- Restores.

void ArchiveChecker::judge_restores() {
  if (!knows_log() || spans_.empty() || world_.verdict.failed()) return;
  judge_restore(std::nullopt, logs_.model().contents_at(newest_));
  const Span span = random_.pick(spans_);
  const uint64_t lsn = span.first + random_.below(span.last - span.first + 1);
  judge_restore(storage::Lsn{lsn}, logs_.model().contents_at(lsn));
}

void ArchiveChecker::judge_restore(std::optional<storage::Lsn> until,
                                   const storage::ModelContents& expected) {
  const uint64_t lsn = until.has_value() ? until->value() : newest_;
  storage::ArchiveRestoreOptions options;
  options.history = history_;
  options.until.lsn = until;
  base::Progress hidden(false);
  const auto data = storage::restore_archive_data(access(), options, hidden);
  world_.faults.count(Fault::kArchiveRestored);
  if (!data.ok()) {
    world_.fail("lsn ", lsn, " cannot be restored: ", base::view(data.status().message()));
  } else if (data->report.position.lsn.value() != lsn ||
             storage::contents_of(*data->keyspace) != expected) {
    world_.fail("a restore of lsn ", lsn, " does not give the data as they were then");
  }
}

bool ArchiveChecker::has_caught_up(server::Node& leader, uint64_t committed) const {
  // A cluster without keys begins no archive.
  if (newest_ == 0) return leader.keyspace().keys_of_clients() == 0;
  const uint64_t wanted = knows_log() ? committed : leader.log().last().lsn.value();
  if (knows_log() ? newest_ >= wanted : newest_ == wanted) return true;
  // The leader may hold back records that change nothing. judge() checks that of a standalone node.
  const auto figures = server::archive_figures(leader);
  if (!figures.has_value() || figures->lsn < wanted) return false;
  if (!knows_log()) return true;
  const storage::ModelContents archived = logs_.model().contents_at(newest_);
  return archived == logs_.model().contents_at(wanted);
}

void ArchiveChecker::judge(server::Node& leader) {
  if (!knows_log() && newest_ != 0) {
    judge_restore(std::nullopt, storage::contents_of(leader.keyspace()));
  }
  bucket_.deliver_late_calls();
  judge_restores();
}

}  // namespace kvorum::simulation
