// Reads the arguments of commands the way Redis does: numbers, database indexes, expiry options,
// and the errors that go with them. Functions named read_… reply with the error themselves and
// return false; then the handler only has to return. Belongs to the loop.
#pragma once

#include <climits>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/text.h"
#include "server/engine/command/command.h"
#include "server/engine/command/numbers.h"
#include "storage/keyspace/entry.h"

namespace kvorum::server {

inline constexpr int64_t kMillisecondsPerSecond = 1000;

inline constexpr std::string_view kSyntaxError = "ERR syntax error";
inline constexpr std::string_view kNotAnInteger = "ERR value is not an integer or out of range";
inline constexpr std::string_view kNotAFloat = "ERR value is not a valid float";
inline constexpr std::string_view kWrongType =
    "WRONGTYPE Operation against a key holding the wrong kind of value";
inline constexpr std::string_view kNoSuchKey = "ERR no such key";
inline constexpr std::string_view kSameObject = "ERR source and destination objects are the same";
inline constexpr std::string_view kDatabaseOutOfRange = "ERR DB index is out of range";

// Options and keywords are compared without regard to case.
inline bool is_word(std::string_view argument, std::string_view word) {
  return base::equal_ignoring_case(argument, word);
}

// `error` is the reply if the text is not an integer.
[[nodiscard]] bool read_integer(CommandContext& context, std::string_view text, int64_t& value,
                                std::string_view error = kNotAnInteger);
[[nodiscard]] bool read_double(CommandContext& context, std::string_view text, double& value,
                               std::string_view error = kNotAFloat);
// From `minimum` to `maximum`. Otherwise the reply is `error`; if that is empty, Redis' error,
// which names both.
[[nodiscard]] bool read_integer_between(CommandContext& context, std::string_view text,
                                        int64_t minimum, int64_t maximum, int64_t& value,
                                        std::string_view error = {});
// The index of a database. `error`, if given, is the reply to a text that is not a 32-bit integer.
[[nodiscard]] bool read_database(CommandContext& context, std::string_view text, int& database,
                                 std::string_view error = {});
// Milliseconds, 0 or more, as WAIT and the like take them.
[[nodiscard]] bool read_timeout_ms(CommandContext& context, std::string_view text,
                                   int64_t& timeout_ms);

// Replies with the error and returns false, as the functions above do.
inline bool fail_with(CommandContext& context, std::string_view error) {
  context.reply.error(error);
  return false;
}

// "ERR invalid expire time in 'set' command"
void reply_invalid_expiry(CommandContext& context);
// "ERR wrong number of arguments for 'mset' command"
void reply_wrong_arity(CommandContext& context);

// True, after replying with an error, if the entry exists and has another type.
[[nodiscard]] inline bool refuse_other_type(CommandContext& context, const storage::Entry* entry,
                                            storage::ValueType type) {
  if (entry == nullptr || entry->type() == type) [[likely]]
    return false;
  context.reply.error(kWrongType);
  return true;
}

// How an expiry was written: EX, PX (from now), EXAT, PXAT (Unix time).
enum class ExpiryForm : uint8_t { kNone, kSeconds, kMilliseconds, kUnixSeconds, kUnixMilliseconds };
[[nodiscard]] ExpiryForm expiry_form(std::string_view word);

// The time at which a key expires by SET, SETEX, GETEX and the like: positive, and below 2^63 ms.
// REQUIRES: form != kNone.
[[nodiscard]] bool read_expiry(CommandContext& context, std::string_view text, ExpiryForm form,
                               storage::ExpiryMs& expiry_ms);

// "ERR unknown subcommand or wrong number of arguments for 'get'. Try SLOWLOG HELP."
void reply_subcommand_syntax(CommandContext& context);

}  // namespace kvorum::server
