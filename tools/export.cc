#include "tools/export.h"

#include <array>
#include <filesystem>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/long_work.h"
#include "base/text.h"
#include "server/import/stored_script_numbers.h"
#include "storage/keyspace/inverse.h"
#include "storage/keyspace/source_key.h"

namespace kvorum::tools {
namespace {

// Visits the entries of a keyspace, encoded as in a snapshot. A long one passes through the file
// `scratch`, because a copy in memory could be as large as all the data.
class ExportedEntries {
 public:
  using Visit = absl::FunctionRef<absl::Status(int database, const storage::EntryRanges&)>;

  ExportedEntries(const storage::Keyspace& keyspace, storage::File& scratch)
      : keyspace_(keyspace), scratch_(scratch) {}

  // Ends with the first error.
  absl::Status for_each(absl::FunctionRef<bool(const storage::Entry&)> wanted, Visit visit) {
    absl::Status status;
    for (const int database : keyspace_.tables()) {
      if (storage::is_base_table(database)) continue;
      keyspace_.for_each(database, [&](const storage::Entry& entry) {
        if (status.ok() && wanted(entry)) status = visit_entry(database, entry, visit);
      });
    }
    return status;
  }

 private:
  absl::Status visit_entry(int database, const storage::Entry& entry, Visit visit) {
    constexpr size_t kLongBytes = size_t{1} << 20;
    bytes_.clear();
    const auto value = storage::encode_entry(entry, kLongBytes, bytes_);
    absl::Status status;
    uint64_t written = 0;
    const auto write = [&] {
      if (status.ok()) status = scratch_.write_at(written, std::array<std::string_view, 1>{bytes_});
      written += bytes_.size();
      bytes_.clear();
    };
    if (value != nullptr) {
      value->visit_encoded([&](std::string_view piece) {
        base::in_stretches(piece, [&](std::string_view stretch) {
          bytes_ += stretch;
          if (bytes_.size() >= kLongBytes) write();
        });
      });
      write();
    }
    if (!status.ok()) return status;
    auto source = value != nullptr ? storage::ByteSource(scratch_) : storage::ByteSource(bytes_);
    storage::ByteRange all(source, 0, written + bytes_.size());
    storage::EntryRanges ranges;
    if (storage::take_entry(all, ranges)) status = visit(database, ranges);
    return status.ok() ? source.status() : status;
  }

  const storage::Keyspace& keyspace_;
  storage::File& scratch_;
  std::string bytes_;
};

// Deletes the others, as the file states the size of each database before its keys.
void keep_only(const KeyFilter& keys, storage::Keyspace& keyspace) {
  for (const int database : keyspace.databases()) {
    std::vector<std::string> others;
    keyspace.for_each(database, [&](const storage::Entry& entry) {
      if (!keys.matches(database, entry.key())) others.emplace_back(entry.key());
    });
    for (const std::string& key : others) {
      storage::Inverse inverse;
      keyspace.apply({.kind = storage::EffectKind::kDelete, .database = database, .key = key}, {},
                     inverse);
      keyspace.commit(inverse);
    }
  }
}

absl::Status write_export(const storage::Keyspace& keyspace, uint32_t version,
                          storage::RdbReaderKind reader, storage::File& file,
                          storage::File& scratch, RestoreReport& report, base::Progress& progress) {
  if (storage::loads_source(keyspace)) {
    return absl::FailedPreconditionError(
        "at that point the copy from the migration's source was not complete: choose another "
        "moment");
  }
  ExportedEntries entries(keyspace, scratch);
  storage::RdbWriter writer(reader);
  absl::Status status = entries.for_each(
      [](const storage::Entry& entry) {
        return entry.type() == storage::ValueType::kHash || !is_built_in(entry.type());
      },
      [&writer](int database, const storage::EntryRanges& entry) {
        writer.note_version(database, entry);
        return absl::OkStatus();
      });
  if (!status.ok()) return status;
  const auto write = [&] {
    const std::string bytes = writer.take();
    report.bytes += bytes.size();
    return file.write_at(report.bytes - bytes.size(), std::array<std::string_view, 1>{bytes});
  };
  report.keys += keyspace.keys_of_clients();
  progress.begin("export: writing", report.keys);
  uint64_t keys = 0;
  writer.begin(writer.version(), report.unix_ms, server::stored_script_numbers(keyspace, version));
  status = entries.for_each([](const storage::Entry& /*entry*/) { return true; },
                            [&](int database, const storage::EntryRanges& entry) {
                              absl::Status written;
                              base::Steps adding =
                                  writer.add(database, keyspace.size(database), entry);
                              while (written.ok() && adding.advance()) written = write();
                              progress.reach(std::min(++keys, report.keys));
                              return written;
                            });
  writer.end();
  if (status.ok()) status = write();
  return status.ok() ? file.sync() : status;
}

}  // namespace

absl::StatusOr<RestoreReport> export_rdb(storage::FileSystem& files, const RestoreOptions& options,
                                         storage::RdbReaderKind reader, base::Progress& progress,
                                         const KeyFilter& keys) {
  absl::Status existing = files.open(options.to, storage::OpenMode::kRead).status();
  if (existing.ok()) return absl::AlreadyExistsError(base::concat(options.to, ": exists already"));
  if (!absl::IsNotFound(existing)) return existing;
  const std::string unfinished = options.to + ".part";
  const auto file = storage::create_anew(files, unfinished);
  if (!file.ok()) return file.status();
  const std::string scratch_path = unfinished + "-value";
  const auto scratch = storage::create_anew(files, scratch_path);
  absl::StatusOr<RestoredData> data =
      scratch.ok() ? restore_data(files, options, progress) : scratch.status();
  absl::Status status = data.status();
  if (status.ok()) {
    if (!keys.is_everything()) keep_only(keys, *data->keyspace);
    status = write_export(*data->keyspace, data->version, reader, **file, **scratch, data->report,
                          progress);
  }
  files.remove(scratch_path).IgnoreError();
  progress.clear();
  if (status.ok()) status = files.rename(unfinished, options.to);
  const std::string directory = std::filesystem::path(options.to).parent_path();
  if (status.ok()) status = files.sync_directory(directory.empty() ? "." : directory);
  if (status.ok()) return std::move(data->report);
  files.remove(unfinished).IgnoreError();
  return status;
}

}  // namespace kvorum::tools
