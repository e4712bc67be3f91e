#include "storage/search/highlight/marked_text.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "storage/search/highlight/growth.h"

namespace kvorum::search::highlight {
namespace {

// Empty if the byte needs none.
std::string_view html_entity_of(char c) {
  switch (c) {
    case '&':
      return "&amp;";
    case '<':
      return "&lt;";
    case '>':
      return "&gt;";
    case '"':
      return "&quot;";
    case '\'':
      return "&#39;";
    default:
      return {};
  }
}

class MarkWriter {
 public:
  // `joins_blanks`: each run of white space becomes one blank.
  MarkWriter(std::string_view text, const Treatment& treatment, bool joins_blanks,
             QueryBudget& budget)
      : text_(text), treatment_(treatment), joins_blanks_(joins_blanks), budget_(budget) {}

  void write(const Fragment& fragment) {
    size_t written = fragment.begin;
    // With some room for tags, most texts need one allocation.
    if (!make_room(out_, fragment.end - fragment.begin + 64, budget_)) return;
    if (treatment_.tags != nullptr) {
      for (const Hit& hit : fragment.hits) {
        if (!budget_.spend()) return;
        write_stored(written, hit.begin);
        write_as_it_is(treatment_.tags->open);
        write_stored(hit.begin, hit.end);
        write_as_it_is(treatment_.tags->close);
        written = hit.end;
      }
    }
    write_stored(written, fragment.end);
  }
  void write_as_it_is(std::string_view text) { append_within(out_, text, budget_); }
  std::string take() { return std::move(out_); }

 private:
  void write_stored(size_t begin, size_t end) {
    constexpr size_t kStepBytes = 256, kLongestEntity = 6;
    if (!joins_blanks_ && !treatment_.escapes_html)
      return write_as_it_is(text_.substr(begin, end - begin));
    bool is_after_blank = false;
    for (; begin < end; begin += kStepBytes) {
      const std::string_view part = text_.substr(begin, std::min(kStepBytes, end - begin));
      if (!make_room(out_, part.size() * (treatment_.escapes_html ? kLongestEntity : 1), budget_))
        return;
      for (const char c : part) {
        const bool is_blank = joins_blanks_ && absl::ascii_isspace(static_cast<unsigned char>(c));
        if (std::exchange(is_after_blank, is_blank) && is_blank) continue;
        if (treatment_.escapes_html && !html_entity_of(c).empty()) {
          out_ += html_entity_of(c);
        } else {
          out_ += is_blank ? ' ' : c;
        }
      }
    }
  }

  const std::string_view text_;
  const Treatment& treatment_;
  const bool joins_blanks_;
  QueryBudget& budget_;
  std::string out_;
};

}  // namespace

std::string marked_text(std::string_view text, std::span<const Hit> hits,
                        const Treatment& treatment, QueryBudget& budget) {
  // As in Redis, a text without hits stays whole if it has both options.
  const bool is_summary =
      treatment.summary != nullptr && (!hits.empty() || treatment.tags == nullptr);
  MarkWriter writer(text, treatment, is_summary, budget);
  if (!is_summary) {
    writer.write({.hits = hits, .end = text.size()});
  } else if (hits.empty()) {
    writer.write({.end = beginning_of(text, *treatment.summary, budget).size()});
  } else {
    for (const Fragment& fragment : choose_fragments(text, hits, *treatment.summary, budget)) {
      writer.write(fragment);
      writer.write_as_it_is(treatment.summary->separator);
    }
  }
  return writer.take();
}

}  // namespace kvorum::search::highlight
