// HIGHLIGHT and SUMMARIZE of FT.SEARCH.
#include <random>
#include <utility>

#include "storage/search/highlight/options.h"
#include "tests/unit/node/search/search_fixture.h"

namespace kvorum::server {
namespace {

class SearchHighlights : public SearchFixture {
 protected:
  static Words with_words(Words words, std::string_view more) {
    for (const std::string_view word : base::split(more, " ")) words.emplace_back(word);
    return words;
  }
  void create(std::string_view rest) {
    ASSERT_EQ(run_waiting(with_words({"FT.CREATE", "i"}, rest)), "+OK\r\n");
  }
  // The last value of the reply, or the error.
  std::string shown(const std::string& query, std::string_view options) {
    const std::string reply = run_waiting(with_words({"FT.SEARCH", "i", query}, options));
    const size_t header = reply.rfind("\r\n$");
    const size_t begin = header == std::string::npos ? 0 : reply.find("\r\n", header + 2) + 2;
    return reply.substr(begin, reply.size() - 2 - begin);
  }
  void add_pets() {
    create("SCHEMA t TEXT u AS v TEXT g TAG n NUMERIC s TEXT NOSTEM");
    run({"FT.SYNUPDATE", "i", "1", "boy", "lad"});
    run({"HSET", "a", "t", "the running dog runs to a lad, run cat", "u", "dog and cat run", "g",
         "dog,x y", "n", "12", "s", "running run dog"});
  }
  static std::string without_marks(std::string_view text) {
    constexpr std::pair<std::string_view, std::string_view> kMarks[] = {
        {"<b>", ""},   {"</b>", ""},     {"&amp;", "&"}, {"&lt;", "<"},
        {"&gt;", ">"}, {"&quot;", "\""}, {"&#39;", "'"}};
    std::string stored;
    while (!text.empty()) {
      const auto* const mark = std::ranges::find_if(
          kMarks, [&](const auto& each) { return text.starts_with(each.first); });
      if (mark == std::end(kMarks)) {
        EXPECT_FALSE(std::string_view("&<>\"'").contains(text.front())) << text;
        stored += text.front();
        text.remove_prefix(1);
      } else {
        stored += mark->second;
        text.remove_prefix(mark->first.size());
      }
    }
    return stored;
  }
};

TEST_F(SearchHighlights, MarksTheSameWordsAsRedis) {
  add_pets();
  const std::string_view t = "RETURN 1 t HIGHLIGHT TAGS [ ]", s = "RETURN 1 s HIGHLIGHT";
  EXPECT_EQ(shown("run", t), "the [running] dog [runs] to a lad, [run] cat");
  EXPECT_EQ(shown("run", s), "running <b>run</b> dog");
  EXPECT_EQ(shown("@t:dog", s), "running run <b>dog</b>");
  EXPECT_EQ(shown("boy", t), "the running dog runs to a [lad], run cat");
  EXPECT_EQ(shown("\"dog runs\"", t), "the running [dog] [runs] to a lad, run cat");
  EXPECT_EQ(shown("dog -(cat zzz)", t), "the running [dog] runs to a lad, run cat");
  EXPECT_EQ(shown("dog ~cat", t), "the running [dog] runs to a lad, run [cat]");
  EXPECT_EQ(shown("@g:{dog}", t), "the running dog runs to a lad, run cat");
  EXPECT_EQ(shown("dog", "RETURN 1 v HIGHLIGHT FIELDS 1 t"), "dog and cat run");
}

TEST_F(SearchHighlights, MarksAllWordsOfPatternsAndRenamedFields) {
  add_pets();
  EXPECT_EQ(shown("ru* %cot%", "RETURN 1 t HIGHLIGHT TAGS [ ]"),
            "the [running] dog [runs] to a lad, [run] [cat]");
  EXPECT_EQ(shown("dog", "RETURN 3 v AS x HIGHLIGHT FIELDS 1 x"), "<b>dog</b> and cat run");
  EXPECT_THAT(run_waiting(with_words({"FT.SEARCH", "i", "dog"}, "HIGHLIGHT FIELDS 1 v")),
              testing::HasSubstr("<b>dog</b> and cat run"));
}

TEST_F(SearchHighlights, CutsTheSameSummariesAsRedis) {
  add_pets();
  EXPECT_EQ(shown("dog", "RETURN 1 t SUMMARIZE"), "running dog runs to a lad, run... ");
  EXPECT_EQ(shown("dog", "RETURN 1 s SUMMARIZE HIGHLIGHT"), "run <b>dog</b>... ");
  EXPECT_EQ(shown("dog", "RETURN 1 t SUMMARIZE LEN 0"), "dog... ");
  EXPECT_EQ(shown("dog", "RETURN 1 t SUMMARIZE FRAGS 0"), "");
  EXPECT_EQ(shown("*", "RETURN 1 t SUMMARIZE LEN 1 FRAGS 1"), "the running");
}

TEST_F(SearchHighlights, SummariesKeepShortValuesAndLettersWhole) {
  add_pets();
  EXPECT_EQ(shown("*", "RETURN 1 v SUMMARIZE"), "dog and cat run");
  EXPECT_EQ(shown("*", "RETURN 1 n SUMMARIZE"), "12");
  run({"HSET", "a", "t", "xäöüäöü"});
  EXPECT_EQ(shown("*", "RETURN 1 t SUMMARIZE LEN 0"), "xäö");
}

TEST_F(SearchHighlights, FoldedWordsAreMarkedAsTheyAreStored) {
  create("SCHEMA t TEXT FOLD");
  run({"HSET", "a", "t", "«Café» ½ x"});
  EXPECT_EQ(shown("cafe", "HIGHLIGHT"), "«<b>Café</b>» ½ x");
  EXPECT_EQ(shown("1 2", "HIGHLIGHT"), "«Café» <b>½</b> x");
  EXPECT_EQ(shown("cafe", "SUMMARIZE LEN 1 SEPARATOR |"), "Café|");
}

TEST_F(SearchHighlights, EscapesStoredTextButNotTags) {
  create("SCHEMA t TEXT g TAG");
  run({"HSET", "a", "t", "<dog> & 'x'", "g", "\"<i>\"", "o", "<o>"});
  EXPECT_EQ(shown("dog", "RETURN 1 t HIGHLIGHT ESCAPE HTML"),
            "&lt;<b>dog</b>&gt; &amp; &#39;x&#39;");
  EXPECT_EQ(shown("dog", "RETURN 1 g HIGHLIGHT FIELDS 1 g ESCAPE HTML"), "&quot;&lt;i&gt;&quot;");
  EXPECT_EQ(shown("dog", "RETURN 1 o HIGHLIGHT ESCAPE HTML"), "&lt;o&gt;");
  EXPECT_EQ(shown("dog", "RETURN 1 o HIGHLIGHT FIELDS 1 t ESCAPE HTML"), "<o>");
  EXPECT_EQ(
      shown("dog", "RETURN 1 t HIGHLIGHT FIELDS 1 g ESCAPE HTML SUMMARIZE LEN 1 SEPARATOR <br>"),
      "dog&gt;<br>");
}

TEST_F(SearchHighlights, DocumentsStayValidJson) {
  create("ON JSON SCHEMA $.t AS t TEXT $.l[*] AS l TEXT");
  run({"JSON.SET", "a", "$", R"({"t":"x\n\"dog\"","l":["dog","<y>"],"o":"<dog>"})"});
  EXPECT_EQ(shown("dog", "RETURN 1 t HIGHLIGHT"), "x\n\"<b>dog</b>\"");
  EXPECT_EQ(shown("dog", "RETURN 1 l HIGHLIGHT TAGS \" \" DIALECT 3"), R"(["\"dog\"","<y>"])");
  EXPECT_EQ(shown("dog", "HIGHLIGHT TAGS [ ]"),
            R"({"t":"x\n\"[dog]\"","l":["[dog]","<y>"],"o":"<dog>"})");
  EXPECT_EQ(shown("dog", "HIGHLIGHT FIELDS 1 l TAGS [ ] ESCAPE HTML"),
            R"({"t":"x\n\"dog\"","l":["[dog]","&lt;y&gt;"],"o":"<dog>"})");
  EXPECT_EQ(shown("dog", "RETURN 3 $.o AS o HIGHLIGHT ESCAPE HTML"), "&lt;dog&gt;");
  EXPECT_EQ(shown("dog", "HIGHLIGHT TAGS \xff ]"),
            "-ERR TAGS must be valid UTF-8 for JSON documents");
}

TEST_F(SearchHighlights, RefusesBadArguments) {
  add_pets();
  EXPECT_EQ(shown("dog", "SUMMARIZE LEN -1"), "-Bad arguments for SUMMARIZE");
  EXPECT_EQ(shown("dog", "SUMMARIZE FRAGS"), "-Bad arguments for SUMMARIZE");
  EXPECT_EQ(shown("dog", "HIGHLIGHT TAGS a"), "-Bad arguments for HIGHLIGHT");
  EXPECT_EQ(shown("dog", "HIGHLIGHT FIELDS 2 a"), "-Bad arguments for HIGHLIGHT");
  EXPECT_EQ(shown("dog", "HIGHLIGHT ESCAPE XML"), "-Bad arguments for HIGHLIGHT");
  EXPECT_EQ(shown("dog", "HIGHLIGHT FIELDS 1 zz"), "-No such property `zz`");
  EXPECT_EQ(shown("dog", "SUMMARIZE FRAGS 1025"), "-ERR FRAGS is limited to 1024");
  EXPECT_EQ(shown("dog", "SUMMARIZE LEN 100001"), "-ERR LEN is limited to 100000");
  const std::string too_long(search::highlight::kMaxMarkBytes + 1, 'x');
  EXPECT_EQ(shown("dog", "HIGHLIGHT TAGS a " + too_long), "-ERR TAGS is limited to 256 bytes");
}

TEST_F(SearchHighlights, RemovingTagsAndEscapesGivesTheStoredText) {
  create("SCHEMA t TEXT f TEXT FOLD");
  const Words parts = {"dog", "Dogs", "café", "½", " ",     "  ",  "\n", "\\",  "<b>",
                       "&",   "'",    "\"",   "«", "&amp;", "the", "-",  "\xff"};
  std::mt19937 generator(1);
  for (int round = 0; round < 300; ++round) {
    std::string text = "dog ";
    for (size_t left = generator() % 40; left > 0; --left)
      text += parts[generator() % parts.size()];
    run({"HSET", "a", "t", text, "f", text});
    for (const std::string_view field : {"t", "f"}) {
      const std::string marked =
          shown("dog|caf*|1|2", base::concat("RETURN 1 ", field, " HIGHLIGHT ESCAPE HTML"));
      ASSERT_THAT(marked, testing::StartsWith("<b>dog</b>"));
      ASSERT_EQ(without_marks(marked), text);
    }
  }
}

TEST_F(SearchHighlights, TheWorkForOneRowIsLimited) {
  create("SCHEMA t TEXT");
  std::string text, query = "word1", columns = "RETURN 600";
  for (int i = 0; i < 130'000; ++i) text += base::concat("word", i % 500, " ");
  for (int i = 0; i < 200; ++i) {
    query += base::concat("|%%zq", i, "abc%%");
    columns += base::concat(" t AS a", i);
  }
  run({"HSET", "a", "t", text});
  EXPECT_THAT(shown(query, "SUMMARIZE TIMEOUT 0"), testing::HasSubstr(" word1 "));
  EXPECT_THAT(shown("word1", columns + " SUMMARIZE TIMEOUT 0"),
              testing::StartsWith("-ERR HIGHLIGHT and SUMMARIZE are limited to"));
}

TEST_F(SearchHighlights, AValueOfAPlainAndAFoldedFieldHasTheHitsOfBoth) {
  create("SCHEMA t AS plain TEXT t AS folded TEXT FOLD");
  run({"HSET", "a", "t", "Café noir"});
  EXPECT_EQ(shown("cafe noir", "HIGHLIGHT"), "<b>Café</b> <b>noir</b>");
  EXPECT_EQ(shown("@folded:noir", "HIGHLIGHT FIELDS 1 folded"), "Café <b>noir</b>");
  EXPECT_EQ(shown("cafe noir", "HIGHLIGHT FIELDS 1 plain"), "Café <b>noir</b>");
}

TEST_F(SearchHighlights, AJsonStringOfAPlainAndAFoldedFieldHasTheHitsOfBoth) {
  create("ON JSON SCHEMA $.t AS plain TEXT $.t AS folded TEXT FOLD");
  run({"JSON.SET", "a", "$", R"({"t":"Café noir"})"});
  EXPECT_EQ(shown("cafe", "HIGHLIGHT"), R"({"t":"<b>Café</b> noir"})");
  EXPECT_EQ(shown("@folded:noir", "HIGHLIGHT FIELDS 1 folded"), R"({"t":"Café <b>noir</b>"})");
}

TEST_F(SearchHighlights, ASummaryOfChineseTextHasContext) {
  create("SCHEMA t TEXT FOLD");
  run({"HSET", "a", "t", "前面的文字，很多很多，目标，后面的文字，还有很多。"});
  EXPECT_EQ(shown("目标", "SUMMARIZE HIGHLIGHT"),
            "前面的文字，很多很多，<b>目标</b>，后面的文字，还有很多。... ");
  EXPECT_EQ(shown("目标", "SUMMARIZE LEN 2"), "多，目标，后... ");
}

}  // namespace
}  // namespace kvorum::server
