#include "resp/index_info.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <format>
#include <span>
#include <utility>

#include "base/text.h"

namespace kvorum::resp {
namespace {

using IndexWords = std::vector<std::string>;

// Valkey shows these even if the index was created without them.
constexpr std::string_view kUsualStopWords =
    "a an and are as at be but by for if in into is it no not of on or such that the their then "
    "there these they this to was will with";
constexpr std::string_view kUsualPunctuation = ",.<>{}[]\"':;!@#$%^&*()-+=~/\\|?";

std::string word_in(const Reply& reply) {
  return reply.type == Reply::Type::kInteger ? std::to_string(reply.integer) : reply.text;
}

// Servers keep a weight or a score with different precisions.
std::string as_float_text(std::string_view text) {
  float number = 0;
  const char* const end = text.data() + text.size();
  if (std::from_chars(text.data(), end, number).ec != std::errc()) return std::string(text);
  return std::format("{}", number);
}

std::string with_blanks(std::span<const std::string> words) {
  std::string text;
  for (size_t i = 0; i < words.size(); ++i) text += base::concat(i == 0 ? "" : " ", words[i]);
  return text;
}

// One element of `attributes`.
class AttributeReader {
 public:
  explicit AttributeReader(const Reply& attribute)
      : attribute_(attribute), type_(value_named(attribute, "type").text) {
    const std::vector<Reply>& words = attribute.elements;
    for (size_t i = 0; i < words.size(); ++i) {
      const std::string& word = words[i].text;
      const bool has_next = i + 1 < words.size();
      if (has_next && take_pair(word, words[i + 1])) {
        ++i;
      } else if (has_next && (words[i + 1].text == "0" || words[i + 1].text == "1")) {  // Valkey
        if (words[++i].text == "1") take_flag(word);
      } else {
        take_flag(word);
      }
    }
  }

  void add_to(IndexInfo& info) const {
    const std::string identifier = value_named(attribute_, "identifier").text;
    const std::string name = value_named(attribute_, "attribute").text;
    IndexWords words = {identifier, "AS", name, type_}, trait = {identifier, type_};
    if (type_ == "VECTOR") {
      words.insert(words.end(), {algorithm_, std::to_string(2 * pairs_.size())});
      trait.push_back(algorithm_);
    }
    for (const auto& [option, value] : pairs_) {
      words.insert(words.end(), {option, value});
      if (option == "EF_RUNTIME" || option == "EPSILON") continue;  // not all servers show them
      trait.insert(trait.end(), {option, option == "WEIGHT" ? as_float_text(value) : value});
    }
    // FT.CREATE takes these three last, and in this order.
    constexpr std::array<std::string_view, 3> kLast = {"SORTABLE", "UNF", "NOINDEX"};
    IndexWords flags = flags_;
    std::ranges::sort(flags);
    for (const std::string& flag : flags) {
      if (std::ranges::count(kLast, flag) == 0) words.push_back(flag);
      if (flag != "UNF" && flag != "WITHSUFFIXTRIE") trait.push_back(flag);  // some imply UNF
    }
    for (const std::string_view flag : kLast) {
      if (std::ranges::count(flags, flag) != 0) words.emplace_back(flag);
    }
    info.arguments.insert(info.arguments.end(), words.begin(), words.end());
    info.traits["field " + name] = with_blanks(trait);
  }

 private:
  // False if the word is no name of a value.
  bool take_pair(std::string_view word, const Reply& value) {
    constexpr std::array<std::string_view, 7> kPassedOver = {
        "identifier", "attribute", "type", "size", "capacity", "block_size", "user_indexed_memory"};
    if (std::ranges::count(kPassedOver, word) != 0) return true;
    if (value.type == Reply::Type::kArray) {  // Valkey's `index`, and the `algorithm` in it
      for (size_t i = 0; i + 1 < value.elements.size(); i += 2)
        take_pair(value.elements[i].text, value.elements[i + 1]);
    } else if (word == "algorithm" || word == "name") {
      algorithm_ = value.text;
    } else if (word == "data_type") {
      pairs_["TYPE"] = value.text;
    } else if (word == "dimensions") {
      pairs_["DIM"] = word_in(value);
    } else if (word == "WEIGHT" || word == "SEPARATOR" ||
               (type_ == "VECTOR" && word != "INDEXMISSING")) {
      if (std::string text = word_in(value); !text.empty())
        pairs_[base::upper(word)] = std::move(text);
    } else {
      return false;
    }
    return true;
  }

  // Valkey has NO_STEM and WITH_SUFFIX_TRIE.
  void take_flag(std::string word) {
    std::erase(word, '_');
    flags_.push_back(std::move(word));
  }

  const Reply& attribute_;
  const std::string type_;
  std::string algorithm_;
  std::map<std::string, std::string> pairs_;
  IndexWords flags_;
};

void add_index_option(std::string_view option, const IndexWords& values, IndexInfo& info) {
  info.arguments.emplace_back(option);
  info.arguments.insert(info.arguments.end(), values.begin(), values.end());
  info.traits[std::string(option)] = with_blanks(values);
}

void add_index_list(std::string_view option, IndexWords words, IndexInfo& info) {
  words.insert(words.begin(), std::to_string(words.size()));
  add_index_option(option, words, info);
}

void add_stop_words(const Reply& list, IndexInfo& info) {
  if (list.type != Reply::Type::kArray) return;
  IndexWords words;
  for (const Reply& each : list.elements) words.push_back(base::lower(each.text));
  std::ranges::sort(words);
  words.erase(std::unique(words.begin(), words.end()), words.end());
  if (with_blanks(words) != kUsualStopWords) add_index_list("STOPWORDS", std::move(words), info);
}

}  // namespace

const Reply& value_named(const Reply& list, std::string_view name) {
  static const Reply* const kNone = new Reply();
  for (size_t i = 0; i + 1 < list.elements.size(); i += 2) {
    if (list.elements[i].text == name) return list.elements[i + 1];
  }
  return *kNone;
}

IndexInfo read_index_info(const Reply& info) {
  const Reply& definition = value_named(info, "index_definition");
  IndexInfo found;
  // `unset`: as some servers show an option that was not given.
  const auto add = [&found](std::string_view option, std::string value, std::string_view unset) {
    if (!value.empty() && value != unset) add_index_option(option, {std::move(value)}, found);
  };
  add("ON", value_named(definition, "key_type").text, "");
  add("FILTER", value_named(definition, "filter").text, "");
  add("LANGUAGE", base::lower(value_named(definition, "default_language").text), "english");
  add("LANGUAGE_FIELD", value_named(definition, "language_field").text, "");
  add("SCORE_FIELD", value_named(definition, "score_field").text, "");
  add("PAYLOAD_FIELD", value_named(definition, "payload_field").text, "");
  const std::string score = value_named(definition, "default_score").text;
  add("SCORE", score.empty() ? std::string("0") : as_float_text(score), "1");
  IndexWords prefixes;
  for (const Reply& each : value_named(definition, "prefixes").elements)
    prefixes.push_back(each.text);
  if (prefixes.empty()) prefixes.emplace_back();
  add_index_list("PREFIX", std::move(prefixes), found);
  add_stop_words(value_named(info, "stopwords_list"), found);
  // Valkey's names.
  add_stop_words(value_named(info, "stop_words"), found);
  add("LANGUAGE", base::lower(value_named(info, "language").text), "english");
  add("PUNCTUATION", value_named(info, "punctuation").text, kUsualPunctuation);
  add("MINSTEMSIZE", word_in(value_named(info, "min_stem_size")), "4");

  for (const Reply& hint : value_named(info, "index_options").elements)
    found.arguments.push_back(hint.text);
  found.arguments.emplace_back("SCHEMA");
  for (const Reply& each : value_named(info, "attributes").elements)
    AttributeReader(each).add_to(found);
  return found;
}

}  // namespace kvorum::resp
