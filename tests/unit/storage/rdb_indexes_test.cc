// The search module's list of indexes in each of its encodings, put together from its parts.
#include "storage/rdb/rdb_indexes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/strings/str_join.h"
#include "base/text.h"
#include "storage/rdb/rdb_module.h"
#include "storage/rdb/rdb_output.h"

namespace kvorum::storage {
namespace {

// Each word of `parts` is a number, a double if it begins with "~", or else a text. "-" is the
// empty text.
std::string saved_index_list(uint64_t version, std::string_view parts,
                             std::string_view type = "ft_index0") {
  std::string bytes;
  append_rdb_length(rdb_module::id_of(type, version), bytes);
  rdb_module::append_unsigned(1, bytes);
  for (const std::string_view word : base::split(parts, " ")) {
    if (const auto number = base::parse_integer<uint64_t>(word)) {
      rdb_module::append_unsigned(*number, bytes);
    } else if (word.starts_with('~')) {
      rdb_module::append_double(std::stod(std::string(word.substr(1))), bytes);
    } else {
      const std::string_view text = word == "-" ? std::string_view() : word;
      append_rdb_length(rdb_module::kString, bytes);
      append_rdb_length(text.size() + 1, bytes);
      bytes.append(text).push_back('\0');
    }
  }
  append_rdb_length(rdb_module::kEnd, bytes);
  return bytes;
}

// The words of all indexes, or why there are none.
std::string indexes_saved_in(std::string_view bytes) {
  RdbInput input(bytes);
  RdbIndexes indexes;
  uint64_t other_parts = 0;
  if (!take_module_data(input, indexes, other_parts)) return "damaged";
  if (other_parts != 0) return "of another module";
  if (indexes.state == RdbIndexes::State::kUnreadable) return "unreadable";
  if (indexes.state == RdbIndexes::State::kOfValkey) return "of Valkey";
  std::string text;
  for (const RdbIndex& index : indexes.all) {
    text += index.name;
    for (const std::string& word : index.arguments) text += " " + word;
    for (const std::string& alias : index.aliases) text += ", alias " + alias;
    if (!index.unsupported.empty()) text += base::concat(", ", index.unsupported);
    for (const auto& [group, words] : index.synonyms)
      text += base::concat(", group ", group, ": ", absl::StrJoin(words, " "));
  }
  if (indexes.has_unreadable_dictionaries) text += "unreadable dictionaries";
  for (const auto& [name, words] : indexes.dictionaries)
    text += base::concat(name, ": ", absl::StrJoin(words, " "), ";");
  return text;
}

// What follows SCHEMA for an index with this one field.
std::string schema_saved_as(uint64_t version, std::string_view field) {
  const std::string text = indexes_saved_in(saved_index_list(
      version,
      base::concat("1 i 115 1 ", field, " HASH 1 - 0 0 0 0 ~1 0 0 0", version >= 24 ? " 0" : "")));
  const size_t at = text.find("SCHEMA ");
  return at == std::string::npos ? text : text.substr(at + 7);
}

constexpr std::string_view kSavedDocumentIndex =
    "1 i 379 2 t 1 $.t 8 0 0 7 - x 1 $.x 1 35 0 0 ~2.5 JSON 2 a: b: 0 1 __language 1 $.s 0 ~0.3 9 "
    "1 und 1 car 1 cars 0 2 one two";

TEST(RdbIndexesTest, AnIndexBecomesArguments) {
  EXPECT_EQ(indexes_saved_in(saved_index_list(23, kSavedDocumentIndex)),
            "i ON JSON PREFIX 2 a: b: LANGUAGE_FIELD __language SCORE_FIELD $.s "
            "SCORE 0.3 LANGUAGE german STOPWORDS 1 und "
            "SCHEMA $.t AS t TAG CASESENSITIVE $.x AS x TEXT WEIGHT 2.5 NOSTEM SORTABLE UNF, "
            "alias one, alias two, group cars: car");
}

TEST(RdbIndexesTest, DictionariesAreRead) {
  const auto saved = [](uint64_t version, std::string_view parts) {
    return indexes_saved_in(saved_index_list(version, parts, "scdtype00"));
  };
  EXPECT_EQ(saved(1, "2 b 2 Tea ~1 cup ~1 a 1 x ~1"), "a: x;b: Tea cup;");
  EXPECT_EQ(saved(1, ""), "");
  EXPECT_EQ(saved(1, "1 b 2 Tea ~1"), "unreadable dictionaries");
  EXPECT_EQ(saved(2, "1 b 1 Tea ~1"), "unreadable dictionaries");
}

TEST(RdbIndexesTest, EachEncodingHasItsLayoutOfGraphs) {
  const std::string head = "v AS v VECTOR HNSW ";
  const std::string pairs =
      " TYPE FLOAT16 DIM 4 DISTANCE_METRIC COSINE M 7 EF_CONSTRUCTION 33 EF_RUNTIME 44";
  const std::string without = head + "12" + pairs, with = head + "14" + pairs + " EPSILON 0.5";
  EXPECT_EQ(schema_saved_as(21, "v 0 16 0 0 8 1 3 4 2 0 1024 7 33 44"), without);
  EXPECT_EQ(schema_saved_as(23, "v 0 16 0 0 8 2 1 0 3 4 2 0 1024 7 33 44"), without);
  EXPECT_EQ(schema_saved_as(24, "v 0 16 0 0 8 2 1 0 3 4 2 0 1024 7 33 44"), without);
  EXPECT_EQ(schema_saved_as(25, "v 0 16 0 0 8 2 1 0 3 4 2 0 7 33 44 ~0.5"), with);
  EXPECT_EQ(schema_saved_as(27, "v 0 16 0 0 8 2 1 0 3 4 2 0 7 33 44 ~0.5 1"), with);
  EXPECT_EQ(schema_saved_as(29, "v 0 16 0 0 8 2 1 0 3 4 2 0 7 33 44 ~0.5 0 0 1"), with);
  EXPECT_THAT(schema_saved_as(29, "v 0 16 0 0 8 2 1 0 3 4 2 0 7 33 44 ~0.5 1 9 1"),
              testing::HasSubstr("COMPRESSION"));
}

TEST(RdbIndexesTest, OtherFieldsAreReadWhetherOrNotTheyAreSupported) {
  const std::string pairs = " 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC IP";
  EXPECT_EQ(schema_saved_as(24, "v 0 16 0 0 8 0 0 2 1 0 1024 1024"), "v AS v VECTOR FLAT" + pairs);
  EXPECT_EQ(schema_saved_as(25, "v 0 16 0 0 8 0 0 2 1 0"), "v AS v VECTOR FLAT" + pairs);
  EXPECT_EQ(schema_saved_as(27, "v 0 16 0 0 8 2 3 9 0 2 1 0 0 32 200 0 10 ~0.01"),
            "v AS v VECTOR SVS-VAMANA" + pairs);
  EXPECT_EQ(schema_saved_as(23, "s 0 32 0 0 1"), "s AS s GEOSHAPE");
}

TEST(RdbIndexesTest, WhatIsNotKnownIsNotGuessed) {
  EXPECT_EQ(schema_saved_as(29, "n 0 2 0 0"), "n AS n NUMERIC");
  EXPECT_EQ(schema_saved_as(30, "n 0 2 0 0"), "unreadable");
  EXPECT_EQ(schema_saved_as(20, "n 0 2 0 0"), "unreadable");
  EXPECT_EQ(schema_saved_as(29, "n 0 64 0 0"), "unreadable");
  EXPECT_EQ(schema_saved_as(29, "n 0 2 1024 0"), "unreadable");
  EXPECT_EQ(schema_saved_as(29, "n 0 2 0 0 0"), "unreadable");
  EXPECT_EQ(schema_saved_as(25, "v 0 16 0 0 8 0 99 2 1 0"), "unreadable");
  EXPECT_EQ(indexes_saved_in(saved_index_list(30, "0")), "");
  EXPECT_EQ(indexes_saved_in(saved_index_list(1, "1 1 x", "Vk-Search")), "of Valkey");
  EXPECT_EQ(indexes_saved_in(saved_index_list(1, "0", "tsdb-type")), "of another module");
}

TEST(RdbIndexesTest, ShortListsAndHugeCountsAreErrors) {
  const std::string bytes = saved_index_list(23, kSavedDocumentIndex);
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_EQ(indexes_saved_in(bytes.substr(0, size)), "damaged") << size;
  for (size_t size = 0; size < kSavedDocumentIndex.size(); ++size) {
    if (kSavedDocumentIndex[size] != ' ') continue;
    const std::string_view parts = kSavedDocumentIndex.substr(0, size);
    EXPECT_EQ(indexes_saved_in(saved_index_list(23, parts)), "unreadable") << size;
    EXPECT_EQ(indexes_saved_in(saved_index_list(23, base::concat(parts, " ", UINT64_MAX))),
              "unreadable")
        << size;
  }
}

}  // namespace
}  // namespace kvorum::storage
