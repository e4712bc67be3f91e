#include "storage/disk/posix_file_system.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <string>
#include <system_error>
#include <tuple>
#include <utility>
#include <vector>

#include "base/text.h"
#include "storage/disk/posix_direct_writes.h"
#include "storage/disk/posix_mount.h"
#include "storage/disk/posix_sector_size.h"

namespace kvorum::storage {
namespace {

absl::StatusCode code_of(int error) {
  switch (error) {
    case ENOSPC:
    case EDQUOT:
    case EFBIG:   // the process' limit: ulimit -f
    case EMFILE:  // open files, of the process and of the system
    case ENFILE:
      return absl::StatusCode::kResourceExhausted;
    case ENOENT:
    case ENOTDIR:
      return absl::StatusCode::kNotFound;
    case EEXIST:
      return absl::StatusCode::kAlreadyExists;
    case EACCES:
    case EPERM:
    case EROFS:
      return absl::StatusCode::kPermissionDenied;
    case EWOULDBLOCK:
      return absl::StatusCode::kUnavailable;
    case EIO:
      return absl::StatusCode::kDataLoss;
    default:
      return absl::StatusCode::kInternal;
  }
}

absl::Status error_status(int error, std::string_view action, const std::string& path) {
  return absl::Status(code_of(error), base::concat("cannot ", action, " ", path, ": ",
                                                   std::system_category().message(error)));
}

// A file descriptor that closes itself.
class Descriptor {
 public:
  explicit Descriptor(int number) : number_(number) {}
  Descriptor(Descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  Descriptor& operator=(Descriptor&&) = delete;
  ~Descriptor() {
    if (number_ >= 0) ::close(number_);
  }
  int get() const { return number_; }
  void release() { number_ = -1; }  // somebody else closes it

 private:
  int number_;
};

absl::StatusOr<Descriptor> open_descriptor(const std::string& path, int flags,
                                           std::string_view action) {
  int number = -1;
  do {
    number = ::open(path.c_str(), flags | O_CLOEXEC, 0640);
  } while (number < 0 && errno == EINTR);
  if (number < 0) return error_status(errno, action, path);
  return Descriptor(number);
}

class PosixFile final : public File {
 public:
  PosixFile(Descriptor descriptor, std::string path)
      : descriptor_(std::move(descriptor)), path_(std::move(path)) {}

  absl::Status write_at(uint64_t offset, std::span<const std::string_view> pieces) override {
    if (direct_ != nullptr) {
      const DirectWrites::Result result = direct_->write_at(offset, pieces);
      if (result.written) return absl::OkStatus();
      if (result.error != 0) return error_status(result.error, "write", path_);
      direct_->use_cache();
    }
    size_t next = 0;      // first piece not wholly written
    size_t progress = 0;  // bytes of it that are
    while (true) {
      while (next < pieces.size() && progress == pieces[next].size()) {
        ++next;
        progress = 0;
      }
      if (next == pieces.size()) return absl::OkStatus();
      const auto written = write_some(offset, pieces.subspan(next), progress);
      if (!written.ok()) return written.status();
      offset += *written;
      advance(pieces, *written, next, progress);
    }
  }

  absl::StatusOr<size_t> read_at(uint64_t offset, char* buffer, size_t size) const override {
    if (direct_ != nullptr) direct_->use_cache();
    size_t done = 0;
    while (done < size) {
      ssize_t got =
          ::pread(descriptor_.get(), buffer + done, size - done, static_cast<off_t>(offset + done));
      if (got < 0 && errno == ESPIPE && offset + done == piped_bytes_) {
        got = read_pipe(buffer + done, size - done);
      }
      if (got < 0) {
        if (errno == EINTR) continue;
        return error_status(errno, "read", path_);
      }
      if (got == 0) break;
      done += static_cast<size_t>(got);
    }
    return done;
  }

  absl::Status sync() override {
    // EINTR is not retried either: after a failed sync nothing is known about the data.
    if (::fdatasync(descriptor_.get()) != 0) return error_status(errno, "sync", path_);
    return absl::OkStatus();
  }

  void allow_direct_writes(bool allowed) override {
    if (allowed == std::exchange(direct_allowed_, allowed)) return;
    if (direct_ != nullptr) direct_->use_cache();
    const bool direct = allowed && DirectWrites::possible(descriptor_.get());
    direct_ = direct ? std::make_unique<DirectWrites>(descriptor_.get()) : nullptr;
  }

  // Without the flags that wait: those would take a write error away from the next fdatasync.
  void write_back(uint64_t offset, uint64_t size) override {
    ::sync_file_range(descriptor_.get(), static_cast<off_t>(offset), static_cast<off_t>(size),
                      SYNC_FILE_RANGE_WRITE);
  }

  void forget_cached(uint64_t offset, uint64_t size) override {
    // Rounded out to whole pages: the kernel keeps a page that is only partly in the range.
    constexpr uint64_t kPageBytes = 4096;
    const uint64_t begin = offset / kPageBytes * kPageBytes;
    const uint64_t end = (offset + size + kPageBytes - 1) / kPageBytes * kPageBytes;
    // Only advice to the kernel, but there is no stronger call.
    ::posix_fadvise(descriptor_.get(), static_cast<off_t>(begin),
                    size == 0 ? 0 : static_cast<off_t>(end - begin), POSIX_FADV_DONTNEED);
  }

  absl::Status truncate(uint64_t size) override {
    if (direct_ != nullptr) direct_->use_cache();
    int result = 0;
    do {
      result = ::ftruncate(descriptor_.get(), static_cast<off_t>(size));
    } while (result != 0 && errno == EINTR);
    return result == 0 ? absl::OkStatus() : error_status(errno, "truncate", path_);
  }

  absl::Status allocate(uint64_t size) override {
    if (direct_ != nullptr) direct_->use_cache();
    int error = 0;
    do {
      error = ::posix_fallocate(descriptor_.get(), 0, static_cast<off_t>(size));
    } while (error == EINTR);
    return error == 0 ? absl::OkStatus() : error_status(error, "allocate", path_);
  }

  absl::StatusOr<uint64_t> size() const override {
    struct stat status {};
    if (::fstat(descriptor_.get(), &status) != 0) return error_status(errno, "stat", path_);
    return static_cast<uint64_t>(status.st_size);
  }

 private:
  // Waits for input, also if whoever made the pipe has set O_NONBLOCK.
  ssize_t read_pipe(char* buffer, size_t size) const {
    pollfd readable = {descriptor_.get(), POLLIN, 0};
    if (::poll(&readable, 1, -1) < 0) return -1;
    const ssize_t got = ::read(descriptor_.get(), buffer, size);
    if (got > 0) piped_bytes_ += static_cast<uint64_t>(got);
    return got;
  }

  // One pwritev from the front of the pieces, without their first `skip` bytes. Returns how much it
  // wrote.
  absl::StatusOr<size_t> write_some(uint64_t offset, std::span<const std::string_view> pieces,
                                    size_t skip) {
    constexpr size_t kMaxVectors = std::min(IOV_MAX, 64);
    std::array<iovec, kMaxVectors> vectors;
    const size_t count = std::min(pieces.size(), kMaxVectors);
    for (size_t i = 0; i < count; ++i) {
      const size_t left_out = i == 0 ? skip : 0;
      vectors[i].iov_base = const_cast<char*>(pieces[i].data() + left_out);
      vectors[i].iov_len = pieces[i].size() - left_out;
    }
    while (true) {
      const ssize_t written = ::pwritev(descriptor_.get(), vectors.data(), static_cast<int>(count),
                                        static_cast<off_t>(offset));
      if (written > 0) return static_cast<size_t>(written);
      // The first piece is not empty, so a write of nothing means there is no room for it.
      if (written == 0) return error_status(ENOSPC, "write", path_);
      if (errno != EINTR) return error_status(errno, "write", path_);
    }
  }

  static void advance(std::span<const std::string_view> pieces, size_t written, size_t& next,
                      size_t& progress) {
    while (written > 0) {
      const size_t step = std::min(written, pieces[next].size() - progress);
      progress += step;
      written -= step;
      if (progress == pieces[next].size() && written > 0) {
        ++next;
        progress = 0;
      }
    }
  }

  Descriptor descriptor_;
  std::string path_;
  mutable uint64_t piped_bytes_ = 0;  // read so far, if it is a pipe
  bool direct_allowed_ = false;
  std::unique_ptr<DirectWrites> direct_;  // null: all writes go through the cache
};

// flock, not fcntl: it also keeps out a second holder in this process.
class PosixFileLock final : public FileLock {
 public:
  explicit PosixFileLock(Descriptor descriptor) : descriptor_(std::move(descriptor)) {}

 private:
  Descriptor descriptor_;
};

class PosixFileSystem final : public FileSystem {
 public:
  explicit PosixFileSystem(std::function<void(std::string_view)> warn) : warn_(std::move(warn)) {}

  absl::StatusOr<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override {
    int flags = O_RDONLY;
    if (mode == OpenMode::kReadWrite) flags = O_RDWR;
    if (mode == OpenMode::kCreate) flags = O_RDWR | O_CREAT | O_EXCL;
    auto descriptor = open_descriptor(path, flags, mode == OpenMode::kCreate ? "create" : "open");
    if (!descriptor.ok()) return descriptor.status();
    return std::make_unique<PosixFile>(*std::move(descriptor), path);
  }

  absl::Status create_directory(const std::string& path) override {
    for (size_t end = 1; end <= path.size(); ++end) {
      if (end < path.size() && path[end] != '/') continue;
      const std::string part = path.substr(0, end);
      if (::mkdir(part.c_str(), 0750) == 0 || errno == EEXIST) continue;
      // A parent that we may not make may exist all the same (a read-only root, say).
      const int error = errno;
      if (!is_directory(part)) return error_status(error, "create directory", part);
    }
    if (!is_directory(path)) return error_status(ENOTDIR, "create directory", path);
    return absl::OkStatus();
  }

  absl::StatusOr<std::vector<std::string>> list(const std::string& directory) override {
    // Not opendir(): ThreadSanitizer does not see that it makes a new descriptor, and reports a
    // race with the socket that last had the number.
    auto descriptor = open_descriptor(directory, O_RDONLY | O_DIRECTORY, "list");
    if (!descriptor.ok()) return descriptor.status();
    DIR* stream = ::fdopendir(descriptor->get());
    if (stream == nullptr) return error_status(errno, "list", directory);
    descriptor->release();
    std::vector<std::string> names;
    errno = 0;
    while (const dirent* entry = ::readdir(stream)) {
      const std::string_view name = entry->d_name;
      if (name != "." && name != "..") names.emplace_back(name);
    }
    const int error = errno;
    ::closedir(stream);
    if (error != 0) return error_status(error, "list", directory);
    std::sort(names.begin(), names.end());
    return names;
  }

  absl::Status rename(const std::string& from, const std::string& to) override {
    if (::rename(from.c_str(), to.c_str()) == 0) return absl::OkStatus();
    return error_status(errno, base::concat("rename ", from, " to"), to);
  }

  absl::Status remove(const std::string& path) override {
    if (::unlink(path.c_str()) == 0) return absl::OkStatus();
    return error_status(errno, "remove", path);
  }

  absl::Status remove_directory(const std::string& path) override {
    if (::rmdir(path.c_str()) == 0) return absl::OkStatus();
    return error_status(errno, "remove", path);
  }

  absl::Status sync_directory(const std::string& path) override {
    const auto descriptor = open_descriptor(path, O_RDONLY | O_DIRECTORY, "open directory");
    if (!descriptor.ok()) return descriptor.status();
    if (::fsync(descriptor->get()) == 0) return absl::OkStatus();
    const int error = errno;
    absl::Status status = error_status(error, "sync directory", path);
    if (error != EINVAL && error != ENOTSUP && error != ENOSYS) return status;
    if (warn_ != nullptr && !warned_.exchange(true)) {
      warn_(
          base::concat("this file system does not sync directories, so a power cut may lose "
                       "whole files: ",
                       status.message()));
    }
    return absl::OkStatus();
  }

  // The creation time of the file: nobody can set it, so every copy has another one.
  absl::StatusOr<std::string> birthmark(const std::string& path) override {
    struct statx status {};
    if (::statx(AT_FDCWD, path.c_str(), 0, STATX_BTIME, &status) != 0) {
      return error_status(errno, "stat", path);
    }
    if ((status.stx_mask & STATX_BTIME) == 0) return std::string();
    return base::concat(status.stx_btime.tv_sec, ".", status.stx_btime.tv_nsec);
  }

  Times times_of(const std::string& path) override {
    struct statx status {};
    if (::statx(AT_FDCWD, path.c_str(), 0, STATX_BTIME | STATX_MTIME | STATX_CTIME, &status) != 0)
      return {};
    const auto ms_of = [&status](unsigned field, const statx_timestamp& time) -> uint64_t {
      return (status.stx_mask & field) == 0
                 ? 0
                 : static_cast<uint64_t>(time.tv_sec) * 1000 + time.tv_nsec / 1'000'000;
    };
    return {ms_of(STATX_BTIME, status.stx_btime), ms_of(STATX_MTIME, status.stx_mtime),
            ms_of(STATX_CTIME, status.stx_ctime)};
  }

  std::string change_time(const std::string& path) override {
    struct stat status {};
    if (::stat(path.c_str(), &status) != 0) return {};
    return base::concat(status.st_ctim.tv_sec, ".", status.st_ctim.tv_nsec);
  }

  // cp -a puts back everything that a program can read, except blocks that are reserved beyond the
  // end of a file: it truncates the file first, which frees them.
  void watch_for_overwrite(const std::string& path) override {
    const auto file = open_descriptor(path, O_RDWR, "open");
    if (!file.ok()) return;
    const auto reserve = [&file] {
      std::ignore = ::fallocate(file->get(), FALLOC_FL_KEEP_SIZE, 0, kWatchBytes);
    };
    // Blocks that outlive a truncation would hide every copy. Where they do, the file gets a byte,
    // and is never trusted.
    reserve();
    if (::ftruncate(file->get(), 0) == 0 && !surely_not_overwritten(path)) return reserve();
    std::ignore = ::ftruncate(file->get(), 1);
  }

  bool surely_not_overwritten(const std::string& path) override {
    struct stat status {};
    return ::stat(path.c_str(), &status) == 0 && status.st_size == 0 &&
           status.st_blocks * S_BLKSIZE >= kWatchBytes;
  }

  std::string mount_id(const std::string& path) override { return mount_id_of(path, "/sys"); }

  absl::StatusOr<uint64_t> free_bytes(const std::string& directory) override {
    struct statvfs status {};
    if (::statvfs(directory.c_str(), &status) != 0) {
      return error_status(errno, "ask for the free space of", directory);
    }
    if (status.f_blocks == 0) {  // ramfs, and some of FUSE
      return absl::UnimplementedError(
          base::concat("the file system of ", directory, " does not tell its size"));
    }
    const uint64_t blocks = has_reserve_ ? status.f_bfree : status.f_bavail;
    return blocks * status.f_frsize;
  }

  SectorSize sector_size(const std::string& path) override {
    const DeviceFacts facts = device_facts(path);
    const std::string_view flaw = misalignment(facts);
    if (warn_ != nullptr && !flaw.empty()) {
      warn_(base::concat("files do not begin at the disk's physical sectors, so a power cut may ",
                         "destroy synced writes: ", flaw));
    }
    return choose_sector_size(facts);
  }

  absl::StatusOr<FileId> id_of(const std::string& path) override {
    struct stat status {};
    if (::stat(path.c_str(), &status) != 0) return error_status(errno, "stat", path);
    return FileId{status.st_dev, status.st_ino};
  }

  absl::StatusOr<std::unique_ptr<FileLock>> lock(const std::string& path) override {
    auto descriptor = open_descriptor(path, O_RDWR | O_CREAT, "open lock file");
    if (absl::IsPermissionDenied(descriptor.status())) {
      return absl::PermissionDeniedError(base::concat(descriptor.status().message(),
                                                      "; this program's user (uid ", ::geteuid(),
                                                      ") must be able to write to that directory"));
    }
    if (!descriptor.ok()) return descriptor.status();
    if (::flock(descriptor->get(), LOCK_EX | LOCK_NB) != 0) {
      return error_status(errno, "lock", path);
    }
    return std::make_unique<PosixFileLock>(*std::move(descriptor));
  }

 private:
  // More than the one block that extended attributes may take.
  static constexpr off_t kWatchBytes = 8192;

  static bool is_directory(const std::string& path) {
    struct stat status {};
    return ::stat(path.c_str(), &status) == 0 && S_ISDIR(status.st_mode);
  }

  const std::function<void(std::string_view)> warn_;
  const bool has_reserve_ = may_use_reserved_blocks(::geteuid(), "/proc/self/uid_map");
  std::atomic<bool> warned_ = false;
};

}  // namespace

std::unique_ptr<FileSystem> make_posix_file_system(std::function<void(std::string_view)> warn) {
  return std::make_unique<PosixFileSystem>(std::move(warn));
}

absl::StatusOr<std::unique_ptr<File>> open_standard_input() {
  const std::string name = "standard input";
  const int number = ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0);
  if (number < 0) return error_status(errno, "open", name);
  return std::make_unique<PosixFile>(Descriptor(number), name);
}

}  // namespace kvorum::storage
