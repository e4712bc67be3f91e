// The list is a count, and for each index: its name, flags, fields, the rule for its keys, stop
// words and synonyms if the flags say so, its idle time, and its aliases. That of the dictionaries
// is a count, and for each: its name, a count, and each word with a score.
#include "storage/rdb/rdb_indexes.h"

#include <bit>
#include <cstddef>
#include <format>
#include <initializer_list>
#include <optional>
#include <span>
#include <utility>

#include "base/text.h"
#include "storage/rdb/rdb_module.h"
#include "storage/rdb/rdb_skip.h"

namespace kvorum::storage {
namespace {

// The module's encoding versions that have changed the layout, with their first releases.
namespace index_encoding {
constexpr uint64_t kOldest = 21;       // 2.6
constexpr uint64_t kTiered = 22;       // 2.8: a graph is wrapped in another algorithm
constexpr uint64_t kCoordinates = 23;  // 2.8: of GEOSHAPE
constexpr uint64_t kIndexAll = 24;     // 8.0
constexpr uint64_t kEpsilon = 25;      // 8.2: also SVS-VAMANA, and no more capacities
constexpr uint64_t kRerank = 27;       // 8.10
constexpr uint64_t kCompression = 28;  // 8.12
constexpr uint64_t kNewest = 29;       // 8.12
}  // namespace index_encoding

struct IndexListPart {
  uint64_t kind = rdb_module::kEnd;
  uint64_t number = 0;  // or the bits of a double
  std::string text = {};
};

using IndexWords = std::vector<std::string>;

void add_words(IndexWords& words, std::initializer_list<std::string_view> more) {
  for (const std::string_view word : more) words.emplace_back(word);
}

void add_counted_words(IndexWords& words, std::string_view head, const IndexWords& list) {
  add_words(words, {head, std::to_string(list.size())});
  words.insert(words.end(), list.begin(), list.end());
}

class IndexListParser {
 public:
  IndexListParser(std::span<const IndexListPart> parts, uint64_t version)
      : rest_(parts), version_(version) {}

  std::optional<std::vector<RdbIndex>> parse() {
    std::vector<RdbIndex> all;
    for (uint64_t left = number(); ok_ && left > 0; --left) all.push_back(index());
    if (!ok_ || !rest_.empty()) return std::nullopt;
    return all;
  }
  std::optional<WordsByName> parse_dictionaries() {
    WordsByName all;
    expect(version_ == 1);
    for (uint64_t left = number(); ok_ && left > 0; --left) {
      IndexWords& words = all[std::string(text())];
      for (uint64_t count = number(); ok_ && count > 0; --count, take(rdb_module::kDouble))
        words.emplace_back(text());
    }
    if (!ok_ || !rest_.empty()) return std::nullopt;
    return all;
  }

 private:
  void expect(bool condition) { ok_ = ok_ && condition; }
  // Null, and no longer ok_, if the next part is of another kind.
  const IndexListPart* take(uint64_t kind) {
    expect(!rest_.empty() && rest_.front().kind == kind);
    if (!ok_) return nullptr;
    const IndexListPart* part = &rest_.front();
    rest_ = rest_.subspan(1);
    return part;
  }
  // Redis writes signed numbers as such too.
  uint64_t number() {
    const IndexListPart* part = take(rdb_module::kUnsigned);
    return part == nullptr ? 0 : part->number;
  }
  void skip_numbers(int count) {
    for (int i = 0; i < count; ++i) number();
  }
  std::string real() {
    const IndexListPart* part = take(rdb_module::kDouble);
    const double value = part == nullptr ? 0.0 : std::bit_cast<double>(part->number);
    return std::format("{}", value);
  }
  // The word at the place that the next number gives.
  std::string_view choice(std::string_view words) {
    const std::vector<std::string_view> all = base::split(words, " ");
    const uint64_t place = number();
    expect(place < all.size());
    return ok_ ? all[place] : std::string_view();
  }
  std::string_view text() {
    const IndexListPart* part = take(rdb_module::kString);
    std::string_view found = part == nullptr ? std::string_view() : std::string_view(part->text);
    if (found.ends_with('\0')) found.remove_suffix(1);
    return found;
  }
  std::string_view text_or(std::string_view absent) {
    const uint64_t present = number();
    expect(present <= 1);
    return present == 1 ? text() : absent;
  }
  IndexWords texts() {
    IndexWords all;
    for (uint64_t left = number(); ok_ && left > 0; --left) all.emplace_back(text());
    return all;
  }

  RdbIndex index();
  void read_rule(IndexWords& words);
  void read_field(IndexWords& words);
  void read_vector(IndexWords& words);
  void read_graph(IndexWords& pairs);

  std::span<const IndexListPart> rest_;
  const uint64_t version_;
  bool ok_ = true;
};

// SKIPINITIALSCAN is passed over: Redis too indexes all keys when it loads a dump.
RdbIndex IndexListParser::index() {
  constexpr uint64_t kOffsets = 0x1, kFields = 0x2, kStopWords = 0x8, kFrequencies = 0x10,
                     kHighlights = 0x40, kManyFields = 0x80, kSynonyms = 0x100, kTemporary = 0x200,
                     kPhonetic = 0x400;
  expect(version_ >= index_encoding::kOldest && version_ <= index_encoding::kNewest);
  RdbIndex found{.name = std::string(text())};
  const uint64_t flags = number();
  const auto has = [flags](uint64_t flag) { return (flags & flag) != 0; };
  IndexWords schema = {"SCHEMA"};
  for (uint64_t left = number(); ok_ && left > 0; --left) read_field(schema);
  IndexWords& words = found.arguments;
  read_rule(words);
  if (has(kStopWords)) add_counted_words(words, "STOPWORDS", texts());
  if (!has(kFrequencies)) words.emplace_back("NOFREQS");
  if (!has(kFields)) words.emplace_back("NOFIELDS");
  if (!has(kHighlights)) words.emplace_back(has(kOffsets) ? "NOHL" : "NOOFFSETS");
  if (has(kManyFields)) words.emplace_back("MAXTEXTFIELDS");
  words.insert(words.end(), schema.begin(), schema.end());
  if (has(kPhonetic)) found.unsupported = "has a PHONETIC field";
  if (has(kTemporary)) found.unsupported = "is TEMPORARY";
  for (uint64_t left = has(kSynonyms) ? number() : 0; ok_ && left > 0; --left) {
    const std::string_view word = text();
    for (const std::string& group : texts()) found.synonyms[group].emplace_back(word);
  }
  number();  // the idle time
  found.aliases = texts();
  return found;
}

void IndexListParser::read_rule(IndexWords& words) {
  constexpr std::string_view kLanguages =
      "english arabic basque catalan chinese danish dutch finnish french german greek hindi "
      "hungarian italian indonesian irish lithuanian nepali norwegian portuguese romanian russian "
      "spanish swedish tamil turkish armenian serbian yiddish tagalog malay";
  const std::string_view type = text();
  add_words(words, {"ON", type});
  add_counted_words(words, "PREFIX", texts());
  for (const char* option : {"FILTER", "LANGUAGE_FIELD", "SCORE_FIELD", "PAYLOAD_FIELD"}) {
    if (const std::string_view value = text_or(""); !value.empty())
      add_words(words, {option, value});
  }
  add_words(words, {"SCORE", real()});
  add_words(words, {"LANGUAGE", choice(kLanguages)});
  if (version_ >= index_encoding::kIndexAll) number();
}

void IndexListParser::read_field(IndexWords& words) {
  constexpr uint64_t kText = 0x1, kNumeric = 0x2, kGeo = 0x4, kTag = 0x8, kVector = 0x10,
                     kShape = 0x20;
  constexpr uint64_t kCaseSensitive = 0x1, kKnownOptions = 0x3ef;
  // In the order in which FT.CREATE takes them.
  constexpr std::pair<uint64_t, std::string_view> kOptions[] = {
      {0x2, "NOSTEM"},         {0x40, "WITHSUFFIXTRIE"}, {0x100, "INDEXEMPTY"},
      {0x200, "INDEXMISSING"}, {0x1, "SORTABLE"},        {0x20, "UNF"},
      {0x4, "NOINDEX"}};
  const std::string_view name = text();
  add_words(words, {text_or(name), "AS", name});
  const uint64_t type = number();
  const uint64_t options = number();
  expect((options & ~kKnownOptions) == 0);
  number();  // its place among the sortable fields
  if (type == kText) {
    number();  // its place among the text fields
    add_words(words, {"TEXT", "WEIGHT", real()});
  } else if (type == kTag) {
    words.emplace_back("TAG");
    if ((number() & kCaseSensitive) != 0) words.emplace_back("CASESENSITIVE");
    if (const std::string_view separator = text(); !separator.empty())
      add_words(words, {"SEPARATOR", separator});
  } else if (type == kVector) {
    words.emplace_back("VECTOR");
    read_vector(words);
  } else if (type == kShape) {
    words.emplace_back("GEOSHAPE");
    if (version_ >= index_encoding::kCoordinates) number();
  } else {
    expect(type == kNumeric || type == kGeo);
    words.emplace_back(type == kGeo ? "GEO" : "NUMERIC");
  }
  for (const auto& [bit, word] : kOptions) {
    if ((options & bit) != 0) words.emplace_back(word);
  }
}

void IndexListParser::read_vector(IndexWords& words) {
  constexpr std::string_view kAlgorithms = "FLAT HNSW tiered SVS-VAMANA";
  number();  // the bytes of a vector
  std::string_view algorithm = choice(kAlgorithms);
  if (version_ >= index_encoding::kTiered && algorithm == "tiered") {
    algorithm = choice(kAlgorithms);
    number();  // when the wrapper's work begins
  }
  IndexWords pairs;
  add_words(pairs, {"TYPE", choice("FLOAT32 FLOAT64 BFLOAT16 FLOAT16 INT8 UINT8")});
  add_words(pairs, {"DIM", std::to_string(number())});
  add_words(pairs, {"DISTANCE_METRIC", choice("L2 IP COSINE")});
  number();  // whether the path may lead to several vectors
  if (algorithm == "HNSW") {
    read_graph(pairs);
  } else if (algorithm == "FLAT") {
    if (version_ < index_encoding::kEpsilon) skip_numbers(2);  // INITIAL_CAP and BLOCK_SIZE
  } else {
    expect(algorithm == "SVS-VAMANA");
    skip_numbers(5);
    real();
  }
  add_counted_words(words, algorithm, pairs);
}

void IndexListParser::read_graph(IndexWords& pairs) {
  const bool has_epsilon = version_ >= index_encoding::kEpsilon;
  if (!has_epsilon) number();  // INITIAL_CAP
  // 0 stands for the default.
  const auto add = [&pairs](std::string_view option, const std::string& value) {
    if (value != "0") add_words(pairs, {option, value});
  };
  add("M", std::to_string(number()));
  add("EF_CONSTRUCTION", std::to_string(number()));
  add("EF_RUNTIME", std::to_string(number()));
  if (has_epsilon) add("EPSILON", real());
  if (version_ >= index_encoding::kCompression) {
    add("COMPRESSION", std::to_string(number()));
    number();  // how many vectors train it
  }
  if (version_ >= index_encoding::kRerank) number();  // only for graphs on disk
}

bool take_index_list_part(RdbInput& input, IndexListPart& part) {
  if (!input.take_length(part.kind)) return false;
  switch (part.kind) {
    case rdb_module::kEnd:
      return true;
    case rdb_module::kSigned:
    case rdb_module::kUnsigned:
      return input.take_length(part.number);
    case rdb_module::kFloat:
      return input.skip(sizeof(float));
    case rdb_module::kDouble:
      return input.take_number(part.number);
    case rdb_module::kString: {
      std::string_view text;
      if (!input.take_string(text)) return false;
      part.text = text;
      return true;
    }
    default:
      return input.refuse("a module's value with a part of an unknown type");
  }
}

// `parts` stays nullopt if there are too many.
bool take_index_list(RdbInput& input, std::optional<std::vector<IndexListPart>>& parts) {
  constexpr size_t kMostBytes = size_t{128} << 20;
  std::vector<IndexListPart> taken;
  for (size_t bytes = 0; bytes < kMostBytes;) {
    IndexListPart part;
    if (!take_index_list_part(input, part)) return false;
    if (part.kind == rdb_module::kEnd) {
      parts = std::move(taken);
      return true;
    }
    bytes += sizeof(part) + part.text.size();
    taken.push_back(std::move(part));
  }
  return skip_module_parts(input);
}

}  // namespace

bool take_module_data(RdbInput& input, RdbIndexes& indexes, uint64_t& other_parts) {
  constexpr uint64_t kVersionBits = 1023, kIndexListId = rdb_module::id_of("ft_index0", 0),
                     kDictionariesId = rdb_module::id_of("scdtype00", 0),
                     kValkeySearchId = rdb_module::id_of("Vk-Search", 0);
  // After the id: whether it is to be loaded before the keys or after them.
  uint64_t id = 0, ignored = 0;
  if (!input.take_length(id) || !input.take_length(ignored) || !input.take_length(ignored))
    return false;
  const uint64_t type = id & ~kVersionBits;
  if (type != kIndexListId && type != kDictionariesId) {
    if (type == kValkeySearchId) {
      indexes.state = RdbIndexes::State::kOfValkey;
    } else {
      ++other_parts;
    }
    return skip_module_parts(input);
  }
  std::optional<std::vector<IndexListPart>> parts;
  if (!take_index_list(input, parts)) return false;
  // Redis up to 7 also calls the module before the keys, where it saves no dictionaries.
  if (type == kDictionariesId && parts.has_value() && parts->empty()) return true;
  IndexListParser parser(parts.has_value() ? *parts : std::span<const IndexListPart>(),
                         id & kVersionBits);
  if (type == kDictionariesId) {
    std::optional<WordsByName> all = parser.parse_dictionaries();
    indexes.has_unreadable_dictionaries = !all.has_value();
    indexes.dictionaries = std::move(all).value_or(WordsByName());
  } else {
    std::optional<std::vector<RdbIndex>> all = parser.parse();
    indexes.state = all.has_value() ? RdbIndexes::State::kRead : RdbIndexes::State::kUnreadable;
    indexes.all = std::move(all).value_or(std::vector<RdbIndex>());
  }
  return true;
}

}  // namespace kvorum::storage
