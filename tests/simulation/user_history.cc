#include "tests/simulation/user_history.h"

#include <algorithm>

#include "base/text.h"

namespace kvorum::simulation {

UserHistory::ChangeId UserHistory::sent(int user, bool deletes, int64_t now_us) {
  changes_.push_back({user, deletes, now_us});
  return changes_.size() - 1;
}

bool UserHistory::has_held_since(ChangeId change, int64_t since_us) const {
  const Change& own = changes_[change];
  return own.answered_us < since_us && std::ranges::none_of(changes_, [&](const Change& other) {
           return &other != &own && other.user == own.user && other.answered_us >= own.sent_us;
         });
}

int64_t UserHistory::withdrawn_us(ChangeId change, bool by_deletion) const {
  const Change& own = changes_[change];
  int64_t first_us = INT64_MAX;
  for (const Change& other : changes_) {
    if (other.user != own.user || other.sent_us <= own.answered_us) continue;
    if (other.deletes || !by_deletion) first_us = std::min(first_us, other.answered_us);
  }
  return first_us;
}

std::string UserHistory::judge_use(const Login& login, ChangeId right, int64_t sent_us,
                                   Grace grace) const {
  if (const int64_t late_us = sent_us - withdrawn_us(right, /*by_deletion=*/false);
      late_us > grace.use_us) {
    return base::concat("right ", right, " is used ", late_us, " us after its withdrawal");
  }
  // A node that is cut off answers AUTH by what it has, so a login shows only in what follows it.
  if (const int64_t late_us = login.sent_us - withdrawn_us(login.password, /*by_deletion=*/false);
      late_us > grace.login_us) {
    return base::concat("password ", login.password, " has let somebody in ", late_us,
                        " us after its withdrawal");
  }
  if (const int64_t late_us = sent_us - withdrawn_us(login.password, /*by_deletion=*/true);
      late_us > grace.use_us) {
    return base::concat("a session goes on ", late_us, " us after its user was deleted");
  }
  return {};
}

}  // namespace kvorum::simulation
