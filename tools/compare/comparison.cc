#include "tools/compare/comparison.h"

#include <algorithm>
#include <set>
#include <thread>
#include <utility>

#include "base/text.h"
#include "tools/compare/indexes.h"

namespace kvorum::compare {
namespace {

// What is sent at once takes a server about a millisecond, and one server is asked at a time.
constexpr size_t kBatchProbes = 128, kBatchBytes = size_t{1} << 20;
constexpr size_t kMostSuspects = 1024;

// Counts the probes that are sent together.
class BatchSize {
 public:
  [[nodiscard]] bool full() const { return probes_ >= kBatchProbes || bytes_ >= kBatchBytes; }
  void add(const Probe& probe) {
    probes_ += 1 + probe.members.size() / 16;
    bytes_ += probe.expected_bytes + probe.key.size() * (1 + probe.members.size());
  }

 private:
  size_t probes_ = 0, bytes_ = 0;
};

template <typename Task, typename Visit>
void in_batches(std::span<Task> tasks, const Visit& visit) {
  while (!tasks.empty()) {
    size_t count = 0;
    for (BatchSize size; count < tasks.size() && !size.full(); ++count) {
      size.add(tasks[count].probe);
    }
    visit(tasks.first(count));
    tasks = tasks.subspan(count);
  }
}

// Returns those tasks.
template <typename Task>
std::span<Task> move_repeated_to_front(std::span<Task> tasks) {
  return {tasks.begin(), std::stable_partition(tasks.begin(), tasks.end(),
                                               [](const Task& task) { return task.repeated; })};
}

bool is_first_of_its_key(const Probe& probe) {
  return probe.kind == Probe::Kind::kKey || probe.kind == Probe::Kind::kKeyOfCopy;
}

}  // namespace

Comparison::Comparison(const Options& options, Report& report)
    : options_(options),
      report_(report),
      servers_{Server(options.source, options.timeout), Server(options.copy, options.timeout)},
      link_(servers_[kSource], servers_[kCopy], options.timeout) {}

absl::Status Comparison::status() const {
  return servers_[servers_[kSource].status().ok() ? kCopy : kSource].status();
}

absl::Status Comparison::run() {
  for (Server& server : servers_) {
    server.open();
    if (!ok()) return status();
  }
  link_.check();
  if (!ok()) return status();
  for (const Server& server : servers_) {
    if (server.abilities().no_touch) continue;
    report_.note(server.name() +
                 " refuses CLIENT NO-TOUCH, so for eviction its keys count as used");
  }
  wait_for_copy();
  for (const int database : find_databases()) {
    database_ = database;
    compare_database();
  }
  probes_.push_back({.kind = Probe::Kind::kFunctions});
  work(/*scanning=*/false);
  compare_search();
  wait_for_copy();  // a copy that has stopped following is not equal for long
  if (ok()) report_.end(compared_keys_);
  return status();
}

void Comparison::wait_for_copy() {
  link_.wait_for_copy([this] { report_.show_progress("waiting for the copy"); });
}

std::vector<int> Comparison::find_databases() {
  std::set<int> databases;
  uint64_t keys = 0;
  for (Server& server : servers_) {
    for (const auto& [name, line] : server.info("keyspace")) {  // db3:keys=12,expires=0,…
      const std::vector<std::string_view> words = base::split(line, "=,");
      if (!name.starts_with("db") || words.size() < 2) continue;
      if (const auto number = base::parse_integer<int>(name.substr(2))) databases.insert(*number);
      keys += base::parse_integer<uint64_t>(words[1]).value_or(0);
    }
  }
  report_.begin(keys);
  return {databases.begin(), databases.end()};
}

// The two scans take turns, so that the time left can be told from the beginning.
void Comparison::compare_database() {
  reported_.clear();
  for (Server& server : servers_) server.ask({"SELECT", std::to_string(database_)});
  std::array<std::string, 2> cursors = {"0", "0"};
  while (ok() && !(cursors[kSource].empty() && cursors[kCopy].empty())) {
    for (const size_t side : {kSource, kCopy}) {
      if (cursors[side].empty()) continue;
      const resp::Reply page = servers_[side].ask({"SCAN", cursors[side], "MATCH", options_.pattern,
                                                   "COUNT", std::to_string(kBatchProbes)});
      cursors[side] = element(page, 0).text == "0" ? "" : element(page, 0).text;
      const std::vector<resp::Reply>& keys = element(page, 1).elements;
      for (const resp::Reply& key : keys) {
        probes_.push_back({.kind = side == kSource ? Probe::Kind::kKey : Probe::Kind::kKeyOfCopy,
                           .key = key.text});
      }
      if (side == kSource) compared_keys_ += keys.size();
      if (options_.pattern != "*")
        report_.add_done_keys(kBatchProbes - std::min(kBatchProbes, keys.size()));
    }
    report_.show_progress(base::concat("database ", database_));
    work(/*scanning=*/true);
  }
  work(/*scanning=*/false);
}

// WATCH does not see indexes, so three reads in a row have to show the same differences.
void Comparison::compare_search() {
  for (Server& server : servers_) server.ask({"SELECT", "0"});
  const auto deadline = std::chrono::steady_clock::now() + options_.patience;
  IndexComparison last = compare_indexes(servers_[kSource], servers_[kCopy]);
  int same_reads = 1;
  for (int reads = 1; ok() && !last.differences.empty() && same_reads < 3; ++reads) {
    if (reads >= 3 && std::chrono::steady_clock::now() >= deadline) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    wait_for_copy();
    IndexComparison next = compare_indexes(servers_[kSource], servers_[kCopy]);
    same_reads = next.differences == last.differences ? same_reads + 1 : 1;
    last = std::move(next);
  }
  if (!ok()) return;
  if (!last.note.empty()) report_.note(last.note);
  const Verdict verdict = same_reads == 3 ? Verdict::kDifferent : Verdict::kUnsettled;
  for (const auto& [subject, difference] : last.differences)
    report_.add_finding(verdict, subject, difference);
}

void Comparison::work(bool scanning) {
  while (ok()) {
    if (suspects_.size() < kMostSuspects && !probes_.empty()) {
      read_next_probes();
    } else if (suspects_.size() >= (scanning ? kMostSuspects : 1)) {
      recheck_suspects();
    } else {
      return;
    }
  }
}

void Comparison::read_next_probes() {
  std::vector<Task> tasks;
  for (BatchSize size; !probes_.empty() && !size.full(); probes_.pop_front()) {
    if (is_first_of_its_key(probes_.front())) report_.add_done_keys(1);
    if (is_reported(probes_.front())) continue;
    size.add(probes_.front());
    tasks.push_back({.probe = std::move(probes_.front())});
  }
  read(tasks, /*catch_up=*/false);
  for (Task& task : tasks) {
    if (!task.difference.empty()) suspects_.push_back(std::move(task));
  }
  report_.show_progress(base::concat("database ", database_));
}

void Comparison::read(std::span<Task> tasks, bool catch_up) {
  const BothAbilities abilities = {servers_[kSource].abilities(), servers_[kCopy].abilities()};
  std::array<std::vector<Command>, 2> commands;
  std::array<std::vector<size_t>, 2> ends;  // of each task's commands
  for (const size_t side : {kSource, kCopy}) {
    ends[side].push_back(0);
    for (const Task& task : tasks) {
      add_commands(task.probe, side, abilities, commands[side]);
      ends[side].push_back(commands[side].size());
    }
  }
  std::array<std::vector<resp::Reply>, 2> replies;
  replies[kSource] = servers_[kSource].ask_all(commands[kSource]);
  if (catch_up) wait_for_copy();
  replies[kCopy] = servers_[kCopy].ask_all(commands[kCopy]);
  if (!ok()) return;
  const int64_t unix_ms =
      std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  std::vector<Probe> next;
  for (size_t i = 0; i < tasks.size(); ++i) {
    const auto of = [&](size_t side) {
      return std::span(replies[side]).subspan(ends[side][i], ends[side][i + 1] - ends[side][i]);
    };
    std::string difference =
        judge(tasks[i].probe, {of(kSource), of(kCopy)}, abilities, unix_ms, next);
    tasks[i].repeated = !difference.empty() && difference == tasks[i].difference;
    tasks[i].difference = std::move(difference);
  }
  // At the front: keys that are begun are finished first, so few probes wait.
  probes_.insert(probes_.begin(), std::make_move_iterator(next.begin()),
                 std::make_move_iterator(next.end()));
}

void Comparison::recheck_suspects() {
  constexpr int kFewestRechecks = 3;
  constexpr auto kPause = std::chrono::milliseconds(20);
  report_.show_progress(base::concat("reading ", suspects_.size(), " parts again"));
  const auto now = std::chrono::steady_clock::now();
  wait_for_copy();
  in_batches(std::span(suspects_), [this](std::span<Task> batch) { read(batch, false); });
  in_batches(move_repeated_to_front(std::span(suspects_)),
             [this](std::span<Task> batch) { confirm(batch); });
  for (Task& task : suspects_) {
    if (task.rechecks++ == 0) task.first_recheck_at = now;
    if (task.rechecks >= kFewestRechecks && now - task.first_recheck_at >= options_.patience) {
      conclude(task, Verdict::kUnsettled);
    }
  }
  const size_t done = std::erase_if(suspects_, [this](const Task& task) {
    return task.difference.empty() || is_reported(task.probe);
  });
  if (done == 0) std::this_thread::sleep_for(kPause);
}

void Comparison::confirm(std::span<Task> tasks) {
  constexpr int64_t kNearExpiryMs = 1000;
  if (tasks.empty() || !ok()) return;
  Command watch = {"WATCH"};
  for (const Task& task : tasks) watch.push_back(task.probe.key);
  Server& source = servers_[kSource];
  const int64_t begin_ms = std::min(source.unix_ms(), servers_[kCopy].unix_ms());
  source.ask(watch);
  read(tasks, /*catch_up=*/true);
  const bool unchanged = source.end_watch();
  const int64_t end_ms = std::max(source.unix_ms(), servers_[kCopy].unix_ms());
  const auto is_near = [&](int64_t expiry_ms) {
    return expiry_ms >= begin_ms - kNearExpiryMs && expiry_ms <= end_ms + kNearExpiryMs;
  };
  const std::span<Task> repeated = move_repeated_to_front(tasks);
  if (unchanged) {
    for (Task& task : repeated) {
      if (is_near(task.probe.key_expiry_ms) || is_near(task.probe.field_expiry_ms)) continue;
      conclude(task, Verdict::kDifferent);
    }
  } else if (tasks.size() > 1) {  // EXEC does not say which key has changed
    confirm(repeated.first(repeated.size() / 2));
    confirm(repeated.subspan(repeated.size() / 2));
  }
}

void Comparison::conclude(Task& task, Verdict verdict) {
  // Beyond that a key may get a second line.
  constexpr size_t kMostRemembered = size_t{1} << 20;
  const std::string difference = std::exchange(task.difference, {});
  const Probe& probe = task.probe;
  if (!ok() || difference.empty() || is_reported(probe)) return;
  if (probe.kind == Probe::Kind::kFunctions) {
    return report_.add_finding(verdict, "functions", difference);
  }
  if (reported_.size() == kMostRemembered) reported_.clear();
  reported_.insert(std::hash<std::string>()(probe.key));
  report_.add_finding(verdict, base::concat("db ", database_, " key ", shown(probe.key)),
                      difference);
}

bool Comparison::is_reported(const Probe& probe) const {
  return probe.kind != Probe::Kind::kFunctions &&
         reported_.contains(std::hash<std::string>()(probe.key));
}

}  // namespace kvorum::compare
