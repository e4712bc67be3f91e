#include "tools/archive_input.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "base/text.h"
#include "storage/archive/archive.h"
#include "storage/log/directory_files.h"

namespace kvorum::tools {

absl::StatusOr<std::unique_ptr<ArchiveInput>> ArchiveInput::open(storage::FileSystem& files,
                                                                 const std::string& path) {
  absl::StatusOr<storage::ArchiveLocation> location = storage::ArchiveLocation{false, path, path};
  if (const auto names = files.list(path); names.ok()) {
    const auto is_folder = [](const std::string& name) {
      return storage::parse_archive_folder_name(name).has_value();
    };
    if (std::ranges::count(*names, storage::kIdentityName) > 0 ||
        std::ranges::none_of(*names, is_folder)) {
      return nullptr;
    }
  } else {
    if (files.id_of(path).ok() || path.find_first_of(":=") == std::string::npos) return nullptr;
    location = storage::parse_archive_location(path);
    if (!location.ok()) return location.status();
    if (!location->remote) return nullptr;
  }
  auto store = storage::open_archive_store(files, *location);
  store->retry_reads([](std::string_view line) {
    const char* erase_bar = base::has_place_for_bar(/*many_lines=*/false) ? "\r\033[K" : "";
    std::fputs(base::concat(erase_bar, "kvorum-wal: ", line, "\n").c_str(), stderr);
  });
  return std::unique_ptr<ArchiveInput>(new ArchiveInput(files, std::move(store)));
}

ArchiveInput::~ArchiveInput() {
  std::error_code ignored;
  if (!scratch_.empty()) std::filesystem::remove_all(scratch_, ignored);
}

absl::StatusOr<storage::ArchiveAccess> ArchiveInput::access() {
  if (store_->downloads() && scratch_.empty()) {
    const char* given = std::getenv("TMPDIR");
    const std::string parent = given != nullptr && *given != '\0' ? given : "/tmp";
    std::string path = parent + "/kvorum-wal-XXXXXX";
    if (::mkdtemp(path.data()) == nullptr) {
      const std::string reason = std::system_category().message(errno);
      return absl::FailedPreconditionError(base::concat("cannot make a directory for downloads in ",
                                                        parent, ": ", reason, "; set TMPDIR"));
    }
    scratch_ = path;
  }
  return storage::ArchiveAccess{*store_, files_, scratch_};
}

}  // namespace kvorum::tools
