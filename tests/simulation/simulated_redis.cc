#include "tests/simulation/simulated_redis.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "resp/request.h"

namespace kvorum::simulation {

namespace {

// Redis's formats are read and written here without the product's code, which they are to check.
std::string take_rdb_string(std::string_view& bytes) {
  const auto size = static_cast<uint8_t>(bytes.at(0));
  CHECK(size < 64) << "only short plain strings are simulated";
  std::string text(bytes.substr(1, size));
  bytes.remove_prefix(1 + text.size());
  return text;
}

std::map<std::string, std::string> keys_of_rdb(std::string_view bytes) {
  constexpr char kString = 0, kAuxiliary = '\xfa', kSizes = '\xfb', kDatabase = '\xfe',
                 kEnd = '\xff';
  std::map<std::string, std::string> keys;
  for (bytes.remove_prefix(9); bytes.at(0) != kEnd;) {
    const char type = bytes[0];
    bytes.remove_prefix(type == kSizes ? 3 : type == kDatabase ? 2 : 1);
    if (type == kSizes || type == kDatabase) continue;
    CHECK(type == kString || type == kAuxiliary) << "type " << int{type} << " is not simulated";
    const std::string key = take_rdb_string(bytes), value = take_rdb_string(bytes);
    if (type == kString) keys[key] = value;
  }
  return keys;
}

std::string rdb_of_keys(const std::map<std::string, std::string>& keys) {
  std::string bytes("REDIS0009\xfe\0", 11);
  for (const auto& [key, value] : keys) {
    bytes += '\0';
    for (const std::string& text : {key, value}) bytes += static_cast<char>(text.size()) + text;
  }
  return bytes + '\xff' + std::string(8, '\0');  // no checksum
}

// Empty: no whole command has arrived.
std::vector<std::string> next_words(resp::ReplyReader& reader) {
  std::vector<std::string> words;
  resp::Reply command;
  if (reader.next(command) != resp::ReplyReader::Result::kReply) return words;
  for (const resp::Reply& word : command.elements) words.push_back(word.text);
  return words;
}

}  // namespace

SimulatedRedis::SimulatedRedis(World& world) : world_(world) {
  world.network.listen(kEndpoint, [this](Id id, Endpoint from) {
    ConnectionEnd end;
    end.received = [this, id, from,
                    reader = std::make_shared<resp::ReplyReader>()](const std::string& bytes) {
      reader->feed(bytes);
      for (Words words; !(words = next_words(*reader)).empty();) {
        std::string reply = answer(id, from, words);
        if (!reply.empty()) world_.network.send(id, Side::kAcceptor, std::move(reply));
      }
    };
    end.closed = [this, id](std::string_view) {
      if (fed_ == id) fed_ = 0;
    };
    return end;
  });
}

// --- As a master.

void SimulatedRedis::increment(const std::string& key) {
  CHECK(role_ == Role::kMaster);
  keys[key] = std::to_string(base::parse_integer<int64_t>(keys[key]).value_or(0) + 1);
  const std::string command = resp::encode_request({"INCR", key});
  commands_ += command;
  if (fed_ != 0) world_.network.send(fed_, Side::kAcceptor, command);
}

std::string SimulatedRedis::answer(Id id, Endpoint from, const Words& words) {
  const std::string& name = words[0];
  if (name == "REPLCONF" && words[1] == "ACK") {
    acknowledged_ = std::max<int64_t>(acknowledged_, std::stoll(words[2]));
    return {};
  }
  if (name == "PSYNC") {
    if (role_ != Role::kMaster) return "-NOMASTERLINK Can't SYNC\r\n";
    if (fed_ != 0) world_.network.close(fed_, Side::kAcceptor);
    fed_ = id;
    fed_node_ = from;
    return begin_feeding(words);
  }
  if (name == "RESTORE") {
    if (keys.contains(words[1]) && words.back() != "REPLACE") return "-BUSYKEY It exists\r\n";
    std::string_view value = std::string_view(words[3]).substr(1);
    keys[words[1]] = take_rdb_string(value);
    return "+OK\r\n";
  }
  if (name == "INFO") return base::concat("$", info().size(), "\r\n", info(), "\r\n");
  if (name == "PUBSUB") return "*2\r\n+channel\r\n:0\r\n";
  return name == "REPLCONF" || name == "SELECT" ? "+OK\r\n" : "-ERR unknown command\r\n";
}

std::string SimulatedRedis::begin_feeding(const Words& words) {
  if (words[1] == own_id_) return "+CONTINUE\r\n" + commands_.substr(std::stoull(words[2]) - 1);
  const std::string copy = rdb_of_keys(keys);
  return base::concat("+FULLRESYNC ", own_id_, " ", offset(), "\r\n$", copy.size(), "\r\n", copy);
}

std::string SimulatedRedis::info() const {
  const bool replica = role_ == Role::kReplica;
  return base::concat("# Replication\r\nrole:", role_ == Role::kMaster ? "master" : "slave",
                      "\r\nmaster_failover_state:",
                      role_ == Role::kFailingOver ? "failover-in-progress" : "no-failover",
                      "\r\nmaster_replid:", replica ? master_id_ : own_id_,
                      "\r\nmaster_replid2:", replica ? own_id_ : std::string(40, '0'),
                      "\r\nmaster_repl_offset:", replica ? master_offset_ : offset(),
                      "\r\nsecond_repl_offset:", replica ? offset() + 1 : -1,
                      "\r\nrepl_backlog_active:1\r\nrepl_backlog_first_byte_offset:1\r\n");
}

// --- As a replica.

void SimulatedRedis::fail_over() {
  CHECK(caught_up());
  role_ = Role::kFailingOver;
  master_id_ = own_id_;
  master_offset_ = offset();
  follow(fed_node_);
}

void SimulatedRedis::follow(Endpoint node) {
  if (has_master()) drop_master();
  if (role_ == Role::kMaster) role_ = Role::kReplica;
  ConnectionEnd end;
  end.connected = [this] {
    const std::string next = std::to_string(master_offset_ + 1);
    world_.network.send(master_, Side::kDialler,
                        role_ == Role::kFailingOver
                            ? resp::encode_request({"PSYNC", master_id_, next, "FAILOVER"})
                            : resp::encode_request({"PSYNC", master_id_, next}));
  };
  end.received = [this](const std::string& bytes) {
    input_ += bytes;
    while (take_from_master()) {
    }
  };
  end.closed = [this](std::string_view) { drop_master(); };
  master_ = world_.network.dial(kEndpoint, node, std::move(end));
}

void SimulatedRedis::drop_master() {
  world_.network.close(std::exchange(master_, 0), Side::kDialler);
  input_.clear();
  if (role_ == Role::kFailingOver) role_ = Role::kMaster;
}

bool SimulatedRedis::take_from_master() {
  input_.erase(0, input_.find_first_not_of('\n'));
  const size_t line_end = input_.find("\r\n");
  if (line_end == std::string::npos) return false;
  const std::string line = input_.substr(0, line_end);
  size_t size = line_end + 2;
  if (line[0] == '$') {
    size += std::stoull(line.substr(1));
    if (input_.size() < size) return false;
    keys = keys_of_rdb(std::string_view(input_).substr(line_end + 2));
    master_id_ = copy_id_;
    master_offset_ = 0;
  } else if (line[0] == '*') {
    resp::ReplyReader reader;
    reader.feed(input_);
    const Words words = next_words(reader);
    if (words.empty()) return false;
    for (const std::string& word : words) size += base::concat("$", word.size(), word).size() + 4;
    if (words[0] == "SET") keys[words[1]] = words[2];
    master_offset_ += static_cast<int64_t>(size);
    world_.network.send(master_, Side::kDialler,
                        resp::encode_request({"REPLCONF", "ACK", std::to_string(master_offset_)}));
  } else {
    take_psync_answer(line);
  }
  input_.erase(0, size);
  return true;
}

void SimulatedRedis::take_psync_answer(const std::string& line) {
  if (line[0] == '-') return drop_master();
  const std::vector<std::string_view> words = base::split(line, " ");
  (words[0] == "+CONTINUE" ? master_id_ : copy_id_) = words.at(1);
  role_ = Role::kReplica;
  if (fed_ != 0) world_.network.close(std::exchange(fed_, 0), Side::kAcceptor);
}

}  // namespace kvorum::simulation
