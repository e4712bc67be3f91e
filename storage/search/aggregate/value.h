// A value in a row of FT.AGGREGATE. Copies share their text or list. No list holds a list. One
// thread.
#pragma once

#include <cmath>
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

namespace kvorum::storage {
class FieldReader;
}

namespace kvorum::search {

class ValueList;
struct Forms;

class Value {
 public:
  enum class Kind : uint8_t { kNull, kNumber, kText, kList };

  // Missing: a null that stands for a field which the key lacks. Replies leave it out.
  Value() = default;
  static Value null() { return Value(nullptr); }
  static Value of_number(double number) { return Value(number); }
  static Value of_number_or_missing(double number) {
    return std::isnan(number) ? Value() : Value(number);
  }
  // These two are for the numbers of a key, which keep all their digits in a reply.
  static Value of_stored_number(double number) { return Value(Stored{number}); }
  static Value of_stored_integer(int64_t number) { return Value(number); }
  static Value of_text(std::string_view text);
  static Value of_list(ValueList list);
  // It acts as `forms.seen`, except in shown() and items_of().
  static Value of_forms(Forms forms);

  [[nodiscard]] Kind kind() const {
    constexpr Kind kKinds[] = {Kind::kNull,   Kind::kNull, Kind::kNumber, Kind::kNumber,
                               Kind::kNumber, Kind::kText, Kind::kList};
    return kKinds[seen().content_.index()];
  }
  [[nodiscard]] bool is_missing() const { return seen().content_.index() == 0; }
  [[nodiscard]] bool is_null() const { return kind() == Kind::kNull; }

  // REQUIRES: it is of that kind.
  [[nodiscard]] double number() const;
  [[nodiscard]] std::string_view text() const { return *std::get<Text>(seen().content_); }
  [[nodiscard]] std::span<const Value> list() const;

  // These two have no forms.
  [[nodiscard]] const Value& seen() const;
  [[nodiscard]] const Value& shown() const;

  // An estimate, which includes what is shared with copies. Takes constant time.
  [[nodiscard]] size_t memory_bytes() const;
  // Frees the last item of a list that has no other owner. False: there is no such item.
  bool free_last_item();

  friend void append_value(const Value& value, std::string& out);
  friend std::span<const Value> items_of(const Value& value);
  friend std::string text_of(const Value& value);
  friend std::weak_ordering compare_values(const Value& a, const Value& b);

 private:
  struct Stored {
    double number;
  };
  using Text = std::shared_ptr<const std::string>;
  using List = std::shared_ptr<ValueList>;
  using SharedForms = std::shared_ptr<const Forms>;

  template <typename Content>
  explicit Value(Content content) : content_(std::in_place_type<Content>, std::move(content)) {}

  std::variant<std::monostate, std::nullptr_t, double, Stored, int64_t, Text, List, SharedForms>
      content_;
};

// For a field that is more than one value, such as an array in a document.
struct Forms {
  Value seen;        // by expressions and SORTBY; no list
  Value shown;       // in the reply
  Value items = {};  // a list for GROUPBY, the reducers and split(); if missing, they take `seen`
};

inline const Value& Value::seen() const {
  const auto* const forms = std::get_if<SharedForms>(&content_);
  return forms == nullptr ? *this : (*forms)->seen;
}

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

// The items of a list or of forms, or else the value itself.
[[nodiscard]] std::span<const Value> items_of(const Value& value);

// A number or a text, as a reply has it. Empty for the other kinds.
[[nodiscard]] std::string text_of(const Value& value);

// Of a numeric field's value. Nullopt if it spells no number.
[[nodiscard]] std::optional<Value> stored_number_in(std::string_view text);

// Of a number, or of a text that spells one.
[[nodiscard]] std::optional<double> number_in(const Value& value);

// For another shard: docs/internals/shard-protocol.md has the bytes.
void append_value(const Value& value, std::string& out);
[[nodiscard]] Value read_value(storage::FieldReader& fields);

// The order of groups and sorted rows: null, numbers, NaN, texts by bytes, lists item by item.
[[nodiscard]] std::weak_ordering compare_values(const Value& a, const Value& b);

}  // namespace kvorum::search
