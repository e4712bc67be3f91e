// An immutable version of a user, held by its sessions; when the user changes, they get a new
// account. Caches what the rules say about each command that was checked. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/node_hash_map.h"
#include "resp/parser.h"
#include "server/engine/access/command_reach.h"
#include "server/engine/access/user.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

// Why a command may not run.
struct Denial {
  // If several selectors deny a command, the highest reason is reported. Some of the numbers are
  // sent between nodes.
  enum class Reason : uint8_t {
    kNone = 0,
    kCommand = 1,
    kKey = 2,
    kChannel = 3,
    kSortPattern = 4,  // SORT with a BY or GET pattern, which may read any key
    kWrongPassword = 5,
    kNoLogin = 6,
  };

  explicit operator bool() const { return reason != Reason::kNone; }

  Reason reason = Reason::kNone;
  std::string_view object = {};  // the command's name, the key, the channel, or SORT's option
};

class Account {
 public:
  Account(std::string name, uint64_t id, std::string stored_rules);
  Account(const Account&) = delete;
  Account& operator=(const Account&) = delete;

  [[nodiscard]] const std::string& name() const { return name_; }
  // Distinguishes a user from a deleted one of the same name. 0 for the default user and for the
  // users that the configuration had at the first start.
  [[nodiscard]] uint64_t id() const { return id_; }
  [[nodiscard]] const std::string& stored_rules() const { return stored_rules_; }
  [[nodiscard]] const User& user() const { return user_; }
  [[nodiscard]] bool restricted() const;

  // REQUIRES: `command` is an entry of the command table, and the arguments fit its arity.
  [[nodiscard]] Denial check(const Command& command, resp::Arguments arguments);
  // Fast path for a repeat of the last checked command. True: allowed. False: call check().
  [[nodiscard]] bool plainly_allows(const Command& command, resp::Arguments arguments) const {
    if (&command != last_command_) return false;
    for (const std::string_view prefix : last_plan_->prefixes) {
      // Most mismatches are in the first byte, so testing it first saves a call.
      const std::string_view key = arguments[1];
      if (key.size() >= prefix.size() && key[0] == prefix[0] && key.starts_with(prefix))
        return true;
    }
    return last_plan_->always;
  }

 private:
  struct Choice {
    const Selector* selector;
    Selector::Verdict verdict;
  };
  struct Plan {
    CommandReach reach;
    std::vector<Choice> choices = {};  // the selectors that may allow the command
    bool always = false;               // some selector allows it with any arguments
    // The command is allowed if argument 1 starts with one of these non-empty prefixes. Most key
    // patterns are like `app:*`.
    std::vector<std::string_view> prefixes = {};
  };

  [[nodiscard]] Plan make_plan(const Command& command) const;

  const std::string name_;
  const uint64_t id_;
  const std::string stored_rules_;
  const User user_;
  absl::node_hash_map<const Command*, Plan> plans_;
  const Command* last_command_ = nullptr;
  const Plan* last_plan_ = nullptr;
};

}  // namespace kvorum::server
