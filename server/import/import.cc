#include "server/import/import.h"

#include <utility>

#include "server/engine/persistence/dump_file.h"
#include "server/import/directory_claim.h"
#include "server/import/replay_node.h"
#include "server/import/source_reader.h"
#include "storage/disk/cluster_version.h"
#include "storage/disk/types.h"
#include "storage/log/directory_files.h"
#include "storage/log/identity.h"
#include "storage/log/import_directory.h"
#include "storage/log/segment.h"
#include "storage/snapshot/snapshot_output.h"
#include "storage/values/placement.h"

namespace kvorum::server {
namespace {

// Behind the founding record, which is the first of every cluster. With the same position as that
// one, the other nodes would seem to have the snapshot already.
constexpr storage::Position kImportedCut = {storage::Term{1}, storage::Lsn{2}};

absl::Status write_imported_snapshot(storage::FileSystem& files, const ImportOptions& options,
                                     ReplayNode& node, base::Progress& progress,
                                     ImportReport& report) {
  storage::SnapshotInfo info;
  info.incarnation = options.incarnation;
  info.node = kImportingNode;
  info.position = kImportedCut;
  info.hlc = node.newest_stamp();
  info.wall_ms = options.now_ms;
  const auto output =
      storage::write_whole_snapshot(files, storage::without_slashes(options.to), node.keyspace(),
                                    std::move(info), "import: writing", progress);
  if (output.ok()) report.snapshot_bytes = output->bytes;
  return output.status();
}

storage::Identity imported_identity(const ImportOptions& options) {
  storage::Identity identity;
  identity.version = storage::newest_version();
  identity.node = kImportingNode;
  identity.incarnation = options.incarnation;
  identity.hash_seed = options.hash_seed;
  identity.partition_count = storage::kPartitionCount;
  return identity;
}

// Without the note, a clean stop renames Redis's dump even if the data has not changed.
void note_dump_in_directory(storage::FileSystem& files, const ImportSource& source,
                            const ImportOptions& options, const storage::Keyspace& keyspace) {
  if (storage::newest_version() < storage::kDumpDigestVersion) return;
  if (source.kind != ImportSource::Kind::kUnknown || !lies_in(files, source, options.to)) return;
  const DumpPlace place{files, storage::without_slashes(options.to),
                        options.settings.values().dbfilename};
  const auto dump = files.id_of(storage::join_path(place.directory, place.name));
  if (dump.ok() && dump == files.id_of(source.paths.front()))
    note_imported_dump(place, keyspace).IgnoreError();
}

}  // namespace

absl::Status import_source(storage::FileSystem& files, const ImportSource& source,
                           const ImportOptions& options, base::Progress& progress,
                           ImportReport& report) {
  ReplayNode node(options);
  SourceReader reader(source, options, node, progress, report);
  if (options.dry_run) return reader.read(files);
  storage::ImportDirectory directory(files, options.to, options.first_start);
  absl::Status status = directory.begin(options.to_is_shared || lies_in(files, source, options.to));
  if (status.ok()) status = reader.read(files);
  if (status.ok()) status = write_imported_snapshot(files, options, node, progress, report);
  if (status.ok()) status = write_claim(files, options.settings.values());
  if (status.ok()) status = directory.finish(imported_identity(options));
  if (status.ok()) {
    note_dump_in_directory(files, source, options, node.keyspace());
    return status;
  }
  report.snapshot_bytes = 0;
  status.Update(directory.discard());
  return status;
}

}  // namespace kvorum::server
