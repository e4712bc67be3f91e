#include "server/engine/access/logins.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "server/engine/access/password.h"
#include "server/engine/replies/pubsub.h"
#include "server/engine/replies/tracking.h"

namespace kvorum::server {

namespace {

// For unverified logins that this node never checks: revoked ones, and those of other nodes'
// clients.
constexpr int64_t kNeverVerified = INT64_MAX;

void set_account(Login& login, std::shared_ptr<Account> account) {
  login.restricted = account != nullptr && account->restricted();
  login.account = std::move(account);
}

uint64_t user_id_of(const Session& session) {
  return session.login.account == nullptr ? 0 : session.login.account->id();
}

// Keeps the name and id of a user that this node does not have, and every right.
std::shared_ptr<Account> placeholder_account(std::string_view user, uint64_t id) {
  if (user == kDefaultUser) return nullptr;
  return std::make_shared<Account>(std::string(user), id, User::unchanged_default().stored_text());
}

bool has_not_used_login(const Session& session) {
  return session.login.credential.evidence == Evidence::kNothing &&
         session.activity.last_command == nullptr && session.forwarding.commands == 0;
}

bool may_keep_feed(Account& account, const Session& session) {
  if (session.feed_command == nullptr) return true;
  if (!session.is_replica && session.waits_for == nullptr) return true;  // it was refused
  const Command& command = *session.feed_command;
  const std::array<std::string_view, 3> words = {command.name, "?", "-1"};
  return !account.check(command, resp::Arguments(words).first(command.name == "sync" ? 1u : 3u));
}

}  // namespace

std::string_view user_name_of(const Session& session) {
  return session.login.account == nullptr ? kDefaultUser : session.login.account->name();
}

Logins::Logins(const Options& options, const TurnClock& clock, Users& users,
               const Sessions& sessions, PubSub& pubsub, Monitors& monitors,
               const Tracking& tracking, const ClusterHandle& cluster)
    : options_(options),
      clock_(clock),
      users_(users),
      sessions_(sessions),
      pubsub_(pubsub),
      monitors_(monitors),
      tracking_(tracking),
      cluster_(cluster) {}

// --- Logging in.

bool Logins::default_is_open() { return accepts(kDefaultUser, {}); }

bool Logins::accepts(std::string_view user, const Credential& credential) {
  if (!users_.known()) return false;
  const std::shared_ptr<Account> account = users_.find(user);
  return account != nullptr && admits(account->user(), credential) &&
         users_.edit_allows(user, with_current_password(account->user(), credential));
}

bool Logins::admits(const User& user, const Credential& credential) {
  return user.accepts(with_current_password(user, credential), users_.password().current());
}

Credential Logins::with_current_password(const User& user, const Credential& credential) {
  const ClusterPassword& password = users_.password();
  Requirepass own;
  if (password.in_log() && !knows_cluster_login_) own = requirepass_of(options_.requirepass);
  const bool valid = password.overlaps(credential.password) ||
                     (own.has_value() && same_password(credential.password, *own));
  if (!valid || !user.follows_requirepass()) return credential;
  return {credential.evidence, password.current().value_or(credential.password)};
}

void Logins::begin(Session& session) {
  if (session.peer != storage::NodeId{0} || session.login.revoked) return;
  const ConnectionFacts& connection = session.connection;
  session.authenticated = false;
  session.login = {};
  if (options_.rescue_access && connection.unix_socket) {
    return assign(session, nullptr, {.evidence = Evidence::kRescue});
  }
  if (log_in(session, connection.certificate_user, {.evidence = Evidence::kCertificate})) return;
  if (!log_in(session, kDefaultUser, {}))
    session.login.awaits_users = !users_.known() || !knows_cluster_login_;
}

bool Logins::log_in(Session& session, std::string_view user, const Credential& credential) {
  if (session.login.revoked || !accepts(user, credential)) return false;
  assign(session, users_.find(user), credential);
  return true;
}

void Logins::assign(Session& session, std::shared_ptr<Account> account,
                    const Credential& credential) {
  session.authenticated = true;
  set_account(session.login, std::move(account));
  session.login.credential = credential;
  const int64_t now_us = clock_.monotonic_us();
  // A follower catches up before it accepts a password. Other logins come with the connection.
  const int64_t needed_us = credential.evidence == Evidence::kPassword
                                ? now_us
                                : cluster_->routing().confirm_users(now_us);
  const bool sure = needed_us <= sure_until_us_ || needed_us <= update_sure_until();
  session.login.unverified_us = sure ? 0 : std::max<int64_t>(needed_us, 1);
  if (!sure) newest_unverified_us_ = session.login.unverified_us;
}

int64_t Logins::update_sure_until() {
  return sure_until_us_ = std::max(sure_until_us_, cluster_->routing().users_sure_until_us());
}

// --- Forwarding.

RemoteLogin Logins::describe(const Session& session) const {
  const Login& login = session.login;
  const bool verified = is_verified(login);
  const bool told = !verified || login.credential.evidence == Evidence::kRescue;
  return {std::string(user_name_of(session)), user_id_of(session), verified,
          told ? login.credential : Credential()};
}

void Logins::log_in_remote(Session& session, const RemoteLogin& login) {
  session.login.credential = login.credential;
  session.login.unverified_us = login.verified ? 0 : kNeverVerified;
  review_remote(session, login.user, login.user_id);
}

bool Logins::log_in_by_name(Session& session, std::string_view user) {
  set_account(session.login, users_.find(user));
  return session.authenticated = session.login.account != nullptr;
}

// Until the log has the password, it is that of the client's node, which has checked it.
bool Logins::admits_remote(const Account* account, const Login& login) {
  if (account == nullptr) return false;
  if (login.unverified_us == 0) return true;
  return users_.password().in_log() ? admits(account->user(), login.credential)
                                    : account->user().accepts(login.credential, {});
}

// Without a login in the log, the client's node has checked the commands by its own files.
void Logins::review_remote(Session& session, std::string_view user, uint64_t id) {
  Login& login = session.login;
  const bool by_password =
      users_.password().in_log() && user == kDefaultUser && login.unverified_us != 0;
  const bool trusted =
      (!users_.in_log() && !by_password) || login.credential.evidence == Evidence::kRescue;
  std::shared_ptr<Account> account = trusted ? nullptr : users_.find(user);
  const bool accepted = admits_remote(account.get(), login) && account->id() == id;
  session.authenticated = trusted || accepted;
  // A rejected login keeps its name for the next review. It is not authenticated, so it runs
  // nothing.
  set_account(login, accepted ? std::move(account) : placeholder_account(user, id));
}

// --- Changes.

void Logins::review(Session* running) {
  if (!users_.known() && !users_.in_log()) return;
  for (const auto& [id, session] : sessions_) {
    if (session->peer != storage::NodeId{0} || session->login.revoked) continue;
    if (session->login.credential.evidence == Evidence::kRescue) continue;
    if (!session->authenticated) {
      if (session->login.awaits_users) begin_late(*session);
      if (session->is_replica) revoke(*session, /*is_running=*/false);  // it has sent RESET
    } else if (!keeps_login(*session) || !may_go_on_listening(*session)) {
      if (has_not_used_login(*session)) {
        begin(*session);  // its first command may be AUTH
      } else {
        revoke(*session, session.get() == running);
      }
    }
  }
  cluster_->routing().for_each_remote_session([this](Session& session) {
    const std::string user(user_name_of(session));
    review_remote(session, user, user_id_of(session));
  });
}

void Logins::review_by_cluster_login() {
  knows_cluster_login_ = true;
  for (const auto& [id, session] : sessions_) {
    const Login& login = session->login;
    if (!session->authenticated || session->peer != storage::NodeId{0} ||
        login.credential.evidence == Evidence::kRescue) {
      continue;
    }
    const std::shared_ptr<Account> account = users_.find(user_name_of(*session));
    if (account == nullptr || !admits(account->user(), login.credential))
      revoke(*session, /*is_running=*/false);
  }
  review(nullptr);
}

// Protected mode could not tell yet when it connected.
void Logins::begin_late(Session& session) {
  if (options_.protected_mode && !session.connection.loopback && default_is_open()) {
    return revoke(session, /*is_running=*/false);
  }
  begin(session);
}

// As in Redis, a session outlives its password, and its user being switched off.
bool Logins::keeps_login(Session& session) {
  std::shared_ptr<Account> account = users_.find(user_name_of(session));
  if (account == nullptr || account->id() != user_id_of(session)) return false;
  if (!is_verified(session.login) && !admits(account->user(), session.login.credential))
    return false;
  set_account(session.login, std::move(account));
  return true;
}

bool Logins::may_go_on_listening(const Session& session) const {
  if (!session.login.restricted) return true;
  Account& account = *session.login.account;
  const auto allows = [&](resp::Arguments words) {
    return !account.check(*users_.rule_context().find_command(words[0]), words);
  };
  if (session.is_monitor() && !allows(std::array<std::string_view, 1>{"monitor"})) return false;
  if (!may_keep_feed(account, session)) return false;
  if (tracking_.settings_of(session) != nullptr) {
    const std::array<std::string_view, 3> call = {"client", "tracking", "on"};
    const Command& client = *users_.rule_context().find_command(call[0]);
    if (account.check(*find_subcommand(client, call[1]), call)) return false;
  }
  return std::ranges::all_of(kSubscriptionKinds, [&](Subscription kind) {
    const std::string_view command = kind == Subscription::kChannel   ? "subscribe"
                                     : kind == Subscription::kPattern ? "psubscribe"
                                                                      : "ssubscribe";
    return std::ranges::all_of(session.subscriptions.of(kind), [&](std::string_view name) {
      return allows(std::array{command, name});
    });
  });
}

size_t Logins::drop_subscribers() {
  size_t dropped = 0;
  for (const auto& [id, session] : sessions_) {
    if (!session->subscriptions.any()) continue;
    revoke(*session, /*is_running=*/false);
    ++dropped;
  }
  return dropped;
}

// The client still gets the replies of commands that have run, such as the OK of its own ACL
// DELUSER. No further command is read: its error would say that the login is wrong, and clients
// give up on that.
void Logins::revoke(Session& session, bool is_running) {
  session.authenticated = false;
  session.login.revoked = true;
  if (!is_verified(session.login)) session.login.unverified_us = kNeverVerified;
  pubsub_.forget(session);
  monitors_.remove(session);
  if (is_running) {
    session.close_when_sent();
  } else {
    close_when_answered(session);
  }
}

// While forwarded commands are under way, those behind them wait.
void Logins::close_when_answered(Session& session) {
  if (session.blocked_anywhere() || session.is_replica) {
    session.close_now();
  } else if (session.forwarding.commands != 0) {
    any_revoked_ = true;
  } else {
    session.close_when_sent();
    session.make_ready();
  }
}

void Logins::close_revoked() {
  any_revoked_ = false;
  for (const auto& [id, session] : sessions_) {
    if (session->login.revoked && !session->closing()) close_when_answered(*session);
  }
}

}  // namespace kvorum::server
