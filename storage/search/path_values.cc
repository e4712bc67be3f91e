#include "storage/search/path_values.h"

#include <utility>

#include "base/long_work.h"
#include "base/text.h"

namespace kvorum::search {

json::Matches find_path_matches(std::string_view document, const json::Path& path,
                                QueryBudget& budget) {
  if (!budget.spend(path.is_root() ? 1 : document.size() / 16)) return {};
  absl::StatusOr<json::Matches> matches = json::find_matches(document, path.steps);
  if (matches.ok()) return *std::move(matches);
  budget.fail(absl::OutOfRangeError(base::concat("ERR ", base::view(matches.status().message()))));
  return {};
}

std::string as_json_array(std::string_view document, const json::Matches& matches,
                          QueryBudget& budget) {
  std::string all;
  for (const json::Match& match : matches) {
    if (!budget.may_allocate(2 * match.in(document).size())) break;
    all += all.empty() ? '[' : ',';
    base::append_long(all, match.in(document));
  }
  all += ']';
  return all;
}

}  // namespace kvorum::search
