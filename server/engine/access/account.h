// A user as sessions hold it. It never changes: when the user does, its sessions get a new account.
// It remembers what its rules say of each command that was asked for. Belongs to the loop.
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
#include "server/engine/session/command.h"

namespace kvorum::server {

// Why a command may not run.
struct Denial {
  // Of several selectors, the one is named whose reason comes last here. Some of the numbers are
  // sent between nodes.
  enum class Reason : uint8_t {
    kNone = 0,
    kCommand = 1,
    kKey = 2,
    kChannel = 3,
    kSortPattern = 4,  // it would read keys that are not known beforehand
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
  // Tells a user from an earlier one of its name that was deleted. 0 for the users of a first start
  // and the default user.
  [[nodiscard]] uint64_t id() const { return id_; }
  [[nodiscard]] const std::string& stored_rules() const { return stored_rules_; }
  [[nodiscard]] const User& user() const { return user_; }
  [[nodiscard]] bool restricted() const;

  // REQUIRES: `command` is a row of the table, and the arguments fit its arity.
  [[nodiscard]] Denial check(const Command& command, resp::Arguments arguments);
  // True if check() would find nothing, as far as that can be told with a comparison or two.
  [[nodiscard]] bool plainly_allows(const Command& command, resp::Arguments arguments) const {
    if (&command != last_command_) return false;
    for (const std::string_view prefix : last_plan_->prefixes) {
      // Most differ in the first byte, which saves a call.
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
    bool always = false;               // one does, whatever the arguments
    // One does if argument 1 begins with one of these, of which none is empty. Most patterns are
    // like `app:*`.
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
