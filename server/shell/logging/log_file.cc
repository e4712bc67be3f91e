#include "server/shell/logging/log_file.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <utility>

#include "base/text.h"

namespace kvorum::server {

LogFile::~LogFile() {
  if (!settings_.path.empty() && descriptor_ >= 0) ::close(descriptor_);
}

absl::Status LogFile::open() {
  if (settings_.path.empty()) {
    descriptor_ = STDOUT_FILENO;
    return absl::OkStatus();
  }
  std::error_code ignored;  // open() reports what is wrong
  std::filesystem::create_directories(std::filesystem::path(settings_.path).parent_path(), ignored);
  const int opened =
      ::open(settings_.path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
  if (opened < 0) {
    return absl::InvalidArgumentError(
        base::concat("cannot log to ", settings_.path, ": ", std::strerror(errno)));
  }
  struct stat status {};
  size_ = ::fstat(opened, &status) == 0 ? static_cast<uint64_t>(status.st_size) : 0;
  const int before = std::exchange(descriptor_, opened);
  if (before >= 0) ::close(before);
  return absl::OkStatus();
}

ssize_t LogFile::write(std::string_view bytes) {
  if (moved_away()) open().IgnoreError();
  if (settings_.rotate_bytes > 0 && size_ >= settings_.rotate_bytes) rotate();
  ssize_t written = -1;
  while ((written = ::write(descriptor_, bytes.data(), bytes.size())) < 0 && errno == EAGAIN) {
    pollfd room = {descriptor_, POLLOUT, 0};  // inherited as non-blocking
    ::poll(&room, 1, -1);
  }
  if (written > 0) size_ += static_cast<uint64_t>(written);
  return written;
}

// Redis opens its log for each line, so its logrotate files send no signal.
bool LogFile::moved_away() const {
  if (settings_.path.empty()) return false;
  struct stat named {};
  if (::stat(settings_.path.c_str(), &named) != 0) return errno == ENOENT;
  struct stat opened {};
  return ::fstat(descriptor_, &opened) == 0 && S_ISREG(named.st_mode) &&
         (named.st_dev != opened.st_dev || named.st_ino != opened.st_ino);
}

// node.log → node.1.log → node.2.log …
std::string LogFile::rotated_name(int64_t number) const {
  if (number == 0) return settings_.path;
  const std::filesystem::path path = settings_.path;
  return (path.parent_path() / path.stem()).string() + "." + std::to_string(number) +
         path.extension().string();
}

void LogFile::rotate() {
  for (int64_t number = settings_.rotated_files; number-- > 0;) {
    std::rename(rotated_name(number).c_str(), rotated_name(number + 1).c_str());
  }
  // If either fails, the file that is open is used further, and rotated after another
  // `rotate_bytes`.
  if (!open().ok() || size_ >= settings_.rotate_bytes) size_ = 0;
}

}  // namespace kvorum::server
