#include "tests/simulation/regions/lifetime_client.h"

#include <algorithm>
#include <utility>

#include "server/engine/interfaces/region_interface.h"

namespace kvorum::simulation {

namespace {

constexpr int64_t kLongLifeMs = int64_t{30} * 60 * 1000;
// More than right clocks differ by.
constexpr int64_t kRightClocksMarginUs = 100'000;
// A clock that is off by 2 s and a round trip still counts, at the writer and at the reader.
constexpr int64_t kWrongClockMarginUs = 5'000'000;

}  // namespace

LifetimeClient::LifetimeClient(Federation& federation)
    : federation_(federation),
      world_(federation.world()),
      plan_(federation.plan()),
      random_(world_.random.next()),
      line_(world_, plan_.world.client_timeout_us) {
  for (const char* name : {"key alive in its lifetime", "key gone after its lifetime",
                           "key alive after a start with a wrong clock", "window opened"}) {
    federation_.count(name, 0);
  }
}

void LifetimeClient::think() {
  idle_ = stopped_;
  if (!stopped_) world_.queue.after(1 + random_.around(plan_.world.think_us), [this] { act(); });
}

void LifetimeClient::act() {
  if (!line_.is_open() || random_.one_in(4)) return move();
  if (!time_is_known() || random_.one_in(6)) return count_request();
  if ((sessions_.empty() || random_.one_in(5)) && keeps_its_writes(*site_) &&
      !may_mistake_the_time(*site_)) {
    return create();
  }
  sessions_.empty() ? move() : read();
}

void LifetimeClient::move() {
  site_ = &federation_.site(random_.below(plan_.sites.size()));
  if (!site_->started()) {
    line_.close();
    return think();
  }
  line_.open(site_->any_node(random_).id());
  line_.ask({"SELECT", std::to_string(kLedgerDatabase)}, [this](const resp::Reply* reply) {
    if (fate_of(reply) != Fate::kDone) line_.close();
    think();
  });
}

void LifetimeClient::ask(const Words& words, std::function<void(const resp::Reply&)> then) {
  line_.ask(words, [this, name = words[0], then = std::move(then)](const resp::Reply* reply) {
    const Fate fate = fate_of(reply);
    if (fate == Fate::kFailed) world_.fail("nothing explains that ", name, " gets ", reply->text);
    fate == Fate::kDone ? then(*reply) : think();
  });
}

// With several wrong clocks, or one that is alone for a time, nobody knows the true time.
bool LifetimeClient::time_is_known() const {
  if (plan_.clocks_are_right()) return true;
  for (size_t i = 0; plan_.only_wrong_clock.has_value() && i < plan_.sites.size(); ++i) {
    const SitePlan& site = plan_.sites[i];
    if (i != plan_.only_wrong_clock && site.joins_after_us == 0 && !site.victim) return true;
  }
  return false;
}

bool LifetimeClient::may_mistake_the_time(const Site& site) const {
  return plan_.only_wrong_clock == site.index() &&
         (site.nodes().size() > 1 || site.has_restarted());
}

void LifetimeClient::create() {
  const bool outlasts_run = random_.one_in(2);
  const int64_t life_ms =
      outlasts_run ? kLongLifeMs : random_.between(200, plan_.clocks_are_right() ? 2000 : 8000);
  const Session session{.key = base::concat("life", ++names_),
                        .outlasts_run = outlasts_run,
                        .made_after_us = world_.now_us(),
                        .earliest_end_us = world_.now_us() + 1000 * life_ms,
                        .fields = {"first"}};
  ask({"EVAL", "redis.call('HSET', KEYS[1], 'first', 1) redis.call('PEXPIRE', KEYS[1], ARGV[1])",
       "1", session.key, std::to_string(life_ms)},
      [this, session, life_ms](const resp::Reply&) {
        sessions_.push_back(session);
        sessions_.back().latest_end_us = world_.now_us() + 1000 * life_ms;
        sessions_.back().seen_at[site_->index()] = true;
        think();
      });
}

// A write to a key that is mistaken for expired would drop the key's other fields everywhere.
void LifetimeClient::read() {
  Session& session = sessions_[random_.below(sessions_.size())];
  if (site_->clocks_were_right() && random_.one_in(4)) return check_is_not_in_doubt(session);
  const bool writes = session.outlasts_run && keeps_its_writes(*site_) &&
                      session.seen_at[site_->index()] && random_.one_in(2);
  if (writes) {
    const std::string field = std::to_string(++names_);
    return ask({"HSET", session.key, field, "1"}, [this, &session, field](const resp::Reply&) {
      session.fields.push_back(field);
      think();
    });
  }
  ask({"HEXISTS", session.key, "first"},
      [this, &session, asked_us = world_.now_us()](const resp::Reply& reply) {
        judge_read(session, reply.integer == 1, asked_us);
        think();
      });
}

// A write that changes nothing, but builds on the key.
void LifetimeClient::check_is_not_in_doubt(const Session& session) {
  line_.ask({"HDEL", session.key, "none"}, [this, &session](const resp::Reply* reply) {
    if (reply != nullptr && reply->text == server::kExpiryUnknown.text() &&
        site_->clocks_were_right() &&
        session.made_after_us > site_->last_start_us() + kRightClocksMarginUs) {
      world_.fail("region ", site_->name(), " doubts ", session.key,
                  ", which was made after its start");
    }
    think();
  });
}

void LifetimeClient::judge_read(Session& session, bool found, int64_t asked_us) {
  const bool seen = session.seen_at[site_->index()];
  session.seen_at[site_->index()] |= found;
  // A clock that is off by less than a minute at a start is believed.
  const bool rough = std::any_of(federation_.sites().begin(), federation_.sites().end(),
                                 [this](const Site& each) { return may_mistake_the_time(each); });
  if (rough && !session.outlasts_run) return;
  const int64_t margin_us = plan_.clocks_are_right() ? kRightClocksMarginUs : kWrongClockMarginUs;
  if (seen && world_.now_us() + margin_us < session.earliest_end_us) {
    if (!found) {
      return world_.fail("region ", site_->name(), " no longer shows ", session.key, ", ",
                         (session.earliest_end_us - world_.now_us()) / 1000, " ms before its end");
    }
    federation_.count(may_mistake_the_time(*site_) ? "key alive after a start with a wrong clock"
                                                   : "key alive in its lifetime");
  } else if (asked_us > session.latest_end_us + margin_us) {
    if (found) {
      return world_.fail("region ", site_->name(), " still shows ", session.key, ", ",
                         (asked_us - session.latest_end_us) / 1000, " ms after its end");
    }
    federation_.count("key gone after its lifetime");
  }
}

void LifetimeClient::count_request() {
  ask({"INCR", "requests"}, [this](const resp::Reply& count) {
    if (count.integer != 1) return think();
    ask({"PEXPIRE", "requests", "400"}, [this](const resp::Reply&) {
      federation_.count("window opened");
      think();
    });
  });
}

std::string LifetimeClient::judge(const SharedKeys& keys) const {
  for (const Session& session : sessions_) {
    if (!session.outlasts_run) continue;
    const auto found = keys.find(session.key);
    if (found == keys.end()) return base::concat(session.key, " is gone before its time");
    for (const std::string& field : session.fields) {
      if (!found->second.fields.contains(field)) {
        return base::concat(session.key, " has lost its field ", field);
      }
    }
  }
  return {};
}

}  // namespace kvorum::simulation
