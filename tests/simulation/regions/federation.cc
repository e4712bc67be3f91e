#include "tests/simulation/regions/federation.h"

#include <algorithm>
#include <memory>

namespace kvorum::simulation {

Federation::Federation(RegionPlan plan, bool print)
    : plan_(std::move(plan)), world_(plan_.world, print) {
  world_.observer = this;
  for (size_t i = 0; i < plan_.sites.size(); ++i) sites_.emplace_back(world_, plan_, i, book_);
  world_.network.set_distance([this](Endpoint from, Endpoint to) -> int64_t {
    if (site_of(from) == site_of(to)) return 0;
    if (site_of(from) >= sites_.size() || site_of(to) >= sites_.size()) return 0;  // a client, say
    return plan_.sites[site_of(from)].distance_us + plan_.sites[site_of(to)].distance_us;
  });
}

Site* Federation::find(storage::RegionId id) {
  for (Site& each : sites_) {
    if (id != storage::kNoRegion && each.log().table().self == id) return &each;
  }
  return nullptr;
}

void Federation::process_started(SimulatedNode& machine) {
  static_cast<SimulatedHost&>(machine.node()->host()).us_per_look = plan_.us_per_look;
}

void Federation::process_ends(SimulatedNode& machine) {
  site(site_of(machine.id())).process_ends(machine);
}

void Federation::input_handled(SimulatedNode& machine) {
  site(site_of(machine.id())).input_handled(machine);
}

void Federation::turn_ended(SimulatedNode& machine) {
  site(site_of(machine.id())).turn_ended(machine);
}

// --- Time.

void Federation::run_next() {
  // More than that in a virtual second means that nodes answer each other without end.
  constexpr uint64_t kMostEvents = 1'000'000;
  world_.queue.run_next();
  world_.trace.set_time(world_.now_us());
  const int64_t second = world_.now_us() / 1'000'000;
  if (std::exchange(second_, second) != second) {
    events_before_second_ = world_.queue.executed();
  } else if (world_.queue.executed() - events_before_second_ > kMostEvents) {
    world_.fail("a storm: more than ", kMostEvents, " events in one virtual second");
  }
}

bool Federation::run_until(const std::function<bool()>& condition, int64_t us, int64_t poll_us) {
  const int64_t end_us = world_.now_us() + us;
  world_.queue.at(end_us, [] {});  // so that time passes though nothing happens
  for (int64_t next_poll_us = 0; !world_.verdict.failed() && world_.now_us() < end_us; run_next()) {
    if (world_.now_us() < next_poll_us) continue;
    if (condition()) return true;
    next_poll_us = world_.now_us() + poll_us;
  }
  return !world_.verdict.failed() && condition();
}

void Federation::run_for(int64_t us) {
  run_until([] { return false; }, us);
}

// --- Asking.

RequestLine& Federation::connect(Endpoint node, int64_t patience_us) {
  lines_.emplace_back(world_, patience_us).open(node);
  return lines_.back();
}

std::optional<resp::Reply> Federation::ask(RequestLine& line, const Words& words) {
  struct Outcome {
    bool known = false;
    std::optional<resp::Reply> reply;
  };
  const auto outcome = std::make_shared<Outcome>();
  line.ask(words, [outcome](const resp::Reply* reply) {
    outcome->known = true;
    if (reply != nullptr) outcome->reply = *reply;
  });
  run_until([&] { return outcome->known; }, plan_.world.heal_us, /*poll_us=*/0);
  return outcome->reply;
}

std::optional<resp::Reply> Federation::insist(Site& site, const Words& words, int database) {
  const int64_t end_us = world_.now_us() + plan_.world.heal_us;
  std::optional<resp::Reply> reply;
  while (!world_.verdict.failed() && world_.now_us() < end_us) {
    RequestLine& line = connect(site.any_node(world_.random).id(), /*patience_us=*/10'000'000);
    line.ask({"SELECT", std::to_string(database)});
    reply = ask(line, words);
    line.close();
    const Fate fate = fate_of(reply.has_value() ? &*reply : nullptr);
    if (fate == Fate::kDone || fate == Fate::kFailed) break;
    run_for(100'000);
  }
  return reply;
}

// --- Cuts.

void Federation::cut(Endpoint from, Endpoint to, int64_t until_us) {
  int64_t& until = cut_until_us_[{from, to}];
  until = std::max(until, until_us);
  world_.network.block(from, to);
  if (until_us != kForEver) world_.queue.at(until_us, [this, until_us] { end_cuts(until_us); });
}

void Federation::cut(const Site& from, const Site& to, int64_t until_us) {
  if (until_us != kForEver) {
    world_.print("region ", to.name(), " hears nothing of ", from.name(), " until ", until_us);
  }
  for (const auto& one : from.nodes()) {
    for (const auto& other : to.nodes()) cut(one->id(), other->id(), until_us);
  }
}

void Federation::isolate(const Site& site, int64_t until_us) {
  world_.print("region ", site.name(), " is cut off");
  for (const Site& other : sites_) {
    if (&other == &site) continue;
    cut(site, other, until_us);
    cut(other, site, until_us);
  }
}

void Federation::end_cuts(int64_t until_us) {
  const auto ends = [until_us](const auto& each) { return each.second <= until_us; };
  if (std::erase_if(cut_until_us_, ends) == 0) return;
  world_.network.partition_anew([this] {
    for (const auto& each : cut_until_us_)
      world_.network.block(each.first.first, each.first.second);
  });
}

}  // namespace kvorum::simulation
