// A value in a row of FT.AGGREGATE. Copies share their text or list. No list holds a list. One
// thread.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace kvorum::search {

class ValueList;

class Value {
 public:
  enum class Kind : uint8_t { kNull, kNumber, kText, kList };

  // Missing: a null that stands for a field which the key lacks. Replies leave it out.
  Value() = default;
  static Value null() { return Value(nullptr); }
  static Value of_number(double number) { return Value(number); }
  // These two are for the numbers of a key, which keep all their digits in a reply.
  static Value of_stored_number(double number) { return Value(Stored{number}); }
  static Value of_stored_integer(int64_t number) { return Value(number); }
  static Value of_text(std::string_view text);
  static Value of_list(ValueList list);

  [[nodiscard]] Kind kind() const {
    constexpr Kind kKinds[] = {Kind::kNull,   Kind::kNull, Kind::kNumber, Kind::kNumber,
                               Kind::kNumber, Kind::kText, Kind::kList};
    return kKinds[content_.index()];
  }
  [[nodiscard]] bool is_missing() const { return content_.index() == 0; }
  [[nodiscard]] bool is_null() const { return kind() == Kind::kNull; }

  // REQUIRES: it is of that kind.
  [[nodiscard]] double number() const;
  [[nodiscard]] std::string_view text() const { return *std::get<Text>(content_); }
  [[nodiscard]] std::span<const Value> list() const;

  // An estimate, which includes what is shared with copies. Takes constant time.
  [[nodiscard]] size_t memory_bytes() const;
  // Frees the last item of a list that has no other owner. False: there is no such item.
  bool free_last_item();

  friend std::string text_of(const Value& value);
  friend std::weak_ordering compare_values(const Value& a, const Value& b);

 private:
  struct Stored {
    double number;
  };
  using Text = std::shared_ptr<const std::string>;
  using List = std::shared_ptr<ValueList>;

  template <typename Content>
  explicit Value(Content content) : content_(std::in_place_type<Content>, std::move(content)) {}

  std::variant<std::monostate, std::nullptr_t, double, Stored, int64_t, Text, List> content_;
};

// A list while it is being made.
class ValueList {
 public:
  void reserve(size_t count) { items_.reserve(count); }
  void push_back(Value item) {
    item_bytes_ += item.memory_bytes();
    items_.push_back(std::move(item));
  }
  [[nodiscard]] size_t size() const { return items_.size(); }
  // False: it is empty.
  bool free_last_item() {
    if (items_.empty()) return false;
    items_.pop_back();
    return true;
  }

 private:
  friend class Value;

  std::vector<Value> items_;
  size_t item_bytes_ = 0;
};

// The items of a list, or else the value itself.
[[nodiscard]] inline std::span<const Value> items_of(const Value& value) {
  return value.kind() == Value::Kind::kList ? value.list() : std::span(&value, 1);
}

// A number or a text, as a reply has it. Empty for the other kinds.
[[nodiscard]] std::string text_of(const Value& value);

// Of a number, or of a text that spells one.
[[nodiscard]] std::optional<double> number_in(const Value& value);

// The order of groups and sorted rows: null, numbers, NaN, texts by bytes, lists item by item.
[[nodiscard]] std::weak_ordering compare_values(const Value& a, const Value& b);

}  // namespace kvorum::search
