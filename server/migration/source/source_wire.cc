#include "server/migration/source/source_wire.h"

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <utility>
#include <vector>

#include "base/text.h"
#include "resp/request.h"
#include "server/engine/shown_text.h"

namespace kvorum::server {

namespace {

constexpr size_t kSourceMarkBytes = 40;
constexpr std::string_view kNotARedis = "it is not a Redis or Valkey, or it needs source-tls";

bool is_replication_id(std::string_view text) {
  return text.size() == kSourceMarkBytes &&
         text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

// A reply to AUTH may repeat the password, also cut or escaped. So only known words are shown.
std::string_view known_part_of_login_reply(std::string_view line) {
  constexpr std::string_view kKnownReplies[] = {
      "WRONGPASS invalid username-password pair or user is disabled.",
      "WRONGPASS",
      "ERR AUTH <password> called without any password configured",
      "ERR Client sent AUTH, but no password is set",
      "ERR invalid password",
      "ERR max number of clients reached",
      "ERR unknown command",
      "ERR wrong number of arguments",
      "CLUSTERDOWN",
      "DENIED",
      "LOADING",
      "NOAUTH",
      "TRYAGAIN"};
  for (const std::string_view known : kKnownReplies) {
    if (line.starts_with(known)) return known;
  }
  return "its reply is not shown, as it may repeat the password";
}

}  // namespace

bool write_login(std::string_view user, std::string_view password, std::string& out) {
  if (password.empty()) return false;
  user.empty() ? resp::append_request(out, {"AUTH", password})
               : resp::append_request(out, {"AUTH", user, password});
  return true;
}

// Announcing no more than this keeps the source from opening a second connection, and from
// compressing. Valkey chooses its format by the version; Redis refuses that word.
SourceWire::SourceWire(Greeting greeting) : greeting_(std::move(greeting)) {
  const auto replconf = [this](std::initializer_list<std::string_view> words) {
    resp::append_request(output_, words);
    ++replconfs_due_;
  };
  awaits_login_ = write_login(greeting_.user, greeting_.password, output_);
  replconf({"REPLCONF", "listening-port", std::to_string(greeting_.port)});
  if (!greeting_.host.empty()) replconf({"REPLCONF", "ip-address", greeting_.host});
  if (greeting_.mark.empty()) {
    replconf({"REPLCONF", "capa", "eof", "capa", "psync2"});
  } else {
    replconf({"REPLCONF", "capa", "eof", "capa", "psync2", "capa", greeting_.mark});
  }
  replconf({"REPLCONF", "version", "9.0.0"});
  if (greeting_.asks_for_info) resp::append_request(output_, {"INFO"});
}

std::string SourceWire::take_output() { return std::exchange(output_, {}); }

void SourceWire::fail(std::string_view what, std::string_view line) {
  stage_ = Stage::kFailed;
  if (awaits_login_) line = known_part_of_login_reply(line);
  failure_ = base::concat(what, ": ", shown_text(line));
}

std::string_view SourceWire::take(std::string_view& bytes) {
  constexpr size_t kLongestLine = 4096;
  if (stage_ == Stage::kCopy) return take_copy(bytes);
  if (info_left_ > 0) {
    take_info(bytes);
    return {};
  }
  const size_t end = std::min(bytes.find('\n'), bytes.size());
  const bool whole = end < bytes.size();
  line_ += bytes.substr(0, std::min(end, kLongestLine + 1));
  bytes.remove_prefix(end + (whole ? 1 : 0));
  if (line_.size() > kLongestLine) fail(kNotARedis, line_);
  if (!whole || stage_ == Stage::kFailed) return {};
  std::string line = std::exchange(line_, {});
  if (line.ends_with('\r')) line.pop_back();
  if (line.empty()) return {};  // it is alive, and making its copy
  if (stage_ == Stage::kGreeting) {
    replconfs_due_ > 0 ? take_greeting_reply(line) : take_info_head(line);
  } else if (stage_ == Stage::kAsking) {
    take_answer(line);
  } else {
    take_copy_head(line);
  }
  return {};
}

void SourceWire::take_greeting_reply(std::string_view line) {
  if (!line.starts_with('+') && !line.starts_with('-')) return fail(kNotARedis, line);
  if ((awaits_login_ && line.starts_with('-')) || line.starts_with("-NOAUTH")) {
    return fail("it refuses masteruser and masterauth", line.substr(1));
  }
  if (line.starts_with('-') && !line.starts_with("-ERR Unrecognized")) {
    return fail("it refuses REPLCONF", line.substr(1));
  }
  const bool of_login = std::exchange(awaits_login_, false);
  if (!of_login && --replconfs_due_ == 0 && !greeting_.asks_for_info) ask();
}

// A source that refuses INFO can still be followed.
void SourceWire::take_info_head(std::string_view line) {
  constexpr size_t kLongestInfo = size_t{1} << 20;
  if (!line.starts_with('$')) return ask();
  const std::optional<size_t> bytes = base::parse_integer<size_t>(line.substr(1));
  if (!bytes.has_value() || *bytes > kLongestInfo) return fail("its INFO is malformed", line);
  info_left_ = *bytes + 2;
}

void SourceWire::take_info(std::string_view& bytes) {
  const std::string_view piece = bytes.substr(0, info_left_);
  info_ += piece;
  bytes.remove_prefix(piece.size());
  info_left_ -= piece.size();
  if (info_left_ == 0) ask();
}

// Only now, as a source refuses PSYNC while it has other replies to send.
void SourceWire::ask() {
  stage_ = Stage::kAsking;
  const int64_t next = greeting_.id == "?" ? -1 : greeting_.offset + 1;
  resp::append_request(output_, {"PSYNC", greeting_.id, std::to_string(next)});
}

void SourceWire::take_answer(std::string_view line) {
  constexpr int64_t kHighestOffset = INT64_MAX / 2;
  const std::vector<std::string_view> words = base::split(line, " ");
  const bool has_id = words.size() >= 2 && is_replication_id(words[1]);
  if (line.starts_with("+CONTINUE") && greeting_.id != "?" && (has_id || words.size() == 1)) {
    if (has_id) greeting_.id = words[1];
    stage_ = Stage::kCommands;
    return;
  }
  const int64_t offset =
      words.size() == 3 ? base::parse_integer<int64_t>(words[2]).value_or(-1) : -1;
  if (!has_id || words[0] != "+FULLRESYNC" || offset < 0 || offset > kHighestOffset) {
    return fail("it refuses PSYNC", line.substr(line.starts_with('-') ? 1 : 0));
  }
  greeting_.id = words[1];
  greeting_.offset = offset;
  copies_ = true;
  stage_ = Stage::kBeforeCopy;
}

void SourceWire::take_copy_head(std::string_view line) {
  constexpr std::string_view kMarked = "$EOF:";
  if (line.starts_with(kMarked) && line.size() == kMarked.size() + kSourceMarkBytes) {
    end_mark_ = line.substr(kMarked.size());
  } else if (line.starts_with('$')) {
    copy_left_ = copy_bytes_ = base::parse_integer<uint64_t>(line.substr(1)).value_or(0);
  }
  if (end_mark_.empty() && copy_bytes_ == 0) return fail("it sends no copy", line);
  stage_ = Stage::kCopy;
}

std::string_view SourceWire::take_copy(std::string_view& bytes) {
  size_t end = std::string_view::npos;
  if (end_mark_.empty()) {
    if (copy_left_ <= bytes.size()) end = copy_left_;
    copy_left_ -= std::min<uint64_t>(copy_left_, bytes.size());
  } else {
    const size_t before = copy_tail_.size();
    copy_tail_ += bytes.substr(0, kSourceMarkBytes);
    if (const size_t at = copy_tail_.find(end_mark_); at != std::string::npos) {
      end = at + kSourceMarkBytes - before;
    } else if (const size_t later = bytes.find(end_mark_); later != std::string_view::npos) {
      end = later + kSourceMarkBytes;
    }
    if (bytes.size() > kSourceMarkBytes) copy_tail_ = bytes.substr(bytes.size() - kSourceMarkBytes);
    copy_tail_.erase(0, copy_tail_.size() - std::min(copy_tail_.size(), kSourceMarkBytes - 1));
  }
  if (end != std::string_view::npos) stage_ = Stage::kCommands;
  const std::string_view piece = bytes.substr(0, end);
  bytes.remove_prefix(piece.size());
  return piece;
}

}  // namespace kvorum::server
