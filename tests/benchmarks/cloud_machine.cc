// A library to be preloaded into a server whose data is on tmpfs. It makes that a rented disk, and
// sends the server's connections to its peers through kvorum_link_proxy.
//
//   CLOUD_DISK    a file with a struct Disk, which forked children share
//   CLOUD_ROUTES  "PORT PROXY_PORT ...", for connections to 127.0.0.1
//
// The disk is one queue with a token bucket. A sync costs its dirty pages, in requests of 256 KiB,
// and then the latency. The journal is free, which favours files that grow. Reads are free too.

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>

namespace {

constexpr int64_t kSecondUs = 1'000'000, kBurstUs = 50'000;
constexpr int64_t kPageBytes = 4096, kRequestBytes = 256 << 10;

// scripts/bench.d/cloud_cluster.py writes the first three.
struct Disk {
  std::atomic<int64_t> sync_us, bytes_per_s, requests_per_s;
  std::atomic<int64_t> busy_until_us;
};

struct OpenFile {
  std::atomic<int64_t> inode, synced_size, dirty_bytes;
};

OpenFile& open_file(int fd) {
  static std::array<OpenFile, 8192> files;
  return files[static_cast<size_t>(fd) % files.size()];
}

Disk* disk = nullptr;

[[gnu::constructor]] void map_disk() {
  const char* path = std::getenv("CLOUD_DISK");
  const int fd = open(path == nullptr ? "" : path, O_RDWR);
  void* mapped = mmap(nullptr, sizeof(Disk), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (mapped == MAP_FAILED) {
    std::perror("the file in CLOUD_DISK");
    std::abort();
  }
  close(fd);
  disk = static_cast<Disk*>(mapped);
  prctl(PR_SET_TIMERSLACK, 1000);
}

int64_t monotonic_us() {
  timespec time{};
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * kSecondUs + time.tv_nsec / 1000;
}

// What pwrite has touched; or else what the file has grown by, as stdio's writes cannot be seen.
int64_t take_dirty_bytes(int fd) {
  struct stat status {};
  if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) return kPageBytes;
  OpenFile& file = open_file(fd);
  const auto inode = static_cast<int64_t>(status.st_ino);
  if (file.inode.exchange(inode) != inode) file.synced_size = 0;
  const int64_t old_size = file.synced_size.exchange(status.st_size);
  int64_t bytes = file.dirty_bytes.exchange(0);
  const bool appends = (fcntl(fd, F_GETFL) & O_ACCMODE) == O_WRONLY;
  if (bytes == 0 && appends && status.st_size > old_size) {
    bytes = status.st_size - old_size / kPageBytes * kPageBytes;
  }
  return (bytes + kPageBytes - 1) / kPageBytes * kPageBytes;
}

// Queues the file's dirty pages. Returns when the disk will have them.
int64_t write_back(int fd) {
  const int64_t bytes = take_dirty_bytes(fd), now_us = monotonic_us();
  const int64_t requests = std::max<int64_t>(1, (bytes + kRequestBytes - 1) / kRequestBytes);
  const int64_t cost_us =
      std::max(bytes * kSecondUs / disk->bytes_per_s, requests * kSecondUs / disk->requests_per_s);
  int64_t before_us = disk->busy_until_us, end_us = 0;
  do {
    end_us = std::max(before_us, now_us - kBurstUs) + cost_us;
  } while (!disk->busy_until_us.compare_exchange_weak(before_us, end_us));
  return std::max(end_us, now_us) + disk->sync_us;
}

void sleep_until(int64_t time_us) {
  const timespec time{time_us / kSecondUs, time_us % kSecondUs * 1000};
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, nullptr) == EINTR) {
  }
}

uint16_t routed_port(uint16_t port) {
  const char* routes = std::getenv("CLOUD_ROUTES");
  for (char* end = nullptr; routes != nullptr; routes = end) {
    const long from = std::strtol(routes, &end, 10), to = std::strtol(end, &end, 10);
    if (to == 0) break;
    if (from == port) return static_cast<uint16_t>(to);
  }
  return port;
}

}  // namespace

extern "C" {

int fdatasync(int fd) {
  sleep_until(write_back(fd));
  return 0;
}

int fsync(int fd) { return fdatasync(fd); }

int sync_file_range(int fd, off64_t, off64_t, unsigned flags) {
  const int64_t written_us = write_back(fd);
  if (flags != SYNC_FILE_RANGE_WRITE) sleep_until(written_us);
  return 0;
}

ssize_t pwritev(int fd, const iovec* pieces, int count, off_t offset) {
  const ssize_t written = syscall(SYS_pwritev, fd, pieces, count, offset, 0);
  if (written <= 0) return written;
  if (offset == 0) open_file(fd).dirty_bytes = 0;  // another file may have had this descriptor
  open_file(fd).dirty_bytes += written;
  return written;
}

ssize_t pwritev64(int fd, const iovec* pieces, int count, off64_t offset) {
  return pwritev(fd, pieces, count, offset);
}

ssize_t pwrite(int fd, const void* bytes, size_t size, off_t offset) {
  const iovec piece{const_cast<void*>(bytes), size};
  return pwritev(fd, &piece, 1, offset);
}

ssize_t pwrite64(int fd, const void* bytes, size_t size, off64_t offset) {
  return pwrite(fd, bytes, size, offset);
}

int connect(int fd, const sockaddr* address, socklen_t length) {
  sockaddr_in routed{};
  if (address->sa_family == AF_INET) std::memcpy(&routed, address, sizeof(routed));
  if (routed.sin_addr.s_addr != htonl(INADDR_LOOPBACK)) {
    return static_cast<int>(syscall(SYS_connect, fd, address, length));
  }
  routed.sin_port = htons(routed_port(ntohs(routed.sin_port)));
  return static_cast<int>(syscall(SYS_connect, fd, &routed, sizeof(routed)));
}

}  // extern "C"
