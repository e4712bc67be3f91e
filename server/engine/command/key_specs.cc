#include "server/engine/command/key_specs.h"

#include "base/text.h"

namespace kvorum::server {

std::vector<KeySpec> key_specs(const KeyRange& keys) {
  if (keys.streams_from != 0) {
    return {{base::split(keys.access, " "), keys.streams_from, -1, 1, false, "STREAMS", 2}};
  }
  std::vector<KeySpec> specs;
  const auto accesses = base::split(keys.access, ";");
  int first = keys.first;
  for (size_t i = 0; i < accesses.size(); ++i) {
    if (accesses[i].starts_with('?')) {
      specs.push_back({base::split(accesses[i].substr(1), " ")});
      continue;
    }
    if (const size_t at = accesses[i].find('@'); at != std::string_view::npos) {
      const auto words = base::split(accesses[i].substr(at + 1), " ");
      specs.push_back({.flags = {words.begin() + 1, words.end()},
                       .first = *base::parse_integer<int>(words.front()),
                       .step = 1,
                       .keyword = accesses[i].substr(0, at)});
      continue;
    }
    const bool rest = i + 1 == accesses.size();
    if (rest && keys.counted_by != 0) {
      specs.push_back({base::split(accesses[i], " "), keys.counted_by, 0, keys.counted_step, true});
      break;
    }
    int last = 0;  // this key alone
    if (rest) last = keys.last < 0 ? keys.last : keys.last - first;
    specs.push_back({base::split(accesses[i], " "), first, last, keys.step});
    first += keys.step;
  }
  return specs;
}

}  // namespace kvorum::server
