#include "tools/export.h"

#include <array>
#include <filesystem>
#include <functional>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "storage/keyspace/source_key.h"

namespace kvorum::tools {
namespace {

using storage::RdbWriter;

// Adds the entries that `wanted` chooses, and calls `added` after each.
void export_entries(const storage::Keyspace& keyspace, RdbWriter& writer,
                    const std::function<bool(const storage::Entry&)>& wanted,
                    const std::function<void()>& added) {
  std::string bytes;
  for (uint8_t database = 0; database <= storage::kSystemDatabase; ++database) {
    keyspace.for_each(database, [&](const storage::Entry& entry) {
      if (!wanted(entry)) return;
      bytes.clear();
      CHECK(storage::encode_entry(entry, /*reference_from=*/SIZE_MAX, bytes) == nullptr);
      std::string_view rest = bytes;
      storage::EncodedEntry encoded;
      CHECK(storage::take_entry(rest, encoded));
      writer.add(database, keyspace.size(database), encoded);
      added();
    });
  }
}

absl::Status write_export(const storage::Keyspace& keyspace, storage::RdbReaderKind reader,
                          storage::File& file, RestoreReport& report, base::Progress& progress) {
  constexpr size_t kWrittenTogetherBytes = size_t{1} << 20;
  if (storage::loads_source(keyspace)) {
    return absl::FailedPreconditionError(
        "at that point the data is only a part of a source's copy");
  }
  RdbWriter survey(reader), writer(reader);
  export_entries(
      keyspace, survey,
      [](const storage::Entry& entry) {
        return entry.type() == storage::ValueType::kHash ||
               entry.type() == storage::ValueType::kStream;
      },
      [&survey] { std::ignore = survey.take(); });
  absl::Status status;
  const auto write = [&] {
    const std::string bytes = writer.take();
    const std::array<std::string_view, 1> pieces = {bytes};
    if (status.ok()) status = file.write_at(report.bytes, pieces);
    report.bytes += bytes.size();
  };
  report.keys += keyspace.keys_of_clients();
  progress.begin("export: writing", report.keys);
  uint64_t keys = 0;
  writer.begin(survey.version(), report.unix_ms);
  export_entries(
      keyspace, writer, [&status](const storage::Entry& /*entry*/) { return status.ok(); },
      [&] {
        progress.reach(std::min(++keys, report.keys));
        if (writer.waiting_bytes() >= kWrittenTogetherBytes) write();
      });
  writer.end();
  write();
  return status.ok() ? file.sync() : status;
}

}  // namespace

absl::StatusOr<RestoreReport> export_rdb(storage::FileSystem& files, const RestoreOptions& options,
                                         storage::RdbReaderKind reader, base::Progress& progress) {
  const absl::Status existing = files.open(options.to, storage::OpenMode::kRead).status();
  if (existing.ok()) return absl::AlreadyExistsError(base::concat(options.to, ": exists already"));
  if (!absl::IsNotFound(existing)) return existing;
  const std::string unfinished = options.to + ".part";
  const auto file = storage::create_anew(files, unfinished);
  if (!file.ok()) return file.status();
  absl::StatusOr<RestoredData> data = restore_data(files, options, progress);
  absl::Status status = data.status();
  if (status.ok()) status = write_export(*data->keyspace, reader, **file, data->report, progress);
  progress.clear();
  if (status.ok()) status = files.rename(unfinished, options.to);
  const std::string directory = std::filesystem::path(options.to).parent_path();
  if (status.ok()) status = files.sync_directory(directory.empty() ? "." : directory);
  if (status.ok()) return std::move(data->report);
  files.remove(unfinished).IgnoreError();
  return status;
}

}  // namespace kvorum::tools
