#include "storage/search/aggregate/value.h"

#include <algorithm>
#include <cmath>

#include "storage/search/numbers.h"

namespace kvorum::search {

Value Value::of_text(std::string_view text) {
  return Value(std::make_shared<const std::string>(text));
}

Value Value::of_list(ValueList list) { return Value(std::make_shared<ValueList>(std::move(list))); }

Value Value::of_forms(Forms forms) {
  return Value(std::make_shared<const Forms>(std::move(forms)));
}

const Value& Value::shown() const {
  const auto* const forms = std::get_if<SharedForms>(&content_);
  return forms == nullptr ? *this : (*forms)->shown;
}

std::span<const Value> items_of(const Value& value) {
  const auto* const forms = std::get_if<Value::SharedForms>(&value.content_);
  const Value& items = forms == nullptr ? value : (*forms)->items;
  return items.kind() == Value::Kind::kList ? items.list() : std::span(&value, 1);
}

double Value::number() const {
  const auto& content = seen().content_;
  if (const auto* integer = std::get_if<int64_t>(&content)) return static_cast<double>(*integer);
  if (const auto* stored = std::get_if<Stored>(&content)) return stored->number;
  return std::get<double>(content);
}

std::span<const Value> Value::list() const { return std::get<List>(content_)->items_; }

size_t Value::memory_bytes() const {
  constexpr size_t kSharedBytes = sizeof(Value) + 48;
  if (const auto* text = std::get_if<Text>(&content_)) return kSharedBytes + (*text)->size();
  if (const auto* list = std::get_if<List>(&content_)) return kSharedBytes + (*list)->item_bytes_;
  if (const auto* forms = std::get_if<SharedForms>(&content_)) {
    return kSharedBytes + (*forms)->seen.memory_bytes() + (*forms)->shown.memory_bytes() +
           (*forms)->items.memory_bytes();
  }
  return sizeof(Value);
}

bool Value::free_last_item() {
  const auto* list = std::get_if<List>(&content_);
  return list != nullptr && list->use_count() == 1 && (*list)->free_last_item();
}

std::string text_of(const Value& value) {
  if (value.kind() == Value::Kind::kText) return std::string(value.text());
  if (value.kind() != Value::Kind::kNumber) return {};
  const auto& content = value.seen().content_;
  if (const auto* integer = std::get_if<int64_t>(&content)) return std::to_string(*integer);
  const bool is_computed = std::holds_alternative<double>(content);
  return is_computed ? text_of_computed(value.number()) : text_of_stored(value.number());
}

std::optional<Value> stored_number_in(std::string_view text) {
  // An id of 19 digits keeps them all.
  if (const auto integer = base::parse_integer<int64_t>(text))
    return Value::of_stored_integer(*integer);
  return parse_real(text).transform(Value::of_stored_number);
}

std::optional<double> number_in(const Value& value) {
  constexpr size_t kLongestNumber = 1024;
  if (value.kind() == Value::Kind::kNumber) return value.number();
  if (value.kind() != Value::Kind::kText || value.text().size() > kLongestNumber)
    return std::nullopt;
  return parse_real(value.text());
}

std::weak_ordering compare_values(const Value& a, const Value& b) {
  if (a.kind() != b.kind()) return a.kind() <=> b.kind();
  switch (a.kind()) {
    case Value::Kind::kNull:
      break;
    case Value::Kind::kNumber: {
      const auto exact = [](const Value& value) -> long double {
        const auto* integer = std::get_if<int64_t>(&value.seen().content_);
        return integer != nullptr ? static_cast<long double>(*integer) : value.number();
      };
      const long double x = exact(a), y = exact(b);
      if (x < y) return std::weak_ordering::less;
      if (x > y) return std::weak_ordering::greater;
      return std::isnan(x) <=> std::isnan(y);
    }
    case Value::Kind::kText:
      return a.text() <=> b.text();
    case Value::Kind::kList: {
      const std::span<const Value> x = a.list(), y = b.list();
      if (x.data() == y.data()) break;
      return std::lexicographical_compare_three_way(x.begin(), x.end(), y.begin(), y.end(),
                                                    compare_values);
    }
  }
  return std::weak_ordering::equivalent;
}

}  // namespace kvorum::search
