#include "storage/search/highlight/highlighter.h"

#include <algorithm>

#include "base/text.h"
#include "storage/json/quoting.h"
#include "storage/search/highlight/growth.h"
#include "storage/search/path_values.h"

namespace kvorum::search::highlight {
namespace {

// Visits the begin and end of each string in a value, with its quotes. Names of members count.
void for_each_json_string(std::string_view document, const json::Match& value, QueryBudget& budget,
                          absl::FunctionRef<void(size_t, size_t)> visit) {
  const std::string_view text = document.substr(0, value.end);
  if (!budget.spend(1 + (value.end - value.begin) / 16)) return;
  for (size_t begin = text.find('"', value.begin); begin != std::string_view::npos;) {
    size_t last = begin + 1;
    while (last < text.size() && text[last] != '"') last += text[last] == '\\' ? size_t{2} : 1;
    if (last >= text.size() || !budget.spend(1 + (last - begin) / 16)) return;
    visit(begin, last + 1);
    begin = text.find('"', last + 1);
  }
}

// Hits that overlap become one. Positions still rise, although each cutting counts its own words.
std::vector<Hit> merge_hits(std::span<const Hit> one, std::span<const Hit> other,
                            QueryBudget& budget) {
  std::vector<Hit> hits;
  while ((!one.empty() || !other.empty()) && make_room(hits, 1, budget)) {
    if (one.empty() || (!other.empty() && other.front().begin < one.front().begin))
      std::swap(one, other);
    Hit hit = one.front();
    one = one.subspan(1);
    if (!hits.empty() && hit.begin < hits.back().end) {
      hits.back().end = std::max(hits.back().end, hit.end);
      continue;
    }
    if (!hits.empty()) hit.position = std::max(hit.position, hits.back().position + 1);
    hits.push_back(hit);
  }
  return hits;
}

}  // namespace

Highlighter::Highlighter(const Request& request, const Index& index, QueryBudget& budget,
                         Counts* counts)
    : definition_(index.definition()),
      field_count_(definition_.fields.size()),
      query_budget_(budget),
      budget_([this](size_t bytes) { return check_limits(bytes); }),
      choice_(definition_, request),
      words_(request, index, budget_, counts) {
  budget.may_allocate(2 * field_count_ * sizeof(Treatment));
}

absl::Status Highlighter::check_limits(size_t bytes) {
  if (budget_.spent_steps() > last_step_of_row_) {
    query_budget_.fail(absl::InvalidArgumentError(base::concat(
        "ERR HIGHLIGHT and SUMMARIZE are limited to ", kMaxStepsPerRow, " steps for one result")));
  }
  query_budget_.check_limits(bytes);
  return query_budget_.status();
}

std::string Highlighter::rewrite_text(std::string_view text, const Treatment& treatment) {
  if (!budget_.spend(1 + text.size() / 16)) return {};
  std::vector<Hit> hits;
  if (treatment.field != nullptr && treatment.has_clause())
    hits = words_.find_in(text, *treatment.field);
  if (treatment.other_cutting != nullptr && treatment.has_clause())
    hits = merge_hits(hits, words_.find_in(text, *treatment.other_cutting), budget_);
  return marked_text(text, hits, treatment, budget_);
}

std::vector<Highlighter::FieldString> Highlighter::find_field_strings(std::string_view document) {
  std::vector<FieldString> strings;
  for (size_t number = 0; number < field_count_ && budget_.spend(); ++number) {
    const Field& field = definition_.fields[number];
    const Treatment named = choice_.named_identifier(field.identifier);
    if (named.field != &field || (field.type != FieldType::kText && !named.has_clause())) continue;
    for (const json::Match& match : find_path_matches(document, field.path, budget_)) {
      for_each_json_string(document, match, budget_, [&](size_t begin, size_t) {
        if (make_room(strings, 1, budget_)) strings.push_back({begin, named});
      });
    }
  }
  if (!budget_.status().ok()) return {};
  // Only counts steps: the comparison must stay consistent even if the budget ends during the sort.
  std::ranges::sort(strings, [this](const FieldString& one, const FieldString& other) {
    budget_.spend();
    return one.begin != other.begin ? one.begin < other.begin
                                    : one.named.field->number < other.named.field->number;
  });
  size_t kept = 0;
  for (const FieldString& each : strings) {
    budget_.spend();
    if (kept != 0 && strings[kept - 1].begin == each.begin) {
      fill_in(strings[kept - 1].named, each.named);
    } else {
      strings[kept++] = each;
    }
  }
  strings.resize(kept);
  return strings;
}

void Highlighter::append_string(std::string& out, std::string_view quoted,
                                const Treatment& treatment) {
  constexpr size_t kLongestEscape = 6;
  if (!treatment.changes_text()) return append_within(out, quoted, budget_);
  if (!budget_.may_allocate(quoted.size())) return;
  const std::string text = rewrite_text(json::unquote(quoted), treatment);
  const auto escaped = static_cast<size_t>(std::ranges::count_if(
      text, [](char c) { return c == '"' || c == '\\' || static_cast<unsigned char>(c) < ' '; }));
  if (make_room(out, text.size() + escaped * kLongestEscape + 2, budget_))
    json::append_quoted(out, text);
}

std::string Highlighter::rewrite_json(std::string_view document,
                                      std::span<const json::Match> matches,
                                      const Treatment& named) {
  const Treatment of_column = choice_.complete(named);
  const Treatment only_escaped{.escapes_html = of_column.escapes_html};
  // A path that is no field, such as "$", may have fields within it.
  std::vector<FieldString> of_fields;
  if (named.field == nullptr) of_fields = find_field_strings(document);
  const auto treatment_at = [&](size_t begin, size_t end, const json::Match& match) -> Treatment {
    const bool is_member_name = end < match.end && document[end] == ':';
    const auto found = std::ranges::lower_bound(of_fields, begin, {}, &FieldString::begin);
    if (found != of_fields.end() && found->begin == begin) {
      Treatment inner = found->named;
      fill_in(inner, named);
      inner = choice_.complete(inner);
      return is_member_name ? Treatment{.escapes_html = inner.escapes_html} : inner;
    }
    const bool is_own = !is_member_name && (named.field != nullptr || begin == match.begin);
    return is_own ? of_column : only_escaped;
  };
  std::string out;
  for (const json::Match& match : matches) {
    if (!budget_.spend()) break;
    if (!out.empty()) append_within(out, ",", budget_);
    size_t written = match.begin;
    for_each_json_string(document, match, budget_, [&](size_t begin, size_t end) {
      append_within(out, document.substr(written, begin - written), budget_);
      append_string(out, document.substr(begin, end - begin), treatment_at(begin, end, match));
      written = end;
    });
    append_within(out, document.substr(written, match.end - written), budget_);
  }
  query_budget_.fail(budget_.status());  // a path may have failed
  return out;
}

}  // namespace kvorum::search::highlight
