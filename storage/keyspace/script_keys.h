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
// An empty string, set by a script or transaction that needs a record and has changed nothing.
inline constexpr std::string_view kScriptRanKey = "script-ran";

}  // namespace kvorum::storage
