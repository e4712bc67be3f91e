#include "tools/archive_input.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "base/check.h"
#include "base/text.h"
#include "storage/archive/archive.h"
#include "storage/log/directory_files.h"

namespace kvorum::tools {
namespace {

// The directories for downloads, or null. A command has at most two inputs.
std::array<std::atomic<const char*>, 2> download_directories;

// Runs in a signal handler, so it must not allocate. Downloads have no folders.
void remove_download_directory(const char* path) {
  const int directory = ::open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return;
  std::array<char, 4096> entries{};
  for (ssize_t size = 0; (size = ::getdents64(directory, entries.data(), entries.size())) > 0;) {
    for (const char* entry = entries.data(); entry < entries.data() + size;) {
      ::unlinkat(directory, entry + offsetof(dirent64, d_name), 0);
      decltype(dirent64::d_reclen) length = 0;
      std::memcpy(&length, entry + offsetof(dirent64, d_reclen), sizeof length);
      entry += length;
    }
  }
  ::close(directory);
  ::rmdir(path);
}

void remove_downloads_and_end(int number) {
  // A running rclone would create the directory again. If the signal has not reached it, it ends
  // when it writes its next line of progress to the closed pipe, within a second.
  ::closefrom(STDERR_FILENO + 1);
  constexpr int kLongestWaitMs = 5000, kLookAgainMs = 10;
  for (int ms = 0; ms < kLongestWaitMs && ::waitpid(-1, nullptr, WNOHANG) >= 0; ms += kLookAgainMs)
    ::poll(nullptr, 0, kLookAgainMs);
  for (const std::atomic<const char*>& each : download_directories) {
    if (const char* path = each.load(); path != nullptr) remove_download_directory(path);
  }
  std::signal(number, SIG_DFL);
  std::raise(number);
}

// Downloads are not encrypted, and a signal runs no destructor. SIGPIPE ends `dump ... | head`.
void remove_downloads_at_signals(const char* path) {
  const auto unused = std::ranges::find_if(download_directories,
                                           [](const auto& each) { return each.load() == nullptr; });
  CHECK(unused != download_directories.end());
  unused->store(path);
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGPIPE}) {
    if (std::signal(number, remove_downloads_and_end) == SIG_IGN)
      std::signal(number, SIG_IGN);  // nohup
  }
}

}  // namespace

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
  for (std::atomic<const char*>& each : download_directories) {
    if (each.load() == scratch_.c_str()) each.store(nullptr);
  }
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
    remove_downloads_at_signals(scratch_.c_str());
  }
  return storage::ArchiveAccess{*store_, files_, scratch_};
}

}  // namespace kvorum::tools
