// Which arguments of a command are keys. Users' rights and COMMAND GETKEYS both go by this. Pure.
#pragma once

#include <cstddef>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "resp/parser.h"
#include "server/engine/command/key_specs.h"

namespace kvorum::server {

// Calls `visit` with the index of each key that `spec` describes, until it returns false; then
// returns false too. A keyword that is repeated gives all its keys. `name` and `range` are the
// command's. REQUIRES: the arguments fit its arity.
bool for_each_key_place(std::string_view name, const KeyRange& range, const KeySpec& spec,
                        resp::Arguments arguments, absl::FunctionRef<bool(size_t index)> visit);

// Calls `visit` with each option of SORT that has one value, and the index of that value.
void for_each_sort_option(resp::Arguments arguments,
                          absl::FunctionRef<void(std::string_view option, size_t index)> visit);

}  // namespace kvorum::server
