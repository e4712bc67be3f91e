// Reading suggestions.
#include <algorithm>
#include <vector>

#include "base/long_work.h"
#include "server/commands/suggestions/handlers.h"
#include "server/engine/dispatch/dispatch.h"
#include "server/engine/shown_text.h"
#include "storage/types/suggestions/completion.h"
#include "storage/types/suggestions/folded_letters.h"

namespace kvorum::server {
namespace {

struct SuggestionGetOptions {
  storage::CompletionQuery query;
  bool with_scores = false;
  bool with_payloads = false;
  bool trims = false;
};

// As in Redis, a fraction is cut off.
bool read_most_suggestions(CommandContext& context, std::string_view text, size_t& most) {
  double number = 0;
  if (!read_double(context, text, number, "MAX: Could not convert argument to expected type"))
    return false;
  if (number < 1 || number > UINT32_MAX)
    return fail_with(context, "MAX: Value is outside acceptable bounds");
  most = static_cast<size_t>(number);
  return true;
}

bool read_suggestion_get_options(CommandContext& context, SuggestionGetOptions& options) {
  const resp::Arguments arguments = context.arguments;
  for (size_t i = 3; i < arguments.size(); ++i) {
    const std::string_view word = arguments[i];
    if (is_word(word, "FUZZY")) {
      options.query.fuzzy = true;
    } else if (is_word(word, "WITHSCORES")) {
      options.with_scores = true;
    } else if (is_word(word, "WITHPAYLOADS")) {
      options.with_payloads = true;
    } else if (is_word(word, "TRIM")) {
      options.trims = true;
    } else if (is_word(word, "MAX")) {
      if (++i == arguments.size())
        return fail_with(context, "MAX: Expected an argument, but none provided");
      if (!read_most_suggestions(context, arguments[i], options.query.most)) return false;
    } else if (!is_word(word, "OPTIMIZE")) {  // Redis accepts it, and ignores it too
      return fail_with(context, base::concat("Unrecognized argument: ", shown_text(word)));
    }
  }
  return true;
}

void trim_completions(std::vector<storage::Completion>& found) {
  if (found.empty() || found.front().score <= 0) return;
  const double least = double{found.front().score} / 10;
  while (double{found.back().score} < least) found.pop_back();
}

void reply_completions(CommandContext& context, const storage::Suggestions& suggestions,
                       std::span<const storage::Completion> found,
                       const SuggestionGetOptions& options) {
  resp::ReplyWriter& reply = context.reply;
  reply.array(found.size() * (size_t{1} + options.with_scores + options.with_payloads));
  base::LongLoop loop;
  for (const storage::Completion& each : found) {
    const std::string_view payload =
        options.with_payloads ? suggestions.find(each.text)->payload : std::string_view();
    if (!reply.has_room(each.text.size() + payload.size()))
      return context.keys.refuse(kReplyTooLong);
    reply.bulk(each.text);
    if (options.with_scores) reply.real(double{each.score});
    if (options.with_payloads) payload.empty() ? reply.null() : reply.bulk(payload);
    loop.step_over(payload.size());
  }
}

}  // namespace

// FT.SUGGET key prefix [FUZZY] [MAX count] [WITHSCORES] [WITHPAYLOADS] [TRIM]
void ft_sugget_command(CommandContext& context) {
  constexpr size_t kMostPrefixBytes = 199, kMostPrefixLetters = 99, kMostResults = 100'000;
  if (context.arguments.size() > 10) return reply_wrong_arity(context);
  if (context.arguments[2].size() > kMostPrefixBytes)
    return context.reply.error("Invalid query length");
  const std::string_view prefix = suggestion_text(context);
  SuggestionGetOptions options{.query = {.prefix = prefix}};
  const storage::Suggestions* suggestions = nullptr;
  if (!read_suggestion_get_options(context, options) ||
      !find_suggestions(context, Lookup::kRead, suggestions)) {
    return;
  }
  if (suggestions == nullptr) return context.reply.array(0);
  if (storage::first_letters(prefix, kMostPrefixLetters).size() < prefix.size())
    return context.reply.error("Invalid query");
  if (options.query.most > kMostResults && suggestions->size() > kMostResults)
    return context.reply.error("ERR MAX may be at most 100000 for a dictionary of this size");
  std::vector<storage::Completion> found = complete_prefix(suggestions->index(), options.query);
  if (options.trims) trim_completions(found);
  reply_completions(context, *suggestions, found, options);
}

// FT.SUGLEN key
void ft_suglen_command(CommandContext& context) {
  const storage::Suggestions* suggestions = nullptr;
  if (!find_suggestions(context, Lookup::kRead, suggestions)) return;
  context.reply.integer(suggestions == nullptr ? 0 : static_cast<int64_t>(suggestions->size()));
}

}  // namespace kvorum::server
