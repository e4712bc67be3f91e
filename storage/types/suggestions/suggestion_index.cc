#include "storage/types/suggestions/suggestion_index.h"

#include <bit>

#include "base/check.h"
#include "storage/types/suggestions/folded_letters.h"

namespace kvorum::storage {
namespace {

constexpr uint32_t kWeightSignBit = uint32_t{1} << 31;
// Four groups for each doubling. A whole weight up to 8 is the highest of its group, so a search
// among many equal weights can stop at the first ones.
constexpr uint32_t kRoundedWeightBits = (uint32_t{1} << 21) - 1;

// What the trees have of one suggestion.
struct SuggestionIndexRow {
  explicit SuggestionIndexRow(const Suggestion& suggestion) {
    const size_t letters = append_folded_letters(suggestion.text, key);
    const bool is_folded = key == suggestion.text;
    key += '\0';
    if (!is_folded) key += suggestion.text;
    grouped_key = SuggestionGroup::of(suggestion.weight, letters).name_with(key);
    append_little_endian(std::bit_cast<uint32_t>(suggestion.weight), value);
    append_little_endian(static_cast<uint16_t>(letters), value);
  }

  void insert(std::string_view name, Tree& tree) const {
    std::string bytes;
    append_row({.name = name, .value = value}, RowTail::kValue, bytes);
    tree.insert(bytes);
  }

  static void erase(std::string_view name, Tree& tree) {
    const Elements::Place place = tree.lower_bound(name);
    CHECK(!place.at_end() && place.row().name == name) << "a suggestion is not in its index";
    tree.erase(place);
  }

  std::string key, grouped_key, value;
};

}  // namespace

SuggestionGroup SuggestionGroup::of(float weight, size_t letters) {
  const auto bits = std::bit_cast<uint32_t>(weight);
  const uint32_t rising = (bits & kWeightSignBit) != 0 ? ~bits : bits | kWeightSignBit;
  const uint32_t rounded = (rising + kRoundedWeightBits) & ~kRoundedWeightBits;
  return {(~rounded & 0xffff0000) | static_cast<uint32_t>(letters)};
}

float SuggestionGroup::highest_weight() const {
  const uint32_t rising = ~number & 0xffff0000;
  return std::bit_cast<float>((rising & kWeightSignBit) != 0 ? rising ^ kWeightSignBit : ~rising);
}

SuggestionGroup SuggestionGroup::of_name(std::string_view name) {
  return {std::byteswap(load_little_endian<uint32_t>(name.data()))};
}

std::string SuggestionGroup::name_with(std::string_view key) const {
  std::string name;
  append_little_endian(std::byteswap(number), name);
  name += key;
  return name;
}

IndexedSuggestion IndexedSuggestion::of(std::string_view key, std::string_view value) {
  return {key, std::bit_cast<float>(load_little_endian<uint32_t>(value.data())),
          load_little_endian<uint16_t>(value.data() + sizeof(float))};
}

std::string_view IndexedSuggestion::text_of(std::string_view key) {
  const size_t zero = key.find('\0');
  return zero + 1 == key.size() ? key.substr(0, zero) : key.substr(zero + 1);
}

void SuggestionIndex::add(const Suggestion& suggestion) {
  const SuggestionIndexRow row(suggestion);
  row.insert(row.key, by_letters);
  row.insert(row.grouped_key, by_group);
}

void SuggestionIndex::remove(const Suggestion& suggestion) {
  const SuggestionIndexRow row(suggestion);
  SuggestionIndexRow::erase(row.key, by_letters);
  SuggestionIndexRow::erase(row.grouped_key, by_group);
}

}  // namespace kvorum::storage
