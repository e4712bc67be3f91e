#include "tests/simulation/regions/cache_phase.h"

#include <algorithm>
#include <array>

#include "tests/simulation/regions/agreement.h"

namespace kvorum::simulation {

namespace {

constexpr std::array<std::string_view, 10> kEvictionPolicies = {
    "allkeys-lru",  "allkeys-lfu",  "allkeys-lrm",     "allkeys-random", "volatile-lru",
    "volatile-lfu", "volatile-lrm", "volatile-random", "volatile-ttl",   "noeviction"};
constexpr std::array<std::string_view, 5> kDeletesOfUnseenKey = {
    "DEL unseen", "UNLINK unseen", "PEXPIRE unseen -1", "PEXPIREAT unseen 1", "DELEX unseen"};
constexpr size_t kCachedValueBytes = 600;
constexpr int kCachedKeys = 160, kHotKeys = 8, kNewKeysPerRound = 10, kCacheRounds = 8;

}  // namespace

CachePhase::CachePhase(Federation& federation)
    : federation_(federation),
      world_(federation.world()),
      random_(federation.plan().world.seed ^ 0x6361636865u) {
  for (const char* name :
       {"eviction under faults", "key read in another region", "delete of an unseen key"}) {
    federation_.count(name, 0);
  }
}

void CachePhase::run() {
  for (Site& site : federation_.sites()) {
    if (!site.leaves) sites_.push_back(&site);
  }
  if (!random_.one_in(3) || sites_.size() < 2 || !sites_[0]->log().table().is_shared(0)) return;
  policy_ = random_.pick(kEvictionPolicies);
  world_.print("the regions become a cache with ", policy_);
  set_policy();
  // What follows the faults depends on which command is the later one, and on when keys expire.
  const bool calm = federation_.plan().clocks_are_right();
  if (!world_.verdict.failed()) evict_under_faults();
  if (!world_.verdict.failed() && calm && policy_ != "noeviction") evict_in_calm();
  if (!world_.verdict.failed() && calm && federation_.plan().layout != Layout::kLeaderless)
    delete_unseen_key();
}

std::string CachePhase::demand(Site& site, const Words& words) {
  const std::optional<resp::Reply> reply = federation_.insist(site, words);
  const resp::Reply* got = reply.has_value() ? &*reply : nullptr;
  if (fate_of(got) != Fate::kDone) {
    world_.fail("region ", site.name(), " answers ", words[0], " with ", reply_text(got));
  }
  return reply_text(got);
}

void CachePhase::set_policy() {
  for (Site* site : sites_) {
    demand(*site, {"CONFIG", "SET", "maxmemory-policy", std::string(policy_), "maxmemory-samples",
                   "20", "lfu-log-factor", "0"});
  }
}

void CachePhase::set_limits(size_t bytes) {
  // A node that is loading would change only its own value.
  const auto none_loads = [this] {
    return std::ranges::all_of(sites_, [](Site* site) {
      return std::ranges::all_of(site->nodes(), [](const auto& each) {
        return each->node() == nullptr || each->loaded();
      });
    });
  };
  if (!federation_.run_until(none_loads, federation_.plan().world.heal_us)) {
    world_.fail("healed, and still a node of the cache is loading");
  }
  for (Site* site : sites_) demand(*site, {"CONFIG", "SET", "maxmemory", std::to_string(bytes)});
}

void CachePhase::fill(Site& site, std::string_view prefix, int first, int count) {
  Words words = {"MSETEX", std::to_string(count)};
  for (int i = first; i < first + count; ++i) {
    words.insert(words.end(),
                 {base::concat(prefix, 1000 + i), std::string(kCachedValueBytes, 'x')});
  }
  words.insert(words.end(), {"EX", "100000"});
  demand(site, words);
}

size_t CachePhase::used_bytes(const Site& site) const {
  SimulatedNode* const leader = site.leader();
  return leader == nullptr ? 0 : leader->node()->used_bytes();
}

// Limits that the few keys of the load cross all the time, or that leave no key at all.
void CachePhase::evict_under_faults() {
  for (Site* site : sites_) {
    const size_t limit = random_.one_in(3) ? 1 : used_bytes(*site) + random_.below(2000);
    if (random_.one_in(4)) continue;
    demand(*site, {"CONFIG", "SET", "maxmemory", std::to_string(limit)});
  }
  load_.emplace(federation_).start();
  nemesis_.emplace(federation_).start();
  federation_.run_for(random_.between(1'000'000, 3'000'000));
  nemesis_->heal();
  load_->stop();
  if (!federation_.run_until([this] { return load_->idle(); }, federation_.plan().world.heal_us)) {
    world_.fail("healed, and still a client of the cache waits");
  }
  set_limits(0);
  demand_agreement(federation_);
  for (const auto& [stamp, record] : federation_.book().records) {
    federation_.count("eviction under faults", record.evicted.size());
  }
}

void CachePhase::evict_in_calm() {
  Site& writer = *random_.pick(sites_);
  Site* reader = &writer;
  while (reader == &writer) reader = random_.pick(sites_);
  set_policy();  // a region of one node forgets it at a restart
  // With homes the regions' memory differs, so each gets the limit that it has just reached.
  demand(writer, {"FLUSHDB"});
  fill(writer, "hot", 0, kHotKeys);
  federation_.run_for(1'100'000);
  fill(writer, "cold", 0, kCachedKeys);
  demand_agreement(federation_);
  for (Site* site : sites_) {
    demand(*site,
           {"CONFIG", "SET", "maxmemory", std::to_string(std::max<size_t>(1, used_bytes(*site)))});
  }
  Words read = {"TOUCH"};
  for (int i = 0; i < kHotKeys; ++i) read.push_back(base::concat("hot", 1000 + i));
  std::string found;
  for (int round = -3; round < kCacheRounds && !world_.verdict.failed(); ++round) {
    if (round >= 0) fill(writer, "new", round * kNewKeysPerRound, kNewKeysPerRound);
    found = demand(*reader, read);
    federation_.run_for(500'000);
  }
  set_limits(0);
  demand_agreement(federation_);
  if (policy_.ends_with("-lru") || policy_.ends_with("-lfu")) {
    federation_.count("key read in another region");
    if (found != std::to_string(kHotKeys)) {
      world_.fail("only ", found, " of the keys are left that region ", reader->name(), " reads");
    }
  }
  const size_t left = writer.log().contents()[0].size();
  if (left + 2 * size_t{kNewKeysPerRound} < size_t{kCachedKeys}) {
    world_.fail("the regions have evicted more than was written: ", left, " keys are left");
  }
}

void CachePhase::delete_unseen_key() {
  Site& deleter = *random_.pick(sites_);
  Site& writer = *sites_[&deleter == sites_[0] ? 1 : 0];
  const std::string_view command = random_.pick(kDeletesOfUnseenKey);
  const int64_t until_us = world_.now_us() + 700'000;
  federation_.isolate(deleter, until_us);
  demand(writer, words_of("SET unseen value"));
  federation_.run_for(300'000);
  demand(deleter, words_of(command));
  federation_.run_for(std::max<int64_t>(0, until_us - world_.now_us()));
  demand_agreement(federation_);
  federation_.count("delete of an unseen key");
  if (writer.log().contents()[0].contains("unseen"))
    world_.fail("a key has outlasted a later ", command);
}

}  // namespace kvorum::simulation
