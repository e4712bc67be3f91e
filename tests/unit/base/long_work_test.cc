#include "base/long_work.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/mman.h>

#include <cstdint>
#include <cstdio>
#include <fstream>
#include <string>

namespace kvorum::base {
namespace {

using ::testing::HasSubstr;

TEST(LongWorkTest, ALineEndAfterALongPieceCopiesNothing) {
  std::string out = "$100000\r\n";
  append_long(out, std::string(100'000, 'x'));
  EXPECT_GE(out.capacity(), out.size() + 2);
}

TEST(LongWorkTest, KeepAliveCallsTheNewestCallbackOfTheThread) {
  keep_alive();  // no callback is set
  int outer = 0, inner = 0;
  const KeepAlive first([&] {
    ++outer;
    keep_alive();  // a callback does not call itself
  });
  keep_alive();
  {
    const KeepAlive second([&] { ++inner; });
    keep_alive();
  }
  keep_alive();
  EXPECT_EQ(outer, 2);
  EXPECT_EQ(inner, 1);
}

TEST(LongWorkTest, LongBytesAreHandledPieceByPiece) {
  int beats = 0;
  const KeepAlive keep([&] { ++beats; });
  std::string bytes;
  for (size_t i = 0; i < 3 * kStretchBytes + 7; ++i) bytes += static_cast<char>(i * i >> 9);
  std::string out = "before";
  append_long(out, bytes);
  EXPECT_EQ(beats, 3);
  EXPECT_EQ(out, "before" + bytes);
  const char* const place = out.data();
  out += "\r\n";
  EXPECT_EQ(out.data(), place) << "the end has everything copied once more";
  EXPECT_EQ(copy_of_long(bytes), bytes);
  std::string copy(bytes.size(), '\0');
  copy_long(copy.data(), bytes);
  EXPECT_EQ(copy, bytes);
}

TEST(LongWorkTest, ManyShortAppendsCallKeepAliveToo) {
  int beats = 0;
  const KeepAlive keep([&] { ++beats; });
  const std::string piece(kStretchBytes / 4, 'x');
  std::string out;
  out.reserve(6 * kStretchBytes);
  for (int i = 0; i < 20; ++i) append_long(out, piece);
  EXPECT_EQ(beats, 4);
}

TEST(LongWorkTest, ALongStringIsMovedInStretchesWhenItGrows) {
  int beats = 0;
  const KeepAlive keep([&] { ++beats; });
  const std::string before(4 * kStretchBytes, 'x');
  std::string out = before;
  append_long(out, "end");
  EXPECT_EQ(beats, 3);
  EXPECT_TRUE(out == before + "end");
}

// `flags` of the mapping that holds the address, as /proc/self/smaps spells them.
std::string flags_at(const void* address) {
  const auto wanted = reinterpret_cast<uintptr_t>(address);
  std::ifstream maps("/proc/self/smaps");
  std::string line;
  bool here = false;
  while (std::getline(maps, line)) {
    uintptr_t begin = 0, end = 0;
    if (std::sscanf(line.c_str(), "%zx-%zx ", &begin, &end) == 2) {
      here = begin <= wanted && wanted < end;
    } else if (here && line.starts_with("VmFlags:")) {
      return line + " ";
    }
  }
  return {};
}

// Not if the kernel has no large pages, nor under qemu-user, which drops the advice.
bool system_takes_advice() {
  void* memory = mmap(nullptr, kStretchBytes, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  madvise(memory, kStretchBytes, MADV_HUGEPAGE);
  const bool taken = flags_at(memory).find(" hg ") != std::string::npos;
  munmap(memory, kStretchBytes);
  return taken;
}

TEST(LongWorkTest, ManyBytesGetLargePages) {
  const std::string out = copy_of_long(std::string(size_t{32} << 20, 'x'));
  const std::string flags = flags_at(out.data() + out.size() / 2);
  ASSERT_THAT(flags, HasSubstr(" wr "));
  EXPECT_EQ(flags.find(" hg ") != std::string::npos, system_takes_advice()) << flags;
}

TEST(LongWorkTest, ALongLoopCallsKeepAliveNowAndThen) {
  int beats = 0;
  const KeepAlive keep([&] { ++beats; });
  LongLoop loop;
  for (int i = 0; i < 10'000; ++i) loop.step();
  EXPECT_EQ(beats, 9);
  loop.step(5000);
  EXPECT_EQ(beats, 10);
}

}  // namespace
}  // namespace kvorum::base
