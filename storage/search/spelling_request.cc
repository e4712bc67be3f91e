#include "storage/search/spelling_request.h"

#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/long_work.h"
#include "base/text.h"
#include "storage/search/dictionaries.h"

namespace kvorum::search {
namespace {

// Each unknown word is listed once, with all the fields in which it is looked for.
class UnknownWords {
 public:
  explicit UnknownWords(const Index& index) : index_(index) {}

  void add_those_of(const Query& query);

  std::vector<Query> all;

 private:
  void add(const std::string& word, TextFields fields);

  const Index& index_;
  absl::flat_hash_map<std::string, size_t> places_;  // in `all`
};

void UnknownWords::add(const std::string& word, TextFields fields) {
  if (const auto [place, is_new] = places_.try_emplace(word, all.size()); !is_new) {
    all[place->second].text_fields |= fields;
  } else {
    all.push_back({.kind = Query::Kind::kWord,
                   .terms = {{TermPattern::Kind::kFuzzy, word}},
                   .text_fields = fields});
  }
}

void UnknownWords::add_those_of(const Query& query) {
  if (query.origin == Query::Origin::kExpansion || all.size() > kMaxCheckedWords) return;
  if (query.origin == Query::Origin::kCuttings) {
    // A word is right if either kind of field has it. If not, its folded form stands for both.
    UnknownWords plain(index_), folded(index_);
    plain.add_those_of(query.children.front());
    folded.add_those_of(query.children.back());
    if (plain.all.empty()) return;
    for (const Query& each : folded.all)
      add(each.terms.front().text, each.text_fields | plain.all.front().text_fields);
    return;
  }
  for (const Query& child : query.children) add_those_of(child);
  if (query.kind != Query::Kind::kWord) return;
  const TermPattern& word = query.terms.front();
  if (word.is_expanded() || word.text.empty() || word.text.size() > kMaxPatternBytes) return;
  const std::optional<TermNumber> term = index_.words().find(word.text);
  if (!term.has_value() || index_.count_shown(index_.words().postings(*term), /*enough=*/1) == 0)
    add(word.text, query.text_fields);
}

void read_dictionary(ArgumentReader& in, SpellingRequest& request) {
  if (in.left() < 2) return in.fail("TERM arg is given but no TERM params comes after");
  const std::string_view use = in.accept_any("INCLUDE EXCLUDE");
  if (use.empty()) return in.fail("bad format, exclude/include operation was not given");
  const std::string_view name = Dictionary::shortened(in.take({}));
  (use == "INCLUDE" ? request.included : request.excluded).emplace_back(name);
  if (request.included.size() + request.excluded.size() > kMaxCheckedDictionaries)
    in.fail(base::concat("ERR TERMS is limited to ", kMaxCheckedDictionaries, " dictionaries"));
}

}  // namespace

absl::StatusOr<SpellingRequest> parse_spelling(Arguments arguments, const Index& index,
                                               const QueryDefaults& defaults) {
  constexpr int kMostDistance = 4;
  ArgumentReader in(arguments);
  QueryRequestReader reader(in, index.definition(), defaults);
  SpellingRequest request;
  int& distance = request.distance;
  for (base::LongLoop loop; in.left() > 0; loop.step()) {
    if (in.accept("DISTANCE")) {
      if (in.left() == 0) in.fail("DISTANCE arg is given but no DISTANCE comes after");
      distance = base::parse_integer<int>(in.take({})).value_or(0);
      if (distance < 1 || distance > kMostDistance)
        in.fail("bad distance given, distance must be a natural number between 1 to 4");
    } else if (in.accept("TERMS")) {
      read_dictionary(in, request);
    } else if (!reader.read_option()) {
      reader.refuse_option();
    }
  }
  const absl::StatusOr<QueryRequest> query = reader.finish();
  if (!query.ok()) return query.status();
  UnknownWords words(index);
  words.add_those_of(query->query);
  if (words.all.size() > kMaxCheckedWords) {
    return absl::OutOfRangeError(
        base::concat("ERR FT.SPELLCHECK is limited to ", kMaxCheckedWords, " unknown words"));
  }
  for (Query& word : words.all) word.terms.front().distance = distance;
  request.unknown.query = {.kind = Query::Kind::kOr, .children = std::move(words.all)};
  request.unknown.timeout_ms = query->timeout_ms;
  return request;
}

}  // namespace kvorum::search
