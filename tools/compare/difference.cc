#include "tools/compare/difference.h"

#include <algorithm>
#include <array>
#include <map>

#include "base/text.h"
#include "storage/json/members.h"
#include "storage/json/number.h"
#include "storage/json/scanner.h"
#include "storage/json/text.h"
#include "tools/compare/server.h"

namespace kvorum::compare {
namespace {

using resp::Reply;

std::string text_of(const Reply& reply) {
  constexpr size_t kShownElements = 6;
  if (reply.type == Reply::Type::kNull || reply.type == Reply::Type::kError) return "none";
  if (reply.type == Reply::Type::kInteger) return std::to_string(reply.integer);
  if (reply.type != Reply::Type::kArray) return shown(reply.text, kShownValueBytes);
  std::string text = "[";
  for (size_t i = 0; i < std::min(reply.elements.size(), kShownElements); ++i) {
    text += (i == 0 ? "" : " ") + text_of(reply.elements[i]);
  }
  return text + (reply.elements.size() > kShownElements ? " ...]" : "]");
}

// Redis 8.8 keeps an array's numbers in 16 or 32 bits if they fit, and shows fewer digits then.
bool is_same_element(std::string_view one, std::string_view other) {
  const auto is_real = [](std::string_view text) {
    return !text.empty() && json::kind_of(text) == json::Kind::kNumber && !json::is_integer(text);
  };
  if (!is_real(one) || !is_real(other)) return false;
  const double a = json::to_double(one), b = json::to_double(other);
  return json::is_shown_as(a, b) || json::is_shown_as(b, a);
}

}  // namespace

bool is_same(const Reply& one, const Reply& other) {
  if (one.type != other.type) return false;
  if (one.type == Reply::Type::kError) return true;  // the key is gone, or has another type
  return one.integer == other.integer && one.text == other.text &&
         std::ranges::equal(one.elements, other.elements, is_same);
}

std::string contrast(std::string_view what, std::string_view source, std::string_view copy) {
  return base::concat(what, ": ", source, " at the source, ", copy, " in the copy");
}

std::string contrast(std::string_view what, const Reply& source, const Reply& copy) {
  return is_same(source, copy) ? "" : contrast(what, text_of(source), text_of(copy));
}

const Reply* find_field(const Reply& fields, std::string_view name) {
  for (size_t i = 0; i + 1 < fields.elements.size(); i += 2) {
    if (fields.elements[i].text == name) return &fields.elements[i + 1];
  }
  return nullptr;
}

std::string contrast_fields(std::string_view what, const Reply& source, const Reply& copy,
                            std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names) {
    const Reply *one = find_field(source, name), *other = find_field(copy, name);
    if (one == nullptr || other == nullptr || is_same(*one, *other)) continue;
    return contrast(base::concat(name, " of ", what), *one, *other);
  }
  return {};
}

std::string contrast_lists(std::string_view what, std::string_view name_field, const Reply& source,
                           const Reply& copy, std::initializer_list<std::string_view> names) {
  std::map<std::string_view, std::array<const Reply*, 2>> by_name;
  for (const size_t side : {kSource, kCopy}) {
    for (const Reply& each : (side == kSource ? source : copy).elements) {
      if (const Reply* name = find_field(each, name_field)) by_name[name->text][side] = &each;
    }
  }
  for (const auto& [name, both] : by_name) {
    const std::string which = base::concat(what, " ", shown(name));
    if (both[kCopy] == nullptr) return which + " is missing in the copy";
    if (both[kSource] == nullptr) return which + " is only in the copy";
    std::string difference = contrast_fields(which, *both[kSource], *both[kCopy], names);
    if (!difference.empty()) return difference;
  }
  return {};
}

std::string contrast_json(const std::string& path, std::string_view source, std::string_view copy) {
  if (source == copy) return {};
  std::string difference;
  if (source.starts_with('[') && copy.starts_with('[')) {
    json::Children one(source), other(copy);
    for (size_t index = 0; difference.empty(); ++index) {
      const std::string_view left = one.next() ? one.value() : "";
      const std::string_view right = other.next() ? other.value() : "";
      if (left.empty() && right.empty()) break;
      if (left == right || is_same_element(left, right)) continue;
      difference = contrast_json(base::concat(path, "[", index, "]"), left, right);
    }
    return difference;
  }
  if (source.starts_with('{') && copy.starts_with('{')) {
    std::array members = {json::Members(source), json::Members(copy)};
    for (const size_t side : {kSource, kCopy}) {
      for (const json::Members::Member& member : members[side].in_order()) {
        const json::Members::Member* const other = members[1 - side].find(member.name);
        if (other != nullptr && (side == kCopy || other->value == member.value)) continue;
        const std::string_view others = other == nullptr ? "" : other->value;
        const std::string name = shown(member.name.substr(1, member.name.size() - 2));
        difference = contrast_json(base::concat(path, "[", name, "]"),
                                   side == kSource ? member.value : others,
                                   side == kSource ? others : member.value);
        if (!difference.empty()) return difference;
      }
    }
    return {};
  }
  const auto excerpt = [](std::string_view text) {
    return text.empty() ? "none" : shown(text, kShownValueBytes);
  };
  return contrast("value at " + path, excerpt(source), excerpt(copy));
}

}  // namespace kvorum::compare
