// Values as shards send them to each other.
#include <utility>

#include "base/long_work.h"
#include "storage/regions/fields.h"
#include "storage/search/aggregate/value.h"

namespace kvorum::search {
namespace {

// In the order of Value::content_.
enum class ValueTag : uint8_t {
  kMissing,
  kNull,
  kComputed,
  kStored,
  kInteger,
  kText,
  kList,
  kForms
};

// The deepest are the forms of the items of forms.
Value read_nested_value(storage::FieldReader& fields, int depth) {
  constexpr int kMostDepth = 4;
  fields.require(depth <= kMostDepth);
  const auto inner = [&] { return read_nested_value(fields, depth + 1); };
  switch (ValueTag{fields.number(std::to_underlying(ValueTag::kForms))}) {
    case ValueTag::kMissing:
      break;
    case ValueTag::kNull:
      return Value::null();
    case ValueTag::kComputed:
      return Value::of_number(fields.real());
    case ValueTag::kStored:
      return Value::of_stored_number(fields.real());
    case ValueTag::kInteger:
      return Value::of_stored_integer(static_cast<int64_t>(fields.number()));
    case ValueTag::kText:
      return Value::of_text(fields.text());
    case ValueTag::kList: {
      ValueList list;
      base::LongLoop loop;
      for (size_t left = fields.number(); left > 0 && fields.ok(); --left, loop.step())
        list.push_back(inner());
      return Value::of_list(std::move(list));
    }
    case ValueTag::kForms: {
      Forms forms{inner().seen(), inner().shown(), inner()};
      fields.require(forms.seen.kind() != Value::Kind::kList &&
                     &forms.items.seen() == &forms.items);
      return fields.ok() ? Value::of_forms(std::move(forms)) : Value();
    }
  }
  return {};
}

}  // namespace

void append_value(const Value& value, std::string& out) {
  const auto& content = value.content_;
  out += static_cast<char>(content.index());
  switch (static_cast<ValueTag>(content.index())) {
    case ValueTag::kMissing:
    case ValueTag::kNull:
      break;
    case ValueTag::kComputed:
    case ValueTag::kStored:
      return storage::append_real(value.number(), out);
    case ValueTag::kInteger:
      return storage::append_varint(static_cast<uint64_t>(std::get<int64_t>(content)), out);
    case ValueTag::kText:
      return storage::append_sized(value.text(), out);
    case ValueTag::kList:
      storage::append_varint(value.list().size(), out);
      for (base::LongLoop loop; const Value& item : value.list()) {
        append_value(item, out);
        loop.step();
      }
      break;
    case ValueTag::kForms: {
      const Forms& forms = *std::get<Value::SharedForms>(content);
      for (const Value* form : {&forms.seen, &forms.shown, &forms.items}) append_value(*form, out);
    }
  }
}

Value read_value(storage::FieldReader& fields) { return read_nested_value(fields, 1); }

}  // namespace kvorum::search
