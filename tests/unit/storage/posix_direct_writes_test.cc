// A file that allows direct writes. Where the file system has none, they go through the cache.
#include "storage/disk/posix_direct_writes.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <random>
#include <string>

#include "storage/disk/posix_file_system.h"

namespace kvorum::storage {
namespace {

class DirectWritesTest : public ::testing::Test {
 protected:
  DirectWritesTest() { file_->allow_direct_writes(true); }
  ~DirectWritesTest() override { EXPECT_TRUE(files_->remove(path_).ok()); }

  absl::Status write(uint64_t offset, std::string_view bytes) {
    const std::array pieces = {bytes.substr(0, bytes.size() / 3), bytes.substr(bytes.size() / 3)};
    return file_->write_at(offset, pieces);
  }
  static std::string all_of(const File& file) {
    std::string bytes(*file.size(), '\0');
    EXPECT_EQ(*file.read_at(0, bytes.data(), bytes.size()), bytes.size());
    return bytes;
  }
  bool possible() const {
    const int descriptor = ::open(path_.c_str(), O_RDONLY | O_CLOEXEC);
    const bool result = DirectWrites::possible(descriptor);
    ::close(descriptor);
    return result;
  }

  // Beside the program: the folder for temporary files is often in memory.
  const std::string path_ = "direct-writes-" + std::to_string(::getpid());
  std::unique_ptr<FileSystem> files_ = make_posix_file_system();
  std::unique_ptr<File> file_ = *create_anew(*files_, path_);
};

// As the log does it: mostly where the last write has ended, sometimes further back.
TEST_F(DirectWritesTest, NothingBeforeTheEndOfAWriteIsLostAndAReaderSeesItAtOnce) {
  const std::unique_ptr<File> reader = *files_->open(path_, OpenMode::kRead);
  std::mt19937 random(1);
  std::string expected;
  size_t file_bytes = 0;
  for (int step = 0; step < 400; ++step) {
    const size_t unit = step % 50 > 45 ? 100 : 512;
    if (random() % 8 == 0) expected.resize(random() % (expected.size() / 512 + 1) * 512);
    if (random() % 20 == 0) {
      file_bytes = expected.size();
      ASSERT_TRUE(file_->truncate(file_bytes).ok());
    }
    if (random() % 10 == 0) file_->allow_direct_writes(random() % 4 != 0);
    std::string bytes(step == 200 ? DirectWrites::kMaxBytes + unit : (1 + random() % 20) * unit, 0);
    for (char& byte : bytes) byte = static_cast<char>(random());
    ASSERT_TRUE(write(expected.size(), bytes).ok());
    expected += bytes;
    file_bytes = std::max(file_bytes, expected.size());
    const std::string found = all_of(random() % 10 == 0 ? *file_ : *reader);
    ASSERT_EQ(found.size(), file_bytes) << step;
    ASSERT_TRUE(found.starts_with(expected)) << step;
  }
}

TEST_F(DirectWritesTest, OnlyTheRestOfThePageBecomesZeros) {
  ASSERT_TRUE(write(0, std::string(8192, 'a')).ok());
  ASSERT_TRUE(write(512, std::string(512, 'b')).ok());
  EXPECT_TRUE(all_of(*file_) == std::string(512, 'a') + std::string(512, 'b') +
                                    std::string(3072, possible() ? '\0' : 'a') +
                                    std::string(4096, 'a'));
}

TEST_F(DirectWritesTest, ALimitOfTheFilesSizeIsAFullDisk) {
  const auto write_up_to = [this](rlim_t bytes) {
    std::ignore = std::signal(SIGXFSZ, SIG_IGN);
    const rlimit limit{.rlim_cur = bytes, .rlim_max = bytes};
    ::setrlimit(RLIMIT_FSIZE, &limit);
    const absl::Status status = write(0, std::string(65536, 'x'));
    ::_exit(absl::IsResourceExhausted(status) && *file_->size() == bytes ? 0 : 1);
  };
  EXPECT_EXIT(write_up_to(8192), ::testing::ExitedWithCode(0), "");
  EXPECT_EXIT(write_up_to(30'000), ::testing::ExitedWithCode(0), "") << "inside a sector";
}

}  // namespace
}  // namespace kvorum::storage
