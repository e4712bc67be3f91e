#include "tests/support/archived_log.h"

#include <utility>

#include "base/check.h"
#include "storage/archive/snapshot_object.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/cluster_version.h"
#include "storage/disk/crc32c.h"
#include "storage/disk/old_formats.h"
#include "storage/keyspace/effect.h"
#include "storage/restore/replay.h"
#include "storage/snapshot/snapshot_file.h"

namespace kvorum::storage {

LogObject make_log_object(const RecordMark& after, const ArchiveWriter& writer,
                          std::span<const std::string> records) {
  LogObjectBuilder builder(after, writer);
  for (std::string_view bytes : records) builder.add(take_record(bytes));
  LogObject log = std::move(builder).finish(writer.uptime_ms);
  if (writer.version >= kArchiveHoursVersion) return log;
  log.bytes = "kvarch\r\n";
  log.bytes.append(writer.incarnation.begin(), writer.incarnation.end());
  append_little_endian(writer.version, log.bytes);
  append_little_endian(after.lsn.value(), log.bytes);
  append_little_endian(after.term.value(), log.bytes);
  append_little_endian(after.hlc.value(), log.bytes);
  for (const std::string& record : records) log.bytes += record;
  CHECK(crc32c(log.bytes) == log.object.crc) << "the builder compresses other bytes";
  log.object.bytes = log.bytes.size();
  return log;
}

ArchivedLog::ArchivedLog(FileSystem& files, std::string directory, uint8_t cluster)
    : files_(files), directory_(std::move(directory)) {
  writer.incarnation.fill(cluster);
  writer.version = newest_version();
  CHECK(files_.create_directory(directory_).ok());
}

void ArchivedLog::write(int records, const std::string& value) {
  for (int i = 0; i < records; ++i) {
    const std::string key = std::to_string(records_.size() + 1);
    std::string payload;
    encode_effect({.kind = EffectKind::kSet, .key = key, .value = value}, payload);
    append(RecordKind::kEffects, payload);
  }
}

void ArchivedLog::write_membership(const std::string& membership) {
  append(RecordKind::kMembership, membership);
}

void ArchivedLog::append(RecordKind kind, const std::string& payload) {
  now_ms += 1000;
  RecordHeader header{Lsn{records_.size() + 1}, Term{1}, {clock_.next(now_ms), NodeId{1}}, kind};
  if (header.unix_ms() != now_ms) header.time_ms = now_ms;
  encode_record(writer.incarnation, header, payload, records_.emplace_back());
}

RecordView ArchivedLog::record(uint64_t lsn) const {
  std::string_view bytes = records_.at(lsn - 1);
  return take_record(bytes);
}

RecordMark ArchivedLog::mark(uint64_t lsn) const {
  return lsn == 0 ? RecordMark{} : RecordMark::of(record(lsn).header);
}

LogObject ArchivedLog::log_object(uint64_t after, uint64_t last) const {
  CHECK(after <= last && last <= records_.size());
  return make_log_object(mark(after), writer, std::span(records_).subspan(after, last - after));
}

ArchiveObject ArchivedLog::put_log(ArchiveStore& store, uint64_t after, uint64_t last) const {
  const LogObject log = log_object(after, last);
  const absl::Status status = store.put(log.object.folder(), log.object.name(), log.bytes);
  CHECK(status.ok()) << status;
  return log.object;
}

std::string ArchivedLog::save(uint64_t cut) const {
  RestoreReport report;
  base::Progress hidden(false);
  Replay replay(report, hidden);
  replay.begin_empty(/*hash_seed=*/77);
  for (uint64_t lsn = 1; lsn <= cut; ++lsn) replay.apply(record(lsn));
  CHECK(replay.write(files_, directory_, writer.incarnation, NodeId{1}, /*as_member=*/true).ok());
  return snapshot_path(directory_, Lsn{cut});
}

ArchiveObject ArchivedLog::put_snapshot(ArchiveStore& store, uint64_t cut,
                                        uint64_t chain_end) const {
  const auto object = storage::put_snapshot(store, files_, save(cut), writer, mark(chain_end));
  CHECK(object.ok()) << object.status();
  return *object;
}

}  // namespace kvorum::storage
