// The keys of kSystemDatabase that belong to scripts. Their names and contents are part of the
// formats on disk.
#pragma once

#include <string_view>

namespace kvorum::storage {

// A hash: the body of each script of SCRIPT LOAD, by its SHA-1 in lower case.
inline constexpr std::string_view kScriptsKey = "scripts";
// A hash: the code of each library, by its name.
inline constexpr std::string_view kFunctionsKey = "functions";
// A string: how often SCRIPT FLUSH was executed, in decimal.
inline constexpr std::string_view kScriptFlushesKey = "script-flushes";
// An empty string. A forwarded script or transaction that has only published sets it, so that it
// has a record.
inline constexpr std::string_view kScriptRanKey = "script-ran";

}  // namespace kvorum::storage
