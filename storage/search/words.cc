#include "storage/search/words.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/long_work.h"
#include "storage/search/folding.h"
#include "storage/search/unicode.h"

namespace kvorum::search {
namespace {

constexpr std::array<bool, 256> kInWord = [] {
  std::array<bool, 256> in_word{};
  for (size_t c = 0; c < in_word.size(); ++c) {
    in_word[c] = c >= 0x80 || c == '_' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') ||
                 (c >= 'A' && c <= 'Z');
  }
  return in_word;
}();

bool is_in_word(char c) { return kInWord[static_cast<unsigned char>(c)]; }

bool is_white(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }

std::string_view trimmed(std::string_view text) {
  while (!text.empty() && is_white(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_white(text.back())) text.remove_suffix(1);
  return text;
}

bool is_escapable(char c) {
  return is_white(c) || c == '_' || (c > ' ' && c < '\x7f' && !is_in_word(c));
}

bool begins_with_escape(std::string_view text) {
  return text.size() >= 2 && text[0] == '\\' && is_escapable(text[1]);
}

}  // namespace

StopWords::StopWords(std::span<const std::string> words) {
  for (const std::string& word : words) {
    std::string folded, accented;  // `accented` stays empty if folding gives several words
    for_each_folded_word(word, [&](std::string_view each, std::string_view source) {
      accented = folded.empty() ? accented_form(each, source) : "";
      folded.append(folded.empty() ? "" : " ").append(each);
    });
    longest_ = std::max({longest_, words_.insert(to_lower(word)).first->size(), folded.size()});
    if (!folded.empty()) folded_.insert(std::move(folded));
    if (!accented.empty()) folded_.insert(std::move(accented));
  }
  sorted_.append_range(words_);
  sorted_.append_range(folded_);
  std::ranges::sort(sorted_);
}

bool StopWords::has_one_that_begins(std::string_view text) const {
  const auto next = std::ranges::lower_bound(sorted_, text, std::less<std::string_view>());
  return next != sorted_.end() && next->starts_with(text);
}

// The stop word "für" also stops "fur", but "the" does not stop the French "thé".
bool StopWords::has_folded(std::string_view word, std::string_view source) const {
  if (!folded_.contains(word)) return false;
  const std::string accented = accented_form(word, source);
  return accented.empty() || folded_.contains(accented);
}

StopWords StopWords::of_english() {
  const std::vector<std::string_view> words = base::split(
      "a an and are as at be but by for if in into is it no not of on or such that the their then "
      "there these they this to was will with",
      " ");
  return StopWords(std::vector<std::string>(words.begin(), words.end()));
}

std::string without_escapes(std::string_view text) {
  std::string plain;
  for (; !text.empty(); text.remove_prefix(1)) {
    if (begins_with_escape(text)) text.remove_prefix(1);
    plain += text.front();
  }
  return plain;
}

void for_each_word(std::string_view text, Cutting cutting, VisitWord visit) {
  if (cutting == Cutting::kFolded) return for_each_folded_word(text, visit);
  std::string word;
  const char* begin = nullptr;
  for (base::LongLoop loop; !text.empty(); loop.step()) {
    if (word.empty()) begin = text.data();
    const auto run = static_cast<size_t>(std::ranges::find_if_not(text, is_in_word) - text.begin());
    word += text.substr(0, run);
    text.remove_prefix(run);
    if (begins_with_escape(text)) {
      word += text[1];
      text.remove_prefix(2);
      if (!text.empty()) continue;
    }
    const std::string_view source(begin, text.data());
    if (!text.empty()) text.remove_prefix(1);
    if (word.empty()) continue;
    make_lower(word);
    visit(word, source);
    word.clear();
  }
}

void for_each_tag(std::string_view text, std::optional<char> separator, VisitText visit) {
  if (!separator.has_value()) return visit(text);
  for (base::LongLoop loop;; loop.step()) {
    const size_t end = text.find(*separator);
    visit(trimmed(text.substr(0, end)));
    if (end == std::string_view::npos) return;
    text.remove_prefix(end + 1);
  }
}

}  // namespace kvorum::search
