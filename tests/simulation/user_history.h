// What was done to users, as their clients have seen it, and whether a login or a use of a right
// fits that. Each change replaces the whole user: it deletes it, or gives it a password, a key and
// a channel that no other change gives. So whatever succeeds names the change that allowed it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace kvorum::simulation {

class UserHistory {
 public:
  using ChangeId = size_t;
  struct Change {
    int user = 0;
    bool deletes = false;
    int64_t sent_us = 0;
    int64_t answered_us = INT64_MAX;  // never: it may take effect at any time
  };
  // Of one connection.
  struct Login {
    ChangeId password = 0;
    int64_t sent_us = 0;
  };
  // How long a withdrawal that is answered may go unheeded.
  struct Grace {
    int64_t login_us = 0, use_us = 0;
  };

  ChangeId sent(int user, bool deletes, int64_t now_us);
  void answered(ChangeId change, int64_t now_us) { changes_[change].answered_us = now_us; }
  const std::vector<Change>& changes() const { return changes_; }

  // It was answered before that time, and no other change so far can have come after it.
  bool has_held_since(ChangeId change, int64_t since_us) const;
  // A command that was sent at that time has used the right. Empty, or why it must not have.
  std::string judge_use(const Login& login, ChangeId right, int64_t sent_us, Grace grace) const;

 private:
  // When the first change was answered that has surely come after this one; INT64_MAX: none has.
  int64_t withdrawn_us(ChangeId change, bool by_deletion) const;

  std::vector<Change> changes_;
};

}  // namespace kvorum::simulation
