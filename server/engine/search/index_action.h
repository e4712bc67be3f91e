// Tells what a command does to indexes, of those that Redis or Valkey passes on to replicas and
// append-only files. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "resp/parser.h"

namespace kvorum::server {

enum class IndexAction : uint8_t {
  kNone,
  kCreate,
  kAlter,
  kDrop,
  kSetAlias,
  kDeleteAlias,
  kChangeSynonyms,
  kChangeDictionary
};

// Unless it is kNone, the first argument is the name of the index, alias or dictionary, and that of
// an alias is followed by its new index. REQUIRES: with_public_name() has been applied.
[[nodiscard]] IndexAction index_action_of(resp::Arguments arguments);

// Visits FT.DICTADD commands that together add the words. Each is short enough for one record.
void for_each_dictionary_command(std::string_view dictionary, std::span<const std::string> words,
                                 absl::FunctionRef<void(resp::Arguments)> visit);

}  // namespace kvorum::server
