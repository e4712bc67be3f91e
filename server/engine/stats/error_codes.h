// The codes with which the server's own errors begin. Any other first word of an error may be a
// client's text: scripts make up errors, and some errors of search begin with a name. Pure.
#pragma once

#include <algorithm>
#include <string_view>

namespace kvorum::server {

[[nodiscard]] inline bool is_own_error_code(std::string_view code) {
  static constexpr std::string_view kOwnCodes[] = {"ASK",
                                                   "BACKLOG",
                                                   "BUSY",
                                                   "BUSYGROUP",
                                                   "BUSYKEY",
                                                   "CLUSTERDOWN",
                                                   "CROSSSLOT",
                                                   "DENIED",
                                                   "ERR",
                                                   "EXECABORT",
                                                   "INDEX_CURSOR_LIMIT",
                                                   "INPROG",
                                                   "INVALIDOBJ",
                                                   "IOERR",
                                                   "LOADING",
                                                   "MISCONF",
                                                   "MOVED",
                                                   "NOAUTH",
                                                   "NOGOODSLAVE",
                                                   "NOGROUP",
                                                   "NOLSN",
                                                   "NOMASTERLINK",
                                                   "NOPERM",
                                                   "NOPOSITION",
                                                   "NOPROTO",
                                                   "NOQUORUM",
                                                   "NOREPLICAS",
                                                   "NOSCRIPT",
                                                   "NOTBUSY",
                                                   "OOM",
                                                   "READONLY",
                                                   "REDIRECT",
                                                   "REMOVED",
                                                   "TIMEOUT",
                                                   "TRYAGAIN",
                                                   "UNBLOCKED",
                                                   "USEDID",
                                                   "WRONGPASS",
                                                   "WRONGTYPE"};
  return std::ranges::count(kOwnCodes, code) != 0;
}

}  // namespace kvorum::server
