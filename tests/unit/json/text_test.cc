// Normalised text, numbers, layout and CBOR.
#include "storage/json/text.h"

#include <gtest/gtest.h>

#include "base/text.h"
#include "storage/json/cbor.h"
#include "storage/json/layout.h"
#include "storage/json/merge.h"
#include "storage/json/quoting.h"

namespace kvorum::json {
namespace {

std::string shown(const absl::StatusOr<std::string>& result) {
  return result.ok() ? *result : std::string(result.status().message());
}

std::string from_cbor(std::string_view hex) {
  std::string bytes;
  for (size_t at = 0; at < hex.size(); at += 2) {
    bytes += static_cast<char>(std::stoi(std::string(hex.substr(at, 2)), nullptr, 16));
  }
  return shown(text_of_cbor(bytes));
}

TEST(JsonText, HasOneSpellingOfEachValue) {
  EXPECT_EQ(shown(normalize(" { \"a\" : [ 1 , true , null ] }\n")), R"({"a":[1,true,null]})");
  EXPECT_EQ(shown(normalize(R"("\u0041\/\u000A\u001F\u00e9")")), R"("A/\n\u001fé")");
  EXPECT_EQ(shown(normalize("[1.10,1e2,-0,1E+16,1e-5,1e-7,1e-999]")),
            "[1.1,100.0,-0.0,1e16,0.00001,1e-7,0.0]");
  EXPECT_EQ(shown(normalize("[18446744073709551615,18446744073709551616,-9223372036854775808]")),
            "[18446744073709551615,1.8446744073709552e19,-9223372036854775808]");
  EXPECT_EQ(shown(normalize(R"({"a":1,"b":2,"\u0061":{"c":1,"c":2}})")), R"({"a":{"c":2},"b":2})");
}

TEST(JsonText, LongNumbersAreRoundedCorrectly) {
  EXPECT_EQ(shown(normalize("0.1234567890123456789012345")), "0.12345678901234568");
  EXPECT_EQ(shown(normalize("-0.000000000000000000000000125")), "-1.25e-25");
  EXPECT_EQ(shown(normalize("-100000000000000000000000")), "-1e23");
  EXPECT_EQ(shown(normalize("1e0000000000000000000002")), "100.0");
}

TEST(JsonText, ReportsLostDigits) {
  bool lost = false;
  EXPECT_TRUE(
      normalize("[18446744073709551615,1.5000000000000000000]", {.lost_digits = &lost}).ok());
  EXPECT_FALSE(lost);
  EXPECT_TRUE(normalize("18446744073709551617", {.lost_digits = &lost}).ok());
  EXPECT_TRUE(lost);
}

TEST(JsonText, ErrorsNameTheirPlace) {
  EXPECT_EQ(shown(normalize("")), "unexpected end of the text at line 1 column 1");
  EXPECT_EQ(shown(normalize("[1,\n x]")), "expected value at line 2 column 2");
  EXPECT_EQ(shown(normalize("1,2")), "trailing characters at line 1 column 2");
  EXPECT_EQ(shown(normalize("1] [2")), "trailing characters at line 1 column 2");
  EXPECT_EQ(shown(normalize("\"a\xff\"")), "invalid UTF-8 at line 1 column 3");
  EXPECT_EQ(shown(normalize(R"("\udc00")")), "unpaired surrogate at line 1 column 8");
  EXPECT_EQ(shown(normalize("[1e999]")), "number out of range at line 1 column 2");
}

TEST(JsonText, DepthAndSizeAreLimited) {
  const std::string deepest = std::string(kMaxDepth, '[') + std::string(kMaxDepth, ']');
  EXPECT_EQ(shown(normalize(deepest)), deepest);
  EXPECT_EQ(shown(normalize("[" + deepest + "]")),
            "nested deeper than 128 levels at line 1 column 129");
  EXPECT_EQ(normalize(std::string(kMaxTextBytes + 1, '1')).status(), too_long_error());
}

TEST(JsonText, EveryByteSurvivesQuoting) {
  std::string bytes, quoted;
  for (int i = 0; i < 256; ++i) bytes += static_cast<char>(i);
  append_quoted(quoted, bytes);
  EXPECT_EQ(unquote(quoted), bytes);
}

TEST(JsonText, WideObjectsAreNormalisedMergedAndCompared) {
  std::string up, down;
  for (int i = 0; i <= 30000; ++i) {
    up += base::concat(",\"", i, "\":0");
    down += base::concat(",\"", 30000 - i, "\":0");
  }
  const auto object = [](const std::string& members) { return "{" + members.substr(1) + "}"; };
  EXPECT_TRUE(shown(normalize(object(up + down))) == object(up));
  EXPECT_TRUE(merge_patch(object(up), object(down)) == object(up));
  EXPECT_TRUE(equal_documents(object(up), object(down)));
}

TEST(JsonText, LayoutLeavesStringsAndEmptyContainersAlone) {
  const std::string_view text = R"({"a:,":[1,{}]})", expected = R"({/>"a:,":_[/>>1,/>>{}/>]/})";
  EXPECT_EQ(lay_out(text, {">", "/", "_"}), expected);
  EXPECT_EQ(laid_out_bytes(text, {">", "/", "_"}), expected.size());
}

TEST(JsonNumbers, OnlyArraysOfNumbersAreRounded) {
  EXPECT_EQ(shown(normalize("[[3.14159265,2,0],[],1.23456]", {FloatWidth::kFp16})),
            "[[3.14,2.0,0.0],[],1.23456]");
  EXPECT_EQ(shown(normalize("[3.14159265]", {FloatWidth::kFp32})), "[3.1415927]");
  EXPECT_EQ(shown(normalize("[257,1e-60]", {FloatWidth::kBf16})), "[256.0,0.0]");
  EXPECT_EQ(shown(normalize("[65519]", {FloatWidth::kFp16})), "[65504.0]");
  EXPECT_EQ(shown(normalize("[65520]", {FloatWidth::kFp16})),
            "value out of range for F16 at line 1 column 7");
}

TEST(JsonNumbers, UnsignedIntegersKeepTheirDigits) {
  EXPECT_EQ(shown(calculate("9223372036854775809", Operation::kAdd, "1")), "9223372036854775810");
  EXPECT_EQ(shown(calculate("9223372036854775809", Operation::kAdd, "-2")), "9223372036854775807");
  EXPECT_EQ(shown(calculate("18446744073709551615", Operation::kAdd, "1")), "numeric overflow");
}

TEST(JsonNumbers, ANegativePowerIsAFraction) {
  EXPECT_EQ(shown(calculate("2", Operation::kPower, "-1")), "0.5");
}

TEST(JsonNumbers, OverflowIsAnError) {
  EXPECT_EQ(shown(calculate("-2", Operation::kPower, "63")), "-9223372036854775808");
  EXPECT_EQ(shown(calculate("2", Operation::kPower, "63")), "numeric overflow");
  EXPECT_EQ(shown(calculate("9223372036854775807", Operation::kAdd, "1")), "numeric overflow");
  EXPECT_EQ(shown(calculate("4", Operation::kMultiply, "0.5")), "2.0");
  EXPECT_EQ(shown(calculate("1e308", Operation::kMultiply, "10")), "result is not a number");
}

// Redis 8.8 stores these in 16 or 32 bits without being asked.
TEST(JsonCbor, NarrowNumbersKeepTheirValue) {
  EXPECT_EQ(from_cbor("d8544400704156"), "[8192.0,100.0625]");
  EXPECT_EQ(from_cbor("da00010000428047"), "[65536.0]");
  EXPECT_EQ(from_cbor("d85548cdcccc3d0000004d"), "[0.10000000149011612,134217728.0]");
  EXPECT_TRUE(is_shown_as(100.0625, 100.06) && is_shown_as(0.10000000149011612, 0.1));
  EXPECT_FALSE(is_shown_as(8192, 8190) || is_shown_as(0.1000001, 0.1));
}

TEST(JsonCbor, ReadsTypedArraysAndOpenContainers) {
  EXPECT_EQ(from_cbor("bf61619f20f93e00ffff"), R"({"a":[-1,1.5]})");
  EXPECT_EQ(from_cbor("d84042ff01"), "[255,1]");
  EXPECT_EQ(from_cbor("d84d44feff0001"), "[-2,256]");
  EXPECT_EQ(from_cbor("d85444662e00c0"), "[0.0999755859375,-2.0]");
  EXPECT_EQ(from_cbor("d85544cdcccc3d"), "[0.10000000149011612]");
  EXPECT_EQ(from_cbor("da0001000042c03f"), "[1.5]");
}

TEST(JsonCbor, RefusesWhatJsonLacks) {
  for (const char* hex :
       {"", "0101", "8201", "4100", "a10101", "f7", "ff", "f97c00", "c101", "7f6161ff", "d8554100",
        "d841420001", "3bffffffffffffffff", "7bffffffffffffffff", "9bffffffffffffffff"}) {
    EXPECT_TRUE(from_cbor(hex).starts_with("damaged or unsupported CBOR at byte")) << hex;
  }
  EXPECT_EQ(text_of_cbor(std::string(1000, '\x81')).status(), too_deep_error());
}

// An exponent makes a number go through a double.
TEST(ShortNumbers, AreSpelledLikeThoseThatAreConverted) {
  for (const std::string whole : {"0", "-0", "00", "7", "-10", "999999999", "", "-"}) {
    for (const char* fraction : {".", ".0", ".1", ".10", ".00001", ".000001", ".99999", ".1.1"}) {
      const std::string number = whole + fraction;
      EXPECT_EQ(normalize(number).value_or("bad"), normalize(number + "e0").value_or("bad"));
    }
  }
}

}  // namespace
}  // namespace kvorum::json
