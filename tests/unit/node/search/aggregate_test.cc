// The steps, expressions and reducers of FT.AGGREGATE.
#include <map>
#include <random>
#include <set>

#include "storage/search/aggregate/pipeline.h"
#include "tests/unit/node/search/search_fixture.h"

namespace kvorum::server {
namespace {

class Aggregates : public SearchFixture {
 protected:
  Aggregates() {
    check(R"(FT.CREATE i PREFIX 1 k SCHEMA t TAG n NUMERIC w TEXT SORTABLE -> +OK
HSET k1 t a n 3 w Tea more x,y -> :4
HSET k2 t b n 1.5 w Pot more y -> :4
HSET k3 t a n 10 w cup -> :3
HSET k4 w tea -> :1)");
  }
  std::string ask_waiting(std::string_view command) {
    const auto words = base::split(command, " ");
    return shown(run_waiting(Words(words.begin(), words.end())));
  }
  // For the key k1: the value, or the error.
  std::string value_of(const std::string& expression) {
    const std::string reply =
        shown(run_waiting({"FT.AGGREGATE", "i", "@n:[3 3]", "LOAD", "2", "@more", "@none", "APPLY",
                           expression, "AS", "result"}));
    const size_t at = reply.find(" result ");
    return at == reply.npos ? reply : reply.substr(at + 8);
  }
  // Each line is "expression -> value".
  void check_values(std::string_view lines) {
    for (const std::string_view line : lines_of(lines)) {
      const size_t arrow = line.rfind(" -> ");
      EXPECT_EQ(value_of(std::string(line.substr(0, arrow))), line.substr(arrow + 4)) << line;
    }
  }
  // Each line is "steps -> reply", for all keys.
  void check_steps(std::string_view lines) {
    for (const std::string_view line : lines_of(lines))
      check(base::concat("FT.AGGREGATE i * ", line));
  }
};

TEST_F(Aggregates, RowsHaveWhatIsLoadedOrUsed) {
  check_steps(R"(LIMIT 0 2 -> *3 :4 *0 *0
LOAD 5 @__key n AS m @more LIMIT 1 2 -> *3 :4 *6 __key k2 m 1.5 more y *4 __key k3 m 10
LOAD * LIMIT 3 5 -> *2 :4 *2 w tea
LOAD * APPLY upper(@w) AS w LIMIT 3 1 -> *2 :4 *2 w TEA
LOAD * FILTER exists(@more) GROUPBY 0 REDUCE COUNT 0 AS c -> *2 :1 *2 c 2
APPLY @w AS v LIMIT 0 1 -> *2 :4 *4 w tea v tea
APPLY @w AS v LOAD 1 @w LIMIT 0 1 -> *2 :4 *4 w Tea v tea
APPLY 1+1 LIMIT 0 1 -> *2 :4 *2 1+1 2
FILTER exists(@n)&&@n>2 LIMIT 0 0 -> *1 :2
FILTER @w=='tea' -> *3 :2 *2 w tea *2 w tea
FILTER @w=='tea' LIMIT 0 1 WITHCOUNT -> *2 :2 *2 w tea)");
  check("FT.AGGREGATE i pot ADDSCORES APPLY @__score>0 AS p GROUPBY 1 @p -> *2 :1 *2 p 1");
}

TEST_F(Aggregates, Resp3HasAMapForEachRow) {
  run_waiting({"HELLO", "3"});
  const std::string rows =
      "%5 +attributes *0 +format +STRING +results *1 %2 +extra_attributes %1 n 3 +values *0 "
      "+total_results :1 +warning *0";
  EXPECT_EQ(ask_waiting("FT.AGGREGATE i @n:[2.5,3] LOAD 1 @n"), rows);
  EXPECT_EQ(ask_waiting("FT.AGGREGATE i @n:[2.5,3] LOAD 1 @n WITHCURSOR"), "*2 " + rows + " :0");
}

TEST_F(Aggregates, AStoredNumberReadsAsInASearch) {
  for (const std::string_view number : {"0.0001", "1.25e-07", "1234567.5", "1e+300"}) {
    run_waiting({"HSET", "k5", "t", "only", "n", std::string(number)});
    EXPECT_EQ(ask_waiting("FT.AGGREGATE i @t:{only} GROUPBY 1 @n"),
              base::concat("*2 :1 *2 n ", number));
    EXPECT_EQ(ask_waiting("FT.SEARCH i @t:{only} RETURN 1 n"),
              base::concat("*3 :1 k5 *2 n ", number));
  }
}

TEST_F(Aggregates, SortingPutsNullLastAndTakesItsLimit) {
  check_steps(R"(SORTBY 1 @n -> *5 :4 *2 n 1.5 *2 n 3 *2 n 10 *0
SORTBY 2 @n DESC -> *5 :4 *2 n 10 *2 n 3 *2 n 1.5 *0
SORTBY 4 @t DESC @n desc MAX 2 -> *3 :4 *4 t b n 1.5 *4 t a n 10
SORTBY 1 @n APPLY 1 AS o LIMIT 1 1 -> *2 :4 *4 n 3 o 1
LIMIT 0 1 APPLY strlen(@w) AS s SORTBY 1 @w -> *2 :4 *4 w cup s 3
LIMIT 0 0 SORTBY 1 @n MAX 2 -> *1 :4
SORTBY 1 @n MAX 2 GROUPBY 0 REDUCE SUM 1 n AS s -> *2 :1 *2 s 4.5)");
  for (int i = 0; i < 20; ++i) run({"HSET", base::concat("kk", i), "n", "0"});
  EXPECT_TRUE(ask("FT.AGGREGATE i * SORTBY 1 @n").starts_with("*11 :24 "));
  EXPECT_TRUE(ask("FT.AGGREGATE i * SORTBY 1 @n LIMIT 0 20").starts_with("*21 :24 "));
}

TEST_F(Aggregates, EachReducerHasItsResult) {
  check_steps(R"(GROUPBY 1 @t REDUCE COUNT 0 AS c -> *4 :3 *4 t nil c 1 *4 t a c 2 *4 t b c 1
GROUPBY 0 REDUCE SUM 1 @n REDUCE avg 1 n
... -> *2 :1 *4 __generated_aliassumn 14.5 __generated_aliasavgn 4.83333333333
GROUPBY 0 REDUCE MIN 1 @n AS a REDUCE MAX 1 @n AS b REDUCE STDDEV 1 @n AS c
... -> *2 :1 *6 a 1.5 b 10 c 4.53688586294
GROUPBY 0 REDUCE MIN 1 @t AS a REDUCE SUM 1 @t AS b REDUCE QUANTILE 2 @t 1 AS c
... -> *2 :1 *6 a inf b nan c nan
GROUPBY 0 REDUCE QUANTILE 2 @n 0 AS a REDUCE QUANTILE 2 @n 0.5 AS b REDUCE QUANTILE 2 @n 1 AS c
... -> *2 :1 *6 a 1.5 b 3 c 10
GROUPBY 0 REDUCE COUNT_DISTINCT 1 @t AS a REDUCE COUNT_DISTINCTISH 1 @w AS b -> *2 :1 *4 a 2 b 3
GROUPBY 0 REDUCE TOLIST 1 @t AS a REDUCE RANDOM_SAMPLE 2 @t 9 AS b -> *2 :1 *4 a *2 a b b *3 a b a
GROUPBY 0 REDUCE FIRST_VALUE 1 @w AS a REDUCE FIRST_VALUE 4 @w BY @n DESC AS b
... -> *2 :1 *4 a tea b cup
GROUPBY 1 @t REDUCE COUNT 0 AS c GROUPBY 1 @c REDUCE COUNT 0 AS d SORTBY 2 @d DESC
... -> *3 :2 *4 c 1 d 2 *4 c 2 d 1)");
  check("FT.AGGREGATE i nothing GROUPBY 0 REDUCE COUNT 0 -> *1 :0");
  std::set<std::string> samples;
  for (int i = 0; i < 100; ++i)
    samples.insert(ask("FT.AGGREGATE i * GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @n 1"));
  EXPECT_EQ(samples.size(), 3);
}

TEST_F(Aggregates, ARowJoinsAGroupForEachItemOfItsLists) {
  check_steps(
      "LOAD 1 more FILTER exists(@more) APPLY split(@more) AS a APPLY split('1,2') AS b "
      "GROUPBY 2 @a @b REDUCE COUNT 0 AS c -> "
      "*5 :4 *6 a x b 1 c 1 *6 a x b 2 c 1 *6 a y b 1 c 2 *6 a y b 2 c 2\n"
      "APPLY split('') AS a GROUPBY 1 @a -> *2 :1 *2 a nil");
}

TEST_F(Aggregates, AReducerTakesEachItemOfAList) {
  check_steps(
      R"(APPLY split('1,2') AS l GROUPBY 0 REDUCE SUM 1 l AS a REDUCE COUNT_DISTINCT 1 l AS b
... REDUCE RANDOM_SAMPLE 2 l 9 AS c -> *2 :1 *6 a 12 b 2 c *8 1 2 1 2 1 2 1 2)");
}

TEST_F(Aggregates, LongIntegersStayApart) {
  check(R"(HSET k1 n 1234567890123456781 -> :0
HSET k2 n 1234567890123456782 -> :0)");
  check_steps(R"(GROUPBY 0 REDUCE COUNT_DISTINCT 1 n AS a REDUCE MAX 1 n AS b
... -> *2 :1 *4 a 3 b 1234567890123456782
FILTER exists(@n)&&@n==1234567890123456781 LIMIT 0 0 -> *1 :1)");
}

TEST_F(Aggregates, OperatorsBindAsInRedis) {
  check_values(R"(1 + 2 * 3 - 4 / 8 -> 6.5
10 - 3 - 2 -> 5
(1 + 2) * @n -1 -> 8
2 ^ 3 ^ 2 -> 512
-2 ^ 2 -> 4
7 % 4 * 2 -> 6
1 / 0 -> inf
0 / 0 -> nan
0 / 0 > 5 || 0 / 0 <= 5 -> 0
-inf < 1e-3 -> 1
!@n == 4 -> 1
1 || 0 && 0 -> 1
0 && @none -> 0
@n >= '3' && @n <= 3 && @n != 'x' -> 1
'10' < '9' -> 1
NULL < -inf -> 1
@t == "a" -> 1
'it\'s' -> it's
case(@n > 2, 'many', @none) -> many
exists(@none) + 2 * exists(@n) + 4 * exists(NULL) -> 2)");
}

TEST_F(Aggregates, EachFunctionHasItsResult) {
  check_values(R"(abs(-2) + ceil(0.1) + floor(1.9) + sqrt(16) + log2(8) + log(exp(2)) -> 13
sqrt('x') -> nan
to_number('1e2') -> 100
strlen(to_str(0.25)) -> 4
UPPER('tÄe') -> TÄE
lower(1) -> nil
startswith('teapot', 'tea') + contains('aaa', 'aa') -> 3
substr('teapot', 3, 100) -> pot
substr('teapot', -5, -1) -> eapo
substr('teapot', inf, -inf) == '' -> 1
format('%s%% of %s%s', 5, @t, NULL) -> 5% of a(null)
split(' a, b,,c ') -> *3 a b c
split('a;_b_|c', ';|', '_') -> *3 a b c
timefmt(1709210096) -> 2024-02-29T12:34:56Z
timefmt(1e300) -> nil
parsetime('2024-02-29 13:34:56 +0100', '%F %T %z') -> 1709210096
parsetime('2024-02', '%Y-%m') == month(1709210096) -> 1
parsetime('x', '%Y') -> nil
timefmt(minute(1709210096), '%T') -> 12:34:00
timefmt(hour(1709210096), '%T') -> 12:00:00
timefmt(day(1709210096)) -> 2024-02-29T00:00:00Z
format('%s %s %s', year(1709210096), monthofyear(1709210096), dayofyear(1709210096)) -> 2024 1 59
format('%s %s', dayofmonth(1709210096), dayofweek(1709210096)) -> 29 4
day(-1) -> nil
geodistance('0,0', 1, 0) -> 111226.3
geodistance(0, 0, 1, 0) == geodistance('0,0', '1,0') -> 1
geodistance(0, 0) -> nan)");
}

TEST_F(Aggregates, ABadExpressionGetsItsCause) {
  check_values(R"(1 + * 2 -> -Syntax error at offset 4 near '* 2'
(1 -> -Syntax error at offset 2 near ''
'open -> -Syntax error at offset 5 near ''
1 2 -> -Syntax error at offset 2 near '2'
n + 1 -> -Unknown symbol 'n'
sum(1) -> -Unknown function name 'sum'
substr('a') -> -Function 'substr' expects 3 arguments, but got 1
split() -> -Function 'split' expects between 1 and 3 arguments, but got 0
matched_terms() -> -ERR matched_terms is not supported by kvorum's search
@other -> -Property not loaded nor in pipeline: `other`
@none + 1 -> -Could not find the value for a parameter name, consider using EXISTS if applicable
... for none
@t + 1 -> -Could not convert value to a number
@t < 1 -> -Error converting string 'a' to number
strlen(1) -> -Invalid type for argument 0 in function 'strlen'. Expected string
format('%s') -> -Not enough arguments for format
format('%d', 1) -> -Unknown format specifier passed)");
  EXPECT_EQ(value_of(std::string(1000, '(')), "-ERR an expression is limited to a depth of 256");
  std::string sum = "0", doubled = "FT.AGGREGATE i * APPLY 'x' AS s";
  for (int i = 0; i < 2000; ++i) sum += "+1";
  EXPECT_EQ(value_of(sum), "2000");
  EXPECT_EQ(value_of(sum + "+" + sum),
            "-ERR expressions are limited to 4096 operands and operators");
  for (int i = 0; i < 40; ++i) doubled += " APPLY format('%s%s',@s,@s) AS s";
  EXPECT_EQ(ask_waiting(doubled), "-ERR format() is limited to 1048576 bytes");
}

TEST_F(Aggregates, ABadStepGetsItsCause) {
  check_steps(R"(GROUPBY 1 t -> -Bad arguments for GROUPBY: Unknown property `t`. Did you mean `@t`?
GROUPBY 1 @more -> -No such property `more`
GROUPBY 2 @t @t -> -Property `t` specified more than once
GROUPBY 1 @t SORTBY 1 @n -> -Property `n` not loaded nor in schema
GROUPBY 1 @t LOAD 1 @n -> -LOAD cannot be applied after projectors or reducers
GROUPBY 0 REDUCE MEAN 1 @n -> -No such reducer: MEAN
GROUPBY 0 REDUCE SUM 0 -> -Missing arguments for SUM
GROUPBY 0 REDUCE SUM 2 @n @t -> -Unknown argument `@t` for SUM
GROUPBY 0 REDUCE SUM 2 @n -> -Bad arguments for SUM: Expected an argument, but none provided
GROUPBY 0 REDUCE QUANTILE 2 @n 50 -> -Percentage must be between 0.0 and 1.0
GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @n 1001 -> -Sample size too large
SORTBY 1 n -> -MISSING ASC or DESC after sort field (n)
SORTBY 1 @n SORTBY 1 @t
... -> -Multiple SORTBY steps are not allowed. Sort multiple fields in a single step
APPLY @__score AS s -> -Property not loaded nor in pipeline: `__score`
APPLY 1 AS -> -AS needs argument
LIMIT 0 2147483649 -> -LIMIT exceeds maximum of 2147483648
WITHCURSOR COUNT 0 -> -Bad arguments for COUNT: Value is outside acceptable bounds
ADDSCORES SCORER TFIDX -> -No such scorer TFIDX
SCORER TFIDF LIMIT 0 0 -> *1 :4
RETURN 1 n -> -Unknown argument `RETURN` at position 1 for <main>)");
  std::string many = "FT.AGGREGATE i *";
  for (int i = 0; i < 257; ++i) many += " FILTER 1";
  EXPECT_EQ(ask(many), "-ERR FT.AGGREGATE is limited to 256 steps");
}

TEST_F(Aggregates, DocumentsAreLoadedByFieldOrPath) {
  check(R"(FT.CREATE j ON JSON PREFIX 1 d SCHEMA $.t[*] AS t TAG $.n AS n NUMERIC -> +OK
JSON.SET d1 $ {"t":["a","b"],"n":9007199254740993,"o":{"p":null}} -> +OK
FT.AGGREGATE j * LOAD 10 @t @n $.o AS o $.o.p AS p $.no more
... -> *2 :1 *8 t a n 9007199254740993 o {"p":null} p nil
FT.AGGREGATE j * LOAD 1 @t APPLY upper(@t) AS u DIALECT 3 -> *2 :1 *4 t ["a","b"] u A
FT.CREATE no_dot ON JSON PREFIX 1 d SCHEMA $t AS t TAG -> +OK
FT.AGGREGATE no_dot @t:{b} LOAD 3 $n AS n -> *2 :1 *2 n 9007199254740993)");
  EXPECT_TRUE(run({"FT.AGGREGATE", "j", "*", "LOAD", "*"})
                  .ends_with("*2\r\n$1\r\n$\r\n" + run({"JSON.GET", "d1"})));
}

TEST_F(Aggregates, TheGroupWithoutAValueSortsAsTheLeast) {
  check(R"(FT.AGGREGATE i * GROUPBY 1 @t SORTBY 1 @t -> *4 :3 *2 t nil *2 t a *2 t b
FT.AGGREGATE i * GROUPBY 1 @t SORTBY 2 @t DESC -> *4 :3 *2 t b *2 t a *2 t nil)");
}

TEST_F(Aggregates, EveryTagOfADocumentIsCounted) {
  check(R"(JSON.SET d1 $ {"t":["red","steel","red"]} -> +OK
JSON.SET d2 $ {"t":["steel"]} -> +OK)");
  for (const char* path : {"$.t", "$.t[*]"}) {
    for (const char* sortable : {"", " SORTABLE"}) {
      SCOPED_TRACE(base::concat(path, sortable));
      check(base::concat("FT.CREATE j ON JSON SCHEMA ", path, " AS t TAG", sortable, " -> +OK"));
      check(R"(FT.AGGREGATE j * GROUPBY 1 @t REDUCE COUNT 0 AS n
... -> *3 :2 *4 t red n 1 *4 t steel n 2
FT.AGGREGATE j * LOAD 1 @t APPLY split(@t) AS u GROUPBY 1 @u REDUCE COUNT 0 AS n
... -> *3 :2 *4 u red n 1 *4 u steel n 2
FT.AGGREGATE j * GROUPBY 1 @t REDUCE COUNT 0 AS n DIALECT 3
... -> *3 :2 *4 t ["red"] n 1 *4 t ["steel"] n 2
FT.AGGREGATE j * GROUPBY 0 REDUCE TOLIST 1 @t AS all -> *2 :1 *2 all *2 red steel
FT.DROPINDEX j -> +OK)");
    }
  }
}

// The reply is the same either way, so this looks at the first stage's row.
TEST_F(Aggregates, TheTagsOfAnArrayAreListedOnlyIfAStepReadsThem) {
  check(R"(FT.CREATE j ON JSON SCHEMA $.t AS t TAG -> +OK
JSON.SET d1 $ {"t":["a","b","c"]} -> +OK
FT.AGGREGATE j * LOAD 1 @t -> *2 :1 *2 t ["a","b","c"])");
  const search::NamedIndex* const named = node->index_upkeep().open("j");
  ASSERT_NE(named, nullptr);
  const auto loaded_items = [&](std::string_view arguments) {
    const search::AggregatePlan plan =
        search::parse_aggregate(base::split(arguments, " "), *named->definition).value();
    search::QueryBudget budget([](size_t) { return absl::OkStatus(); });
    search::Search matches(plan.request, {}, {*named->index, node->keyspace(), budget});
    search::aggregate::Run state{budget, base::RandomNumbers(1)};
    search::aggregate::Row row;
    EXPECT_EQ(make_loader(plan.steps.loads, plan.steps.row_size, matches, state)->next(row),
              search::Pull::kItem);
    return items_of(row.at(plan.steps.loads.at(0).slot)).size();
  };
  EXPECT_EQ(loaded_items("* LOAD 1 @t"), 1u);
  EXPECT_EQ(loaded_items("* LOAD 1 @t APPLY 1 AS one"), 1u);
  EXPECT_EQ(loaded_items("* LOAD 1 @t APPLY split(@t) AS u"), 3u);
}

TEST_F(Aggregates, TagsThatAreBooleansOrLoadedByTheirPathAreCountedAlike) {
  check(R"(FT.CREATE j ON JSON SCHEMA $.b[*] AS b TAG -> +OK
JSON.SET d1 $ {"b":[false,true]} -> +OK
JSON.SET d2 $ {"b":[true]} -> +OK
FT.AGGREGATE j * GROUPBY 1 @b REDUCE COUNT 0 AS n -> *3 :2 *4 b false n 1 *4 b true n 2
FT.AGGREGATE j * LOAD 3 $.b[*] AS c GROUPBY 1 @c REDUCE COUNT 0 AS n
... -> *3 :2 *4 c false n 1 *4 c true n 2)");
}

TEST_F(Aggregates, ArraysOfNumbersCountByTheirFirstAndDialect3ShowsThemWhole) {
  check(
      R"(FT.CREATE j ON JSON SCHEMA $.n AS n NUMERIC $.p AS p NUMERIC SORTABLE $.w AS w TEXT -> +OK
JSON.SET d1 $ {"n":[10,2],"p":2.5,"w":"Tea"} -> +OK
JSON.SET d2 $ {"n":[5,1],"p":[3],"w":"Tea"} -> +OK
FT.SEARCH j * RETURN 1 p DIALECT 3 -> *5 :2 d1 *2 p 2.5 d2 *2 p [[3]]
FT.AGGREGATE j * LOAD 1 @p DIALECT 3 -> *3 :2 *2 p 2.5 *2 p [[3]]
FT.AGGREGATE j * SORTBY 1 @n DIALECT 3 -> *3 :2 *2 n [[5,1]] *2 n [[10,2]]
FT.AGGREGATE j * SORTBY 1 @n -> *3 :2 *2 n [5,1] *2 n [10,2]
FT.AGGREGATE j * GROUPBY 1 @n -> *3 :2 *2 n 5 *2 n 10
FT.AGGREGATE j * GROUPBY 1 @w REDUCE SUM 1 @n AS s REDUCE MAX 1 @n AS m DIALECT 3
... -> *2 :1 *6 w ["Tea"] s 15 m 10
FT.AGGREGATE j * GROUPBY 1 @w REDUCE SUM 1 @n AS s -> *2 :1 *4 w Tea s 15)");
}

TEST_F(Aggregates, ANullBeforeTheFirstNumberIsSkipped) {
  check(R"(JSON.SET d1 $ {"n":[null,7,1]} -> +OK
JSON.SET d2 $ {"n":[5]} -> +OK)");
  for (const char* path : {"$.n", "$.n[*]"}) {
    SCOPED_TRACE(path);
    check(base::concat("FT.CREATE j ON JSON SCHEMA ", path, " AS n NUMERIC -> +OK"));
    check(R"(FT.AGGREGATE j * GROUPBY 0 REDUCE SUM 1 @n AS s -> *2 :1 *2 s 12
FT.AGGREGATE j * GROUPBY 0 REDUCE MAX 1 @n AS m DIALECT 3 -> *2 :1 *2 m 7
FT.DROPINDEX j -> +OK)");
  }
}

TEST_F(Aggregates, AFailedFieldIsMissingForTheStepsButLoadShowsIt) {
  check(R"(HSET k3 n ten -> :0
FT.AGGREGATE i @t:{a} LOAD 1 @n APPLY exists(@n) AS e -> *3 :2 *4 n 3 e 1 *4 n ten e 0
FT.AGGREGATE i * FILTER exists(@n)&&@n>2 -> *2 :1 *2 n 3
FT.CREATE j ON JSON SCHEMA $.n AS n NUMERIC -> +OK
JSON.SET d1 $ {"n":"16.5"} -> +OK
JSON.SET d2 $ {"n":1} -> +OK
FT.AGGREGATE j * GROUPBY 0 REDUCE SUM 1 @n AS s REDUCE COUNT 0 AS c -> *2 :1 *4 s 1 c 2)");
}

TEST_F(Aggregates, APlaceThatHasFailedIsMissingForTheSteps) {
  check(R"(FT.CREATE places PREFIX 1 place SCHEMA g GEO -> +OK
HSET place1 g nowhere -> :1
HSET place2 g 1,1 -> :1
FT.AGGREGATE places * LOAD 1 @g APPLY exists(@g) AS e -> *3 :2 *4 g nowhere e 0 *4 g 1,1 e 1)");
}

// So many keys that each stage pauses often.
TEST_F(Aggregates, ManyRandomKeysAgreeWithAModel) {
  run({"DEL", "k1", "k2", "k3", "k4"});
  std::mt19937 random(1);
  std::map<std::string, std::multiset<uint32_t>> groups;
  for (int i = 0; i < 20'000; ++i) {
    const std::string tag = base::concat("g", i % 2 == 0 ? 0 : random() % 3000);
    const uint32_t number = random() % 5000;
    run({"HSET", base::concat("k", i), "t", tag, "n", std::to_string(number)});
    if (number % 7 != 0) groups[tag].insert(number);
  }
  std::map<std::pair<int64_t, std::string>, std::string> rows;
  for (const auto& [tag, numbers] : groups) {
    const std::set<uint32_t> distinct(numbers.begin(), numbers.end());
    int64_t sum = 0;
    for (const uint32_t number : numbers) sum += number;
    std::string& row = rows[{-sum, tag}];
    row = base::concat(" *10 t ", tag, " s ", sum, " d ", distinct.size(), " m ",
                       *std::next(numbers.begin(), (std::ssize(numbers) - 1) / 2), " l *",
                       distinct.size());
    for (const uint32_t number : distinct) row += base::concat(" ", number);
  }
  std::string expected = base::concat("*", 1 + rows.size(), " :", rows.size());
  for (const auto& [order, row] : rows) expected += row;
  host.us_per_look = 2000;  // each look at the clock ends a slice
  EXPECT_TRUE(expected ==
              ask_waiting("FT.AGGREGATE i * FILTER @n%7 GROUPBY 1 @t REDUCE SUM 1 @n AS s "
                          "REDUCE COUNT_DISTINCT 1 @n AS d REDUCE QUANTILE 2 @n 0.5 AS m "
                          "REDUCE TOLIST 1 @n AS l SORTBY 3 @s DESC @t MAX 9999 TIMEOUT 0"));
  EXPECT_GT(waited_ticks_, 100);
}

}  // namespace
}  // namespace kvorum::server
