// The JSON of `kvorum-wal --json`, written by nlohmann::json. Its header takes seconds to compile,
// so only json.cc includes it. One thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

namespace kvorum::tools {

// Texts need not be UTF-8: each byte becomes the character of its value (0 … 255), so nothing is
// lost.
class Json {
 public:
  Json(Json&& other) noexcept;
  Json& operator=(Json&& other) noexcept;
  ~Json();

  [[nodiscard]] bool empty() const;
  // One line of printable ASCII; every other character is written as \u00xx.
  [[nodiscard]] std::string str() const;

 protected:
  explicit Json(nlohmann::ordered_json value);
  nlohmann::ordered_json& value() { return *value_; }
  static const nlohmann::ordered_json& value_of(const Json& json) { return *json.value_; }

 private:
  std::unique_ptr<nlohmann::ordered_json> value_;
};

// Members keep the order in which they are added.
class JsonObject : public Json {
 public:
  JsonObject();
  JsonObject& text(std::string_view name, std::string_view bytes);
  JsonObject& number(std::string_view name, uint64_t number);
  JsonObject& flag(std::string_view name, bool flag);
  JsonObject& json(std::string_view name, const Json& json);
};

class JsonList : public Json {
 public:
  JsonList();
  JsonList& text(std::string_view bytes);
  JsonList& number(uint64_t number);
  JsonList& json(const Json& json);
};

}  // namespace kvorum::tools
