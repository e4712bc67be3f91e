// Finds the keys and channels that a command names, and how it uses them, for ACL checks. May find
// more than the handler will use, but never less. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "resp/parser.h"
#include "server/engine/command/command.h"
#include "server/engine/command/key_specs.h"

namespace kvorum::server {

class CommandReach {
 public:
  // Receives a key's argument index and its KeyUse bits. Returns false to end the search.
  using KeyVisitor = absl::FunctionRef<bool(size_t index, uint8_t uses)>;

  explicit CommandReach(const Command& command);

  // REQUIRES, here and below: the arguments fit the command's arity.
  void for_each_key(resp::Arguments arguments, KeyVisitor visit) const;
  // The channels are the arguments in [1, channels_end()).
  [[nodiscard]] size_t channels_end(resp::Arguments arguments) const;
  [[nodiscard]] bool channels_are_patterns() const { return name_ == "psubscribe"; }
  // "BY" or "GET", if this is a SORT that reads keys by a pattern; otherwise empty.
  [[nodiscard]] std::string_view option_with_pattern(resp::Arguments arguments) const;

  // True if the command has no key, no channel, and no nested command (as ONCE has).
  [[nodiscard]] bool names_nothing() const {
    return keys_.empty() && channels_ == Channels::kNone && name_ != "once";
  }
  // True if argument 1 is the only key. most_uses() then gives all KeyUse bits that it may need.
  [[nodiscard]] bool names_only_first_key() const;
  [[nodiscard]] uint8_t most_uses() const { return keys_.front().uses; }

 private:
  enum class Channels : uint8_t { kNone, kFirst, kAll };
  struct Keys {
    KeySpec spec;
    uint8_t uses = 0;
    bool varies = false;  // `uses` depends on the command's options
  };

  [[nodiscard]] uint8_t uses_of(const Keys& keys, resp::Arguments arguments) const;

  std::string_view name_;
  KeyRange range_;
  std::vector<Keys> keys_;
  Channels channels_ = Channels::kNone;
};

}  // namespace kvorum::server
