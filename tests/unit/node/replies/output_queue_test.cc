#include "server/engine/session/output_queue.h"

#include <gtest/gtest.h>

#include <array>
#include <optional>
#include <random>
#include <string>

#include "base/text.h"

namespace kvorum::server {
namespace {

using storage::Lsn;
using storage::Position;
using storage::Term;

constexpr OutputQueue::Errors kErrors = {"-W\r\n", "-R\r\n"};

// A write waits for two of three voters, a read for the commit of its record; lsn 0: waits for
// nothing.
void add(OutputQueue& queue, std::string_view bytes, uint64_t lsn,
         OutputKind kind = OutputKind::kWrite) {
  queue.buffer() += bytes;
  std::optional<Gate> gate;
  if (lsn != 0)
    gate = Gate{.lsn = Lsn{lsn}, .voters = uint16_t(kind == OutputKind::kWrite ? 2 : 0)};
  queue.seal(gate, kind);
}

// Two of three voters have the records up to `commit`, which is therefore committed.
bool open(OutputQueue& queue, uint64_t commit) {
  const Lsn durable_on[] = {Lsn{commit + 1}, Lsn{commit}, Lsn{0}};
  return queue.open({.commit = Lsn{commit}, .majority = 2, .durable_on = durable_on});
}

TEST(OutputQueueTest, AReplyWithoutAGateLeavesAtOnce) {
  OutputQueue queue;
  add(queue, "a", 0);
  EXPECT_EQ(queue.sendable(), "a");
  EXPECT_FALSE(queue.gated());
}

TEST(OutputQueueTest, AGatedReplyWaitsForItsCommit) {
  OutputQueue queue;
  add(queue, "a", 5);
  EXPECT_EQ(queue.sendable(), "");
  EXPECT_FALSE(open(queue, 4));
  EXPECT_EQ(queue.sendable(), "");
  EXPECT_TRUE(open(queue, 5));
  EXPECT_EQ(queue.sendable(), "a");
}

TEST(OutputQueueTest, NothingOvertakesAGatedReply) {
  OutputQueue queue;
  add(queue, "write", 5);
  add(queue, "read", 0, OutputKind::kRead);
  EXPECT_EQ(queue.sendable(), "");
  open(queue, 5);
  EXPECT_EQ(queue.sendable(), "writeread");
}

TEST(OutputQueueTest, GatesOpenOneByOne) {
  OutputQueue queue;
  add(queue, "one", 1);
  add(queue, "two", 2);
  open(queue, 1);
  EXPECT_EQ(queue.sendable(), "one");
  queue.sent(3);
  open(queue, 2);
  EXPECT_EQ(queue.sendable(), "two");
}

TEST(OutputQueueTest, AnUndoneWriteBecomesAnErrorAndItsPushVanishes) {
  OutputQueue queue;
  add(queue, "kept", 3);
  add(queue, "undone", 4);
  add(queue, "saw it", 4, OutputKind::kRead);
  add(queue, "event", 4, OutputKind::kPush);
  add(queue, "free", 0, OutputKind::kRead);
  queue.drop_above(Lsn{3}, kErrors);
  EXPECT_TRUE(open(queue, 3));
  EXPECT_EQ(queue.sendable(), "kept-W\r\n-R\r\nfree");
}

TEST(OutputQueueTest, ACommittedReadLeavesAfterAnUndoneWrite) {
  OutputQueue queue;
  add(queue, "undone", 10);
  add(queue, "read of 5", 5, OutputKind::kRead);
  open(queue, 9);
  queue.drop_above(Lsn{9}, kErrors);
  open(queue, 9);
  EXPECT_EQ(queue.sendable(), "-W\r\nread of 5");
}

TEST(OutputQueueTest, WhatFollowsAnUndoneReplyCanLeave) {
  OutputQueue queue;
  add(queue, "sent before", 0);
  add(queue, "undone", 9);
  queue.drop_above(Lsn{8}, kErrors);
  EXPECT_TRUE(open(queue, 8));
  EXPECT_EQ(queue.sendable(), "sent before-W\r\n");
  EXPECT_FALSE(queue.gated());
}

// Other nodes may have the record, so its outcome is known only later.
TEST(OutputQueueTest, AWriteThatWasCutOffWaitsUntilItsFateIsKnown) {
  OutputQueue queue;
  for (const uint64_t lsn : {4, 5, 6}) {
    queue.buffer() += base::concat("write ", lsn, ";");
    queue.seal(Gate{.lsn = Lsn{lsn}, .term = Term{2}, .voters = 1}, OutputKind::kWrite);
  }
  add(queue, "saw it", 5, OutputKind::kRead);
  queue.cut_above(Lsn{4}, kErrors);
  EXPECT_TRUE(open(queue, 9));
  EXPECT_EQ(queue.sendable(), "write 4;");
  const auto unknown = [](Position) { return std::nullopt; };
  EXPECT_TRUE(queue.settle(unknown, kErrors));
  EXPECT_FALSE(open(queue, 9));
  const auto only_five = [](Position record) { return record == Position{Term{2}, Lsn{5}}; };
  EXPECT_FALSE(queue.settle(only_five, kErrors));
  EXPECT_TRUE(open(queue, 9));
  EXPECT_EQ(queue.sendable(), "write 4;write 5;-W\r\n-R\r\n");
}

TEST(OutputQueueTest, BelowAMajorityAWriteNeedsNoCommit) {
  OutputQueue queue;
  queue.buffer() += "asynchronous";
  queue.seal(Gate{.lsn = Lsn{5}, .voters = 1}, OutputKind::kWrite);
  const Lsn durable_on[] = {Lsn{5}, Lsn{0}, Lsn{0}};
  EXPECT_TRUE(queue.open({.commit = Lsn{0}, .majority = 2, .durable_on = durable_on}));
}

TEST(OutputQueueTest, AMajorityOnDiskIsNotEnoughWithoutACommit) {
  OutputQueue queue;
  add(queue, "of an older term", 5);
  const Lsn durable_on[] = {Lsn{5}, Lsn{5}, Lsn{5}};
  EXPECT_FALSE(queue.open({.commit = Lsn{4}, .majority = 2, .durable_on = durable_on}));
}

TEST(OutputQueueTest, AQuorumAboveTheNumberOfVotersIsNeverReached) {
  OutputQueue queue;
  queue.buffer() += "w";
  queue.seal(Gate{.lsn = Lsn{5}, .voters = 4}, OutputKind::kWrite);
  const Lsn durable_on[] = {Lsn{9}, Lsn{9}, Lsn{9}};
  EXPECT_FALSE(queue.open({.commit = Lsn{9}, .majority = 2, .durable_on = durable_on}));
}

// There are four voters by then, and two of them have the record.
TEST(OutputQueueTest, AQuorumThatWasAMajorityStillWaitsForTheCommit) {
  OutputQueue queue;
  queue.buffer() += "w";
  queue.seal(Gate{.lsn = Lsn{5}, .voters = 2, .committed = true}, OutputKind::kWrite);
  const Lsn durable_on[] = {Lsn{9}, Lsn{9}, Lsn{0}, Lsn{0}};
  EXPECT_FALSE(queue.open({.commit = Lsn{4}, .majority = 3, .durable_on = durable_on}));
  EXPECT_TRUE(queue.open({.commit = Lsn{5}, .majority = 3, .durable_on = durable_on}));
}

TEST(OutputQueueTest, QuorumAllCountsTheCurrentVoters) {
  OutputQueue queue;
  queue.buffer() += "w";
  queue.seal(Gate{.lsn = Lsn{5}, .all = true}, OutputKind::kWrite);
  const Lsn three[] = {Lsn{9}, Lsn{9}, Lsn{0}};
  EXPECT_FALSE(queue.open({.commit = Lsn{9}, .majority = 2, .durable_on = three}));
  const Lsn two[] = {Lsn{9}, Lsn{9}};
  EXPECT_TRUE(queue.open({.commit = Lsn{9}, .majority = 2, .durable_on = two}));
}

TEST(OutputQueueTest, AReadWaitsUntilLeadershipIsConfirmedBeyondIt) {
  OutputQueue queue;
  queue.buffer() += "read";
  queue.seal(Gate{.read_us = 1000}, OutputKind::kRead);
  GateView view;
  view.reads_until_us = 999;
  EXPECT_FALSE(queue.open(view));
  view.reads_until_us = 1000;
  EXPECT_TRUE(queue.open(view));
}

TEST(OutputQueueTest, LostLeadershipFailsTheReadsItHasNotConfirmedAndNothingElse) {
  OutputQueue queue;
  add(queue, "write", 5);
  queue.buffer() += "read";
  queue.seal(Gate{.read_us = 1000}, OutputKind::kRead);
  queue.drop_reads(999, kErrors);
  EXPECT_FALSE(open(queue, 4));
  EXPECT_TRUE(open(queue, 5));
  EXPECT_EQ(queue.sendable(), "write-R\r\n");
}

TEST(OutputQueueTest, AGateThatHasWaitedTooLongBecomesAnError) {
  OutputQueue queue;
  queue.buffer() += "write";
  queue.seal(Gate{.lsn = Lsn{5}, .voters = 2, .deadline_us = 100}, OutputKind::kWrite);
  EXPECT_EQ(queue.deadline_us(), 100);
  queue.expire(99, kErrors);
  EXPECT_FALSE(open(queue, 4));
  queue.expire(100, kErrors);
  EXPECT_TRUE(open(queue, 4));
  EXPECT_EQ(queue.sendable(), "-W\r\n");
}

TEST(OutputQueueTest, DroppedBytesLeaveNoTrace) {
  OutputQueue queue;
  add(queue, "a", 0);
  queue.buffer() += "dropped";
  EXPECT_EQ(queue.unsealed(), "dropped");
  queue.drop_unsealed();
  add(queue, "b", 0);
  EXPECT_EQ(queue.sendable(), "ab");
}

TEST(OutputQueueTest, SentBytesAreCutOffWithoutDisturbingTheGates) {
  OutputQueue queue;
  const std::string large(200'000, 'x');
  add(queue, large, 1);
  add(queue, "tail", 2);
  open(queue, 1);
  queue.sent(150'000);
  EXPECT_EQ(queue.size(), 50'004u);
  queue.sent(50'000);
  EXPECT_EQ(queue.sendable(), "");
  open(queue, 2);
  EXPECT_EQ(queue.sendable(), "tail");
  queue.sent(4);
  EXPECT_EQ(queue.size(), 0u);
}

TEST(OutputQueueDeathTest, MoreThanSendableCannotHaveBeenSent) {
  OutputQueue queue;
  add(queue, "gated", 1);
  EXPECT_DEATH(queue.sent(1), "open_");
}

TEST(OutputQueueTest, SharedValuesLeaveAsCopiedOnesDo) {
  std::mt19937 random(1);
  SharedOutput shared;
  OutputQueue sharing, copying;
  const auto both = [&](const auto& act) {
    act(sharing);
    act(copying);
  };
  uint64_t lsn = 0;
  for (int step = 0; step < 20'000; ++step) {
    const uint64_t recent = lsn - std::min<uint64_t>(lsn, random() % 6);
    const std::string head(random() % 50 == 0 ? 70'000 : random() % 2, '$');
    both([&](OutputQueue& queue) { queue.buffer() += head; });
    if (random() % 3 != 0) {
      sharing.append_shared(shared.share(std::to_string(10 + step)));
      copying.buffer() += std::to_string(10 + step);
    }
    if (random() % 10 == 0) both([](OutputQueue& queue) { queue.drop_unsealed(); });
    ASSERT_EQ(sharing.unsealed().size() + sharing.unsealed_shared_bytes(),
              copying.unsealed().size());
    const uint64_t gate = random() % 2 == 0 ? ++lsn : 0;
    const std::string_view tail = random() % 2 == 0 ? "\r\n" : "";
    both([&](OutputQueue& queue) { add(queue, tail, gate, OutputKind::kRead); });
    if (random() % 4 == 0) sharing.free_spare_room();
    if (random() % 8 == 0)
      both([&](OutputQueue& queue) { queue.drop_above(Lsn{recent}, kErrors); });
    if (random() % 3 == 0) both([&](OutputQueue& queue) { open(queue, recent); });

    const std::string_view expected = copying.sendable();
    std::array<std::string_view, 6> room;
    const size_t most = random() % 2 == 0 ? SIZE_MAX : random() % 30;
    const auto pieces = sharing.sendable_pieces(room, most);
    std::string gathered;
    for (const std::string_view piece : pieces) gathered += piece;
    ASSERT_TRUE(pieces.size() < room.size() ? expected.substr(0, most) == gathered
                                            : expected.substr(0, most).starts_with(gathered));
    ASSERT_EQ(sharing.sendable().substr(0, most), pieces.empty() ? "" : room[0]);
    ASSERT_EQ(sharing.sendable_bytes(), expected.size());
    ASSERT_EQ(sharing.size(), copying.size());
    const size_t sent = expected.size() - std::min<size_t>(expected.size(), random() % 40);
    both([&](OutputQueue& queue) { queue.sent(sent); });
  }
  sharing.discard();
  EXPECT_EQ(sharing.size(), 0u);
  EXPECT_EQ(shared.bytes(), 0u);
}

}  // namespace
}  // namespace kvorum::server
