// What the JSON commands share: reading paths and values, and finding what a path matches. The
// functions that return false have replied with an error. Belongs to the loop.
#pragma once

#include <string>
#include <string_view>

#include "server/commands/json/access.h"
#include "server/engine/arguments.h"
#include "storage/json/matches.h"
#include "storage/json/text.h"

namespace kvorum::server::documents {

inline constexpr std::string_view kNoDocument =
    "ERR could not perform this operation on a key that doesn't exist";
inline constexpr std::string_view kFormatUnsupported = "ERR FORMAT is not supported";

// A document, and what a path matches in it.
struct Target {
  std::string_view value_of(const json::Match& match) const { return match.in(document.text); }

  std::string_view path_text;
  json::Path path;
  const storage::Entry* entry = nullptr;  // null: there is no such key
  json::Document document = "";
  json::Matches matches;
};

bool fail_with_status(CommandContext& context, const absl::Status& error);
// "ERR Path '.a' does not exist", or with another ending.
bool fail_at_path(CommandContext& context, std::string_view path,
                  std::string_view complaint = "does not exist");
[[nodiscard]] bool check_argument_count(CommandContext& context, size_t most);
[[nodiscard]] json::MayAllocate working_memory_of(CommandContext& context);
[[nodiscard]] bool read_path(CommandContext& context, std::string_view text, json::Path& path);
// With its index, if it is long. Valid until the next call, or a change.
[[nodiscard]] json::Document open_document(CommandContext& context, const storage::Entry& entry);
[[nodiscard]] bool match_path(CommandContext& context, const json::Document& document,
                              const json::Path& path, json::Matches& matches);
// Opens the document, and fills in the matches. REQUIRES: there is an entry.
[[nodiscard]] bool match_target(CommandContext& context, Target& target);

// Moves the result to `out`, unless it is an error.
template <class Value>
[[nodiscard]] bool take_result(CommandContext& context, absl::StatusOr<Value>&& result,
                               Value& out) {
  if (!result.ok()) return fail_with_status(context, result.status());
  out = *std::move(result);
  return true;
}

// The legacy root if the command ends before this argument.
[[nodiscard]] std::string_view path_argument(const CommandContext& context, size_t index = 2);
[[nodiscard]] bool read_value(CommandContext& context, std::string_view text, std::string& value,
                              const json::TextOptions& options = {});

// A missing key is no error for these three.
[[nodiscard]] bool find_document(CommandContext& context, std::string_view key, Lookup mode,
                                 const storage::Entry*& entry);
// Leaves the document and the matches empty.
[[nodiscard]] bool read_target(CommandContext& context, std::string_view path, Lookup mode,
                               Target& target, size_t key_index = 1);
[[nodiscard]] bool find_target(CommandContext& context, std::string_view path, Lookup mode,
                               Target& target, size_t key_index = 1);

[[nodiscard]] std::string_view kind_name(json::Kind kind);
// The complaint about a path that has no value of this kind.
[[nodiscard]] std::string lack_of(json::Kind kind);
// As JSON.TYPE answers: it tells integers from other numbers.
[[nodiscard]] std::string_view type_name(std::string_view value);
// The bytes of a string, or the children of an array or object.
[[nodiscard]] int64_t length_of(const json::Document& document, const json::Match& match);
// The index of the nearest element; a negative one counts from the end. 0 in an empty array.
[[nodiscard]] int64_t nearest_index(int64_t index, int64_t size);
// As an integer if it is one of 64 bits, otherwise as a double.
void reply_number(CommandContext& context, std::string_view number);

}  // namespace kvorum::server::documents
