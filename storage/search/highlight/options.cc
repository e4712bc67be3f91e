#include "storage/search/highlight/options.h"

#include <cstdint>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "base/long_work.h"
#include "base/text.h"
#include "storage/search/errors.h"
#include "storage/search/numbers.h"
#include "storage/search/unicode.h"

namespace kvorum::search::highlight {
namespace {

bool is_valid_utf8(std::string_view text) {
  for (; !text.empty(); text.remove_prefix(first_letter_bytes(text))) {
    if (first_letter(text).code_point < 0) return false;
  }
  return true;
}

// Reads the values of one option. As in Redis, all errors of syntax have the same text.
class ClauseReader {
 public:
  ClauseReader(ArgumentReader& in, const Definition& definition, std::string_view option)
      : in_(in), option_(option), is_on_json_(definition.is_on_json()) {}

  void refuse() { in_.fail(base::concat("Bad arguments for ", option_)); }

  Arguments take_fields(size_t named_before) {
    if (!in_.accept("FIELDS")) return {};
    const std::optional<uint64_t> count = parse_count(in_.peek(0));
    if (!count.has_value() || *count >= in_.left()) {
      refuse();
    } else if (named_before + *count > kMaxNamedFields) {
      in_.fail(base::concat("ERR ", option_, " is limited to ", kMaxNamedFields, " fields"));
    }
    return in_.take_list(option_);
  }

  size_t take_number(std::string_view name, size_t most) {
    const std::optional<uint64_t> number = parse_count(take());
    if (!number.has_value()) refuse();
    if (number.value_or(0) > most) in_.fail(base::concat("ERR ", name, " is limited to ", most));
    return number.value_or(0);
  }

  std::string take_mark(std::string_view name) {
    const std::string_view text = take();
    if (text.size() > kMaxMarkBytes) {
      in_.fail(base::concat("ERR ", name, " is limited to ", kMaxMarkBytes, " bytes"));
      return {};
    }
    if (is_on_json_ && !is_valid_utf8(text))
      in_.fail(base::concat("ERR ", name, " must be valid UTF-8 for JSON documents"));
    return std::string(text);
  }

 private:
  std::string_view take() {
    if (in_.left() == 0) refuse();
    return in_.take(option_);
  }

  ArgumentReader& in_;
  const std::string_view option_;
  const bool is_on_json_;
};

template <typename Settings>
void add_clause(Clauses<Settings>& clauses, Arguments names, const Settings& settings) {
  if (names.empty()) clauses.of_all = settings;
  for (const std::string_view name : names) clauses.named.emplace_back(std::string(name), settings);
}

}  // namespace

void read_highlight(ArgumentReader& in, const Definition& definition, Options& options) {
  ClauseReader clause(in, definition, "HIGHLIGHT");
  const Arguments names = clause.take_fields(options.tags.named.size());
  Tags tags;
  for (base::LongLoop loop;; loop.step()) {
    if (in.accept("TAGS")) {
      tags.open = clause.take_mark("TAGS");
      tags.close = clause.take_mark("TAGS");
    } else if (in.accept("ESCAPE")) {
      if (!in.accept("HTML")) clause.refuse();
      options.escapes_html = true;
    } else {
      break;
    }
  }
  add_clause(options.tags, names, tags);
}

void read_summarize(ArgumentReader& in, const Definition& definition, Options& options) {
  ClauseReader clause(in, definition, "SUMMARIZE");
  const Arguments names = clause.take_fields(options.summaries.named.size());
  Summary summary;
  for (base::LongLoop loop;; loop.step()) {
    if (in.accept("FRAGS")) {
      summary.fragments = clause.take_number("FRAGS", kMaxFragments);
    } else if (in.accept("LEN")) {
      summary.context_words = clause.take_number("LEN", kMaxContextWords);
    } else if (in.accept("SEPARATOR")) {
      summary.separator = clause.take_mark("SEPARATOR");
    } else {
      break;
    }
  }
  add_clause(options.summaries, names, summary);
}

void check_names(ArgumentReader& in, const Definition& definition, const Options& options,
                 const std::optional<std::vector<NamedField>>& returned) {
  if (options.tags.named.empty() && options.summaries.named.empty()) return;
  absl::flat_hash_set<std::string_view, base::TextHash> known;
  if (definition.is_on_json()) known.insert(std::string_view("$"));
  for (const Field& field : definition.fields) {
    known.insert(std::string_view(field.name));
    known.insert(std::string_view(field.identifier));
  }
  if (returned.has_value()) {
    for (const NamedField& field : *returned) {
      known.insert(std::string_view(field.name));
      known.insert(std::string_view(field.source));
    }
  }
  const auto check = [&](std::string_view name) {
    if (!known.contains(name)) in.fail(base::concat("No such property `", excerpt(name), "`"));
  };
  for (const auto& each : options.tags.named) check(each.first);
  for (const auto& each : options.summaries.named) check(each.first);
}

}  // namespace kvorum::search::highlight
