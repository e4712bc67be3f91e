#include "tests/integration/cluster_load.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <thread>

#include "base/text.h"
#include "tests/integration/wait.h"
#include "tests/support/refusal.h"

namespace kvorum::integration {
namespace {

constexpr size_t kKeysPerQuestion = 1000;
// How long a node that does not listen is tried before the next one is.
constexpr int kConnectMs = 20;

int64_t now_us() {
  return std::chrono::duration_cast<std::chrono::microseconds>(
             std::chrono::steady_clock::now().time_since_epoch())
      .count();
}

// Errors after which the command may have been executed all the same.
bool outcome_unknown(const std::string& error) { return error.starts_with("TIMEOUT "); }

}  // namespace

struct ClusterLoad::Writer {
  int number = 0;
  size_t turn = 0;  // index of the next port; guarded by ClusterLoad::mutex_
  std::thread thread;
  std::atomic<bool> leaves = false;  // for another node
  std::atomic<uint64_t> acknowledged = 0;
  std::atomic<uint64_t> broken = 0;
  std::vector<uint64_t> kept;          // numbers of the keys whose SET was acknowledged
  std::atomic<uint64_t> begun = 0;     // SETs; the number of the next key
  std::atomic<uint64_t> answered = 0;  // of these
  std::atomic<long long> counted = 0;  // INCRs that were acknowledged
  long long perhaps = 0;               // INCRs of unknown outcome
  long long seen = 0;                  // highest value of the counter that this connection has seen
  std::string wrong;                   // first thing that was wrong
  mutable std::mutex mutex;
  std::map<std::string, int> errors;  // guarded by mutex

  std::string key(uint64_t n) const { return base::concat("load:", number, ":", n); }
  std::string counter() const { return base::concat("count:", number); }
  // Of the keys with numbers from `begin` up to `end`, which were acknowledged, all must be there,
  // or none.
  std::string check_keys(Client& client, uint64_t begin, uint64_t end, bool there) const;
  // -1: no answer.
  long long read_counter(Client& client) const;
};

ClusterLoad::ClusterLoad(int writers, std::vector<int> ports) : ports_(std::move(ports)) {
  for (int i = 0; i < writers; ++i) {
    auto writer = std::make_unique<Writer>();
    writer->number = i;
    writer->turn = static_cast<size_t>(i);
    writers_.push_back(std::move(writer));
  }
}

ClusterLoad::~ClusterLoad() { stop(); }

void ClusterLoad::start() {
  stop_ = false;
  last_success_us_ = now_us();
  longest_gap_us_ = 0;
  for (const auto& writer : writers_) {
    writer->thread = std::thread([this, writer = writer.get()] { run(*writer); });
  }
}

void ClusterLoad::stop() {
  stop_ = true;
  for (const auto& writer : writers_) {
    if (writer->thread.joinable()) writer->thread.join();
  }
}

void ClusterLoad::move_to(std::vector<int> ports) {
  const std::lock_guard lock(mutex_);
  ports_ = std::move(ports);
  for (const auto& writer : writers_) {
    writer->turn = static_cast<size_t>(writer->number);
    writer->leaves = true;
  }
}

int ClusterLoad::next_port(Writer& writer) {
  const std::lock_guard lock(mutex_);
  writer.leaves = false;
  return ports_[writer.turn++ % ports_.size()];
}

void ClusterLoad::run(Writer& writer) {
  while (!stop_) {
    const int port = next_port(writer);
    std::unique_ptr<Client> client;
    eventually(
        [&] {
          client = Client::connect(port);
          return client != nullptr || stop_;
        },
        kConnectMs);
    if (client == nullptr) continue;
    writer.seen = 0;  // promised within a connection, not from one to the next
    while (!stop_ && !writer.leaves && step(writer, *client)) {
    }
    if (!stop_ && !writer.leaves) ++writer.broken;
  }
}

void ClusterLoad::note_success() {
  const int64_t now = now_us();
  const int64_t gap = now - last_success_us_.exchange(now);
  int64_t longest = longest_gap_us_;
  while (gap > longest && !longest_gap_us_.compare_exchange_weak(longest, gap)) {
  }
}

// True if it was answered without an error; wrong only if the connection still works.
bool ClusterLoad::answered(Writer& writer, const std::optional<Reply>& reply) {
  if (!reply) return false;
  if (!reply->is_error()) return true;
  if (reply->text == simulation::kNoMember) writer.leaves = true;
  const std::lock_guard lock(writer.mutex);
  ++writer.errors[reply->text];
  return false;
}

bool ClusterLoad::step(Writer& writer, Client& client) {
  const uint64_t number = writer.begun++;
  std::optional<Reply> reply = client.command({"SET", writer.key(number), std::to_string(number)});
  if (answered(writer, reply)) {
    writer.kept.push_back(number);
    ++writer.acknowledged;
    note_success();
  }
  ++writer.answered;
  if (!reply) return false;

  reply = client.command({"INCR", writer.counter()});
  if (answered(writer, reply)) {
    ++writer.counted;
    ++writer.acknowledged;
    note_success();
    if (reply->integer <= writer.seen && writer.wrong.empty()) {
      writer.wrong =
          base::concat(writer.counter(), " counted to ", reply->integer, " after ", writer.seen);
    }
    writer.seen = reply->integer;
  } else if (!reply || outcome_unknown(reply->text)) {
    ++writer.perhaps;
  }
  if (!reply) return false;

  reply = client.command({"GET", writer.counter()});
  if (answered(writer, reply)) {
    const long long value = reply->is_nil() ? 0 : std::stoll(reply->text);
    if (value < writer.seen && writer.wrong.empty()) {
      writer.wrong = base::concat(writer.counter(), " was read as ", value, " after ", writer.seen);
    }
    writer.seen = std::max(writer.seen, value);
  }
  return reply.has_value();
}

uint64_t ClusterLoad::acknowledged() const {
  uint64_t total = 0;
  for (const auto& writer : writers_) total += writer->acknowledged;
  return total;
}

int64_t ClusterLoad::take_longest_gap_ms() {
  const int64_t open = now_us() - last_success_us_;  // the gap that has not ended yet
  return std::max(longest_gap_us_.exchange(0), open) / 1000;
}

uint64_t ClusterLoad::broken() const {
  uint64_t total = 0;
  for (const auto& writer : writers_) total += writer->broken;
  return total;
}

std::string ClusterLoad::errors(const std::vector<std::string_view>& expected) const {
  std::map<std::string, int> all;
  for (const auto& writer : writers_) {
    const std::lock_guard lock(writer->mutex);
    for (const auto& [error, count] : writer->errors) all[error] += count;
  }
  std::string text;
  for (const auto& [error, count] : all) {
    const auto begins_it = [&text = error](std::string_view begin) {
      return text.starts_with(begin);
    };
    if (std::any_of(expected.begin(), expected.end(), begins_it)) continue;
    text += base::concat(count, " times: ", error, "\n");
  }
  return text;
}

std::vector<ClusterLoad::Progress> ClusterLoad::progress() const {
  std::vector<Progress> all;
  for (const auto& writer : writers_) {
    all.push_back({writer->begun, writer->answered, writer->counted});
  }
  return all;
}

std::string ClusterLoad::Writer::check_keys(Client& client, uint64_t begin, uint64_t end,
                                            bool there) const {
  auto next = std::lower_bound(kept.begin(), kept.end(), begin);
  const auto last = std::lower_bound(kept.begin(), kept.end(), end);
  while (next != last) {
    Arguments question = {"MGET"};
    const auto first = next;
    for (; next != last && question.size() <= kKeysPerQuestion; ++next) {
      question.push_back(key(*next));
    }
    const std::optional<Reply> reply = client.command(question);
    if (!reply) return "not answered";
    if (reply->elements.size() + 1 != question.size()) return "MGET got: " + reply->text;
    for (size_t i = 0; i < reply->elements.size(); ++i) {
      const Reply& value = reply->elements[i];
      if (there ? value.text == std::to_string(first[static_cast<ptrdiff_t>(i)]) : value.is_nil()) {
        continue;
      }
      return base::concat(question[i + 1],
                          there ? " was acknowledged and is " : " came later and is ",
                          value.is_nil() ? "lost" : value.text);
    }
  }
  return "";
}

long long ClusterLoad::Writer::read_counter(Client& client) const {
  const std::string text = client.ask({"GET", counter()});
  return text == "(nil)" ? 0 : base::parse_integer<long long>(text).value_or(-1);
}

long long ClusterLoad::executed_unanswered(Client& client) const {
  long long total = 0;
  for (const auto& writer : writers_) total += writer->read_counter(client) - writer->counted;
  return total;
}

std::string ClusterLoad::check(Client& client) const {
  for (const auto& writer : writers_) {
    if (!writer->wrong.empty()) return writer->wrong;
    const std::string wrong = writer->check_keys(client, 0, writer->begun, true);
    if (!wrong.empty()) return wrong;
    const long long value = writer->read_counter(client);
    if (value >= writer->counted && value <= writer->counted + writer->perhaps) continue;
    return base::concat(writer->counter(), " is ", value, " after ", writer->counted.load(),
                        " acknowledged increments and ", writer->perhaps, " of unknown outcome");
  }
  return "";
}

std::string ClusterLoad::check_restored(Client& client, const std::vector<Progress>& before,
                                        const std::vector<Progress>& after) const {
  for (size_t i = 0; i < writers_.size(); ++i) {
    const Writer& writer = *writers_[i];
    std::string wrong = writer.check_keys(client, 0, before[i].answered, true);
    if (wrong.empty()) wrong = writer.check_keys(client, after[i].begun, writer.begun, false);
    if (!wrong.empty()) return wrong;
    const long long value = writer.read_counter(client);
    // An INCR follows each SET.
    if (value >= before[i].counted && value <= static_cast<long long>(after[i].begun)) continue;
    return base::concat(writer.counter(), " is ", value, ", not from ", before[i].counted, " to ",
                        after[i].begun);
  }
  return "";
}

}  // namespace kvorum::integration
