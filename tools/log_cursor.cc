#include "tools/log_cursor.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "storage/log/directory_files.h"
#include "storage/log/recovery_segments.h"

namespace kvorum::tools {
namespace {

constexpr size_t kLogSliceBytes = size_t{1} << 20;

}  // namespace

absl::StatusOr<storage::Identity> identity_of(storage::FileSystem& files,
                                              const std::string& directory) {
  auto identity = storage::read_identity(files, directory);
  if (!absl::IsNotFound(identity.status())) return identity;
  const auto names = files.list(directory);
  std::string_view cause =
      "not a kvorum data directory or archive: it has no identity file and no history folder";
  if (absl::IsNotFound(names.status())) cause = "no such directory";
  if (names.ok() && std::ranges::all_of(*names, storage::is_ignored_file)) {
    cause = "the directory is empty: no data or archive was written there, or it is not mounted";
  }
  return absl::FailedPreconditionError(base::concat(directory, ": ", cause));
}

absl::StatusOr<std::unique_ptr<LogCursor>> LogCursor::open(storage::FileSystem& files,
                                                           const std::string& directory,
                                                           const From& from) {
  const auto identity = identity_of(files, directory);
  if (!identity.ok()) return identity.status();
  storage::RecoveryOptions options;
  options.directory = directory;
  options.identity = *identity;
  options.read_only = true;
  options.member = from.damage_ends;
  options.cut = from.behind;
  options.cut_hlc = from.hlc;
  if (from.oldest) {
    // The first segments may have been retired. With a cut beyond every record, list_segments()
    // returns the newest run of segments without a gap.
    storage::RecoveryOptions wanted = options;
    if (!from.damage_ends) wanted.cut.lsn = storage::Lsn{storage::Lsn::max().value() - 1};
    auto list = storage::list_segments(files, wanted);
    // Segments before a gap must not be left out silently: this names what is missing. Those before
    // a log that was begun anew are void, and wait to be removed.
    if (list.ok() && !list->older.empty() && list->begun.front().start.previous_end != 0)
      list = storage::list_segments(files, options);
    if (!list.ok()) return list.status();
    if (!list->begun.empty()) options.cut = list->begun.front().header.last;
  }
  auto reader = storage::RecoveryReader::open(files, options);
  if (!reader.ok()) return reader.status();
  std::unique_ptr<LogCursor> cursor(new LogCursor());
  cursor->identity_ = *identity;
  cursor->reader_ = *std::move(reader);
  return cursor;
}

absl::StatusOr<const storage::RecordView*> LogCursor::next() {
  if (index_ == slice_.records().size()) {
    index_ = 0;
    const auto more = reader_->read_some(kLogSliceBytes, slice_);
    if (!more.ok()) return more.status();
    if (!*more) return nullptr;
  }
  return &slice_.records()[index_++];
}

}  // namespace kvorum::tools
