// Values in every form that Redis has ever written. What is called recorded is what redis-server
// 7.0.15 answered to DUMP; it has also read the older forms, which it does not write any more, as
// they are read here.
#include "storage/rdb/rdb_value.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "storage/disk/byte_order.h"
#include "storage/rdb/crc64.h"
#include "storage/rdb/dump_payload.h"
#include "storage/rdb/row_builder.h"
#include "storage/values/collection.h"

namespace kvorum::storage {
namespace {

using testing::HasSubstr;
using namespace std::string_view_literals;

constexpr uint64_t kRoomBytes = 1 << 20;

std::string from_hex(std::string_view hex) {
  return absl::HexStringToBytes({hex.data(), hex.size()});
}

std::string score_text(double score) {
  std::array<char, 32> text{};
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), score).ptr};
}

// "hash f=v n=7", in the order of the names where that of the rows means nothing.
std::string describe_value(const RdbValue& value) {
  constexpr std::array<std::string_view, 5> kNames = {"string", "hash", "set", "list", "zset"};
  const std::string name(kNames[static_cast<size_t>(value.type)]);
  if (value.type == ValueType::kString) return base::concat(name, " ", value.bytes);
  std::vector<std::string> elements;
  std::string_view rows = value.bytes;
  for (Row row; !rows.empty();) {
    EXPECT_TRUE(take_row(rows, row_tail(value.type), row));
    std::string text(row.name);
    if (value.type == ValueType::kHash) text += base::concat("=", row.value);
    if (value.type == ValueType::kSortedSet) text += "=" + score_text(row.score);
    if (row.expiry_ms != 0) text += base::concat("@", row.expiry_ms);
    elements.push_back(text);
  }
  if (value.type != ValueType::kList) std::sort(elements.begin(), elements.end());
  std::string text = name;
  for (const std::string& element : elements) text += " " + element;
  return text;
}

std::string load(std::string_view payload, std::string_view expected_error = {}) {
  RdbValue value;
  const absl::Status status = load_dump(payload, kRoomBytes, value);
  if (status.ok()) return describe_value(value);
  EXPECT_FALSE(expected_error.empty()) << status;
  return std::string(status.message());
}

// `body`: type and value.
std::string sealed(std::string_view body, uint16_t version) {
  std::string payload(body);
  char footer[8];
  store_little_endian(footer, version);
  payload.append(footer, 2);
  store_little_endian(footer, crc64(payload));
  payload.append(footer, 8);
  return payload;
}

std::string load_body(std::string_view body, uint16_t version = 12) {
  return load(sealed(body, version), "any");
}

struct Recorded {
  std::string_view payload;  // in hexadecimal digits
  std::string_view value;
};

TEST(RdbValue, WhatRedisWritesIsRead) {
  const std::string many_v(65, 'v');
  const std::string many_y(65, 'y');
  const std::string hash = "hash f=" + many_v;
  const std::string sorted_set = "zset a=1.25 " + many_y + "=2";
  const std::string list =
      base::concat("list a 12 -5 300 70000 ", std::string(70, 'x'), " 1099511627776 -4194304");
  const Recorded kRecorded[] = {
      {"000568656c6c6f0a006372df766534200a", "string hello"},
      {"00c1c7cf0a0067eda236b4db26d0", "string -12345"},
      {"00c30a405002616261e042010161620a00949d5f0eb1dea445",
       "string abababababababababababababababababababababababababababababababababababababababab"},
      {"120102c32f406f186f00000008008161020c01dffb02c12c02f270110104e04678e03c000148f4205e0b0000010"
       "00009f20000c004ff0a00696d0eb7d7ff84a7",
       list},
      {"1012120000000400816602817602816e020701ff0a00b82adea8407ffaa8", "hash f=v n=7"},
      {"04010166c3094041017676e034000176760a003d71be523786cf45", hash},
      {"0b14040000000300000090eefeff01000000020000000a005d9df7da2f43d06b", "set -70000 1 2"},
      {"0202016101620a00fe642125eb033d0d", "set a b"},
      {"111d1d0000000600816202842d302e3505816102010181630283696e6604ff0a00d7eefe4c1100690b",
       "zset a=1 b=-0.5 c=inf"},
      {"0502c3094041017979e0340001797900000000000000400161000000000000f43f0a004c4edb2ab54282ee",
       sorted_set},
  };
  for (const Recorded& recorded : kRecorded) {
    EXPECT_EQ(load(from_hex(recorded.payload)), recorded.value);
  }
}

TEST(RdbValue, OlderFormsAreRead) {
  const Recorded kOlder[] = {
      {"0304016104312e32350162fe0163ff0164022d300600ec4c637247fad7b2",
       "zset a=1.25 b=inf c=-inf d=-0"},
      {"09140203666f6f0300626172016e02033132000000ff0600eafc305d36aa6c9c", "hash foo=bar n=12"},
      {"0b0c0200000002000000fbff070006009f177d3647382b87", "set -5 7"},
      {"0b1808000000020000000000000000000080ffffffffffffff7f0600be300b128e91d7e9",
       "set -9223372036854775808 9223372036854775807"},
      {"0c1f1f00000019000000060000016103f20201620303322e3505f80203696e66ff06002ddc0edf72b95599",
       "zset 7=inf a=1 b=2.5"},
      {"0d151500000012000000040000016603017603f602f7ff060067defc55aff777fc", "hash 5=6 f=v"},
      {"0e0211110000000d0000000200000161030162ff0d0d0000000a000000010000f2ff0600c0c7b1699001c783",
       "list a b 1"},
      {"04010166c290eefeff06000e045b448e313468", "hash f=-70000"},
  };
  for (const Recorded& recorded : kOlder) {
    EXPECT_EQ(load(from_hex(recorded.payload)), recorded.value);
  }
}

TEST(RdbValue, AZiplistHasNumbersOfEverySizeAndLongTexts) {
  std::string payload = from_hex(
      "0a4141410100003c0100000c0000016103f102fd02feff03c0d08a04f0ffff7f05f000008005d0ffffff7f06e000"
      "000000000000800a40fe");
  const std::string long_text(254, 'x');
  payload += long_text + from_hex("fe0101000003656e6409c02c01ff06003c06d4028456b39c");
  EXPECT_EQ(load(payload), base::concat("list a 0 12 -1 -30000 8388607 -8388608 2147483647 "
                                        "-9223372036854775808 ",
                                        long_text, " end 300"));
}

TEST(RdbValue, ScoresAreReadAsRedisPrintsThem) {
  double score = 0;
  for (const double expected : {5e-324, 1.7976931348623157e308, -0.1, 1e300, 3.0}) {
    char text[32];
    std::snprintf(text, sizeof(text), "%.17g", expected);
    EXPECT_TRUE(parse_score(text, score)) << text;
    EXPECT_EQ(score, expected);
  }
  for (const std::string_view text : {"", "x", "1x", " 1"}) EXPECT_FALSE(parse_score(text, score));
}

// The type is the first byte.
std::string take_of(std::string_view body, RdbDialect dialect = RdbDialect::kRedis) {
  RdbInput input(body);
  RdbValue value;
  uint8_t type = 0;
  if (!input.take_number(type) || !take_value(input, type, dialect, kRoomBytes, value)) {
    return std::string(input.status().message());
  }
  EXPECT_EQ(input.remaining(), 0u);
  return value.unsupported.empty() ? describe_value(value)
                                   : base::concat(value.unsupported, ": ", describe_value(value));
}

// As the sources of Redis 7.4 and of Valkey 9.0 describe them.
TEST(RdbValue, NewerFormsAreRead) {
  const std::string_view kExpires = "hash f=v g=w@1005";
  EXPECT_EQ(take_of(from_hex("140d0d0000000200816102816202ff")), "set a b");
  EXPECT_EQ(take_of("\x18\xe8\x03\0\0\0\0\0\0\x02\0\x01"
                    "f\x01v\x06\x01g\x01w"sv),
            kExpires);
  EXPECT_EQ(take_of(from_hex("19e8030000000000001818000000060081660281760200018167028177"
                             "02c3ed02ff")),
            kExpires);
  EXPECT_EQ(take_of("\x16\x02\0\x01"
                    "f\x01v\x43\xed\x01g\x01w"sv),
            kExpires);
  EXPECT_EQ(take_of("\x16\x02\x01"
                    "f\x01v\xff\xff\xff\xff\xff\xff\xff\xff\x01g\x01w\xed\x03\0\0\0\0\0\0"sv,
                    RdbDialect::kValkey),
            kExpires);
}

TEST(RdbValue, FieldNamesMayComeBeforeAllValues) {
  const std::string names = "\x01\x02\x01g\x01h";
  const std::string packed_names = from_hex("000d0d0000000200816702816802ff");
  const std::string packed_values = from_hex("0e0e000000030005018176020701ff");
  EXPECT_EQ(take_of("\x1d" + packed_names + packed_values), "hash g=v h=7");
  EXPECT_EQ(take_of("\x1f" + names + "\x01v\x01w"), "hash g=v h=w");
  EXPECT_THAT(take_of("\x1d\x01\x01\x01g" + packed_values), HasSubstr("a value without a field"));
  EXPECT_THAT(take_of("\x1d\x01\x03\x01g\x01h\x01i" + packed_values), HasSubstr("damaged"));
  EXPECT_THAT(take_of("\x1f\x01\x02\x01g\x01g\x01v\x01w"), HasSubstr("the same name twice"));
}

TEST(DumpPayload, AHashWithFieldsThatExpireHasTheFormOfRedis74) {
  std::string rows;
  append_row({.name = "g", .value = "v", .expiry_ms = 1005}, RowTail::kValue, rows);
  append_row({.name = "h", .value = "v"}, RowTail::kValue, rows);
  append_row({.name = "i", .value = "v", .expiry_ms = 1000}, RowTail::kValue, rows);
  EXPECT_EQ(dump_collection(ValueType::kHash, inline_elements(ValueType::kHash, 1, rows)),
            sealed("\x18\xe8\x03\0\0\0\0\0\0\x03\x06\x01g\x01v\0\x01h\x01v\x01\x01i\x01v"sv, 12));
}

TEST(RdbValue, WhatIsNotSupportedIsNamedAndSkipped) {
  RdbValue value;
  // Of Redis 8.8.
  const absl::Status array =
      load_dump(from_hex("1c010100000301780e00f69bc55ec0048815"), kRoomBytes, value);
  EXPECT_TRUE(absl::IsUnimplemented(array)) << array;
  EXPECT_EQ(std::string(array.message()), "an array");
  EXPECT_EQ(take_of("\x17\x01\x01p\x01\x01g\x01v", RdbDialect::kValkey), "a path hash: string ");
  EXPECT_EQ(take_of(from_hex("078145e25238df912c02020505017804000000000000f03f00")),
            "a value of the module type ReJSON-RL: string ");
}

TEST(RdbValue, ACollectionWithANameTwiceIsRefusedAsByRedis) {
  constexpr std::string_view kTwice = "offset 5: the same name twice";
  EXPECT_EQ(take_of("\x02\x02\x01"
                    "a\x01"
                    "a"sv),
            kTwice);
  std::string many = from_hex("024400");  // 1024
  for (int i = 1; i <= 1024; ++i) many += base::concat("\x04", 1000 + i % 1023);
  EXPECT_THAT(take_of(many), HasSubstr("the same name twice"));
  EXPECT_EQ(take_of("\x01\x02\x01"
                    "a\x01"
                    "a"sv),
            "list a a");
}

TEST(RdbValue, TheErrorSaysWhereAndWhatIsWrong) {
  EXPECT_EQ(take_of("\x04\x01\x01"
                    "f\x7f\xff"
                    "abc"sv),
            "offset 6: cut short: there should be 16383 bytes, and 3 are left");
  EXPECT_EQ(take_of("\x05\x01\x01"
                    "a\0\0\0\0\0\0\xf8\x7f"sv),
            "offset 4: a score that is no number");
  EXPECT_EQ(take_of("\x0b\x03\x01\x02\x03"sv), "offset 2: a damaged collection");
  EXPECT_EQ(take_of("\x63"sv), "offset 0: a value of type 99, which is not known");
  EXPECT_EQ(take_of("\0\xc4"sv), "offset 1: a string in an unknown encoding");
}

// A few bytes that would become gigabytes.
TEST(RdbValue, NoMemoryIsTakenForWhatIsNotThere) {
  EXPECT_THAT(take_of(from_hex("00c3018000ffffff00")), HasSubstr("would be too long"));
  // Well-formed, and 264 MB when unpacked: one byte, then a million times 264 more.
  std::string packed = from_hex("00c380002dc6c2800fbc52010061");
  for (int i = 0; i < 1'000'000; ++i) packed += "\xe0\xff\0"sv;
  EXPECT_THAT(take_of(packed), HasSubstr(std::string(kRdbValueTooLarge)));
  EXPECT_THAT(take_of(from_hex("00817fffffffffffffff")), HasSubstr("cut short"));
  EXPECT_THAT(take_of(from_hex("0481ffffffffffffffff")), HasSubstr("cut short"));
}

TEST(RdbValue, AValueMayNotBeLargerThanTheCallerWants) {
  const std::string payload = dump_string(std::string(100, 'x'));
  RdbValue value;
  EXPECT_TRUE(load_dump(payload, 100, value).ok());
  EXPECT_TRUE(absl::IsDataLoss(load_dump(payload, 99, value)));
  const std::string set = sealed(
      "\x02\x02\x01"
      "a\x01"
      "b"sv,
      9);
  EXPECT_TRUE(load_dump(set, 4, value).ok());
  EXPECT_TRUE(absl::IsDataLoss(load_dump(set, 3, value)));
}

TEST(DumpPayload, BytesAreThoseThatRedisTakes) {
  EXPECT_EQ(dump_string("hello"), from_hex("000568656c6c6f0900b3808eba31b243bb"));
}

TEST(DumpPayload, WhatWasDumpedIsLoaded) {
  for (const size_t size : {0, 1, 63, 64, 16'383, 16'384, 100'000}) {
    const std::string text(size, 'x');
    RdbValue value;
    ASSERT_TRUE(load_dump(dump_string(text), kRoomBytes, value).ok());
    EXPECT_EQ(value.bytes, text);
  }
  for (const ValueType type :
       {ValueType::kHash, ValueType::kSet, ValueType::kList, ValueType::kSortedSet}) {
    std::string rows;
    for (int i = 0; i < 1000; ++i) {
      const std::string name = base::concat("name", i);
      append_row({.name = name, .value = name, .score = i / 4.0}, row_tail(type), rows);
    }
    RdbValue value;
    const std::string payload = dump_collection(type, inline_elements(type, 1, rows));
    ASSERT_TRUE(load_dump(payload, kRoomBytes, value).ok());
    EXPECT_EQ(value.type, type);
    EXPECT_EQ(value.bytes, rows);
  }
}

TEST(DumpPayload, EveryTruncationAndEveryFlippedBitIsRefused) {
  const std::string payload = dump_string("some value");
  RdbValue value;
  for (size_t length = 0; length < payload.size(); ++length) {
    EXPECT_TRUE(absl::IsInvalidArgument(
        load_dump(std::string_view(payload).substr(0, length), kRoomBytes, value)));
  }
  for (size_t bit = 0; bit < payload.size() * 8; ++bit) {
    std::string damaged = payload;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
    EXPECT_TRUE(absl::IsInvalidArgument(load_dump(damaged, kRoomBytes, value))) << "bit " << bit;
  }
}

TEST(DumpPayload, WhatOnlyLaterVersionsWriteIsRefused) {
  EXPECT_EQ(load_body("\0\x01x"sv, 15), "string x");
  EXPECT_EQ(load_body("\0\x01x"sv, 80), "string x");
  EXPECT_EQ(load_body("\0\x01x"sv, 16), "version or checksum are wrong");
  EXPECT_EQ(load_body("\0\x01x"sv, 82), "version or checksum are wrong");
}

TEST(DumpPayload, AValueWithoutElementsOrWithMoreBehindItIsRefused) {
  EXPECT_EQ(load_body("\x02\0"sv), "no elements");
  EXPECT_EQ(load_body("\0\x01xy"sv), "there is more after the value");
}

}  // namespace
}  // namespace kvorum::storage
