// Preloaded into a server: while the file KVORUM_QUOTA_USED_UP exists, no file gets longer, as by a
// quota that is used up. What is there can be overwritten.
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

namespace {

bool refused(int file, off_t end) {
  const char* used_up = std::getenv("KVORUM_QUOTA_USED_UP");
  struct stat status {};
  return used_up != nullptr && ::access(used_up, F_OK) == 0 && ::fstat(file, &status) == 0 &&
         S_ISREG(status.st_mode) && end > status.st_size;
}

}  // namespace

extern "C" ssize_t pwritev(int file, const iovec* pieces, int count, off_t offset) {
  off_t end = offset;
  for (int i = 0; i < count; ++i) end += static_cast<off_t>(pieces[i].iov_len);
  if (refused(file, end)) {
    errno = EDQUOT;
    return -1;
  }
  static const auto real = reinterpret_cast<decltype(&pwritev)>(::dlsym(RTLD_NEXT, "pwritev"));
  return real(file, pieces, count, offset);
}

extern "C" ssize_t pwrite(int file, const void* bytes, size_t size, off_t offset) {
  if (refused(file, offset + static_cast<off_t>(size))) {
    errno = EDQUOT;
    return -1;
  }
  static const auto real = reinterpret_cast<decltype(&pwrite)>(::dlsym(RTLD_NEXT, "pwrite"));
  return real(file, bytes, size, offset);
}

extern "C" int posix_fallocate(int file, off_t offset, off_t size) {
  if (refused(file, offset + size)) return EDQUOT;
  static const auto real =
      reinterpret_cast<decltype(&posix_fallocate)>(::dlsym(RTLD_NEXT, "posix_fallocate"));
  return real(file, offset, size);
}
