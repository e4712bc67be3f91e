#include "storage/log/record.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "storage/disk/byte_order.h"
#include "storage/disk/crc32c.h"

namespace kvorum::storage {
namespace {

using std::string_literals::operator""s;

constexpr Incarnation kIncarnation = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16};

constexpr RecordHeader kHeader = {
    .lsn = Lsn{0x0102030405060708},
    .term = Term{0x1112131415161718},
    .stamp = {Hlc{0x2122232425262728}, NodeId{0x3132}},
    .kind = RecordKind::kEffects,
};

std::string encode(std::string_view payload) {
  std::string bytes;
  encode_record(kIncarnation, kHeader, payload, bytes);
  return bytes;
}

TEST(Crc32cTest, MatchesThePublishedVectors) {  // RFC 3720, B.4
  EXPECT_EQ(crc32c("123456789"), 0xe3069283u);
  EXPECT_EQ(crc32c(std::string(32, '\0')), 0x8a9136aau);
  EXPECT_EQ(crc32c(std::string(32, '\xff')), 0x62a8ab43u);
  EXPECT_EQ(crc32c(""), 0u);
}

TEST(Crc32cTest, ContinuesFromWhatCameBefore) {
  EXPECT_EQ(crc32c("56789", crc32c("1234")), crc32c("123456789"));
}

TEST(RecordTest, EncodesToTheGoldenBytes) {
  // docs/internals/wal-format.md, "Record": these bytes may never change.
  const std::string expected =
      "\x05\x00\x00\x00"
      "\x08\x07\x06\x05\x04\x03\x02\x01"
      "\x18\x17\x16\x15\x14\x13\x12\x11"
      "\x28\x27\x26\x25\x24\x23\x22\x21"
      "\x32\x31\x01\x00"
      "hello"s;
  const std::string bytes = encode("hello");
  EXPECT_EQ(bytes.substr(4), expected);
  const std::string seed(kIncarnation.begin(), kIncarnation.end());
  const uint32_t crc = crc32c(seed + expected);
  EXPECT_EQ(bytes.substr(0, 4), std::string(reinterpret_cast<const char*>(&crc), 4));
  EXPECT_EQ(crc, 0xcaa42276u);
}

TEST(RecordTest, APayloadWrittenInItsPlaceGivesTheSameBytes) {
  const Incarnation incarnation{5};
  RecordHeader header;
  header.lsn = Lsn{7};
  header.term = Term{3};
  header.stamp = {Hlc{9}, NodeId{2}};
  header.kind = RecordKind::kEffects;
  std::string expected;
  encode_record(incarnation, header, "payload", expected);
  std::string record = "from before";
  begin_record(record);
  record += "payload";
  seal_record(incarnation, header, record);
  EXPECT_EQ(record, expected);
}

TEST(RecordTest, DecodeGivesBackWhatWasEncoded) {
  const std::string bytes = encode("hello") + encode("");
  std::string_view view = bytes;
  RecordView record;
  ASSERT_EQ(decode_record(kIncarnation, view, record), RecordError::kNone);
  EXPECT_EQ(record.header.lsn, kHeader.lsn);
  EXPECT_EQ(record.header.term, kHeader.term);
  EXPECT_EQ(record.header.stamp, kHeader.stamp);
  EXPECT_EQ(record.header.kind, kHeader.kind);
  EXPECT_EQ(record.payload, "hello");
  EXPECT_EQ(record.bytes, encode("hello"));
  ASSERT_EQ(decode_record(kIncarnation, view, record), RecordError::kNone);
  EXPECT_EQ(record.payload, "");
  EXPECT_TRUE(view.empty());
}

TEST(RecordTest, SaysTheTimeOfDayWhereTheStampDoesNot) {
  RecordHeader header = kHeader;
  EXPECT_EQ(header.unix_ms(), 0x212223242526u) << "the stamp's";
  header.time_ms = 0x0000018bcfe56800;
  std::string bytes;
  encode_record(kIncarnation, header, "hello", bytes);
  const std::string plain = encode("hello");
  EXPECT_EQ(bytes.substr(4, 4), "\x0d\x00\x00\x00"s);
  EXPECT_EQ(bytes.substr(8, 27), plain.substr(8, 27));
  EXPECT_EQ(bytes.substr(35), "\x01hello\x00\x68\xe5\xcf\x8b\x01\x00\x00"s);
  std::string_view view = bytes;
  RecordView record;
  ASSERT_EQ(decode_record(kIncarnation, view, record), RecordError::kNone);
  EXPECT_TRUE(view.empty());
  EXPECT_EQ(record.header.unix_ms(), header.time_ms);
  EXPECT_EQ(record.payload, "hello");
  EXPECT_EQ(record.bytes, bytes);
  std::string in_place;
  begin_record(in_place);
  in_place += "hello";
  seal_record(kIncarnation, header, in_place);
  EXPECT_EQ(in_place, bytes);
}

TEST(RecordTest, NamesItsForwardedCommandBeforeTheTimeOfDay) {
  RecordHeader header = kHeader;
  header.source = {.stream = 0x0807060504030201, .sequence = 9};
  const std::string source = "hello\1\2\3\4\5\6\7\10\11\0\0\0\0\0\0\0"s;
  for (const bool with_time : {false, true}) {
    header.time_ms = with_time ? 7 : 0;
    std::string bytes;
    encode_record(kIncarnation, header, "hello", bytes);
    EXPECT_EQ(bytes.substr(35), with_time ? '\3' + source + "\7\0\0\0\0\0\0\0"s : '\2' + source);
    std::string_view view = bytes;
    RecordView record;
    ASSERT_EQ(decode_record(kIncarnation, view, record), RecordError::kNone);
    EXPECT_EQ(record.header.source.stream, header.source.stream);
    EXPECT_EQ(record.header.source.sequence, 9u);
    EXPECT_EQ(record.header.time_ms, header.time_ms);
    EXPECT_EQ(record.payload, "hello");
  }
}

std::string encode_with_output(const RecordHeader& header, const RecordOutput& output) {
  std::string bytes;
  begin_record(bytes);
  bytes += "hello";
  seal_record(kIncarnation, header, bytes, &output);
  return bytes;
}

TEST(RecordTest, HasMessagesAndRepliesBeforeItsSource) {
  RecordHeader header = kHeader;
  header.source = {.stream = 1, .sequence = 2};
  header.time_ms = 3;
  const std::string bytes = encode_with_output(header, {.replies = "re", .messages = "msg"});
  EXPECT_EQ(bytes.substr(35, 20), "\17hellomsg\3\0\0\0re\2\0\0\0\1"s);
  std::string_view view = bytes;
  RecordView record;
  ASSERT_EQ(decode_record(kIncarnation, view, record), RecordError::kNone);
  EXPECT_EQ(record.payload, "hello");
  EXPECT_EQ(output_of(record).replies, "re");
  EXPECT_EQ(output_of(record).messages, "msg");
  EXPECT_EQ(encode_with_output(kHeader, {}), encode("hello"));
}

TEST(RecordTest, OutputThatIsEmptyOrLongerThanTheRecordIsMalformed) {
  for (const uint32_t size : {0u, 7u, 8u, UINT32_MAX}) {
    std::string bytes = encode_with_output(kHeader, {.replies = "re", .messages = ""});
    store_little_endian(&bytes[bytes.size() - 4], size);
    store_little_endian(bytes.data(), crc32c(std::string(kIncarnation.begin(), kIncarnation.end()) +
                                             bytes.substr(4)));
    std::string_view view = bytes;
    RecordView record;
    EXPECT_EQ(decode_record(kIncarnation, view, record),
              size == 7 ? RecordError::kNone : RecordError::kMalformed);
  }
}

TEST(RecordTest, EveryTruncationIsTruncatedAndTakesNothing) {
  const std::string bytes = encode("hello");
  for (size_t size = 0; size < bytes.size(); ++size) {
    const std::string cut = bytes.substr(0, size);
    std::string_view view = cut;
    RecordView record;
    EXPECT_EQ(decode_record(kIncarnation, view, record), RecordError::kTruncated);
    EXPECT_EQ(view.size(), size);
  }
}

TEST(RecordTest, EveryFlippedBitIsNoticed) {
  const std::string bytes = encode("hello");
  for (size_t i = 0; i < bytes.size() * 8; ++i) {
    std::string flipped = bytes;
    flipped[i / 8] = static_cast<char>(flipped[i / 8] ^ (1 << (i % 8)));
    std::string_view view = flipped;
    RecordView record;
    EXPECT_NE(decode_record(kIncarnation, view, record), RecordError::kNone) << "bit " << i;
    EXPECT_EQ(view.size(), flipped.size());
  }
}

TEST(RecordTest, ARecordOfAnotherClusterDoesNotVerify) {
  Incarnation other = kIncarnation;
  other[15] ^= 1;
  const std::string bytes = encode("hello");
  std::string_view view = bytes;
  RecordView record;
  EXPECT_EQ(decode_record(other, view, record), RecordError::kChecksum);
}

TEST(RecordTest, ALengthAboveTheLimitIsMalformedBeforeAnythingElse) {
  std::string bytes = encode("hello");
  bytes[7] = '\xff';
  std::string_view view = bytes;
  RecordView record;
  EXPECT_EQ(decode_record(kIncarnation, view, record), RecordError::kMalformed);
}

TEST(RecordTest, ChecksummedNonsenseIsMalformed) {
  const auto decode = [](const RecordHeader& header) {
    std::string bytes;
    encode_record(kIncarnation, header, "x", bytes);
    std::string_view view = bytes;
    RecordView record;
    return decode_record(kIncarnation, view, record);
  };
  RecordHeader header = kHeader;
  EXPECT_EQ(decode(header), RecordError::kNone);
  header.lsn = Lsn{0};
  EXPECT_EQ(decode(header), RecordError::kMalformed);
  header = kHeader;
  header.kind = static_cast<RecordKind>(0);
  EXPECT_EQ(decode(header), RecordError::kMalformed);
  header.kind = static_cast<RecordKind>(5);
  EXPECT_EQ(decode(header), RecordError::kMalformed);
}

}  // namespace
}  // namespace kvorum::storage
