#include "server/commands/json/target.h"

#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/node.h"
#include "storage/json/quoting.h"
#include "storage/types/document/document_indexes.h"

namespace kvorum::server::documents {

bool fail_with_status(CommandContext& context, const absl::Status& error) {
  if (error == json::no_memory_error()) return fail_with(context, kNoRoomToWork);
  return fail_with(context, base::concat("ERR ", error.message()));
}

bool fail_at_path(CommandContext& context, std::string_view path, std::string_view complaint) {
  constexpr size_t kShownBytes = 256;
  return fail_with(context,
                   base::concat("ERR Path '", path.substr(0, kShownBytes), "' ", complaint));
}

bool check_argument_count(CommandContext& context, size_t most) {
  if (context.arguments.size() <= most) return true;
  reply_wrong_arity(context);
  return false;
}

json::MayAllocate working_memory_of(CommandContext& context) {
  return [&keys = context.keys](size_t bytes) { return keys.has_room(bytes); };
}

bool read_path(CommandContext& context, std::string_view text, json::Path& path) {
  if (!take_result(context, json::parse_path(text), path)) return false;
  if (!context.node.clock().replays()) return true;
  if (path.has_doubtful_pattern) {
    return fail_with(context,
                     "ERR this pattern of =~ may have matched other strings at the source, so "
                     "the command cannot be replayed");
  }
  // Only plain paths are taken from Valkey.
  for (json::Step& step : path.steps) step.selectors[0].clamps = !replays_valkey(context.node);
  return true;
}

json::Document open_document(CommandContext& context, const storage::Entry& entry) {
  return context.node.document_indexes().open(entry);
}

bool match_target(CommandContext& context, Target& target) {
  target.document = open_document(context, *target.entry);
  return match_path(context, target.document, target.path, target.matches);
}

bool match_path(CommandContext& context, const json::Document& document, const json::Path& path,
                json::Matches& matches) {
  return take_result(context, json::find_matches(document, path.steps, working_memory_of(context)),
                     matches);
}

std::string_view path_argument(const CommandContext& context, size_t index) {
  return index < context.arguments.size() ? context.arguments[index] : ".";
}

bool read_value(CommandContext& context, std::string_view text, std::string& value,
                const json::TextOptions& options) {
  // For a padded copy, the result, and the parser's index of a text with short tokens.
  if (text.size() <= json::kMaxTextBytes && !context.keys.has_room(4 * text.size())) return false;
  return take_result(context, json::normalize(text, options), value);
}

bool find_document(CommandContext& context, std::string_view key, Lookup mode,
                   const storage::Entry*& entry) {
  entry = context.keys.lookup(key, mode);
  return !refuse_other_type(context, entry, storage::ValueType::kDocument);
}

bool read_target(CommandContext& context, std::string_view path, Lookup mode, Target& target,
                 size_t key_index) {
  target.path_text = path;
  return read_path(context, path, target.path) &&
         find_document(context, context.arguments[key_index], mode, target.entry);
}

bool find_target(CommandContext& context, std::string_view path, Lookup mode, Target& target,
                 size_t key_index) {
  return read_target(context, path, mode, target, key_index) &&
         (target.entry == nullptr || match_target(context, target));
}

std::string_view kind_name(json::Kind kind) {
  constexpr std::string_view kNames[] = {"null", "boolean", "number", "string", "array", "object"};
  return kNames[static_cast<size_t>(kind)];
}

// These are Redis's texts, grammar included.
std::string lack_of(json::Kind kind) {
  constexpr std::string_view kEndings[] = {
      "not null",     "not a bool",   "does not contains a number",
      "not a string", "not an array", "not an object"};
  return base::concat("does not exist or ", kEndings[static_cast<size_t>(kind)]);
}

std::string_view type_name(std::string_view value) {
  const json::Kind kind = json::kind_of(value);
  return kind == json::Kind::kNumber && json::is_integer(value) ? "integer" : kind_name(kind);
}

int64_t length_of(const json::Document& document, const json::Match& match) {
  const std::string_view value = match.in(document.text);
  const bool is_string = json::kind_of(value) == json::Kind::kString;
  return static_cast<int64_t>(is_string ? json::unquoted_size(value)
                                        : json::count_children(document, match.begin));
}

int64_t nearest_index(int64_t index, int64_t size) {
  return std::max<int64_t>(0, index < 0 ? index + size : std::min(index, size - 1));
}

void reply_number(CommandContext& context, std::string_view number) {
  const std::optional<int64_t> integer = base::parse_integer<int64_t>(number);
  integer ? context.reply.integer(*integer) : context.reply.real(json::to_double(number));
}

}  // namespace kvorum::server::documents
