#include "storage/json/merge.h"

#include <utility>

#include "storage/json/members.h"
#include "storage/json/scanner.h"

namespace kvorum::json {
namespace {

void append_merged(std::string& out, std::string_view target, std::string_view patch) {
  if (kind_of(patch) != Kind::kObject) return base::append_long(out, patch);
  out += '{';
  const size_t begin = out.size();
  base::LongLoop loop;
  // An empty `change` keeps the member as it is.
  const auto write = [&](std::string_view name, std::string_view old, std::string_view change) {
    loop.step();
    if (change == "null") return;
    if (out.size() > begin) out += ',';
    out.append(name) += ':';
    change.empty() ? base::append_long(out, old) : append_merged(out, old, change);
  };
  Members changes(patch);
  for (Children old(kind_of(target) == Kind::kObject ? target : "{}"); old.next();) {
    Members::Member* change = changes.find(old.name());
    // A change that has been used becomes null, so that the next loop skips it.
    write(old.name(), old.value(), change == nullptr ? "" : std::exchange(change->value, "null"));
  }
  for (const Members::Member& change : changes.in_order()) write(change.name, "", change.value);
  out += '}';
}

}  // namespace

std::string merge_patch(std::string_view target, std::string_view patch) {
  std::string merged;
  append_merged(merged, target, patch);
  return merged;
}

}  // namespace kvorum::json
