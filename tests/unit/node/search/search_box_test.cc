// Fields with FOLD, and the raw text of a search box.
#include "storage/search/folding.h"
#include "storage/search/limits.h"
#include "tests/support/random.h"
#include "tests/unit/node/search/search_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;

class SearchBox : public SearchFixture {
 protected:
  void add_products(std::string_view schema = "name TEXT FOLD note TEXT FOLD kind TAG") {
    check(base::concat("FT.CREATE i SCHEMA ", schema, " -> +OK"));
    run({"HSET", "a", "name", "Crème brûlée", "note", "L’huile d’œillette", "kind", "food"});
    run({"HSET", "b", "name", "LEGO® Set", "note", "for the kids", "kind", "toy"});
    run({"HSET", "c", "name", "USB-C cable", "note", "100% cotton sleeve", "kind", "toy"});
    run({"HSET", "d", "name", "Thé vert", "note", "thermos not included", "kind", "food"});
  }
  // The keys in the reply's order, or the error.
  std::string type(std::string_view text, std::string_view attributes = "",
                   std::string_view rest = "") {
    return find_with(base::concat(rest, " $q=>{$text: true", attributes, "}"), text);
  }
  std::string find_with(const std::string& query, std::string_view parameter) {
    std::string reply =
        shown(run_waiting({"FT.SEARCH", "i", query, "NOCONTENT", "LIMIT", "0", "1000", "PARAMS",
                           "2", "q", std::string(parameter), "DIALECT", "2"}));
    if (reply.starts_with('-')) return reply;
    const size_t keys = reply.find(' ', reply.find(':'));
    return keys == std::string::npos ? "" : reply.substr(keys + 1);
  }
  // Bytes that are no UTF-8, operators, marks, and letters of all planes.
  std::string draw_text(int64_t most_letters) {
    constexpr const char* kPieces[] = {
        " ",  "-",  "|",  "@name:", "(",      ")",    "\"",   "'", "%",       "*",
        "\\", "$q", "=>", "{",      "}",      "~",    "the",  "é", "e\u0301", "ß",
        "İ",  "½",  "ﷺ",  "\u200d", "\u00ad", "\xc3", "\xff", "a", "1"};
    std::string text;
    for (int64_t left = random_.between(0, most_letters); left > 0; --left) {
      const auto letter =
          static_cast<uint32_t>(random_.below(random_.one_in(4) ? 0x20000 : 0x3000));
      if (random_.one_in(2)) {
        text += random_.pick(kPieces);
      } else if (letter < 0x80) {
        text += static_cast<char>(letter);
      } else {
        const int more = letter < 0x800 ? 1 : letter < 0x10000 ? 2 : 3;
        text += static_cast<char>(0xff80 >> more | letter >> 6 * more);
        for (int i = more - 1; i >= 0; --i)
          text += static_cast<char>(0x80 | (letter >> 6 * i & 63));
      }
    }
    return text;
  }

  simulation::Random random_{5};
};

TEST_F(SearchBox, FoldingDropsAccentsOnlyFromLatinAndGreek) {
  const std::pair<const char*, const char*> cases[] = {
      {"Crème BRÛLÉE", "creme brulee"},
      {"cre\u0300me", "creme"},
      {"L’huile LEGO® usb-c a_b x\\-y", "l huile lego usb c a b x y"},
      {"Straße Łódź Smørrebrød Œuf İSTANBUL ılık", "strasse lodz smorrebrod oeuf istanbul ilik"},
      {"Tiếng Việt đẹp", "tieng viet dep"},
      {"ΚΑΦΈΣ καφές", "καφεσ καφεσ"},
      {"ＵＳＢ ﬁn m² ½", "usb fin m2 1 2"},
      {"Donau\u00addampfer a\u00a0b\u200bc", "donaudampfer a b c"},
      {"Чай ёж и\u0306 किताब ガ ｶﾞ 한국", "чай еж й किताब ガ ガ 한국"},
      {"a\xe8me ☕\ufe0f", "a me"}};
  for (const auto& [text, words] : cases) EXPECT_EQ(search::fold_words(text), words);
}

// A correction of FT.SPELLCHECK is a folded word, and must find itself.
TEST_F(SearchBox, FoldedWordsStayAsTheyAre) {
  for (int i = 0; i < 3000; ++i) {
    const std::string once = search::fold_words(draw_text(8));
    ASSERT_EQ(search::fold_words(once), once);
  }
}

TEST_F(SearchBox, QueriesAreFoldedLikeTheirFields) {
  add_products();
  for (const char* query : {"creme", "CRÈME", "crèm*", "*ûlée", "%crame%", "w'cr?mé'", "huile",
                            "\"creme brûlée\"", "oeillette", "@name:brulee"})
    EXPECT_EQ(find(query), "a") << query;
  EXPECT_EQ(find("\"crème brulee\"", "DIALECT 1"), "a");
  EXPECT_EQ(find("lego"), "b");
  EXPECT_EQ(find("usb\\-c"), "c");
  EXPECT_EQ(find("thé"), "d") << "it is not the stop word";
  EXPECT_EQ(find("®®*"), "");
  EXPECT_THAT(ask("FT.INFO i"), HasSubstr("+WEIGHT 1 +FOLD"));
}

TEST_F(SearchBox, APlainFieldKeepsItsOwnWordsBesideAFoldedOne) {
  add_products("name TEXT FOLD note TEXT");
  run({"HSET", "e", "note", "crème"});
  EXPECT_EQ(find_set("crème"), "a e");
  EXPECT_EQ(find_set("creme"), "a");
  EXPECT_EQ(find_set("crè*"), "a e");
  EXPECT_EQ(type("usb — cotton"), "c");
  EXPECT_EQ(find("\"usb cable\"=>{$slop: 1}"), "c");
  EXPECT_EQ(type("LEGO ® kid"), "b");
}

TEST_F(SearchBox, AParameterThatIsNoWordDoesNotWidenTheQuery) {
  add_products();
  for (const char* text : {"the", "@@", "®"})
    EXPECT_EQ(find_with("@kind:{toy} @name:$q", text), "") << text;
}

TEST_F(SearchBox, AFieldMayBeNamedFold) {
  check(R"(
    FT.CREATE i SCHEMA a TEXT fold TAG tag TAG b TEXT FOLD text TEXT FOLD -> +OK
    FT.ALTER i SCHEMA ADD numeric AS n NUMERIC -> +OK
    HSET k a é fold f b à text ü numeric 1 -> :5)");
  EXPECT_EQ(find("@fold:{f} @a:é -@a:e @b:à @text:u @n:[1]"), "k");
}

TEST_F(SearchBox, TypedTextHasNoOperators) {
  add_products();
  for (const char* text : {"usb-c", "100% cotton", "(usb", "\"cable", "-cotton", "@usb: |cab"})
    EXPECT_EQ(type(text), "c") << text;
  EXPECT_EQ(type("usb | lego"), "");
  EXPECT_EQ(type("lego", "", "@kind:{food}"), "");
  EXPECT_EQ(find_with("@note:$q=>{$weight: 2; $text: true}", "kid"), "b");
  EXPECT_EQ(find_with("@note:$q=>{$text: true}", "lego"), "");
}

TEST_F(SearchBox, TheLastWordIsAlsoAPrefix) {
  add_products();
  const std::string text = "LEGO set for the kids";
  for (size_t typed = 1; typed <= text.size(); ++typed) {
    EXPECT_THAT(type(text.substr(0, typed)), HasSubstr("b")) << text.substr(0, typed);
  }
  EXPECT_EQ(type("leg "), "");
  EXPECT_EQ(type("leg", "; $prefix: false"), "");
  EXPECT_EQ(type("the"), "d");
}

TEST_F(SearchBox, WhatMayBecomeAStopWordOnlyRaisesScores) {
  check(R"(
    FT.CREATE i SCHEMA name TEXT FOLD -> +OK
    HSET a name green,hat -> :1
    HSET b name green,tea -> :1)");
  EXPECT_EQ(type("green t"), "b a");
  EXPECT_EQ(type("green te"), "b");
  run({"HSET", "c", "name", "green thé"});
  EXPECT_EQ(type("green thé"), "c");
}

TEST_F(SearchBox, ABeginningOfTooManyWordsDoesNotNarrowTheSearch) {
  add_products();
  std::string numbers;
  for (size_t i = 0; i <= search::kMaxExpansions; ++i) numbers += base::concat("4", i, " ");
  run({"HSET", "numbers", "note", numbers});
  EXPECT_EQ(type("lego 4"), "b");
  EXPECT_EQ(type("lego 47"), "");
  run({"HSET", "e", "name", "4 long words here"});
  EXPECT_THAT(type("4"), testing::StartsWith("e a b"));
  EXPECT_EQ(type("47"), "numbers");
}

TEST_F(SearchBox, ALastWordWithTooManyCorrectionsGetsNone) {
  check("FT.CREATE i SCHEMA name TEXT FOLD -> +OK\nHSET a name modem -> :1");
  std::string models;
  for (size_t i = 0; i <= search::kMaxExpansions; ++i) models += base::concat("model", i, " ");
  run({"HSET", "models", "name", models});
  EXPECT_EQ(type("modem", "; $typos: true"), "a");
  EXPECT_EQ(type("motel", "; $typos: true"), "");
  run({"MULTI"});  // in which patterns are expanded at once
  run({"FT.SEARCH", "i", "$q=>{$text: true; $typos: true}", "NOCONTENT", "PARAMS", "2", "q",
       "modem", "DIALECT", "2"});
  EXPECT_EQ(ask("EXEC"), "*1 *2 :1 a");
}

TEST_F(SearchBox, StemsGoByTheAccentsThatFoldingDrops) {
  check("FT.CREATE i LANGUAGE_FIELD l SCHEMA name TEXT SORTABLE FOLD -> +OK");
  for (const auto& [language, one, other] : {std::tuple("spanish", "iluminación", "iluminaciones"),
                                             {"french", "rayé", "rayées"},
                                             {"french", "rayé", "raye\u0301es"},
                                             {"turkish", "gözlük", "gözlükler"}}) {
    for (const auto& [stored, typed] : {std::pair(one, other), {other, one}}) {
      run({"HSET", "k", "l", language, "name", stored});
      EXPECT_EQ(find(typed, base::concat("LANGUAGE ", language)), "k") << typed;
    }
  }
}

TEST_F(SearchBox, AccentedFormsChangeNoPatternOrDistance) {
  check(R"(
    FT.CREATE i SCHEMA name TEXT FOLD -> +OK
    HSET a name cafe,vanille,fraise,creme -> :1
    HSET b name café,vanille,fraise,crème -> :1
    HSET c name straße -> :1)");
  EXPECT_EQ(find("café crème", "SLOP 0"), "");
  EXPECT_EQ(find("caf*"), "a b");
  EXPECT_EQ(find("w'stra?e'"), "");
  const size_t before = index_bytes();
  std::string ligatures;
  for (int i = 0; i < 2000; ++i) ligatures += "ﷺ";
  run({"HSET", "d", "name", ligatures});
  EXPECT_LT(index_bytes() - before, 3 * ligatures.size());
}

TEST_F(SearchBox, AnAccentedFormHasThePositionOfItsWord) {
  check(R"(
    FT.CREATE i LANGUAGE french SCHEMA name TEXT FOLD note TEXT FOLD -> +OK
    HSET a name café,vanille,fraise note noir -> :2
    HSET b name robe,tachées,bleu,long -> :1)");
  EXPECT_EQ(find("vanille café", "INORDER"), "");
  EXPECT_EQ(find("café noir", "SLOP 0"), "");
  EXPECT_EQ(find("\"fraise noir\""), "a");
  EXPECT_EQ(find("\"café vanille\""), "a");
  // "tach" is the stem of the accented form alone.
  for (const char* query : {"robe taché", "taché bleu", "robe tach", "tach bleu", "robe tach bleu"})
    EXPECT_EQ(find(query, "SLOP 0 INORDER"), "b") << query;
  for (const char* query : {"taché robe", "taché long", "tach long"})
    EXPECT_EQ(find(query, "SLOP 0 INORDER"), "") << query;
}

TEST_F(SearchBox, AStopWordStopsItsComposedAndDecomposedForms) {
  for (const char* stop_word : {"für", "fu\u0308r"}) {
    run({"FLUSHALL"});
    run({"FT.CREATE", "i", "STOPWORDS", "1", stop_word, "SCHEMA", "name", "TEXT", "FOLD"});
    run({"HSET", "a", "name", "tee für kinder"});
    run({"HSET", "b", "name", "tee fu\u0308r kinder"});
    EXPECT_EQ(find_set("\"tee kinder\""), "a b") << stop_word;
  }
}

TEST_F(SearchBox, AWordThatFoldingMakesLongerThanARunIsFoundByItsBeginning) {
  check("FT.CREATE i SCHEMA name TEXT FOLD -> +OK");
  std::string thai;
  for (int i = 0; i < 4; ++i) thai += "น้ำดื่มสะอาดสำหรับครอบครัว";
  run({"HSET", "a", "name", thai});
  EXPECT_EQ(type("น้ำดื่ม"), "a");
}

TEST_F(SearchBox, SynonymsWithoutAWordCountForTheLimitOfAQuery) {
  add_products();
  Words group = {"FT.SYNUPDATE", "i", "g", "pizza"};
  for (std::string symbols; group.size() < 100;) group.push_back(symbols += "®");
  ASSERT_EQ(run(group), "+OK\r\n");
  std::string query;
  for (int i = 0; i < 2000; ++i) query += "pizza ";
  EXPECT_THAT(find_with(query, ""), testing::StartsWith("-ERR a query is limited to 131072 words"));
}

TEST_F(SearchBox, ManyTextsTogetherHaveTheLimitOfAQuery) {
  add_products();
  std::string query, text;
  for (int i = 0; i < 600; ++i) query += "$q=>{$text:true} ";
  while (text.size() < search::kMaxTypedBytes) text += "b ";
  EXPECT_THAT(find_with(query, text),
              testing::StartsWith("-ERR a query is limited to 131072 words"));
}

TEST_F(SearchBox, TextWithoutWordsMatchesAll) {
  add_products();
  for (const char* text : {"", "  ", "%(", "the "}) {
    EXPECT_EQ(type(text).size(), 7u) << text;
    EXPECT_EQ(type(text, "", "@kind:{food}"), "a d") << text;
  }
  for (const char* text : {"🍕", "the 🍕", "the🍕 ", "the,🍕"}) EXPECT_EQ(type(text), "") << text;
}

TEST_F(SearchBox, TyposGoByTheLengthOfAWord) {
  add_products();
  const auto forgive = [this](std::string_view text) { return type(text, "; $typos: true"); };
  for (const char* text : {"coton ", "cottno ", "ocTton sleeve", "cottom", "cotot", "cabel usb"})
    EXPECT_EQ(forgive(text), "c") << text;
  EXPECT_EQ(forgive("oielette "), "");
  EXPECT_EQ(forgive("oiellettte "), "a");
  EXPECT_EQ(forgive("lega "), "");
  EXPECT_EQ(type("coton "), "");
  run({"HSET", "e", "name", "AB12345"});
  EXPECT_EQ(forgive("ab12346"), "");
}

TEST_F(SearchBox, TheTypedWordRanksAboveRareCompletionsAndCorrections) {
  check("FT.CREATE i SCHEMA name TEXT FOLD -> +OK");
  run({"HSET", "typo", "name", "grean"});
  run({"HSET", "longer", "name", "greenhouse"});
  for (int i = 0; i < 50; ++i) run({"HSET", base::concat("k", i), "name", i < 30 ? "green" : "x"});
  EXPECT_THAT(type("green", "; $typos: true"), testing::EndsWith("k29 longer typo"));
}

TEST_F(SearchBox, BadAttributesAreNamed) {
  add_products();
  EXPECT_EQ(type("a", "; $typos: 2"), "-Invalid value (2) for `typos`");
  EXPECT_EQ(type("a", "; $typo: true"), "-Invalid attribute typo");
  EXPECT_EQ(find("lego=>{$text: true}"),
            "-Attribute text is only for a parameter with `$text: true`");
}

TEST_F(SearchBox, ALongTextIsCutAndNoError) {
  add_products();
  std::string text;
  while (text.size() < 2 * search::kMaxQueryBytes) text += "crème ";
  for (size_t blanks = 0; blanks < 7; ++blanks)
    EXPECT_EQ(type(std::string(blanks, ' ') + text), "a");
}

TEST_F(SearchBox, AnyTextFindsTheKeyThatHasItAndNoneOutsideTheFilter) {
  for (const char* schema :
       {"name TEXT FOLD", "name TEXT", "name TEXT FOLD note TEXT", "name TEXT note TEXT FOLD"}) {
    run({"FLUSHALL"});
    check(base::concat("FT.CREATE i SCHEMA kind TAG ", schema, " -> +OK"));
    for (int i = 0; i < 300; ++i) {
      const std::string text = draw_text(random_.one_in(20) ? 400 : 10);
      run({"HSET", "own", "name", text, "kind", "x"});
      run({"HSET", "other", "name", text, "kind", "y"});
      const std::string found = type(text, i % 2 == 0 ? "; $typos: true" : "", "@kind:{x}");
      // Neither stop words nor symbols are indexed.
      if (text.contains("the") || text.contains('a') || text.contains('A') ||
          search::fold_words(text).empty()) {
        ASSERT_TRUE(found == "own" || found.empty()) << found;
      } else {
        ASSERT_EQ(found, "own") << schema << ": " << text;
      }
    }
  }
}

}  // namespace
}  // namespace kvorum::server
