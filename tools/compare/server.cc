#include "tools/compare/server.h"

#include <algorithm>
#include <array>
#include <thread>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "resp/request.h"

namespace kvorum::compare {
namespace {

bool is_error(const resp::Reply& reply) { return reply.type == resp::Reply::Type::kError; }

bool is_error_of(const resp::Reply& reply, std::initializer_list<std::string_view> beginnings) {
  return is_error(reply) && std::ranges::any_of(beginnings, [&](std::string_view each) {
           return reply.text.starts_with(each);
         });
}

bool will_pass(const resp::Reply& reply) {
  return is_error_of(reply, {"TRYAGAIN", "CLUSTERDOWN", "LOADING", "BUSY ", "TIMEOUT"});
}

}  // namespace

std::string shown(std::string_view bytes, size_t most_bytes) {
  const std::string_view begin = bytes.substr(0, most_bytes);
  std::string text = base::concat("\"", absl::CHexEscape({begin.data(), begin.size()}), "\"");
  if (begin.size() < bytes.size()) text += base::concat("... (", bytes.size(), " bytes)");
  return text;
}

const resp::Reply& element(const resp::Reply& reply, size_t index) {
  static const resp::Reply kNull;
  return index < reply.elements.size() ? reply.elements[index] : kNull;
}

Server::Server(ServerOptions options, std::chrono::seconds timeout)
    : options_(std::move(options)), timeout_(timeout), connection_(timeout) {}

std::string Server::name() const {
  return base::concat("the ", options_.role, " ", options_.address);
}

void Server::fail(std::string_view text) {
  status_.Update(absl::UnavailableError(base::concat(name(), ": ", text)));
}

void Server::log_in() {
  const Command command = options_.login_command();
  const resp::Reply reply = exchange({&command, 1}).front();
  if (!status_.ok() && !options_.tls) {
    status_ = absl::UnavailableError(base::concat(
        status_.message(), " (if that is a TLS port, give --", options_.role, "-tls)"));
  } else if (is_error_of(reply, {"NOAUTH"})) {
    fail(base::concat("it needs a password: set ", options_.password_variable(), ", or give --",
                      options_.role, "-password-file"));
  } else if (is_error(reply) && command.front() == "AUTH") {
    fail("it refuses the login: " + shown(reply.text));
  }
}

void Server::open() {
  if (const absl::Status status = connection_.open(options_); !status.ok()) {
    return fail(base::view(status.message()));
  }
  log_in();
  // Without their arguments these touch no key, and the error tells whether they exist.
  const std::array<Command, 5> trials = {{{"CLIENT", "NO-TOUCH", "ON"},
                                          {"MEMORY", "USAGE", ""},
                                          {"PEXPIRETIME"},
                                          {"HPEXPIRETIME"},
                                          {"FUNCTION"}}};
  const std::vector<resp::Reply> replies = exchange(trials);
  const auto exists = [&](size_t i) { return !is_error_of(replies[i], {"ERR unknown command"}); };
  abilities_ = {.no_touch = !is_error(replies[0]),
                .memory_usage = !is_error(replies[1]),
                .absolute_expiry = exists(2),
                .field_expiry = exists(3),
                .functions = exists(4)};
}

std::vector<resp::Reply> Server::exchange(std::span<const Command> commands) {
  std::vector<resp::Reply> replies;
  if (status_.ok()) {
    std::string requests;
    std::vector<std::string_view> words;
    for (const Command& command : commands) {
      words.assign(command.begin(), command.end());
      resp::append_request(requests, words);
    }
    const absl::Status status = connection_.exchange(requests, commands.size(), replies);
    if (!status.ok()) fail(base::view(status.message()));
  }
  replies.resize(commands.size());
  return replies;
}

std::vector<resp::Reply> Server::exchange_patiently(std::span<const Command> commands) {
  const auto deadline = std::chrono::steady_clock::now() + timeout_;
  std::vector<resp::Reply> replies = exchange(commands);
  while (std::ranges::any_of(replies, will_pass) && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    replies = exchange(commands);
  }
  return replies;
}

std::vector<resp::Reply> Server::ask_all(std::span<const Command> commands) {
  std::vector<resp::Reply> replies = exchange_patiently(commands);
  for (size_t i = 0; i < replies.size(); ++i) {
    if (is_error(replies[i]) &&
        !is_error_of(replies[i], {"WRONGTYPE", "NOGROUP", "ERR no such key", "ERR not found",
                                  "Existing key has wrong Redis type"})) {
      fail(base::concat("it answers ", commands[i].front(), " with ", shown(replies[i].text)));
    }
  }
  return replies;
}

Info Server::info(const std::string& section) {
  const resp::Reply reply = ask({"INFO", section});
  Info fields;
  for (const std::string_view line : base::split(reply.text, "\r\n")) {
    const size_t colon = line.find(':');
    if (colon != std::string::npos) fields.emplace(line.substr(0, colon), line.substr(colon + 1));
  }
  return fields;
}

int64_t Server::unix_ms() {
  const resp::Reply time = ask({"TIME"});
  return base::parse_integer<uint32_t>(element(time, 0).text).value_or(0) * int64_t{1000} +
         base::parse_integer<uint32_t>(element(time, 1).text).value_or(0) / 1000;
}

// Not sent again after an error: the second EXEC would watch nothing.
bool Server::end_watch() {
  const std::array<Command, 2> commands = {{{"MULTI"}, {"EXEC"}}};
  const std::vector<resp::Reply> replies = exchange(commands);
  for (const resp::Reply& reply : replies) {
    if (is_error_of(reply, {"NOPERM", "ERR unknown command"})) {
      fail("it refuses MULTI or EXEC: " + shown(reply.text));
    }
  }
  return replies[1].type == resp::Reply::Type::kArray;
}

}  // namespace kvorum::compare
