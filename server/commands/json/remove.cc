// Commands that remove or empty the values at a path.
#include <algorithm>

#include "server/commands/json/handlers.h"
#include "server/commands/json/update.h"
#include "server/engine/dispatch/replayed_command.h"

namespace kvorum::server::documents {
namespace {

// A match inside another does not count.
bool find_outermost(CommandContext& context, Target& target) {
  if (!match_target(context, target)) return false;
  target.matches = json::outermost(std::move(target.matches));
  return true;
}

// Takes the last step off the path if it means all children, or neighbouring elements, of values
// that are not inside each other. A list of millions of them might not fit into a full node.
// REQUIRES: it is not the root.
std::optional<json::Selector> take_range_step(json::Path& path) {
  if (std::ranges::any_of(path.steps, &json::Step::descends)) return std::nullopt;
  const std::vector<json::Selector>& last = path.steps.back().selectors;
  const bool is_slice = last[0].type == json::Selector::kSlice && last[0].stride == 1;
  if (last.size() != 1 || (last[0].type != json::Selector::kAll && !is_slice)) return std::nullopt;
  json::Selector range = last[0];
  path.steps.pop_back();
  return range;
}

std::string_view cleared(std::string_view value) {
  const json::Kind kind = json::kind_of(value);
  if (kind == json::Kind::kArray) return "[]";
  if (kind == json::Kind::kObject) return "{}";
  return kind == json::Kind::kNumber && json::to_double(value) != 0 ? "0" : value;
}

// For "key [path]".
bool read_key_and_path(CommandContext& context, Target& target) {
  return check_argument_count(context, 3) &&
         read_target(context, path_argument(context), Lookup::kWrite, target);
}

// These return how many values they have removed.
int64_t remove_matches(const Target& target, json::Editor& editor) {
  editor.remove(target.matches);
  return std::ssize(target.matches);
}

int64_t remove_slices(const Target& target, const json::Selector& slice, json::Editor& editor) {
  int64_t count = 0;
  base::LongLoop loop;
  for (const json::Match& array : target.matches) {
    loop.step_over(array.end - array.begin);
    if (json::kind_of(target.value_of(array)) != json::Kind::kArray) continue;
    const int64_t size = length_of(target.document, array);
    const auto from_start = [size](int64_t index) {
      return std::clamp<int64_t>(index < 0 ? index + size : index, 0, size);
    };
    const int64_t first = from_start(slice.start), end = from_start(slice.end);
    if (first >= end) continue;
    editor.remove_elements(array, static_cast<size_t>(first), static_cast<size_t>(end));
    count += end - first;
  }
  return count;
}

int64_t empty_matches(const Target& target, json::Editor& editor) {
  int64_t count = 0;
  base::LongLoop loop;
  for (const json::Match& match : target.matches) {
    loop.step();
    const std::string_view value = target.value_of(match);
    if (!json::opens(json::byte_at(value, 0)) || json::is_empty_container(value)) continue;
    count += length_of(target.document, match);
    editor.replace(match, cleared(value));
  }
  return count;
}

}  // namespace

// JSON.DEL and JSON.FORGET key [path]
void json_del_command(CommandContext& context) {
  Target target;
  if (!read_key_and_path(context, target)) return;
  if (target.entry == nullptr) return context.reply.integer(0);
  const std::string_view key = context.arguments[1];
  if (target.path.is_root()) {
    delete_document(context, key, *target.entry);
    return context.reply.integer(1);
  }
  const std::optional<json::Selector> range = take_range_step(target.path);
  if (!find_outermost(context, target)) return;
  json::Editor editor(target.document, working_memory_of(context));
  const int64_t count = !range.has_value() ? remove_matches(target, editor)
                        : range->type == json::Selector::kAll
                            ? empty_matches(target, editor)
                            : remove_slices(target, *range, editor);
  json::Edits edits;
  if (!take_result(context, editor.finish(kEditRules), edits)) return;
  // Valkey keeps a root that has become empty.
  if (!edits.empty() && edits[0].replaces_root() && json::is_empty_container(edits[0].bytes) &&
      !replays_valkey(context.node)) {
    delete_document(context, key, *target.entry);
  } else {
    store_edits(context, key, target.entry, edits, storage::DocumentEvent::kDel);
  }
  context.reply.integer(count);
}

// JSON.CLEAR key [path]
void json_clear_command(CommandContext& context) {
  Target target;
  if (!read_key_and_path(context, target)) return;
  if (target.entry == nullptr) return context.reply.error(kNoDocument);
  if (!find_outermost(context, target)) return;
  json::Editor editor(target.document, working_memory_of(context));
  int64_t count = 0;
  base::LongLoop loop;
  for (const json::Match& match : target.matches) {
    loop.step();
    const std::string_view value = target.value_of(match), empty = cleared(value);
    if (empty == value) continue;
    editor.replace(match, empty);
    ++count;
  }
  json::Edits edits;
  if (!take_result(context, editor.finish(kEditRules), edits)) return;
  store_edits(context, context.arguments[1], target.entry, edits, storage::DocumentEvent::kClear);
  context.reply.integer(count);
}

}  // namespace kvorum::server::documents
