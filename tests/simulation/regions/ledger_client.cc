#include "tests/simulation/regions/ledger_client.h"

#include <algorithm>
#include <utility>

namespace kvorum::simulation {

namespace {

constexpr int64_t kLeaseMs = 1500;
// More than right clocks differ by.
constexpr int64_t kLeaseMarginUs = 100'000;

uint64_t sum_in(const resp::Reply& reply) {
  if (reply.type == resp::Reply::Type::kNull) return 0;
  if (reply.type == resp::Reply::Type::kArray && !reply.elements.empty()) {
    return sum_in(reply.elements.back());
  }
  return base::parse_integer<uint64_t>(reply_text(&reply)).value_or(UINT64_MAX);
}

}  // namespace

LedgerClient::LedgerClient(Federation& federation, Ledger& ledger)
    : federation_(federation),
      world_(federation.world()),
      plan_(federation.plan()),
      ledger_(ledger),
      random_(world_.random.next()),
      line_(world_, plan_.world.client_timeout_us) {
  for (const char* name :
       {"token taken to another region", "read promised by quorums", "REGION WAIT counted",
        "write quorum counted", "key renewed in time", "retry with a request id"}) {
    federation_.count(name, 0);
  }
}

void LedgerClient::think() {
  idle_ = stopped_;
  if (!stopped_) world_.queue.after(1 + random_.around(plan_.world.think_us), [this] { act(); });
}

void LedgerClient::act() {
  if (!line_.is_open() || random_.one_in(10)) return move();
  const uint64_t dice = random_.below(20);
  if (dice < 6 || ledger_.tallies.empty()) return increment();
  if (dice < 11) return read();
  if (dice < 13) return push();
  if (dice < 14) return pop();
  if (dice < 17) return extend_chain();
  if (dice < 19) return renew();
  wait_for_regions();
}

void LedgerClient::ask(const Words& words, Then then) {
  ++ledger_.operations;
  line_.ask(words, [this, name = words[0], then = std::move(then)](const resp::Reply* reply) {
    const Fate fate = fate_of(reply);
    if (fate == Fate::kFailed)
      return world_.fail("nothing explains that ", name, " gets ", reply->text);
    ledger_.acknowledged += fate == Fate::kDone;
    then(fate, fate == Fate::kDone ? reply : nullptr);
  });
}

bool LedgerClient::survives(size_t other_regions) const {
  return !site_->leaves || other_regions >= plan_.victims();
}

// --- Moving.

void LedgerClient::forget_session() {
  session_.clear();
  chain_ = nullptr;
}

void LedgerClient::move() {
  const Site& next = federation_.site(random_.below(plan_.sites.size()));
  if (!next.started()) return think();
  if (!line_.is_open() || random_.one_in(4)) return enter_in_region(next, "");
  line_.ask({"CLIENT", "TOKEN"}, [this, &next](const resp::Reply* reply) {
    const std::string token = fate_of(reply) == Fate::kDone ? reply->text : "";
    world_.queue.after(0, [this, &next, token] { enter_in_region(next, token); });
  });
}

void LedgerClient::enter_in_region(const Site& site, const std::string& token) {
  // A new connection has seen nothing, so without a token its own would promise nothing.
  if (token.empty()) forget_session();
  if (&site != site_) lease_.clear();
  const bool travels = &site != site_ && !token.empty();
  site_ = &site;
  read_quorum_ = plan_.read_quorum;
  write_quorum_ = plan_.write_quorum;
  std::vector<Words> setup = {{"SELECT", std::to_string(kLedgerDatabase)}};
  if (plan_.layout == Layout::kLeaderless && random_.one_in(2)) {
    read_quorum_ = plan_.draw_quorum(random_);
    write_quorum_ = plan_.draw_quorum(random_);
    setup.push_back({"CLIENT", "REGIONS", read_quorum_.word, write_quorum_.word});
  }
  if (!token.empty()) setup.push_back({"CLIENT", "TOKEN", token});
  line_.open(site.any_node(random_).id());
  for (const Words& words : setup) {
    const bool last = &words == &setup.back();
    line_.ask(words, [this, last, travels](const resp::Reply* reply) {
      const Fate fate = fate_of(reply);
      if (fate == Fate::kFailed && plan_.fixed())
        world_.fail("a new connection gets ", reply->text);
      if (fate != Fate::kDone) line_.close();
      if (!last) return;
      if (travels && fate == Fate::kDone) federation_.count("token taken to another region");
      think();
    });
  }
}

// --- Counters.

uint64_t LedgerClient::promised(Tally& tally) {
  uint64_t by_quorums = 0;
  const size_t regions = plan_.sites.size();
  // What one region has merged and another not yet need not be seen, unless a quorum has it.
  const bool any_merges = std::ranges::any_of(
      federation_.sites(), [](const Site& site) { return site.log().merging(); });
  for (size_t w = regions + 1 - read_quorum_.regions; plan_.fixed() && w <= regions; ++w) {
    by_quorums |= any_merges ? tally.written_with_quorum[w] : tally.with_write_quorum[w];
  }
  // Two removals, on the two sides of a cut, may leave two majorities.
  if (read_quorum_.word == "majority" && plan_.victims() <= 1) {
    by_quorums |= tally.written_with_majority;
  }
  const uint64_t here = tally.shown_at[site_->index()];
  if ((by_quorums & ~here) != 0) federation_.count("read promised by quorums");
  return here | session_[&tally] | by_quorums;
}

void LedgerClient::saw(Tally& tally, uint64_t sum, uint64_t promised, uint64_t written,
                       const resp::Reply& reply) {
  if ((promised & ~sum) != 0 || (sum & ~tally.issued) != 0) {
    world_.fail("region ", site_->name(), " shows ", tally.key, " as ", reply_text(&reply),
                ", without the increments ", promised & ~sum, " and with ", sum & ~tally.issued,
                "; the session had seen ", session_[&tally], ", R is ", read_quorum_.regions);
  }
  tally.written_with_quorum[write_quorum_.regions] |= written;
  if (write_quorum_.word == "majority") tally.written_with_majority |= written;
  const bool waited = written != 0 || read_quorum_.regions > 1;
  tally.shown |= sum;
  tally.shown_at[site_->index()] |= sum;
  session_[&tally] |= sum;
  if (waited) tally.with_write_quorum[write_quorum_.regions] |= sum;
  if (waited ? writes_survive() : survives(0)) tally.kept |= sum;
}

void LedgerClient::read() {
  const size_t back = random_.one_in(4) ? random_.below(ledger_.tallies.size()) : 0;
  Tally& tally = ledger_.tallies[ledger_.tallies.size() - 1 - back];
  ask(tally.read(), [this, &tally, must = promised(tally)](Fate fate, const resp::Reply* reply) {
    if (fate == Fate::kDone) saw(tally, sum_in(*reply), must, /*written=*/0, *reply);
    think();
  });
}

void LedgerClient::increment() {
  const std::pair<Tally*, uint64_t> next = ledger_.next_increment();
  Tally& tally = *next.first;
  const uint64_t amount = next.second;
  // Request ids expire early when clocks jump.
  if (plan_.clocks_are_right() && random_.one_in(4)) return increment_once(tally, amount, 0);
  Words words = tally.increment(amount);
  if (random_.one_in(6))
    words.insert(words.begin(), {"EVAL", "return redis.call(unpack(ARGV))", "0"});
  ask(words, [this, &tally, amount, must = promised(tally)](Fate fate, const resp::Reply* reply) {
    if (fate == Fate::kDone) saw(tally, sum_in(*reply), must | amount, amount, *reply);
    if (fate == Fate::kRefused) tally.refused |= amount;
    think();
  });
}

// A retry in another region might be executed again, so it stays in this one.
void LedgerClient::increment_once(Tally& tally, uint64_t amount, int attempt) {
  Words words = tally.increment(amount);
  words.insert(words.begin(), {"ONCE", base::concat(tally.key, "-", amount)});
  ask(words, [this, &tally, amount, attempt](Fate fate, const resp::Reply* reply) {
    if (fate == Fate::kDone) saw(tally, sum_in(*reply), amount, amount, *reply);
    if (fate == Fate::kDone && attempt > 0) federation_.count("retry with a request id");
    if (fate == Fate::kRefused && attempt == 0) tally.refused |= amount;
    const bool again = fate == Fate::kUnknown || (fate == Fate::kDone && random_.one_in(4));
    if (!again || attempt == 2 || !line_.is_open()) return think();
    increment_once(tally, amount, attempt + 1);
  });
}

// --- The queue.

void LedgerClient::push() {
  const std::string name = base::concat("element", ledger_.elements.size());
  Ledger::Element& element = ledger_.elements[name];
  const char* command = random_.one_in(2) ? "LPUSH" : "RPUSH";
  ask({command, Ledger::kQueue, name}, [this, &element](Fate fate, const resp::Reply*) {
    element.refused = fate == Fate::kRefused;
    element.kept = fate == Fate::kDone && writes_survive();
    think();
  });
}

void LedgerClient::pop() {
  ask({random_.one_in(2) ? "LPOP" : "RPOP", Ledger::kQueue}, [this](Fate fate, const auto* reply) {
    ledger_.unknown_pops += fate == Fate::kUnknown;
    if (fate == Fate::kDone && reply->type != resp::Reply::Type::kNull) {
      const auto found = ledger_.elements.find(reply->text);
      if (found == ledger_.elements.end()) return world_.fail("nobody has pushed ", reply->text);
      found->second.popped = true;
      found->second.removed |= writes_survive();
    }
    think();
  });
}

// --- Causes, and expiry.

void LedgerClient::extend_chain() {
  if (chain_ == nullptr) {
    chain_ = &ledger_.chains.emplace_back();
    chain_->key = base::concat("chain", ledger_.chains.size());
  }
  ask({"GET", chain_->key}, [this](Fate read, const resp::Reply* reply) {
    if (read != Fate::kDone) return think();
    if (reply_text(reply) != chain_->acknowledged) {
      world_.fail("region ", site_->name(), " shows ", chain_->key, " as ", reply_text(reply),
                  " to the session that has written ", chain_->acknowledged);
    }
    const std::string value = std::to_string(ledger_.operations);
    ask({"SET", chain_->key, value}, [this, value](Fate written, const resp::Reply*) {
      if (written == Fate::kDone) {
        chain_->acknowledged = value;
        chain_->may_be_lost = !writes_survive();
      }
      if (written == Fate::kUnknown) std::exchange(chain_, nullptr)->unknown = value;
      think();
    });
  });
}

void LedgerClient::renew() {
  if (lease_.empty()) {
    lease_ = base::concat("lease", ledger_.operations);
    lease_ends_us_ = world_.now_us() + kLeaseMs * 1000;
    return ask({"SET", lease_, "held", "PX", std::to_string(kLeaseMs)},
               [this](Fate, const resp::Reply*) { think(); });
  }
  const std::string key = std::exchange(lease_, {});
  ask({"PERSIST", key}, [this, key](Fate fate, const resp::Reply* reply) {
    // With a wrong clock, the order of a renewal and a concurrent free is arbitrary.
    const bool in_time =
        plan_.clocks_are_right() && world_.now_us() + kLeaseMarginUs < lease_ends_us_;
    if (fate == Fate::kDone && reply->integer == 1 && in_time && writes_survive()) {
      federation_.count("key renewed in time");
      ledger_.renewed.insert(key);
    }
    think();
  });
}

// --- Copies in other regions.

void LedgerClient::check_copies(const std::string& mark, size_t regions, std::string_view claim) {
  const MadeRecord* record = federation_.book().find(site_->log().table().self, mark);
  if (record == nullptr) return world_.fail(mark, " was acknowledged, and is in no record");
  size_t copies = 0;
  for (const Site& site : federation_.sites()) {
    copies += &site != site_ && site.log().has()[record->stamp.region] >= record->stamp.hlc;
  }
  if (copies < regions) {
    world_.fail(claim, " ", regions, " other regions for ", mark, ", and ", copies, " have it");
  }
  if (regions > 0) federation_.count(claim);
}

void LedgerClient::wait_for_regions() {
  const std::string mark = base::concat("<mark ", ledger_.operations, ">");
  ask({"RPUSH", "marks", mark}, [this, mark](Fate written, const resp::Reply*) {
    if (written != Fate::kDone) return think();
    check_copies(mark, write_quorum_.regions - 1, "write quorum counted");
    const Words wait = {"REGION", "WAIT", std::to_string(1 + random_.below(plan_.sites.size() - 1)),
                        std::to_string(random_.between(1, 600))};
    ask(wait, [this, mark](Fate waited, const resp::Reply* reply) {
      if (waited != Fate::kDone) return think();
      const auto regions = static_cast<size_t>(reply->integer);
      check_copies(mark, regions, "REGION WAIT counted");
      for (const auto& [tally, sum] : session_) {
        if (survives(regions)) tally->kept |= sum & tally->shown_at[site_->index()];
      }
      think();
    });
  });
}

}  // namespace kvorum::simulation
