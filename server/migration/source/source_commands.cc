#include "server/migration/source/source_commands.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/sentinel_hello.h"
#include "server/engine/shown_text.h"

namespace kvorum::server {

namespace {

// Of a command, and of a transaction in memory.
constexpr size_t kLongestSourceCommand = size_t{2} << 30;

bool leaves_data_alone(std::string_view command) {
  return is_word(command, "PING") || is_word(command, "REPLCONF") || is_word(command, "SELECT") ||
         is_word(command, "PUBLISH") || is_word(command, "SPUBLISH");
}

}  // namespace

SourceCommands::SourceCommands(TaskContext& task, SourceSession& session, Spool& input,
                               SwitchCheck& check, int64_t offset)
    : task_(task),
      session_(session),
      input_(input),
      check_(check),
      parser_({.max_arguments = kLongestSourceCommand / 8,
               .max_bulk_bytes = kLongestSourceCommand - 1,
               .max_query_bytes = kLongestSourceCommand}),
      offset_(offset),
      parsed_until_(offset) {}

bool SourceCommands::read_on() {
  constexpr size_t kReadBytes = size_t{64} << 10;
  if (piece_read_ == piece_.size()) {
    piece_ = input_.take();
    piece_read_ = 0;
  }
  if (piece_.empty()) return false;
  const std::span<char> room = parser_.reserve(kReadBytes);
  const size_t bytes = piece_.copy(room.data(), room.size(), piece_read_);
  parser_.commit(bytes);
  piece_read_ += bytes;
  parsed_until_ += static_cast<int64_t>(bytes);
  return true;
}

bool SourceCommands::run_some(TimeSlice& time) {
  constexpr size_t kRecordBytes = size_t{64} << 10;
  std::array<std::string_view, storage::Keyspace::kMaxPrefetched> keys;
  while (task_.log.open_bytes() < kRecordBytes && !time.over(4)) {
    const resp::Parser::Result result = parser_.next();
    if (result == resp::Parser::Result::kNeedMore) {
      if (!read_on()) return false;
      continue;
    }
    if (result == resp::Parser::Result::kError) {
      failure_ = base::concat("its commands are malformed: ", shown_text(parser_.error()));
    } else {
      if (parser_.shown_ahead() == 0) {
        task_.keyspace().prefetch(session_.database(), {keys.data(), parser_.look_ahead(keys)});
      }
      take(parser_.arguments());
    }
    if (!failure_.empty()) {
      session_.take_back();
      return false;
    }
    if (transaction_.has_value()) continue;
    offset_ = parsed_until_ - static_cast<int64_t>(parser_.buffered_bytes());
    if (!leaves_data_alone(parser_.arguments()[0])) last_write_offset_ = offset_;
  }
  return true;
}

// REPLCONF GETACK needs no answer of its own: each commit is acknowledged.
void SourceCommands::take(resp::Arguments arguments) {
  const std::string_view name = arguments[0];
  if (is_word(name, "PING") || is_word(name, "REPLCONF")) return;
  if (arguments.size() == 3 && arguments[1] == kSentinelHelloChannel && is_word(name, "PUBLISH")) {
    check_.heard_hello(arguments[2]);
  }
  if (is_word(name, "EXEC")) return run_transaction();
  if (is_word(name, "MULTI")) {
    if (!transaction_.has_value()) transaction_.emplace();
  } else if (!transaction_.has_value()) {
    failure_ = session_.run(arguments);
  } else {
    transaction_bytes_ += parser_.command_bytes() + (1 + arguments.size()) * sizeof(std::string);
    if (transaction_bytes_ > kLongestSourceCommand) {
      failure_ = "a transaction is larger than 2 GiB";
      return;
    }
    transaction_->emplace_back(arguments.begin(), arguments.end());
  }
}

void SourceCommands::run_transaction() {
  if (!transaction_.has_value()) return;
  std::vector<std::string_view> arguments;
  base::LongLoop loop;
  for (const std::vector<std::string>& words : *transaction_) {
    arguments.assign(words.begin(), words.end());
    failure_ = session_.run(arguments);
    if (!failure_.empty()) return;
    loop.step();
  }
  transaction_.reset();
  transaction_bytes_ = 0;
}

}  // namespace kvorum::server
