#include "server/shell/config/config_files.h"

#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <span>
#include <system_error>

#include "base/text.h"
#include "storage/disk/posix_file_system.h"

namespace kvorum::server {

namespace {

std::string errno_text() { return std::generic_category().message(errno); }

absl::StatusOr<std::string> read_to_end(int descriptor) {
  std::string text;
  std::array<char, size_t{16} * 1024> piece{};
  while (text.size() <= kMaxConfigBytes) {
    const ssize_t got = ::read(descriptor, piece.data(), piece.size());
    if (got == 0) return text;
    if (got > 0) {
      text.append(piece.data(), static_cast<size_t>(got));
    } else if (errno != EINTR) {
      return absl::UnavailableError(errno_text());
    }
  }
  return absl::ResourceExhaustedError(
      base::concat("it is longer than ", kMaxConfigBytes >> 20, " MiB"));
}

std::string without_wildcards(std::string_view path) {
  std::string escaped;
  for (const char c : path) {
    if (c == '*' || c == '?' || c == '[' || c == '\\') escaped += '\\';
    escaped += c;
  }
  return escaped;
}

// chown is called only where it changes something: systemd kills a hardened service that tries.
bool give_owner_and_mode(int descriptor, const struct stat& old) {
  struct stat made {};
  if (::fstat(descriptor, &made) != 0) return false;
  const uid_t owner = made.st_uid == 0 ? old.st_uid : made.st_uid;
  const bool differs = owner != made.st_uid || old.st_gid != made.st_gid;
  const bool kept = !differs || ::fchown(descriptor, owner, old.st_gid) == 0;
  // The file may hold a password, which another group must not get to see.
  const mode_t allowed = kept || old.st_gid == made.st_gid ? 07777 : 07707;
  return ::fchmod(descriptor, old.st_mode & allowed) == 0;
}

bool write_whole(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(descriptor, text.data(), text.size());
    if (written < 0 && errno != EINTR) return false;
    text.remove_prefix(static_cast<size_t>(std::max<ssize_t>(written, 0)));
  }
  return true;
}

}  // namespace

SystemConfigFiles::SystemConfigFiles() {
  std::error_code ignored;  // then relative paths stay relative
  start_ = std::filesystem::current_path(ignored).string();
}

absl::StatusOr<std::string> SystemConfigFiles::read(const std::string& path) const {
  if (const auto piped = piped_.find(path); piped != piped_.end()) return piped->second;
  const int descriptor = ::open(path_below(start_, path).c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) {
    const auto code =
        errno == ENOENT ? absl::StatusCode::kNotFound : absl::StatusCode::kUnavailable;
    return absl::Status(code, errno_text());
  }
  absl::StatusOr<std::string> text = read_to_end(descriptor);
  struct stat file {};
  if (::fstat(descriptor, &file) == 0 && !S_ISREG(file.st_mode)) piped_.emplace(path, text);
  ::close(descriptor);
  return text;
}

absl::StatusOr<std::string> SystemConfigFiles::read_standard_input() const {
  if (!piped_.contains("")) piped_.emplace("", read_to_end(STDIN_FILENO));
  return piped_.at("");
}

absl::StatusOr<std::vector<std::string>> SystemConfigFiles::match(
    const std::string& directory, const std::string& pattern) const {
  const std::string whole = path_below(without_wildcards(path_below(start_, directory)), pattern);
  // A directory that cannot be read is not taken for an empty one: it may hold the password.
  const auto gives_up = [](const char*, int error) {
    return error == ENOENT || error == ENOTDIR ? 0 : 1;
  };
  glob_t found{};
  const int result = ::glob(whole.c_str(), 0, gives_up, &found);
  const std::span<char*> names(found.gl_pathv, found.gl_pathc);
  std::vector<std::string> paths(names.begin(), names.end());
  ::globfree(&found);
  if (result == 0 || result == GLOB_NOMATCH) return paths;
  return absl::UnavailableError("a directory in the path cannot be read");
}

absl::StatusOr<std::string> SystemConfigFiles::find_directory(const std::string& path) const {
  std::error_code error;
  // The dot makes a file an error.
  const auto found = std::filesystem::canonical(path_below(start_, path) + "/.", error);
  if (error) return absl::NotFoundError(error.message());
  return found.string();
}

std::string path_below(std::string_view directory, std::string_view path) {
  if (directory.empty() || path.starts_with('/')) return std::string(path);
  return base::concat(directory, directory.ends_with('/') ? "" : "/", path);
}

absl::Status replace_config_file(const std::string& path, std::string_view text) {
  struct stat old {};
  const bool exists = ::stat(path.c_str(), &old) == 0;
  std::string temporary = path + ".XXXXXX";
  const int descriptor = ::mkostemp(temporary.data(), O_CLOEXEC);
  if (descriptor < 0) {
    return absl::UnavailableError(
        base::concat("cannot make a file beside ", path, ": ", errno_text()));
  }
  const bool replaced = (!exists || give_owner_and_mode(descriptor, old)) &&
                        write_whole(descriptor, text) && ::fsync(descriptor) == 0 &&
                        std::rename(temporary.c_str(), path.c_str()) == 0;
  const std::string reason = errno_text();
  ::close(descriptor);
  if (replaced) {
    const std::filesystem::path directory = std::filesystem::path(path).parent_path() / ".";
    return storage::make_posix_file_system()->sync_directory(directory.string());
  }
  ::unlink(temporary.c_str());
  return absl::UnavailableError(base::concat("cannot replace ", path, ": ", reason));
}

}  // namespace kvorum::server
