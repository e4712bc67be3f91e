#include "server/cluster/members/last_copy.h"

#include "base/text.h"
#include "storage/log/directory_files.h"
#include "storage/log/segment.h"

namespace kvorum::server {
namespace {

std::string how_to_save(const std::string& directory) {
  return base::concat(
      "They are kept in ", directory,
      ". Save them with kvorum-wal restore or kvorum-wal export, then start this "
      "node with an empty directory (docs/operate/troubleshooting.md, The last copy)");
}

}  // namespace

void stop_with_last_copy(Host& host, const std::string& directory, storage::NodeId leader,
                         storage::Position commit) {
  // At a later start, the leader may no longer know enough of its log to show the difference.
  const absl::Status marked =
      storage::put_empty_file(host.file_system(), directory, storage::kLastCopyName);
  host.log(LogLevel::kError,
           base::concat("ALARM: the cluster lacks committed records that this node has, up to lsn ",
                        commit.lsn.value(), " of term ", commit.term.value(), ": node ",
                        leader.value(), " leads without them. ", how_to_save(directory),
                        marked.ok() ? ""
                                    : ". Do not restart this node until they are saved, as the "
                                      "file last-copy could not be written: ",
                        marked.message()));
  host.stopped(1);
}

absl::Status check_last_copy(storage::FileSystem& files, const std::string& directory) {
  const std::string path = storage::join_path(directory, storage::kLastCopyName);
  const auto mark = files.open(path, storage::OpenMode::kRead);
  if (absl::IsNotFound(mark.status())) return absl::OkStatus();
  if (!mark.ok()) return mark.status();
  return absl::FailedPreconditionError(base::concat(
      path, ": the cluster lacks committed records that this node has. ", how_to_save(directory)));
}

}  // namespace kvorum::server
