// Adding and removing suggestions.
#include <cmath>
#include <optional>
#include <string>

#include "server/commands/suggestions/handlers.h"
#include "server/commands/type_versions.h"
#include "server/engine/node.h"
#include "server/engine/shown_text.h"
#include "storage/search/unicode.h"
#include "storage/types/suggestions/folded_letters.h"

namespace kvorum::server {
namespace {

struct SuggestionAddOptions {
  bool increments = false;
  std::string_view payload = {};
};

bool read_suggestion_add_options(CommandContext& context, SuggestionAddOptions& options) {
  const resp::Arguments arguments = context.arguments;
  for (size_t i = 4; i < arguments.size(); ++i) {
    if (is_word(arguments[i], "INCR")) {
      options.increments = true;
    } else if (!is_word(arguments[i], "PAYLOAD")) {
      return fail_with(context, base::concat("Unknown argument `", shown_text(arguments[i]), "`"));
    } else if (++i == arguments.size()) {
      return fail_with(context, "Invalid payload: Expected an argument, but none provided");
    } else {
      options.payload = arguments[i];
    }
  }
  return options.payload.size() <= storage::kMaxSuggestionPayloadBytes ||
         fail_with(context, "ERR the payload of a suggestion may have at most 1 MiB");
}

bool is_suggestion_too_long(const CommandContext& context) {
  constexpr size_t kMostBytes = 512, kMostLetters = 255;
  if (context.arguments[2].size() > kMostBytes) return true;
  const std::string_view text = suggestion_text(context);
  return storage::first_letters(text, kMostLetters).size() < text.size();
}

// Redis keeps 16 bits of each letter, and its dumps have those.
std::string with_16_bit_letters(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const search::DecodedLetter letter = search::first_letter(text);
    if (letter.code_point <= 0xffff) {
      out += text.substr(0, letter.bytes);
    } else {
      search::append_letter(letter.code_point & 0xffff, out);
    }
    text.remove_prefix(letter.bytes);
  }
  return out;
}

// Finds the command's string. A replay also tries the 16-bit form, which a dump of Redis has.
std::optional<storage::Suggestion> find_meant_suggestion(CommandContext& context,
                                                         const storage::Suggestions& suggestions) {
  const std::string_view text = suggestion_text(context);
  const std::optional<storage::Suggestion> found = suggestions.find(text);
  if (found.has_value() || !context.node.clock().replays()) return found;
  return suggestions.find(with_16_bit_letters(text));
}

void apply_to_suggestions(CommandContext& context, storage::EffectKind kind,
                          storage::SuggestionEvent event, std::string_view value) {
  context.keys.change_collection({.kind = kind,
                                  .database = context.session.database,
                                  .type = storage::ValueType::kSuggestions,
                                  .event = static_cast<storage::CollectionEvent>(event),
                                  .key = context.arguments[1],
                                  .value = value});
}

}  // namespace

// FT.SUGADD key string score [INCR] [PAYLOAD payload]
void ft_sugadd_command(CommandContext& context) {
  if (context.arguments.size() > 7) return reply_wrong_arity(context);
  SuggestionAddOptions options;
  const storage::Suggestions* suggestions = nullptr;
  double score = 0;
  if (!read_suggestion_add_options(context, options) ||
      !find_suggestions(context, Lookup::kWrite, suggestions) ||
      !read_double(context, context.arguments[3], score, "ERR invalid score")) {
    return;
  }
  const bool is_new_key = suggestions == nullptr;
  const auto size = static_cast<int64_t>(is_new_key ? 0 : suggestions->size());
  // Redis ignores a string that is too long and passes the command on, so a replay must not fail.
  const bool is_too_long = is_suggestion_too_long(context);
  if (is_too_long && !context.node.clock().replays())
    return context.reply.error("ERR a suggestion may have at most 255 letters and 512 bytes");
  if (is_new_key && !check_type_is_usable(context, storage::ValueType::kSuggestions)) return;
  storage::Suggestion added{suggestion_text(context), static_cast<float>(score), options.payload};
  if (is_too_long || added.text.empty() || added.weight == 0) {
    if (is_new_key) {
      apply_to_suggestions(context, storage::EffectKind::kSet, storage::SuggestionEvent::kAdd,
                           storage::kNoSuggestions);
    }
    return context.reply.integer(size);
  }
  const std::optional<storage::Suggestion> old =
      is_new_key ? std::nullopt : find_meant_suggestion(context, *suggestions);
  if (old.has_value()) added.text = old->text;
  if (old.has_value() && options.increments) added.weight += old->weight;
  if (old.has_value() && added.payload.empty()) added.payload = old->payload;
  if (std::isnan(added.weight))
    return context.reply.error("ERR resulting score is not a number (NaN)");
  std::string value;
  if (!is_new_key) value += static_cast<char>(storage::SuggestionChange::kPut);
  append_suggestion_row(added, value);
  apply_to_suggestions(context,
                       is_new_key ? storage::EffectKind::kSet : storage::EffectKind::kChange,
                       storage::SuggestionEvent::kAdd, value);
  context.reply.integer(old.has_value() ? size : size + 1);
}

// FT.SUGDEL key string
void ft_sugdel_command(CommandContext& context) {
  const storage::Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kWrite);
  // Redis passes the command on even if the key has another type, so a replay must not fail.
  if (!context.node.clock().replays() &&
      refuse_other_type(context, entry, storage::ValueType::kSuggestions)) {
    return;
  }
  if (entry == nullptr || entry->type() != storage::ValueType::kSuggestions)
    return context.reply.integer(0);
  const auto& suggestions = entry->as<storage::Suggestions>();
  const std::optional<storage::Suggestion> old = find_meant_suggestion(context, suggestions);
  const uint64_t remaining = suggestions.size() - (old.has_value() ? 1 : 0);
  if (remaining == 0) {
    context.keys.change({.kind = storage::EffectKind::kDelete,
                         .database = context.session.database,
                         .key = context.arguments[1]});
  } else if (old.has_value()) {
    std::string change(1, static_cast<char>(storage::SuggestionChange::kTake));
    change += old->text;
    apply_to_suggestions(context, storage::EffectKind::kChange, storage::SuggestionEvent::kDelete,
                         change);
  }
  context.reply.integer(old.has_value());
}

}  // namespace kvorum::server
