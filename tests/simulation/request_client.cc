#include "tests/simulation/request_client.h"

#include <algorithm>
#include <utility>

#include "resp/request.h"
#include "tests/simulation/command_model.h"
#include "tests/support/refusal.h"

namespace kvorum::simulation {

using resp::Reply;

namespace {

constexpr Endpoint kFirstRequestClient = kFirstClient + 300;
// Each costs every node that runs it a compilation after each restart.
constexpr int kMostLoads = 6;

// Without arguments it reads.
constexpr char kRequestScript[] = R"(
if not ARGV[1] then
  local values = redis.call('MGET', unpack(KEYS))
  return {values[1] or 0, values[2], values[3] or 0}
end
if ARGV[3] then redis.call('PUBLISH', ARGV[3], ARGV[1]) end
local begun = redis.call('INCR', KEYS[1])
redis.call('SET', KEYS[2], ARGV[1])
if ARGV[2] == 'raise' then redis.call('LPOP', KEYS[1]) end
if ARGV[2] == 'return' then return redis.pcall('LPOP', KEYS[1]) end
if ARGV[2] == 'catch' then redis.pcall('LPOP', KEYS[1]) end
return {begun, redis.call('INCR', KEYS[3])}
)";

bool is_failed_step(const Reply& reply) {
  return reply.type == Reply::Type::kError && reply.text.find("WRONGTYPE") != std::string::npos;
}

std::string text_of_request_reply(const Reply& reply) {
  if (is_failed_step(reply)) return kFailedStep;
  if (reply.type == Reply::Type::kNull) return kNil;
  if (reply.type == Reply::Type::kInteger) return std::to_string(reply.integer);
  if (reply.type != Reply::Type::kArray) return reply.text;
  std::string text;
  for (const Reply& element : reply.elements) append_word(text, text_of_request_reply(element));
  return text;
}

}  // namespace

RequestClient::RequestClient(World& world, RequestHistory& history, const LogChecker& logs,
                             int number)
    : world_(world),
      history_(history),
      logs_(logs),
      endpoint_(kFirstRequestClient + static_cast<Endpoint>(number)),
      random_((world.parameters.seed * 1000 + endpoint_) ^ 0x6f6e6365u) {}

// --- The connection.

void RequestClient::after(int64_t us, std::function<void()> action) {
  world_.queue.after(us, [this, step = step_, due = std::move(action)] {
    if (step == step_ && !stopping_) due();
  });
}

void RequestClient::connect() {
  node_ = static_cast<Endpoint>(random_.between(1, world_.parameters.machines()));
  reader_ = {};
  ConnectionEnd end;
  end.connected = [this] {
    ask({{"CLIENT", "QUORUM", "majority"}, {"CLIENT", "CONSISTENCY", "linearizable"}},
        [this](const Replies& replies) {
          is_outcome(replies[0]) && is_outcome(replies[1]) ? next() : reconnect();
        });
  };
  end.received = [this](std::string bytes) { arrived(bytes); };
  end.closed = [this](std::string_view) { reconnect(); };
  connection_ = world_.network.dial(endpoint_, node_, std::move(end));
  after(world_.parameters.client_timeout_us, [this] { reconnect(); });
}

void RequestClient::reconnect() {
  ++step_;
  world_.network.close(std::exchange(connection_, 0), Side::kDialler);
  after(random_.one_in(2) ? 1 : random_.between(1000, 400'000), [this] { connect(); });
}

void RequestClient::ask(const std::vector<CommandWords>& commands,
                        std::function<void(const Replies&)> answered) {
  ++step_;
  replies_.clear();
  expected_ = commands.size();
  answered_ = std::move(answered);
  std::string bytes;
  for (const CommandWords& words : commands) {
    resp::append_request(bytes, std::vector<std::string_view>(words.begin(), words.end()));
    if (!world_.trace.printing()) continue;
    std::string line;
    for (const std::string& word : words) append_word(line, word.substr(0, word.find('\n')));
    world_.print("  client ", endpoint_, " asks node ", node_, ": ", line);
  }
  world_.network.send(connection_, Side::kDialler, std::move(bytes));
  // An impatient client's retry meets its first attempt before that is committed.
  const Parameters& parameters = world_.parameters;
  after(random_.one_in(6) ? random_.between(1, 4 * parameters.latency_us)
                          : parameters.client_timeout_us,
        [this] { reconnect(); });
}

void RequestClient::arrived(std::string_view bytes) {
  reader_.feed(bytes);
  for (Reply reply;;) {
    const auto result = reader_.next(reply);
    if (result == resp::ReplyReader::Result::kNeedMore) break;
    if (result == resp::ReplyReader::Result::kError || replies_.size() == expected_) {
      return world_.fail("client ", endpoint_, " got what it cannot read: ", reader_.error());
    }
    world_.print("  client ", endpoint_, " hears: ", text_of_request_reply(reply));
    replies_.push_back(reply);
  }
  if (expected_ == 0 || replies_.size() < expected_) return;
  ++step_;
  expected_ = 0;
  after(random_.around(100'000), [this] { next(); });
  std::exchange(answered_, nullptr)(std::exchange(replies_, {}));
}

bool RequestClient::is_outcome(const Reply& reply) {
  if (reply.type != Reply::Type::kError || is_failed_step(reply)) return true;
  if (!is_refusal(reply.text) && !reply.text.starts_with("TIMEOUT")) {
    world_.fail("client ", endpoint_, " is told what nobody should be: ", reply.text);
  }
  return false;
}

// --- What it asks for.

void RequestClient::next() {
  if (stopping_) return;
  if (!commands_.empty()) return attempt();
  if (loads_ < kMostLoads && random_.one_in(8)) {
    return ++loads_ % 2 == 0 ? load_script() : load_library();
  }
  draw_request();
  attempt();
}

void RequestClient::load_script() {
  ask({{"SCRIPT", "LOAD", base::concat("-- ", endpoint_, " ", loads_, kRequestScript)}},
      [this](const Replies& replies) {
        if (is_outcome(replies[0])) sha_ = replies[0].text;
      });
}

void RequestClient::load_library() {
  const std::string name = base::concat("library_", endpoint_, "_", loads_);
  const std::string code =
      base::concat("#!lua name=", name, "\nlocal function run(KEYS, ARGV)", kRequestScript, "end\n",
                   "redis.register_function('", name, "_write', run)\n",
                   "redis.register_function{function_name='", name,
                   "_read', callback=run, flags={'no-writes'}}");
  ask({{"FUNCTION", "LOAD", code}}, [this](const Replies& replies) {
    if (is_outcome(replies[0])) library_ = replies[0].text;
  });
}

CommandWords RequestClient::draw_script_call(bool reads) {
  CommandWords words = {"EVAL", kRequestScript};
  if (!sha_.empty() && random_.one_in(2)) words = {"EVALSHA", sha_};
  if (!library_.empty() && random_.one_in(3)) {
    words = {"FCALL", library_ + (reads ? "_read" : "_write")};
  }
  if (reads && !random_.one_in(4)) words[0] += "_RO";
  words.insert(words.end(), {"3", kBegunKey, kSignedKey, kEndedKey});
  return words;
}

void RequestClient::draw_request() {
  using enum AskedRequest::Form;
  constexpr AskedRequest::Form kForms[] = {kCommand, kTransaction, kTransaction, kScript,
                                           kScript,  kScript,      kRead,        kRead};
  const std::string number = std::to_string(history_.size());
  AskedRequest& request = *(request_ = &history_.emplace_back());
  request.form = random_.pick(kForms);
  const bool has_steps = request.form == kTransaction || request.form == kScript;
  request.fails = has_steps && random_.one_in(3);
  request.publishes = has_steps && !random_.one_in(3);
  request.rolls_back = random_.one_in(2);
  request.has_id = request.form != kRead && !random_.one_in(3);
  request.asked_at = logs_.committed();

  commands_ = {{"CLIENT", "ROLLBACK", request.rolls_back ? "ON" : "OFF"}};
  if (request.form == kTransaction) {
    commands_.push_back({"MULTI"});
    if (request.has_id) commands_.push_back({"ONCE", number});
    if (request.publishes) commands_.push_back({"PUBLISH", kRequestChannel, number});
    commands_.push_back({"INCR", kBegunKey});
    commands_.push_back({"SET", kSignedKey, number});
    if (request.fails) commands_.push_back({"LPOP", kBegunKey});
    commands_.push_back({"INCR", kEndedKey});
    commands_.push_back({"EXEC"});
    return;
  }
  CommandWords words = request.form == kCommand ? CommandWords{"SET", kSignedKey, number, "GET"}
                                                : draw_script_call(request.form == kRead);
  if (request.form == kScript) {
    constexpr const char* kFailures[] = {"raise", "return"};
    constexpr const char* kSuccesses[] = {"catch", "plain"};
    words.push_back(number);
    words.push_back(random_.pick(request.fails ? kFailures : kSuccesses));
    if (request.publishes) words.push_back(kRequestChannel);
  }
  if (request.has_id) words.insert(words.begin(), {"ONCE", number});
  commands_.push_back(std::move(words));
}

void RequestClient::attempt() {
  const bool was_in_doubt = std::exchange(request_->in_doubt, true);
  ask(commands_, [this, was_in_doubt](const Replies& replies) {
    for (const Reply& reply : replies) is_outcome(reply);
    attempt_ended(replies.back(), was_in_doubt);
  });
  if (!request_->has_id) commands_.clear();
}

void RequestClient::attempt_ended(Reply reply, bool was_in_doubt) {
  AskedRequest& request = *request_;
  if (!is_outcome(reply)) {
    request.in_doubt = was_in_doubt || reply.text.starts_with("TIMEOUT");
    if (!request.in_doubt && random_.one_in(2)) commands_.clear();
    if (random_.one_in(2)) reconnect();
    return;
  }
  // The log does not tell how many subscribers PUBLISH has counted.
  if (request.form == AskedRequest::Form::kTransaction && request.publishes &&
      reply.elements.size() > 1) {
    reply.elements.erase(reply.elements.begin() + (request.has_id ? 1 : 0));
  }
  const std::string answer = text_of_request_reply(reply);
  if (!request.answer.has_value()) {
    request.answer = answer;
    request.answered_at = logs_.committed();
    if (was_in_doubt) world_.faults.count(Fault::kRetryAnswered);
    if (request.fails && request.rolls_back) world_.faults.count(Fault::kRolledBack);
    if (request.form == AskedRequest::Form::kScript) world_.faults.count(Fault::kScriptAnswered);
  } else if (request.answer != answer) {
    world_.fail("client ", endpoint_, " was answered ", *request.answer, ", and on a retry ",
                answer);
  }
  if (random_.one_in(8)) return reconnect();
  commands_.clear();
}

}  // namespace kvorum::simulation
