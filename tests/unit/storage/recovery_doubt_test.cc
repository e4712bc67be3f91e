// The doubt of a cluster member after a torn tail or damage, and how it ends.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/log/frame.h"
#include "storage/log/wal_job.h"
#include "tests/unit/storage/recovery_member_fixture.h"

namespace kvorum::storage {
namespace {

using ::testing::IsEmpty;

class DoubtTest : public RecoveryMemberTest {
 protected:
  // A torn tail that claims record 3.
  void write_torn_tail() {
    start();
    write({"a", "b", "c"});
    damage(kFirst, 3 * 512 + 100);
  }
};

TEST_F(DoubtTest, ATornFramesHeaderClaims) {
  write_torn_tail();
  const RecoveredRecords result = recover();
  EXPECT_FALSE(result.log.damaged);
  EXPECT_EQ(result.log.last, at(1, 2));
  EXPECT_EQ(result.log.claim, at(1, 3));
  EXPECT_FALSE(result.log.claim_unknown);
}

TEST_F(DoubtTest, HeadersBeyondTheTornFrameClaimMore) {
  segment_bytes_ = 1 << 23;
  start();
  write({"a"});
  // As if all frames had been written together: then the last one does not say that the one before
  // it was synced.
  log_->append("b");
  log_->append(std::string(2'000'000, 'x'));
  ASSERT_TRUE(log_->flush().ok());
  std::string contents = disk_.contents(kFirst);
  FrameHeader header;
  const InstanceId instance = log_->identity().instance;
  ASSERT_EQ(decode_frame_header(instance, std::string_view(contents).substr(1536), header),
            FrameError::kNone);
  header.synced_up_to = 1024;
  seal_frame(instance, header, contents.data() + 1536, frame_bytes(header.payload_bytes));
  disk_.set_contents(kFirst, contents);
  damage(kFirst, 1024 + 100);
  const RecoveredRecords result = recover();
  EXPECT_FALSE(result.log.damaged) << result.log.damage;
  EXPECT_EQ(result.log.last, at(1, 1));
  EXPECT_EQ(result.log.claim, at(1, 3));
}

TEST_F(DoubtTest, AnUnreadableHeaderMakesTheClaimUnknown) {
  start();
  write({"a", "b", "c"});
  damage(kFirst, 3 * 512 + 20);
  EXPECT_EQ(recover().log.claim, Position{});
  EXPECT_TRUE(recover().log.claim_unknown);
}

TEST_F(DoubtTest, ATornHardStateMakesTheClaimUnknown) {
  start();
  write({"a"});
  save_hard_state({Term{4}, NodeId{3}});
  damage(kFirst, 2 * 512 + 100);
  const RecoveredRecords result = recover();
  EXPECT_FALSE(result.log.damaged);
  EXPECT_EQ(result.log.hard_state, HardState{});
  EXPECT_TRUE(result.log.claim_unknown) << "it may have been a vote";
}

TEST_F(DoubtTest, AHardStateBeyondATornFrameCounts) {
  fsync_ = FsyncPolicy::kNever;
  start();
  write({"a"});
  save_hard_state({Term{4}, NodeId{3}});  // synced, but the frame itself cannot say so
  damage(kFirst, 512 + 100);
  const RecoveredRecords result = recover();
  EXPECT_FALSE(result.log.damaged);
  EXPECT_THAT(result.payloads, IsEmpty());
  EXPECT_EQ(result.log.hard_state, (HardState{Term{4}, NodeId{3}}));
  EXPECT_FALSE(result.log.claim_unknown);
}

TEST_F(DoubtTest, AWholeLogIsWithoutDoubt) {
  start();
  write({"a", "b"});
  EXPECT_EQ(recover().log.claim, Position{});
  EXPECT_FALSE(recover().log.claim_unknown);
}

TEST_F(DoubtTest, AClaimOutlivesStartsUntilTheLogReachesIt) {
  write_torn_tail();
  start();
  EXPECT_EQ(log().claim, at(1, 3));
  start();
  EXPECT_EQ(log().claim, at(1, 3)) << "though nothing is torn any more";
  write({"C"});
  EXPECT_EQ(recover().log.claim, Position{});
  log_->truncate(Lsn{2});
  ASSERT_TRUE(log_->flush().ok());
  EXPECT_EQ(recover().log.claim, at(1, 3)) << "until it is resolved for good, a cut brings it back";
}

TEST_F(DoubtTest, AClaimIsForgottenOnceItIsResolved) {
  write_torn_tail();
  start();
  log_->wal().end_doubt(Lsn{0});
  EXPECT_EQ(recover().log.claim, at(1, 3)) << "not on disk yet";
  write({"C"});
  log_->truncate(Lsn{2});
  ASSERT_TRUE(log_->flush().ok());
  EXPECT_EQ(recover().log.claim, Position{});
}

TEST_F(DoubtTest, UnknownDoubtOutlivesStartsUntilItIsResolved) {
  start();
  write({"a", "b"});
  damage(kFirst, 2 * 512 + 20);
  start();
  write({"B", "C"});
  start();
  EXPECT_TRUE(log().claim_unknown);
  const uint64_t segments = log_->wal().stats().segments;
  log_->wal().end_doubt(Lsn{0});
  write({"D"});
  EXPECT_EQ(log_->wal().stats().segments, segments + 1);
  write({"E"});
  EXPECT_EQ(log_->wal().stats().segments, segments + 1) << "one new segment says so";
  start();
  EXPECT_FALSE(log().claim_unknown);
}

TEST_F(DoubtTest, TheEndOfDoubtIsWrittenWithoutAFurtherRecord) {
  start();
  write({"a", "b"});
  damage(kFirst, 2 * 512 + 20);
  start();
  write({"B"});
  log_->wal().end_doubt(Lsn{0});
  auto job = log_->wal().take_job(0);
  ASSERT_NE(job, nullptr);
  job->run();
  ASSERT_TRUE(log_->wal().finish(std::move(job)).status.ok());
  EXPECT_FALSE(recover().log.claim_unknown);
  EXPECT_EQ(log_->wal().take_job(0), nullptr);
}

TEST_F(DoubtTest, DoubtThatEndsWhileASegmentBeginsIsForgottenToo) {
  start();
  write({"a", "b"});
  damage(kFirst, 2 * 512 + 20);
  start();
  write({"B"});
  log_->truncate(Lsn{1});
  auto job = log_->wal().take_job(0);
  log_->wal().end_doubt(Lsn{0});
  job->run();
  ASSERT_TRUE(log_->wal().finish(std::move(job)).status.ok());
  EXPECT_TRUE(recover().log.claim_unknown);
  write({"C"});
  EXPECT_FALSE(recover().log.claim_unknown);
}

// A log whose second record is a membership, which ends the first segment.
class LostMembershipTest : public RecoveryMemberTest {
 protected:
  void write_around_a_membership() {
    start();
    write({"a"});
    write_membership();
    write({"c", "d", "e"});
  }
};

TEST_F(LostMembershipTest, TheNextSegmentNamesALostMembership) {
  write_around_a_membership();
  for (const uint64_t sector : {1, 2}) {  // the record before the membership, the membership
    damage(kFirst, sector * 512 + 100);
    const RecoveredRecords result = recover();
    EXPECT_EQ(result.log.last.lsn, Lsn{sector - 1});
    EXPECT_TRUE(result.log.cut_by_damage);
    EXPECT_EQ(result.log.membership, Lsn{2}) << sector;
    damage(kFirst, sector * 512 + 100);
  }
}

TEST_F(LostMembershipTest, TheNextSegmentNamesALostMembershipThatWasTheNewestRecord) {
  start();
  write({"a"});
  write_membership();
  EXPECT_EQ(log_->wal().durable(), at(1, 1)) << "nothing would tell damage from a power cut";
  ASSERT_TRUE(log_->run_job().ok());
  EXPECT_EQ(log_->wal().durable(), at(1, 2));
  damage(kFirst, 2 * 512 + 100);
  const RecoveredRecords result = recover();
  EXPECT_EQ(result.log.last, at(1, 1));
  EXPECT_TRUE(result.log.cut_by_damage);
  EXPECT_EQ(result.log.membership, Lsn{2});
}

TEST_F(LostMembershipTest, ATornMembershipWasNeverAcknowledged) {
  start();
  write({"a"});
  write_membership();
  damage(kFirst, 2 * 512 + 100);
  const RecoveredRecords result = recover();
  EXPECT_EQ(result.log.claim, at(1, 2));
  EXPECT_FALSE(result.log.cut_by_damage);
}

TEST_F(LostMembershipTest, DamageInTheNewestSegmentLosesNoMembership) {
  write_around_a_membership();
  for (const uint64_t offset : {20, 100}) {  // header, payload
    damage(kSecond, 2 * 512 + offset);
    const RecoveredRecords result = recover();
    EXPECT_EQ(result.log.last, at(1, 3));
    EXPECT_TRUE(result.log.cut_by_damage);
    EXPECT_EQ(result.log.membership, Lsn{2}) << offset;
    damage(kSecond, 2 * 512 + offset);
  }
}

TEST_F(LostMembershipTest, ALostMembershipIsUnknownIfTheNewestStartIsDamagedToo) {
  write_around_a_membership();
  for (const uint64_t offset : {20, 100}) {  // header, payload
    damage(kSecond, offset);
    EXPECT_TRUE(recover().log.cut_by_damage);
    EXPECT_EQ(recover().log.membership, Lsn{2}) << "all before it is there";
    damage(kFirst, 512 + 100);
    EXPECT_EQ(recover().log.membership, Lsn{0}) << offset;
    damage(kFirst, 512 + 100);
    damage(kSecond, offset);
  }
  damage(kFirst, 512 + 100);
  damage(kSecond, 20);
  save_hard_state({Term{4}, NodeId{3}});
  EXPECT_EQ(recover().log.membership, Lsn{2}) << "a later hard state names it too";
}

TEST_F(LostMembershipTest, AnUnknownMembershipStaysUnknownUntilTheDoubtEnds) {
  write_around_a_membership();
  damage(kFirst, 512 + 100);
  damage(kSecond, 20);
  start();
  log_->wal().set_membership(Lsn{1});
  write_membership();
  start();
  EXPECT_TRUE(log().cut_by_damage);
  EXPECT_EQ(log().membership, Lsn{0});
  log_->wal().end_doubt(Lsn{2});
  write({"D"});
  start();
  EXPECT_EQ(log().membership, Lsn{2});
}

TEST_F(LostMembershipTest, IsRememberedUntilTheDoubtEnds) {
  write_around_a_membership();
  damage(kFirst, 512 + 100);
  start();
  log_->wal().set_membership(Lsn{0});  // of the log that is left
  write({"A"});
  start();
  EXPECT_TRUE(log().cut_by_damage);
  EXPECT_EQ(log().membership, Lsn{2});
  log_->wal().end_doubt(Lsn{0});
  write({"B"});
  start();
  EXPECT_FALSE(log().cut_by_damage);
  EXPECT_EQ(log().membership, Lsn{0});
}

TEST_F(LostMembershipTest, IsForgottenWhenTheLogReachesTheClaim) {
  write_around_a_membership();
  damage(kFirst, 512 + 100);
  start();
  write({"A", "B", "C", "D", "E"});
  start();
  EXPECT_FALSE(log().cut_by_damage);
}

TEST_F(LostMembershipTest, ATruncatedMembershipIsNotLost) {
  write_around_a_membership();
  log_->truncate(Lsn{1});
  log_->wal().set_membership(Lsn{0});
  write({"B", "C"});
  start();
  EXPECT_EQ(log().membership, Lsn{0});
}

}  // namespace
}  // namespace kvorum::storage
