#include "tests/simulation/applications/patterns.h"

#include <algorithm>
#include <utility>

#include "base/text.h"

namespace kvorum::simulation::applications {

namespace {

using At = Seat::Node;

class Planner {
 public:
  Planner(const std::string& suffix, int64_t commit_us, Random& random)
      : random_(random),
        commit_us_(commit_us),
        key_("a" + suffix),
        other_key_("b" + suffix),
        list_("list" + suffix),
        stream_("stream" + suffix),
        channel_("channel" + suffix) {}

  // Two clients update a key under WATCH, and read it on a second connection.
  void counter() {
    for (int client = 0; client < 2; ++client) {
      const size_t watcher = connect(), reader = connect();
      Trigger next = soon();
      for (int round = 0; round < 3; ++round) {
        const size_t watch = send(watcher, {"WATCH", key_}, next);
        const size_t read = send(reader, {"GET", key_}, after(watch));
        next = after(transact(watcher, {set(key_)}, after(read)));
      }
    }
  }

  // Clients create a key under WATCH, and then read who has won.
  void create() {
    for (int64_t clients = random_.between(2, 3); clients > 0; --clients) {
      const size_t client = connect();
      const size_t watch = send(client, {"WATCH", key_}, soon());
      const size_t exists = send(client, {"EXISTS", key_}, behind(watch));
      send(client, {"GET", key_}, behind(transact(client, {set(key_)}, after(exists))));
    }
  }

  // A client queues jobs under WATCH of a key that nobody else touches.
  void enqueue() {
    const size_t client = connect();
    Trigger next = soon();
    for (int round = 0; round < 4; ++round) {
      const size_t watch = send(client, {"WATCH", key_}, next);
      const size_t exists = send(client, {"EXISTS", key_}, behind(watch));
      next = after(transact(client, {set(key_), push()}, after(exists)));
    }
  }

  // A worker stores a result and announces it. Waiters subscribe, and then look for the result.
  void result() {
    const bool by_event = random_.one_in(2);
    if (by_event) {
      send(connect(), set(key_), soon());
    } else {
      transact(connect(), {set(key_), publish()}, soon());
    }
    for (int waiter = 0; waiter < 2; ++waiter) {
      const size_t subscribe =
          send(connect(), {"SUBSCRIBE", by_event ? kEventPrefix + key_ : channel_}, soon());
      send(connect(), {"GET", key_}, after(subscribe));
    }
  }

  // A second subscriber takes over from the first while messages are published.
  void relay() {
    const size_t first = connect(), second = connect();
    const size_t subscribed = send(first, {"SUBSCRIBE", channel_}, {});
    publish_several(connect(), after(subscribed), 8);
    const size_t relieved = send(second, {"SUBSCRIBE", channel_}, later(subscribed));
    send(first, {"UNSUBSCRIBE", channel_}, after(relieved));
  }

  // A subscriber listens to the events of one write, between two others.
  void events() {
    const size_t writer = connect(), subscriber = connect();
    size_t last = send(writer, set(key_), {});
    for (int round = 0; round < 2; ++round) {
      last = send(writer, {"DEL", key_}, after(last));
      last = send(subscriber, {"SUBSCRIBE", kEventPrefix + key_}, after(last));
      last = send(writer, set(key_), after(last));
      last = send(subscriber, {"UNSUBSCRIBE", kEventPrefix + key_}, after(last));
    }
  }

  // Two subscribers stay while two clients publish.
  void broadcast() {
    const size_t first = send(connect(), {"SUBSCRIBE", channel_}, {});
    const size_t second = send(connect(), {"SUBSCRIBE", channel_}, after(first));
    for (int publisher = 0; publisher < 2; ++publisher) {
      publish_several(connect(), later(second), 7);
    }
  }

  // A client publishes at the node that the fault strikes, for a subscriber at another one.
  void newcomer() {
    const size_t subscribed = send(connect(At::kSpared), {"SUBSCRIBE", channel_}, {});
    publish_slowly({connect(At::kStruck)}, subscribed, 8);
  }

  // A client publishes one message after the other, and changes its node in between.
  void roaming() {
    const size_t subscribed = send(connect(At::kSpared), {"SUBSCRIBE", channel_}, {});
    publish_slowly({connect(At::kStruck), connect(At::kSpared), connect()}, subscribed, 9);
  }

  // Clients subscribe at the node that the fault strikes, while another node's client publishes.
  void listener() {
    const size_t subscribed = send(connect(At::kStruck), {"SUBSCRIBE", channel_}, {});
    publish_slowly({connect(At::kSpared)}, subscribed, 10);
    const size_t guest = connect(At::kStruck);
    const size_t came = send(guest, {"SUBSCRIBE", channel_}, timing_.one_in(2) ? soon() : slowly());
    send(guest, {"UNSUBSCRIBE", channel_}, slowly(came));
  }

  // Supervisors at the node that the fault strikes count, pause and kill the clients of all nodes.
  void control() {
    const size_t subscribed = send(connect(At::kSpared), {"SUBSCRIBE", channel_}, {});
    send(connect(At::kStruck), {"PUBSUB", "NUMSUB", channel_}, later(subscribed));
    const size_t victim = connect(random_.one_in(3) ? At::kStruck : At::kSpared);
    send(connect(At::kStruck), kill_command(victim), soon());
    send(connect(At::kStruck), {"UNSUBSCRIBE", channel_}, soon());
    const size_t supervisor = connect(At::kStruck), writer = connect(At::kSpared);
    const size_t paused = send(supervisor, pause_command(), soon());
    send(writer, {"INCR", key_}, after(paused));
    const size_t read = read_twice(connect(At::kSpared), paused);
    send(supervisor, {"CLIENT", "UNPAUSE"}, after(read));
  }

  // A script writes and publishes, while a subscriber comes and goes.
  void announce() {
    const size_t publisher = connect(mostly(At::kLeader));
    const size_t subscriber = connect(mostly(At::kFollower));
    Trigger next = soon();
    for (int round = 0; round < 12; ++round) {
      const Words script = {"EVAL", kAnnounceScript, "1", key_, channel_, message()};
      next = behind(send(publisher, script, next));
    }
    next = soon();
    for (int round = 0; round < 3; ++round) {
      const size_t came = send(subscriber, {"SUBSCRIBE", channel_}, next);
      next = after(send(subscriber, {"UNSUBSCRIBE", channel_}, later(came)));
    }
  }

  // A reader waits for new entries while one is being added. Once it is blocked, the application
  // reads the older ones.
  void tail() {
    const size_t added = send(connect(), add_entry(), soon());
    const Trigger meanwhile = {added, true, timing_.between(0, commit_us_)};
    const size_t listed = block_and_list(mostly(At::kLeader), blocking_read(), meanwhile);
    const size_t read = send(connect(), {"XRANGE", stream_, "-", "+"}, after(listed));
    if (random_.one_in(2)) send(connect(), add_entry(), after(read));
  }

  // An entry is added as soon as its reader is blocked.
  void follow() {
    const size_t listed = block_and_list(mostly(At::kFollower), blocking_read(), soon());
    const size_t writer = connect(mostly(At::kLeader));
    const size_t added = send(writer, add_entry(), after(listed));
    if (random_.one_in(2)) send(writer, add_entry(), later(added));
  }

  // A second worker comes as soon as the first is blocked. The first job is for the first worker.
  void queue() {
    const Words pop = {"BLPOP", list_, "0.4"};
    const size_t first = block_and_list(mostly(At::kFollower), pop, soon());
    const size_t second = block_and_list(mostly(At::kLeader), pop, after(first));
    const size_t producer = connect();
    const size_t pushed = send(producer, push(), later(second));
    if (random_.one_in(2)) send(producer, push(), behind(pushed));
  }

  // A client caches a script with EVAL, and asks for it again as soon as another has flushed it.
  void flush() {
    const size_t user = connect(mostly(At::kFollower)), flusher = connect(mostly(At::kLeader));
    Trigger next = soon();
    for (int round = 0; round < 3; ++round) {
      size_t last = send(user, {"EVAL", kIncrementScript, "1", key_}, next);
      last = send(flusher, {"SCRIPT", "FLUSH"}, after(last));
      last = send(user, {"EVALSHA", kIncrementSha, "1", key_}, after(last));
      next = after(send(flusher, {"SCRIPT", "EXISTS", kIncrementSha}, after(last)));
    }
  }

  // A consumer reads the change stream as soon as a write is answered.
  void changes() {
    const size_t consumer = connect(mostly(At::kFollower)), writer = connect();
    size_t last = send(consumer, {"CHANGES", "NOW", "MATCH", key_}, soon());
    for (int round = 0; round < 4; ++round) {
      last = send(writer, {"INCR", key_}, after(last));
      last = send(consumer, {"CHANGES", "NEXT", "MATCH", key_}, after(last));
    }
  }

  // A supervisor kills a writer, and expects the key to stay as it is.
  void kill() {
    const size_t writer = connect(), supervisor = connect();
    increment_several(writer);
    read_twice(supervisor, send(supervisor, kill_command(writer), soon()));
  }

  // A supervisor pauses writes, and expects the key to stay as it is.
  void pause() {
    const size_t supervisor = connect();
    increment_several(connect());
    const size_t paused = send(supervisor, pause_command(), soon());
    send(supervisor, {"CLIENT", "UNPAUSE"}, after(read_twice(supervisor, paused)));
  }

  // Workers wait for jobs. One of them is killed before the jobs come.
  void workers() {
    const size_t worker = connect(), producer = connect();
    send(worker, blocking_pop(), {});
    if (random_.one_in(2)) send(connect(), blocking_pop(), soon());
    const size_t killed = send(connect(), kill_command(worker), soon());
    const size_t pushed = send(producer, push(), after(killed));
    if (random_.one_in(2)) send(producer, push(), behind(pushed));
  }

  // Connections ask for the time, one after the other.
  void time() {
    const size_t connections[] = {connect(), connect(), connect()};
    Trigger next = soon();
    for (int round = 0; round < 10; ++round) {
      const size_t connection = random_.pick(connections);
      next = after(send(connection, time_command(), next));
    }
  }

  // Connections load, flush and use a script, one after the other.
  void scripts() {
    const size_t connections[] = {connect(), connect(), connect()};
    Trigger next = soon();
    for (int round = 0; round < 12; ++round) {
      const size_t connection = random_.pick(connections);
      next = behind(send(connection, script_command(), next));
    }
  }

  // Any commands, each when an earlier one is sent or answered.
  void mixed() {
    for (int64_t connections = random_.between(3, 5); connections > 0; --connections) connect();
    const auto steps = static_cast<size_t>(random_.between(10, 26));
    while (plan_.steps.size() < steps) send_anything(random_.below(plan_.connections.size()));
    if (random_.one_in(4)) {
      const size_t victim = random_.below(plan_.connections.size());
      send(connect(), kill_command(victim), after(random_.below(steps)));
    }
    if (random_.one_in(4)) {
      const size_t supervisor = connect();
      const size_t paused = send(supervisor, pause_command(), after(random_.below(steps)));
      send(supervisor, {"CLIENT", "UNPAUSE"}, after(read_twice(supervisor, paused)));
    }
  }

  Plan finish() {
    // Writes to another key keep the end of the log ahead of the commit.
    if (random_.one_in(2)) {
      const size_t writer = connect();
      for (int round = 0; round < 3; ++round) send(writer, {"INCR", other_key_}, soon());
    }
    plan_.final_reads = {{"GET", key_}, {"GET", other_key_}, {"LRANGE", list_, "0", "-1"}};
    return std::move(plan_);
  }

 private:
  size_t connect(At node = At::kAny) {
    plan_.connections.push_back({.node = node});
    return plan_.connections.size() - 1;
  }
  At mostly(At node) { return random_.one_in(4) ? At::kAny : node; }
  size_t send(size_t connection, Words words, Trigger trigger) {
    if (words[0] == "CHANGES" ||
        (words[0].ends_with("SUBSCRIBE") && words[1].starts_with(kEventPrefix))) {
      plan_.connections[connection].needs_data = true;
    }
    if (words[0] == "SCRIPT") plan_.uses_script_cache = true;
    plan_.steps.push_back({{connection, {std::move(words)}, false}, trigger});
    return plan_.steps.size() - 1;
  }
  size_t transact(size_t connection, std::vector<Words> commands, Trigger trigger) {
    plan_.steps.push_back({{connection, std::move(commands), true}, trigger});
    return plan_.steps.size() - 1;
  }

  // --- Triggers.
  // Within two commits of the start.
  Trigger soon() { return {{}, false, timing_.between(0, 2 * commit_us_)}; }
  // Within two commits of the step's reply.
  Trigger later(size_t step) { return {step, false, timing_.between(0, 2 * commit_us_)}; }
  // Within the time that a long fault lasts.
  Trigger slowly(std::optional<size_t> step = {}) {
    return {step, false, timing_.between(0, 1'500'000)};
  }
  // Mostly as soon as the step is answered.
  Trigger after(size_t step) {
    return {step, false, timing_.one_in(5) ? timing_.between(0, commit_us_) : 0};
  }
  // The same, or pipelined behind the step.
  Trigger behind(size_t step) { return timing_.one_in(3) ? Trigger{step, true, 0} : after(step); }

  // --- Commands. Each value is new, so a reply shows which write it has seen.
  Words set(const std::string& key) { return {"SET", key, std::to_string(100 * ++values_)}; }
  Words push() { return {"RPUSH", list_, base::concat("job", ++values_)}; }
  std::string message() { return base::concat("message", ++values_); }
  Words publish() { return {"PUBLISH", channel_, message()}; }
  Words add_entry() { return {"XADD", stream_, "*", "field", base::concat("entry", ++values_)}; }
  Words blocking_read() const {
    return {"XREAD", "COUNT", "1", "BLOCK", "400", "STREAMS", stream_, "$"};
  }
  Words blocking_pop() { return {"BLPOP", list_, random_.one_in(3) ? "0.02" : "0.2"}; }
  static Words kill_command(size_t victim) {
    return {"CLIENT", "KILL", "ID", std::to_string(victim)};
  }
  static Words pause_command() { return {"CLIENT", "PAUSE", std::to_string(kPauseMs), "WRITE"}; }
  Words time_command() {
    return random_.one_in(3) ? Words{"EVAL", kTimeScript, "0"} : Words{"TIME"};
  }
  Words script_command() {
    const Words commands[] = {{"SCRIPT", "LOAD", kIncrementScript},
                              {"SCRIPT", "FLUSH"},
                              {"SCRIPT", "EXISTS", kIncrementSha},
                              {"EVALSHA", kIncrementSha, "1", key_}};
    return random_.pick(commands);
  }
  const std::string& any_key() { return random_.one_in(4) ? other_key_ : key_; }
  std::string any_channel() {
    if (random_.one_in(2)) return channel_;
    return kEventPrefix + (random_.one_in(3) ? list_ : key_);
  }
  Words key_command() {
    const std::string& key = any_key();
    const Words commands[] = {{"GET", key}, {"GET", key},    {"EXISTS", key},
                              set(key),     {"INCR", key},   {"DEL", key},
                              push(),       {"LPOP", list_}, {"LRANGE", list_, "0", "-1"}};
    return random_.pick(commands);
  }

  // --- Sequences.
  void publish_several(size_t publisher, Trigger next, int messages) {
    for (; messages > 0; --messages) {
      next = behind(random_.one_in(3) ? transact(publisher, {set(key_), publish()}, next)
                                      : send(publisher, publish(), next));
    }
  }
  // Each message after the reply to the last one. Half of the plans outlast a long fault.
  void publish_slowly(const std::vector<size_t>& publishers, size_t step, size_t messages) {
    const int64_t longest_gap_us = random_.one_in(2) ? commit_us_ : 400'000;
    for (size_t i = 0; i < messages; ++i) {
      const Trigger next = {step, false, timing_.between(0, longest_gap_us)};
      step = send(publishers[i % publishers.size()], publish(), next);
    }
  }
  // Sends a blocking command on a connection of its own. Returns the step that lists it as blocked.
  size_t block_and_list(At node, Words words, Trigger trigger) {
    const size_t waiter = connect(node);
    const size_t lister = connect(mostly(At::kPrevious));
    const size_t blocks = send(waiter, std::move(words), trigger);
    return send(lister, {"CLIENT", "LIST", "ID", std::to_string(waiter)}, {blocks, true, 0});
  }
  void increment_several(size_t writer) {
    Trigger next = soon();
    for (int round = 0; round < 5; ++round) next = behind(send(writer, {"INCR", key_}, next));
  }
  size_t read_twice(size_t reader, size_t step) {
    const size_t first = send(reader, {"GET", key_}, after(step));
    return send(reader, {"GET", key_}, later(first));
  }
  size_t transact_anything(size_t connection, Trigger trigger) {
    std::vector<Words> commands = {key_command()};
    if (random_.one_in(2)) commands.push_back(key_command());
    // Last, because a transaction's messages are sent after its keyspace events.
    if (random_.one_in(3)) commands.push_back(publish());
    return transact(connection, std::move(commands), trigger);
  }
  void send_anything(size_t connection) {
    const size_t steps = plan_.steps.size();
    const Trigger trigger =
        steps < 2 ? soon() : behind(steps - 1 - random_.below(std::min<size_t>(steps, 4)));
    const uint64_t kind = random_.below(16);
    if (kind < 2) {
      const size_t watch = send(connection, {"WATCH", random_.one_in(4) ? list_ : key_}, trigger);
      if (random_.one_in(8)) send(connection, {"UNWATCH"}, behind(watch));
      transact_anything(connection, random_.one_in(2) ? later(watch) : behind(watch));
    } else if (kind < 4) {
      const std::string channel = any_channel();
      const size_t subscribe = send(connection, {"SUBSCRIBE", channel}, trigger);
      if (random_.one_in(2)) send(connection, {"UNSUBSCRIBE", channel}, later(subscribe));
    } else if (kind == 4) {
      transact_anything(connection, trigger);
    } else {
      send(connection,
           kind == 5   ? blocking_pop()
           : kind == 6 ? time_command()
           : kind == 7 ? script_command()
           : kind < 10 ? publish()
                       : key_command(),
           trigger);
    }
  }

  Random& random_;
  // For triggers. With one generator, a plan would depend on the order in which a compiler
  // evaluates the arguments of send().
  Random timing_{random_.next()};
  const int64_t commit_us_;
  const std::string key_, other_key_, list_, stream_, channel_;
  int values_ = 0;
  Plan plan_;
};

constexpr std::pair<std::string_view, void (Planner::*)()> kPatterns[] = {
    {"counter", &Planner::counter},     {"create", &Planner::create},
    {"enqueue", &Planner::enqueue},     {"result", &Planner::result},
    {"relay", &Planner::relay},         {"events", &Planner::events},
    {"broadcast", &Planner::broadcast}, {"kill", &Planner::kill},
    {"pause", &Planner::pause},         {"workers", &Planner::workers},
    {"time", &Planner::time},           {"scripts", &Planner::scripts},
    {"newcomer", &Planner::newcomer},   {"roaming", &Planner::roaming},
    {"listener", &Planner::listener},   {"control", &Planner::control},
    {"announce", &Planner::announce},   {"tail", &Planner::tail},
    {"follow", &Planner::follow},       {"queue", &Planner::queue},
    {"flush", &Planner::flush},         {"changes", &Planner::changes},
    {"mixed", &Planner::mixed},
};

}  // namespace

std::vector<std::string_view> pattern_names() {
  std::vector<std::string_view> names;
  for (const auto& [name, draw] : kPatterns) names.push_back(name);
  return names;
}

Plan draw_plan(std::string_view pattern, const std::string& suffix, int64_t commit_us,
               Random& random) {
  Planner planner(suffix, commit_us, random);
  for (const auto& [name, draw] : kPatterns) {
    if (name == pattern) (planner.*draw)();
  }
  return planner.finish();
}

}  // namespace kvorum::simulation::applications
