// The options that SET, MSETEX and GETEX share: an expiry in one of four forms, and what goes with
// it.
#pragma once

#include <cstddef>
#include <string_view>

#include "server/commands/string/condition.h"
#include "server/engine/arguments.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

struct StringOptions {
  bool only_if_absent = false;   // SET NX
  bool only_if_present = false;  // SET XX
  bool get = false;              // SET GET
  bool keep_expiry = false;      // SET KEEPTTL
  bool persist = false;          // GETEX PERSIST
  ValueCondition condition;      // SET IFEQ …
  ExpiryForm form = ExpiryForm::kNone;
  std::string_view expiry;  // the argument of EX, PX, EXAT or PXAT
};

enum class OptionsOf : uint8_t { kSet, kMsetEx, kGetEx };

// Reads the arguments from `first` on. False, after replying with a syntax error, if they are
// unknown or contradict each other; saying the same twice is fine, and the last expiry counts.
[[nodiscard]] bool read_string_options(CommandContext& context, size_t first, OptionsOf command,
                                       StringOptions& options);

}  // namespace kvorum::server
