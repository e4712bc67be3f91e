// The row of suggestions in the table of types.
#include "storage/changes/command_builder.h"
#include "storage/disk/cluster_version.h"
#include "storage/keyspace/effect.h"
#include "storage/rdb/rdb_format.h"
#include "storage/types/quoted_bytes.h"
#include "storage/types/suggestions/rdb_suggestions.h"
#include "storage/types/suggestions/suggestions.h"
#include "storage/types/type_rows.h"
#include "storage/values/digest.h"
#include "storage/values/row_runs.h"

namespace kvorum::storage {
namespace {

constexpr auto kSuggestionAdded = static_cast<CollectionEvent>(SuggestionEvent::kAdd);

void append_put_suggestions(std::string_view rows, std::string& change) {
  change += static_cast<char>(SuggestionChange::kPut);
  change += rows;
}

base::Steps cut_suggestions(const LargeValue& value, PieceSink& out) {
  const Elements& rows = static_cast<const Suggestions&>(value).rows();
  if (rows.size() == 0) out.add(kNoSuggestions, kSuggestionAdded);
  base::LongLoop loop;
  for (uint64_t rank = 0; rank < rows.size();) {
    std::string piece;
    if (rank != 0) {
      co_await std::suspend_always();
      append_put_suggestions({}, piece);
    }
    Elements::Place place = rows.at_rank(rank);
    do {
      piece += place.bytes();
      place.next();
      ++rank;
      loop.step();
    } while (!place.at_end() && piece.size() < out.room_bytes);
    out.add(piece, kSuggestionAdded);
  }
}

void add_suggestion_command(std::string_view key, const Suggestion& suggestion,
                            CommandBuilder& out) {
  // FT.SUGADD ignores the weight 0, which only INCR can reach.
  const bool is_zero = suggestion.weight == 0;
  out.begin({"FT.SUGADD", key, suggestion.text, out.text(is_zero ? 1 : double{suggestion.weight})});
  if (!suggestion.payload.empty()) out.add_all({"PAYLOAD", suggestion.payload});
  out.send();
  if (is_zero) out.send({"FT.SUGADD", key, suggestion.text, "-1", "INCR"});
}

base::Steps add_all_suggestions(std::string_view key, ByteRange value, CommandBuilder& out) {
  RowRuns runs(ValueType::kSuggestions, value);
  for (std::string_view rows; !(rows = runs.next()).empty();) {
    if (rows == kNoSuggestions) out.send({"FT.SUGADD", key, "", "0"});  // only creates the key
    for (Suggestion each; take_suggestion_row(rows, each); co_await std::suspend_always())
      add_suggestion_command(key, each, out);
  }
}

bool takes_suggestion(const Effect& effect) {
  return effect.kind == EffectKind::kChange &&
         effect.value.front() == static_cast<char>(SuggestionChange::kTake);
}

void add_suggestion_change(const Effect& effect, CommandBuilder& out) {
  std::string_view rest = effect.value.substr(1);
  if (takes_suggestion(effect)) return out.send({"FT.SUGDEL", effect.key, rest});
  for (Suggestion each; take_suggestion_row(rest, each);)
    add_suggestion_command(effect.key, each, out);
}

std::string describe_suggestions(const Effect& effect) {
  constexpr size_t kLongLineBytes = 1000;
  std::string_view rest = effect.value.substr(effect.kind == EffectKind::kSet ? 0 : 1);
  if (takes_suggestion(effect)) return "remove " + quoted_bytes(rest);
  if (effect.value == kNoSuggestions) return "no suggestions";
  std::string text = "suggest";
  for (Suggestion each; text.size() < kLongLineBytes && take_suggestion_row(rest, each);)
    text += " " + quoted_bytes(each.text);
  return rest.empty() ? text : text + " ...";
}

// The index has each text twice more, and in two spellings if it has capitals.
uint64_t bytes_of_suggestion_index(const Effect& effect) {
  constexpr uint64_t kBytesOfTwoRows = 22;
  if (takes_suggestion(effect)) return 0;
  std::string_view rows = effect.value.substr(effect.kind == EffectKind::kSet ? 0 : 1);
  uint64_t bytes = 0;
  base::LongLoop loop;
  for (Suggestion each; take_suggestion_row(rows, each); loop.step())
    bytes += kBytesOfTwoRows + 4 * each.text.size();
  return bytes;
}

RowsHash hash_suggestion_rows(uint64_t seed, std::string_view rows) {
  return rows == kNoSuggestions ? RowsHash() : hash_rows(ValueType::kSuggestions, seed, rows);
}

constexpr CompoundMethods kSuggestionsCompound = {
    .create = Suggestions::create,
    .are_later_rows = are_suggestion_rows,
    .hash_rows = hash_suggestion_rows,
    .append_adding = append_put_suggestions,
    .cut = cut_suggestions,
    .reserved_bytes = bytes_of_suggestion_index,
};

constexpr TypeMethods kSuggestionsMethods = {
    .is_value = is_suggestions_value,
    .is_change = is_suggestion_change,
    .replacements_of = nullptr,
    .compound = &kSuggestionsCompound,
    .reads_rdb = is_rdb_suggestions,
    .take_rdb = take_rdb_suggestions,
    .rdb_type = [](ByteRange, RdbTarget) { return RdbType::kModule; },
    .write_rdb = write_rdb_suggestions,
    .write_rdb_note = nullptr,
    .add_value_commands = add_all_suggestions,
    .add_change_commands = add_suggestion_change,
    .describe = describe_suggestions,
};

// Only CHANGES shows these events: as in Redis, suggestions have no keyspace events.
constexpr std::string_view kSuggestionEvents[] = {"ft.sugadd", "ft.sugdel"};

}  // namespace

constinit const TypeRow kSuggestionsType = {
    .name = "trietype0",
    .plural = "suggestions",
    .form = ValueForm::kCompound,
    .event_of_adding = kSuggestionAdded,
    .events = kSuggestionEvents,
    .encoding = "raw",
    .redis_can_copy = false,
    .first_version = kSuggestionsVersion,
    .methods = &kSuggestionsMethods,
};

}  // namespace kvorum::storage
