// The options of Redis's search and Bloom modules that bear on results, and what kvorum does with
// each. The others only tune a module. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/text.h"
#include "storage/search/aggregate/limits.h"
#include "storage/search/limits.h"

namespace kvorum::server {

struct ModuleOption {
  enum class Use : uint8_t {
    kFollowed,  // it is in the option table
    kFixed,     // any other value than kvorum's is refused
    kIgnored,   // with a warning: it cuts results short, where kvorum gives all or an error
  };

  [[nodiscard]] bool is_of_search() const { return name.starts_with("search-"); }
  [[nodiscard]] bool refuses(std::string_view wanted) const {
    return use == Use::kFixed && wanted != value;
  }
  [[nodiscard]] std::string why_refused() const {
    return base::concat("kvorum supports only ", name, " ", value.empty() ? "\"\"" : value);
  }

  std::string_view name;        // in Redis 8
  std::string_view other_name;  // in FT.CONFIG and after `loadmodule`, or in Valkey
  Use use = Use::kFollowed;
  std::string_view value = {};  // how kvorum behaves, unless the option is followed
};

// The number in decimal, with a zero byte at its end.
template <uint64_t kNumber>
inline constexpr auto kLimitText = [] {
  std::array<char, 21> text{};
  std::to_chars(text.data(), text.data() + text.size() - 1, kNumber);
  return text;
}();

inline constexpr ModuleOption kModuleOptions[] = {
    {"search-default-dialect", "DEFAULT_DIALECT"},
    {"search-default-scorer", "DEFAULT_SCORER"},
    {"search-min-prefix", "MINPREFIX"},
    {"search-timeout", "TIMEOUT"},
    {"search-bm25std-tanh-factor", "BM25STD_TANH_FACTOR", ModuleOption::Use::kFixed, "4"},
    {"search-ext-load", "EXTLOAD", ModuleOption::Use::kFixed, ""},
    {"search-min-stem-len", "MINSTEMLEN", ModuleOption::Use::kFixed, "4"},
    {"search-multi-text-slop", "MULTI_TEXT_SLOP", ModuleOption::Use::kFixed, "100"},
    {"search-cursor-max-idle", "CURSOR_MAX_IDLE", ModuleOption::Use::kIgnored,
     kLimitText<search::kMaxCursorIdleMs>.data()},
    {"search-index-cursor-limit", "INDEX_CURSOR_LIMIT", ModuleOption::Use::kIgnored,
     kLimitText<search::kMaxCursors>.data()},
    {"search-max-aggregate-results", "MAXAGGREGATERESULTS", ModuleOption::Use::kIgnored,
     kLimitText<search::kMaxAggregateLimit>.data()},
    {"search-max-prefix-expansions", "MAXEXPANSIONS", ModuleOption::Use::kIgnored,
     kLimitText<search::kMaxExpansions>.data()},
    {"search-max-prefix-expansions", "MAXPREFIXEXPANSIONS", ModuleOption::Use::kIgnored,
     kLimitText<search::kMaxExpansions>.data()},
    {"search-max-search-results", "MAXSEARCHRESULTS", ModuleOption::Use::kIgnored,
     kLimitText<search::kMaxResults>.data()},
    {"search-on-timeout", "ON_TIMEOUT", ModuleOption::Use::kIgnored, "fail"},
    {"bf-error-rate", "ERROR_RATE"},
    {"bf-error-rate", "bf.bloom-fp-rate"},
    {"bf-expansion-factor", "bf.bloom-expansion"},
    {"bf-initial-size", "INITIAL_SIZE"},
    {"bf-initial-size", "bf.bloom-capacity"},
};

// By either name, in any case; or null.
[[nodiscard]] inline const ModuleOption* find_module_option(std::string_view name) {
  const auto* found = std::ranges::find_if(kModuleOptions, [name](const ModuleOption& each) {
    return base::equal_ignoring_case(name, each.name) ||
           base::equal_ignoring_case(name, each.other_name);
  });
  return found == std::end(kModuleOptions) ? nullptr : found;
}

}  // namespace kvorum::server
