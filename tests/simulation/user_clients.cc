#include "tests/simulation/user_clients.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>

#include "base/text.h"
#include "server/engine/access/access.h"
#include "server/engine/access/password.h"
#include "server/engine/node.h"

namespace kvorum::simulation {

namespace {

using ChangeId = UserHistory::ChangeId;

constexpr char kUsersDatabase[] = "9";

std::string name_of_user(int user) { return base::concat("user", user); }
std::string password_of_change(ChangeId change) { return base::concat("password", change); }
// Its key, and its channel.
std::string object_of_change(ChangeId change) { return base::concat("right", change); }

// Sends one command at a time, and gives a silent connection up.
class StepClient : public PinnedClient {
 public:
  StepClient(World& world, UserClients::Shared& shared, SimulatedNode& machine)
      : PinnedClient(world, shared.connections, machine.id()), shared_(shared), machine_(machine) {}

 protected:
  virtual void step() = 0;  // ends with ask() or rest()

  void ask(const CommandWords& words) {
    sent_us_ = world_.now_us();
    send(words);
    flush();
    later(world_.parameters.client_timeout_us, [this] { reconnect(); });
  }
  void rest(int64_t longest_us) {
    later(world_.random.between(1, longest_us), [this] {
      if (!deliveries_.paused) step();
    });
  }
  // One of the last few changes that gave this user rights.
  std::optional<ChangeId> recent_grant(int user) {
    const auto& changes = shared_.history.changes();
    std::optional<ChangeId> found;
    for (ChangeId id = changes.size(); id-- > 0;) {
      if (changes[id].user != user || changes[id].deletes) continue;
      found = id;
      if (!world_.random.one_in(3)) break;
    }
    return found;
  }

  UserClients::Shared& shared_;
  SimulatedNode& machine_;
  int64_t sent_us_ = 0;

 private:
  template <class Action>
  void later(int64_t delay_us, Action action) {
    world_.queue.after(delay_us, [this, action, timer = ++timers_, id = connection()] {
      if (timer == timers_ && id == connection()) action();
    });
  }

  uint64_t timers_ = 0;  // only the newest counts
};

class UserOperator final : public StepClient {
 public:
  using StepClient::StepClient;

 private:
  std::vector<CommandWords> setup() override { return {{"SELECT", kUsersDatabase}}; }
  void begin() override { rest(int64_t{40'000} * world_.parameters.nodes); }

  void step() override {
    const std::optional<ChangeId> grant = recent_grant(shared_.user);
    change_.reset();
    if (grant.has_value() && !world_.random.one_in(12)) return publish(object_of_change(*grant));
    const bool deletes = grant.has_value() && world_.random.one_in(4);
    change_ = shared_.history.sent(shared_.user, deletes, world_.now_us());
    const std::string name = name_of_user(shared_.user), object = object_of_change(*change_);
    if (deletes) return ask({"ACL", "DELUSER", name});
    ask({"ACL", "SETUSER", name, "reset", "on", ">" + password_of_change(*change_), "~" + object,
         "&" + object, "+@all"});
  }

  // A message says when it was sent. That of a script which writes travels in the log too.
  void publish(const std::string& channel) {
    const std::string now = std::to_string(world_.now_us());
    if (world_.random.one_in(2)) return ask({"PUBLISH", channel, now});
    ask({"EVAL", "redis.call('set', 'published', 1) redis.call('publish', ARGV[1], ARGV[2])", "0",
         channel, now});
  }

  void arrived(const resp::Reply& reply) override {
    if (change_.has_value() && reply.type != resp::Reply::Type::kError) {
      shared_.history.answered(*change_, world_.now_us());
      world_.faults.count(Fault::kUserChanged);
      // After an unknown outcome no denial can be judged any more, so a new user takes over.
      const bool certain = shared_.history.has_held_since(*change_, INT64_MAX);
      if (!certain && world_.random.one_in(2)) ++shared_.user;
    }
    begin();
  }

  std::optional<ChangeId> change_;
};

class UserSession final : public StepClient {
 public:
  using StepClient::StepClient;

 private:
  enum class Use : uint8_t { kLogin, kRead, kWrite, kSubscribe };

  std::vector<CommandWords> setup() override {
    constexpr std::array<const char*, 4> kLevels = {"linearizable", "session", "prefix", "prefix"};
    return {{"HELLO", "3"},
            {"SELECT", kUsersDatabase},
            {"CLIENT", "CONSISTENCY", world_.random.pick(kLevels)}};
  }
  void begin() override {
    login_.reset();
    listens_ = world_.random.one_in(3);
    rest(kThinkUs);
  }

  void step() override {
    // A node whose log has no users yet cannot know that there are any.
    knows_users_ = machine_.loaded() && machine_.node()->access().users().in_log();
    const bool logs_in = !login_.has_value() || (!listens_ && world_.random.one_in(20));
    const int user = logs_in ? shared_.user : shared_.history.changes()[login_->password].user;
    const std::optional<ChangeId> grant = recent_grant(user);
    if (!grant.has_value()) return rest(kThinkUs);
    if (user != shared_.user && world_.random.one_in(30)) return reconnect();
    grant_ = *grant;
    const std::string object = object_of_change(grant_);
    use_ = logs_in                   ? Use::kLogin
           : listens_                ? Use::kSubscribe
           : world_.random.one_in(2) ? Use::kRead
                                     : Use::kWrite;
    if (use_ == Use::kLogin) return ask({"AUTH", name_of_user(user), password_of_change(grant_)});
    if (use_ == Use::kSubscribe) return ask({"SUBSCRIBE", object});
    if (use_ == Use::kRead) return ask({"GET", object});
    if (world_.random.one_in(2)) return ask({"SET", object, "1"});
    ask({"EVAL", "return redis.call('set', ARGV[1], 1)", "0", object});
  }

  void arrived(const resp::Reply& reply) override {
    if (reply.type == resp::Reply::Type::kPush && reply.elements[0].text == "message") {
      return heard(reply.elements[1].text, reply.elements[2].text);
    }
    if (reply.type == resp::Reply::Type::kError) {
      refused(reply.text);
    } else if (use_ == Use::kLogin) {
      login_ = {grant_, sent_us_};
    } else {
      judge_use(grant_, sent_us_, use_ == Use::kWrite);
    }
    rest(use_ == Use::kSubscribe ? 10 * kThinkUs : kThinkUs);
  }

  void heard(const std::string& channel, const std::string& message) {
    const auto right = base::parse_integer<ChangeId>(channel.substr(channel.find('t') + 1));
    judge_use(right.value_or(0), base::parse_integer<int64_t>(message).value_or(0), false);
  }

  void judge_use(ChangeId right, int64_t sent_us, bool wrote) {
    const Parameters& parameters = world_.parameters;
    // Two heartbeats by a clock that may be 2 % slow. One that stands still keeps no promise.
    const bool suspends = parameters.weights[static_cast<size_t>(Fault::kSuspend)] != 0;
    const int64_t grace_us = suspends ? INT64_MAX : 2050 * parameters.heartbeat_ms;
    // A write that a majority has is behind the withdrawal in the log, whatever the clocks say.
    const bool ordered = wrote && parameters.write_quorum != "1";
    if (!login_.has_value()) return report("a right is used without a login");
    report(shared_.history.judge_use(*login_, right, sent_us, {grace_us, ordered ? 0 : grace_us}));
    world_.faults.count(Fault::kRightUsed);
  }

  void refused(const std::string& error) {
    const bool lost_login = error.starts_with("NOAUTH") && login_.has_value();
    const bool denied = error.starts_with("NOPERM") || error.starts_with("WRONGPASS") ||
                        error.find("ACL failure in script") != std::string::npos;
    if (denied) world_.faults.count(Fault::kRightDenied);
    const bool held = lost_login ? shared_.history.has_held_since(login_->password, login_->sent_us)
                                 : denied && shared_.history.has_held_since(grant_, sent_us_);
    if (held && knows_users_) report(base::concat("an answered grant is denied: ", error));
  }

  static constexpr int64_t kThinkUs = 120'000;

  std::optional<UserHistory::Login> login_;
  bool listens_ = false, knows_users_ = false;
  Use use_ = Use::kLogin;
  ChangeId grant_ = 0;  // whose password or right the last command has tried
};

bool shows_change(server::Users& users, const UserHistory::Change& change, ChangeId id) {
  const auto account = users.find(name_of_user(change.user));
  if (account == nullptr) return change.deletes;
  return account->user().accepts(
      {server::Evidence::kPassword, server::hash_password(password_of_change(id))}, {});
}

}  // namespace

void UserClients::start() {
  for (const auto& machine : nodes_) {
    clients_.push_back(std::make_unique<UserOperator>(world_, shared_, *machine));
    clients_.push_back(std::make_unique<UserSession>(world_, shared_, *machine));
    clients_.push_back(std::make_unique<UserSession>(world_, shared_, *machine));
  }
  for (const auto& client : clients_) client->connect();
}

void UserClients::judge(uint64_t committed) {
  const auto& changes = shared_.history.changes();
  std::optional<server::UserRules> first;
  for (const auto& machine : nodes_) {
    if (!machine->loaded() || machine->node()->log().applied().lsn.value() != committed) continue;
    server::Users& users = machine->node()->access().users();
    if (!first.has_value()) first = users.all();
    if (users.all() != *first) world_.fail("node ", machine->id(), " ends with other users");
    for (ChangeId id = 0; id < changes.size(); ++id) {
      if (shared_.history.has_held_since(id, INT64_MAX) && !shows_change(users, changes[id], id)) {
        world_.fail("node ", machine->id(), " ends without change ", id, " of the users");
      }
    }
  }
}

}  // namespace kvorum::simulation
