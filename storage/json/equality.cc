// equal_documents() of text.h.
#include "storage/json/members.h"
#include "storage/json/scanner.h"
#include "storage/json/text.h"

namespace kvorum::json {
namespace {

bool equal_at_depth(std::string_view a, std::string_view b, size_t depth) {
  if (a == b) return true;
  // The order of members does not change the length.
  if (a.size() != b.size() || a[0] != b[0] || !opens(a[0]) || depth >= kMaxDepth) return false;
  Children left(a);
  if (kind_of(a) == Kind::kArray) {
    for (Children right(b); left.next();) {
      if (!right.next() || !equal_at_depth(left.value(), right.value(), depth + 1)) return false;
    }
    return true;
  }
  for (Members right(b); left.next();) {
    const Members::Member* other = right.find(left.name());
    if (other == nullptr || !equal_at_depth(left.value(), other->value, depth + 1)) return false;
  }
  return true;
}

}  // namespace

bool equal_documents(std::string_view a, std::string_view b) { return equal_at_depth(a, b, 0); }

}  // namespace kvorum::json
