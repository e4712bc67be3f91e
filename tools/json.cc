#include "tools/json.h"

#include <nlohmann/json.hpp>
#include <utility>

namespace kvorum::tools {
namespace {

std::string latin1_to_utf8(std::string_view bytes) {
  std::string text;
  text.reserve(bytes.size());
  for (const char c : bytes) {
    const auto byte = static_cast<uint8_t>(c);
    if (byte < 0x80) {
      text += c;
    } else {
      text += static_cast<char>(0xc0 | byte >> 6);
      text += static_cast<char>(0x80 | (byte & 0x3f));
    }
  }
  return text;
}

// The library writes five control characters as \b, \t, \n, \f and \r, and has no option for that.
// Scripts that search the output of kvorum-wal expect \u000a.
constexpr std::string_view kEscapeLetters = "btnfr";
constexpr std::string_view kEscapeDigits = "89acd";

template <typename Visit>
void visit_letter_escapes(std::string_view json, const Visit& visit) {
  for (size_t at = json.find('\\'); at != std::string_view::npos; at = json.find('\\', at + 2)) {
    const size_t letter = kEscapeLetters.find(json[at + 1]);
    if (letter != std::string_view::npos) visit(at, kEscapeDigits[letter]);
  }
}

std::string with_numeric_escapes(std::string json) {
  size_t escapes = 0;
  visit_letter_escapes(json, [&](size_t, char) { ++escapes; });
  if (escapes == 0) return json;
  std::string result;
  result.reserve(json.size() + 4 * escapes);  // a value may have hundreds of megabytes
  size_t copied = 0;
  visit_letter_escapes(json, [&](size_t at, char digit) {
    result.append(json, copied, at - copied).append("\\u000").push_back(digit);
    copied = at + 2;
  });
  result.append(json, copied);
  return result;
}

}  // namespace

Json::Json(nlohmann::ordered_json value)
    : value_(std::make_unique<nlohmann::ordered_json>(std::move(value))) {}

Json::Json(Json&& other) noexcept = default;

Json& Json::operator=(Json&& other) noexcept = default;

Json::~Json() = default;

bool Json::empty() const { return value_->empty(); }

std::string Json::str() const {
  return with_numeric_escapes(value_->dump(/*indent=*/-1, ' ', /*ensure_ascii=*/true));
}

JsonObject::JsonObject() : Json(nlohmann::ordered_json::object()) {}

JsonObject& JsonObject::text(std::string_view name, std::string_view bytes) {
  value()[latin1_to_utf8(name)] = latin1_to_utf8(bytes);
  return *this;
}

JsonObject& JsonObject::number(std::string_view name, uint64_t number) {
  value()[latin1_to_utf8(name)] = number;
  return *this;
}

JsonObject& JsonObject::flag(std::string_view name, bool flag) {
  value()[latin1_to_utf8(name)] = flag;
  return *this;
}

JsonObject& JsonObject::json(std::string_view name, const Json& json) {
  value()[latin1_to_utf8(name)] = value_of(json);
  return *this;
}

JsonList::JsonList() : Json(nlohmann::ordered_json::array()) {}

JsonList& JsonList::text(std::string_view bytes) {
  value().push_back(latin1_to_utf8(bytes));
  return *this;
}

JsonList& JsonList::number(uint64_t number) {
  value().push_back(number);
  return *this;
}

JsonList& JsonList::json(const Json& json) {
  value().push_back(value_of(json));
  return *this;
}

}  // namespace kvorum::tools
