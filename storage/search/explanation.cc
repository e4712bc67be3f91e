#include "storage/search/explanation.h"

#include <algorithm>
#include <cmath>
#include <format>
#include <utility>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/search/numbers.h"

namespace kvorum::search {
namespace {

// An end that was left out has become its neighbour (exclusive_bound()), which has more digits.
std::pair<double, std::string_view> written_bound(double end, double outwards) {
  const double outer = std::nextafter(end, outwards);
  if (text_of_stored(outer).size() + 1 < text_of_stored(end).size()) return {outer, "<"};
  return {end, "<="};
}

bool is_phrase(const Query& query) {
  return query.nearness.slop == 0 && query.nearness.in_order &&
         std::ranges::all_of(query.children, [](const Query& child) {
           return child.kind == Query::Kind::kWord &&
                  child.terms.front().kind == TermPattern::Kind::kExact;
         });
}

std::string attributes_of(const Query& query) {
  std::string text;
  if (query.weight != 1) text += base::concat(" $weight: ", text_of_computed(query.weight), ";");
  if (query.kind == Query::Kind::kAnd && query.nearness.matters() && !is_phrase(query)) {
    if (query.nearness.slop >= 0) text += base::concat(" $slop: ", query.nearness.slop, ";");
    text += query.nearness.in_order ? " $inorder: true;" : " $inorder: false;";
  }
  return text.empty() ? text : base::concat(" => {", text, " }");
}

std::string describe_vector(const VectorQuery& query) {
  std::string text =
      query.is_range() ? base::concat("Vectors that are within ", text_of_computed(*query.radius),
                                      " distance radius from the query's vector")
                       : base::concat("K=", query.count, " nearest vectors to the query's vector");
  text += base::concat(" in vector index associated with field @", query.field->name);
  if (query.distance_name.empty()) return text;
  return base::concat(text, ", yields distance as `", query.distance_name, "`");
}

class Explainer {
 public:
  Explainer(const Definition& definition, Language language)
      : definition_(definition), language_(language) {}

  void add(const Query& query);
  void add_nearest(const VectorQuery& nearest, const Query& filter);
  [[nodiscard]] bool is_too_long() const { return text_.size() > kMaxExplanationBytes; }
  [[nodiscard]] std::string take_text() { return std::move(text_); }

 private:
  void add_line(std::string_view line) {
    loop_.step(4);
    if (!is_too_long()) text_.append(2 * depth_, ' ').append(line).append("\n");
  }
  // `add_inner` adds the lines between the braces.
  void add_block(std::string_view head, std::string_view tail, auto add_inner) {
    add_line(head);
    ++depth_;
    add_inner();
    --depth_;
    add_line(base::concat("}", tail));
  }
  void add_operator(const Query& query);
  void add_word(const Query& query);
  // Such as "@name|note:", if all its words are looked for in just these fields.
  [[nodiscard]] std::string fields_of(const Query& query) const;

  const Definition& definition_;
  const Language language_;
  Stemmer stemmer_;
  std::string text_;
  size_t depth_ = 0;
  base::LongLoop loop_;
};

void Explainer::add(const Query& query) {
  using enum Query::Kind;
  if (is_too_long()) return;
  const auto add_terms = [&] {
    for (const TermPattern& term : query.terms) add_line(describe(term));
  };
  switch (query.kind) {
    case kNothing:
      return add_line("<empty>");
    case kEverything:
      return add_line("<WILDCARD>" + attributes_of(query));
    case kWord:
      return add_word(query);
    case kTag:
      return add_block(base::concat("TAG:@", query.field->name, " {"), attributes_of(query),
                       add_terms);
    case kKey:
      return add_block("IDS {", {}, add_terms);
    case kVector:
      return add_line(base::concat("VECTOR {", describe_vector(*query.vector), "}"));
    case kNumber:
    case kCircle:
    case kMissing:
      return add_line(describe_condition(query) + attributes_of(query));
    default:
      return add_operator(query);
  }
}

void Explainer::add_operator(const Query& query) {
  using enum Query::Kind;
  const std::string_view head = query.kind == kNot        ? "NOT{"
                                : query.kind == kOptional ? "OPTIONAL{"
                                : query.kind == kOr       ? "UNION {"
                                : is_phrase(query)        ? "EXACT {"
                                                          : "INTERSECT {";
  add_block(base::concat(fields_of(query), head), attributes_of(query), [&] {
    for (const Query& child : query.children) add(child);
  });
}

// "+run" stands for all words with the stem "run".
void Explainer::add_word(const Query& query) {
  const std::string fields = fields_of(query);
  const TermPattern& first = query.terms.front();
  const auto add_expanded = [&](std::string_view term) {
    add_line(base::concat(fields, term, "(expanded)"));
  };
  if (query.origin == Query::Origin::kExpansion) {
    for (const TermPattern& term : query.terms) add_expanded(describe(term));
  } else if (first.kind != TermPattern::Kind::kStemmed) {
    add_line(base::concat(fields, describe(first), attributes_of(query)));
  } else {
    add_block(fields + "UNION {", attributes_of(query), [&] {
      const std::string_view stem = stemmer_.stem_of(first.text, language_);
      add_line(fields + first.text);
      add_expanded(base::concat("+", stem));
      if (stem != first.text) add_expanded(stem);
    });
  }
}

std::string Explainer::fields_of(const Query& query) const {
  const auto mask_of = [](this const auto& self, const Query& part) -> TextFields {
    if (part.kind == Query::Kind::kWord) return part.text_fields;
    if (part.children.empty()) return kAllTextFields;
    const TextFields first = self(part.children.front());
    for (size_t i = 1; i < part.children.size() && first != kAllTextFields; ++i) {
      if (self(part.children[i]) != first) return kAllTextFields;
    }
    return first;
  };
  const TextFields mask = mask_of(query);
  if (mask == kAllTextFields) return {};
  std::string names;
  for (const Field& field : definition_.fields) {
    if ((field.bit & mask) != 0) names += base::concat(names.empty() ? "" : "|", field.name);
  }
  return base::concat("@", names.empty() ? "NULL" : names, ":");
}

void Explainer::add_nearest(const VectorQuery& nearest, const Query& filter) {
  if (filter.kind == Query::Kind::kEverything)
    return add_line(base::concat("VECTOR {", describe_vector(nearest), "}"));
  add_block("VECTOR {", base::concat(" => {", describe_vector(nearest), "}"), [&] { add(filter); });
}

}  // namespace

std::string describe(const TermPattern& term) {
  const std::string& text = term.text;
  if (term.kind == TermPattern::Kind::kFuzzy)
    return base::concat("FUZZY{", text, term.is_prefix ? "*}" : "}");
  if (term.kind != TermPattern::Kind::kWildcard) return text.empty() ? "\"\"" : text;
  const bool begins = text.starts_with('*'), ends = text.ends_with('*');
  const bool is_affix =
      !text.contains('?') && std::ranges::count(text, '*') == int{begins} + int{ends};
  const std::string_view kind = !is_affix || (!begins && !ends) ? "WILDCARD"
                                : begins && ends                ? "INFIX"
                                : begins                        ? "SUFFIX"
                                                                : "PREFIX";
  return base::concat(kind, "{", text, "}");
}

std::string describe_condition(const Query& query) {
  const std::string& name = query.field->name;
  if (query.kind == Query::Kind::kMissing) return base::concat("ISMISSING{", name, "}");
  if (query.kind == Query::Kind::kCircle) {
    const auto [longitude, latitude] = query.circle.center;
    return std::format("GEO {}:{{{:f},{:f} --> {:f} m}}", name, longitude, latitude,
                       query.circle.radius_m);
  }
  const auto [low, low_sign] = written_bound(query.interval.low, -HUGE_VAL);
  const auto [high, high_sign] = written_bound(query.interval.high, HUGE_VAL);
  return std::format("NUMERIC {{{:f} {} @{} {} {:f}}}", low, low_sign, name, high_sign, high);
}

absl::StatusOr<std::string> explain(const QueryRequest& request, const Definition& definition) {
  Explainer explainer(definition, request.language);
  request.nearest == nullptr ? explainer.add(request.query)
                             : explainer.add_nearest(*request.nearest, request.query);
  if (explainer.is_too_long())
    return absl::OutOfRangeError("ERR the explanation of a query is limited to 16 MiB");
  return explainer.take_text();
}

}  // namespace kvorum::search
