#include "storage/search/definition.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <ranges>
#include <utility>

#include "base/text.h"
#include "storage/search/covered_keys.h"
#include "storage/search/errors.h"
#include "storage/search/limits.h"
#include "storage/search/numbers.h"
#include "storage/values/row.h"

namespace kvorum::search {
namespace {

// In the order of FieldType.
constexpr std::string_view kTypeNames[] = {"TEXT", "TAG", "NUMERIC", "GEO", "VECTOR"};
constexpr std::string_view kLeastStampOption = "_LEAST_STAMP";

Field field_of_option(std::string_view identifier, FieldType type) {
  Field field;
  field.name = field.identifier = identifier;
  field.type = type;
  return field;
}

class DefinitionParser {
 public:
  DefinitionParser(std::string_view index, Arguments arguments) : index_(index), in_(arguments) {}

  absl::StatusOr<Definition> parse() {
    while (in_.left() > 0 && !(has_schema_ = in_.accept("SCHEMA"))) read_option();
    if (in_.left() == 0) in_.fail(has_schema_ ? "Fields arguments are missing" : "No schema found");
    if (result_.prefixes.empty()) result_.prefixes.emplace_back();
    if (result_.score_field.has_value()) find_path(*result_.score_field);
    if (result_.language_field.has_value()) find_path(*result_.language_field);
    while (in_.left() > 0) read_field();
    if (!in_.status().ok()) return in_.status();
    if (absl::Status status = CoveredKeys(result_).status(); !status.ok()) return status;
    return std::move(result_);
  }

 private:
  void read_option();
  // Reads an option that is new in format version 17. False if the next argument is not one.
  bool read_version_17_option();
  void read_field();
  void read_type(Field& field);
  [[nodiscard]] bool is_at_field() const;
  bool accept_unless_field(std::string_view option);
  bool read_option_of_type(Field& field);
  bool read_fold(Field& field);
  void find_path(Field& field);
  void add(Field field);

  const std::string_view index_;
  ArgumentReader in_;
  Definition result_;
  size_t text_fields_ = 0;
  bool has_schema_ = false;
};

void DefinitionParser::read_option() {
  if (read_version_17_option()) return;
  if (in_.accept("ON")) {
    const std::string_view type = in_.take("ON");
    const bool json = base::equal_ignoring_case(type, "JSON");
    if (!json && !base::equal_ignoring_case(type, "HASH"))
      in_.fail(base::concat("Invalid rule type: ", excerpt(type)));
    result_.type = json ? storage::ValueType::kDocument : storage::ValueType::kHash;
  } else if (in_.accept("PREFIX")) {
    const Arguments prefixes = in_.take_list("PREFIX");
    result_.prefixes.assign(prefixes.begin(), prefixes.end());
  } else if (in_.accept("STOPWORDS")) {
    const Arguments words = in_.take_list("STOPWORDS");
    result_.stop_words = StopWords(result_.own_stop_words.emplace(words.begin(), words.end()));
  } else if (in_.accept("LANGUAGE")) {
    result_.language = in_.take_language("Invalid language");
  } else if (in_.accept("SCORE")) {
    result_.score = parse_real(in_.take("SCORE")).value_or(-1);
    if (result_.score < 0 || result_.score > 1) in_.fail("Invalid score");
  } else if (in_.accept("SCORE_FIELD")) {
    result_.score_field = field_of_option(in_.take("SCORE_FIELD"), FieldType::kNumeric);
  } else if (in_.accept("INDEXALL")) {  // an index always lists all its keys
    if (in_.accept_any("ENABLE DISABLE").empty())
      in_.fail("Invalid argument for `INDEXALL`, use ENABLE/DISABLE");
  } else if (const auto hint = in_.accept_any("NOFREQS NOFIELDS NOOFFSETS NOHL MAXTEXTFIELDS");
             !hint.empty()) {
    result_.hints.push_back(hint);
  } else if (const auto absent = in_.accept_any("PAYLOAD_FIELD TEMPORARY"); !absent.empty()) {
    in_.fail(not_supported(absent));
  } else if (in_.accept_any("ASYNC NOSCOREIDX").empty()) {  // Redis ignores these two
    in_.fail(base::concat("Unknown argument `", excerpt(in_.take({})), "`"));
  }
}

bool DefinitionParser::read_version_17_option() {
  const std::string_view option = in_.accept_any("FILTER LANGUAGE_FIELD SKIPINITIALSCAN");
  if (option == "FILTER") {
    result_.filter = in_.take(option);
  } else if (option == "LANGUAGE_FIELD") {
    result_.language_field = field_of_option(in_.take(option), FieldType::kText);
  } else if (!option.empty()) {
    result_.skips_initial_scan = true;
  } else if (in_.accept(kLeastStampOption)) {
    const auto stamp = base::parse_integer<uint64_t>(in_.take(kLeastStampOption));
    if (!stamp.has_value()) in_.fail("Invalid stamp");
    if (result_.least_stamp == storage::Hlc{0})  // the first one counts
      result_.least_stamp = storage::Hlc{stamp.value_or(0)};
  } else {
    return false;
  }
  result_.feature_of_version_17 = option.empty() ? "SKIPINITIALSCAN" : option;
  return true;
}

void DefinitionParser::read_field() {
  Field field;
  field.name = field.identifier = in_.take({});
  if (in_.accept("AS")) {
    if (in_.left() == 0) in_.fail("AS requires an argument");
    field.name = in_.take("AS");
  }
  read_type(field);
  while (read_option_of_type(field)) continue;
  while (true) {
    if (in_.accept("SORTABLE")) {
      field.sortable = true;
      field.sorts_as_written = in_.accept("UNF") || field.type == FieldType::kNumeric ||
                               field.case_sensitive || result_.is_on_json();
    } else if (in_.accept("NOINDEX")) {
      field.no_index = true;
    } else if (!read_fold(field)) {
      break;
    }
  }
  find_path(field);
  add(std::move(field));
}

void DefinitionParser::read_type(Field& field) {
  const std::string_view name = excerpt(field.name);
  if (in_.left() == 0) return in_.fail(base::concat("Field `", name, "` does not have a type"));
  for (const FieldType type : {FieldType::kText, FieldType::kTag, FieldType::kNumeric,
                               FieldType::kGeo, FieldType::kVector}) {
    if (!in_.accept(name_of(type))) continue;
    field.type = type;
    if (type == FieldType::kTag && !result_.is_on_json()) field.separator = ',';
    if (type == FieldType::kVector) field.vector = read_vector_field(in_);
    return;
  }
  if (in_.accept("GEOSHAPE")) return in_.fail(not_supported("the field type GEOSHAPE"));
  in_.fail(base::concat("Invalid field type for field `", name, "`"));
}

// Tells "fold TAG", which is a field, from "FOLD text TEXT", which is an option before a field.
// In a row of fields every second word is a type or AS, so such words come in an odd number after
// a field's name, and in an even number after an option.
bool DefinitionParser::is_at_field() const {
  size_t count = 0;
  const auto is_next = [&](std::string_view word) {
    return base::equal_ignoring_case(in_.peek(1 + count), word);
  };
  while (is_next("AS") || std::ranges::any_of(kTypeNames, is_next)) ++count;
  return count % 2 != 0;
}

// For an option with a value. "weight NUMERIC" begins a field, which FT.ALTER may have appended.
bool DefinitionParser::accept_unless_field(std::string_view option) {
  if (!base::equal_ignoring_case(in_.peek(0), option)) return false;
  if (!is_at_field()) return in_.accept(option);
  result_.feature_of_version_17 = "a field that is named like an option";
  return false;
}

// Returns false if the next argument is not an option of this field's type.
bool DefinitionParser::read_option_of_type(Field& field) {
  const bool text = field.type == FieldType::kText, tag = field.type == FieldType::kTag;
  if (in_.accept("INDEXMISSING")) {
    field.index_missing = true;
  } else if ((text || tag) && in_.accept("INDEXEMPTY")) {
    field.index_empty = true;
  } else if ((text || tag) && in_.accept("WITHSUFFIXTRIE")) {
    field.with_suffix_trie = true;
  } else if (text && in_.accept("NOSTEM")) {
    field.no_stem = true;
  } else if (text && accept_unless_field("WEIGHT")) {
    field.weight = in_.take_real("weight");
  } else if (text && accept_unless_field("PHONETIC")) {
    in_.fail(not_supported("PHONETIC"));
  } else if (tag && in_.accept("CASESENSITIVE")) {
    field.case_sensitive = true;
  } else if (tag && accept_unless_field("SEPARATOR")) {
    if (in_.left() == 0) in_.fail("SEPARATOR requires an argument");
    const std::string_view separator = in_.take("SEPARATOR");
    if (separator.size() != 1) {
      in_.fail(
          base::concat("Tag separator must be a single character. Got `", excerpt(separator), "`"));
    } else {
      field.separator = separator.front();
    }
  } else {
    return read_fold(field);
  }
  return true;
}

bool DefinitionParser::read_fold(Field& field) {
  if (field.type != FieldType::kText || !base::equal_ignoring_case(in_.peek(0), "FOLD") ||
      is_at_field())
    return false;
  in_.accept("FOLD");
  field.cutting = Cutting::kFolded;
  result_.feature_of_version_17 = "FOLD";
  return true;
}

void DefinitionParser::find_path(Field& field) {
  if (!result_.is_on_json()) return;
  absl::StatusOr<json::Path> path = parse_field_path(field.identifier);
  if (path.ok()) {
    field.path = *std::move(path);
  } else {
    in_.fail(base::concat("Invalid JSONPath '", excerpt(field.identifier), "' in attribute '",
                          excerpt(field.name), "' in index '", excerpt(index_), "'"));
  }
}

void DefinitionParser::add(Field field) {
  const std::string_view name = excerpt(field.name);
  if (name.empty()) return in_.fail("Field name cannot be empty");
  if (result_.find(field.name) != nullptr)
    return in_.fail(base::concat("Duplicate field in schema - ", name));
  if (field.no_index && field.index_missing) {
    return in_.fail(base::concat(
        "'Field cannot be defined with both `NOINDEX` and `INDEXMISSING` `", name, "` '"));
  }
  if (field.type == FieldType::kVector && (field.sortable || field.no_index))
    return in_.fail(base::concat("Vector field `", name, "` cannot be SORTABLE or NOINDEX"));
  if (result_.fields.size() == kMaxFields)
    return in_.fail(base::concat("Schema is limited to ", kMaxFields, " fields"));
  if (field.type == FieldType::kText && !field.no_index) {
    if (text_fields_ == kMaxTextFields)
      return in_.fail(base::concat("Schema is limited to ", kMaxTextFields, " TEXT fields"));
    field.bit = TextFields(1) << static_cast<int>(text_fields_++);
    result_.text_fields |= field.bit;
    if (field.cutting == Cutting::kFolded) result_.folded_fields |= field.bit;
    if (!field.no_stem) result_.stemmed_fields |= field.bit;
  }
  field.number = result_.fields.size();
  result_.fields.push_back(std::move(field));
}

}  // namespace

std::string_view name_of(FieldType type) { return kTypeNames[static_cast<size_t>(type)]; }

const Field* Definition::find(std::string_view name) const {
  const auto found = std::ranges::find(fields, name, &Field::name);
  return found == fields.end() ? nullptr : &*found;
}

bool Definition::has_prefix_of(std::string_view key) const {
  return std::ranges::any_of(prefixes, [key](const auto& each) { return key.starts_with(each); });
}

void Definition::take_new_fields(Definition altered) {
  fields.append_range(altered.fields | std::views::drop(fields.size()) | std::views::as_rvalue);
  text_fields = altered.text_fields;
  stemmed_fields = altered.stemmed_fields;
  folded_fields = altered.folded_fields;
  feature_of_version_17 = altered.feature_of_version_17;
}

bool Definition::hides(std::string_view hash_field) const {
  return (score_field.has_value() && hash_field == score_field->name) ||
         (language_field.has_value() && hash_field == language_field->name);
}

absl::StatusOr<Definition> parse_definition(std::string_view index, Arguments arguments) {
  size_t bytes = index.size();
  // The stamp is added to a definition that has been accepted.
  const bool has_stamp = arguments.size() >= 2 && arguments[0] == kLeastStampOption;
  for (const std::string_view argument : arguments.subspan(has_stamp ? 2 : 0))
    bytes += argument.size() + 1;
  if (bytes > kMaxDefinitionBytes)
    return absl::InvalidArgumentError("ERR the definition of an index is limited to 1 MiB");
  return DefinitionParser(index, arguments).parse();
}

absl::StatusOr<json::Path> parse_field_path(std::string_view text) {
  const bool lacks_dot = text.size() > 1 && text[0] == '$' && text[1] != '.' && text[1] != '[';
  return lacks_dot ? json::parse_path(base::concat("$.", text.substr(1))) : json::parse_path(text);
}

std::string encode_definition(Arguments arguments) {
  std::string bytes;
  for (const std::string_view argument : arguments)
    storage::append_row({.name = argument}, storage::RowTail::kNothing, bytes);
  return bytes;
}

absl::StatusOr<Definition> decode_definition(std::string_view index, std::string_view bytes) {
  std::vector<std::string_view> arguments;
  for (storage::Row row; !bytes.empty(); arguments.push_back(row.name)) {
    if (!take_row(bytes, storage::RowTail::kNothing, row))
      return absl::DataLossError("its definition is damaged");
  }
  return parse_definition(index, arguments);
}

namespace {

absl::StatusOr<std::string> with_encoded_fields(std::string_view index, std::string_view bytes,
                                                std::string_view added) {
  const absl::StatusOr<Definition> before = decode_definition(index, bytes);
  if (!before.ok()) return before.status();
  // They must be whole fields by themselves, and not options of the last one before them.
  const std::array<std::string_view, 3> head = {"ON", before->is_on_json() ? "JSON" : "HASH",
                                                "SCHEMA"};
  const absl::StatusOr<Definition> alone =
      decode_definition(index, base::concat(encode_definition(head), added));
  if (!alone.ok()) return alone.status();
  std::string all = base::concat(bytes, added);
  const absl::StatusOr<Definition> after = decode_definition(index, all);
  if (!after.ok()) return after.status();
  if (after->fields.size() == before->fields.size() + alone->fields.size()) return all;
  return absl::InvalidArgumentError("ERR the first new field has the name of an option");
}

}  // namespace

absl::StatusOr<std::string> with_more_fields(std::string_view index, std::string_view bytes,
                                             Arguments fields) {
  return with_encoded_fields(index, bytes, encode_definition(fields));
}

bool only_adds_fields(std::string_view index, std::string_view before, std::string_view after) {
  if (!after.starts_with(before) ||
      !with_encoded_fields(index, before, after.substr(before.size())).ok()) {
    return false;
  }
  // A name in the filter means another value once a field of the index has it.
  const Definition altered = *decode_definition(index, after);
  if (!altered.filter.has_value()) return true;
  const std::string filter = without_escapes(*altered.filter);
  return std::ranges::none_of(
      altered.fields | std::views::drop(decode_definition(index, before)->fields.size()),
      [&](const Field& field) { return filter.contains(base::concat("@", field.name)); });
}

std::string with_least_stamp(std::string_view bytes, storage::Hlc stamp) {
  const std::string number = base::concat(stamp.value());
  return base::concat(encode_definition(std::array<std::string_view, 2>{kLeastStampOption, number}),
                      bytes);
}

StampAndRest split_least_stamp(std::string_view bytes) {
  StampAndRest split{.rest = bytes};
  for (storage::Row word;
       take_row(bytes, storage::RowTail::kNothing, word) && word.name == kLeastStampOption &&
       take_row(bytes, storage::RowTail::kNothing, word);
       split.rest = bytes) {
    if (split.least_stamp == storage::Hlc{0})
      split.least_stamp = storage::Hlc{base::parse_integer<uint64_t>(word.name).value_or(0)};
  }
  return split;
}

std::string encode_alias(std::string_view index) {
  return encode_definition(std::array<std::string_view, 2>{"ALIAS", index});
}

std::optional<std::string_view> decode_alias(std::string_view bytes) {
  storage::Row word, index;
  const bool is_alias = take_row(bytes, storage::RowTail::kNothing, word) && word.name == "ALIAS" &&
                        take_row(bytes, storage::RowTail::kNothing, index);
  return is_alias ? std::optional(index.name) : std::nullopt;
}

}  // namespace kvorum::search
