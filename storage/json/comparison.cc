#include "storage/json/comparison.h"

#include <compare>

#include "storage/json/number.h"
#include "storage/json/quoting.h"
#include "storage/json/scanner.h"
#include "storage/json/text.h"

namespace kvorum::json {

bool compare(std::string_view a, Condition::Type type, std::string_view b) {
  const Kind kind = kind_of(a);
  if (a.empty() || b.empty() || kind != kind_of(b)) return false;
  if (type == Condition::kEqual && kind != Kind::kNumber) return equal_documents(a, b);
  if (kind == Kind::kArray || kind == Kind::kObject) return false;
  const std::partial_ordering order = kind == Kind::kNumber   ? compare_numbers(a, b)
                                      : kind == Kind::kString ? unquote(a) <=> unquote(b)
                                                              : a <=> b;  // "false" < "true"
  switch (type) {
    case Condition::kLess:
      return order < 0;
    case Condition::kAtMost:
      return order <= 0;
    case Condition::kGreater:
      return order > 0;
    case Condition::kAtLeast:
      return order >= 0;
    default:
      return order == 0;
  }
}

}  // namespace kvorum::json
