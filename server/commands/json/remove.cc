// Commands that remove or empty the values at a path.
#include "server/commands/json/handlers.h"
#include "server/commands/json/update.h"
#include "server/engine/replayed_command.h"

namespace kvorum::server::documents {
namespace {

// For "key [path]". A match inside another does not count.
bool find_outermost(CommandContext& context, Target& target) {
  if (!check_argument_count(context, 3) ||
      !find_target(context, path_argument(context), Lookup::kWrite, target))
    return false;
  target.matches = json::outermost(std::move(target.matches));
  return true;
}

std::string_view cleared(std::string_view value) {
  const json::Kind kind = json::kind_of(value);
  if (kind == json::Kind::kArray) return "[]";
  if (kind == json::Kind::kObject) return "{}";
  return kind == json::Kind::kNumber && json::to_double(value) != 0 ? "0" : value;
}

}  // namespace

// JSON.DEL and JSON.FORGET key [path]
void json_del_command(CommandContext& context) {
  Target target;
  if (!find_outermost(context, target)) return;
  if (target.matches.empty()) return context.reply.integer(0);
  std::optional<json::Edit> edit;
  if (!target.path.is_root()) {
    json::Editor editor(target.text, working_memory_of(context));
    editor.remove(target.matches);
    if (!take_result(context, editor.finish(), edit)) return;
  }
  const std::string_view key = context.arguments[1];
  // Valkey keeps a root that has become empty.
  if (target.path.is_root() || (edit->replaces_root() && json::is_empty_container(edit->bytes) &&
                                !replays_valkey(context.node))) {
    delete_document(context, key, *target.entry);
  } else {
    store_edit(context, key, target.entry, *edit, storage::DocumentEvent::kDel);
  }
  context.reply.integer(std::ssize(target.matches));
}

// JSON.CLEAR key [path]
void json_clear_command(CommandContext& context) {
  Target target;
  if (!find_outermost(context, target)) return;
  if (target.entry == nullptr) return context.reply.error(kNoDocument);
  json::Editor editor(target.text, working_memory_of(context));
  int64_t count = 0;
  base::LongLoop loop;
  for (const json::Match& match : target.matches) {
    loop.step();
    const std::string_view value = match.in(target.text), empty = cleared(value);
    if (empty == value) continue;
    editor.replace(match, empty);
    ++count;
  }
  std::optional<json::Edit> edit;
  if (!take_result(context, editor.finish(), edit)) return;
  if (edit)
    store_edit(context, context.arguments[1], target.entry, *edit, storage::DocumentEvent::kClear);
  context.reply.integer(count);
}

}  // namespace kvorum::server::documents
