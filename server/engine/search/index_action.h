// Tells what a command does to indexes, of those that Redis or Valkey passes on to replicas and
// append-only files. kvorum does not have all of them. Pure.
#pragma once

#include <cstdint>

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
  // Can be passed over: only FT.SPELLCHECK reads a dictionary, and kvorum refuses that command.
  kChangeDictionary
};

// Unless it is kNone, the first argument is the name of the index, alias or dictionary, and that of
// an alias is followed by its new index. REQUIRES: with_public_name() has been applied.
[[nodiscard]] IndexAction index_action_of(resp::Arguments arguments);

}  // namespace kvorum::server
