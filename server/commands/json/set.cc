// Commands that write a value at a path, and may create a key or a member.
#include <algorithm>
#include <deque>
#include <map>

#include "server/commands/json/handlers.h"
#include "server/commands/json/update.h"
#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/node.h"
#include "storage/json/merge.h"

namespace kvorum::server::documents {
namespace {

struct Assignment {
  json::Path path;
  std::string value;
  bool may_add = true, may_replace = true;
  bool merges = false;
};

// Takes the first match and those inside it from `rest`, and patches the inner ones first.
std::string merged(std::string_view document, std::span<const json::Match>& rest,
                   std::string_view patch) {
  const json::Match outer = rest.front();
  rest = rest.subspan(1);
  std::string value;
  size_t copied = outer.begin;
  while (!rest.empty() && rest.front().begin < outer.end) {
    base::append_long(value, json::between(document, copied, rest.front().begin));
    copied = rest.front().end;
    base::append_long(value, merged(document, rest, patch));
  }
  base::append_long(value, json::between(document, copied, outer.end));
  return json::merge_patch(value, patch);
}

void replace_matches(json::Editor& editor, json::Matches matches, const Assignment& assignment) {
  if (!assignment.merges) matches = json::outermost(std::move(matches));
  // A patch of nulls adds no text, so the editor's limit would not bound the work.
  if (!editor.expect_text(matches.size() * assignment.value.size())) return;
  if (!assignment.merges) {
    for (const json::Match& match : matches) editor.replace(match, assignment.value);
    return;
  }
  base::LongLoop loop;
  std::ranges::sort(matches, [&loop](const json::Match& a, const json::Match& b) {
    loop.step();
    return a.begin < b.begin;
  });
  const auto same = [](const json::Match& a, const json::Match& b) { return a.begin == b.begin; };
  matches.erase(std::unique(matches.begin(), matches.end(), same), matches.end());
  for (std::span<const json::Match> rest = matches; !rest.empty();) {
    const json::Match& outer = rest.front();
    editor.replace(outer, merged(editor.document(), rest, assignment.value));
  }
}

// Changes nothing unless the path's parent is an object.
void add_at_path(json::Editor& editor, const Assignment& assignment) {
  if (!assignment.path.is_plain()) {
    return editor.fail(
        absl::InvalidArgumentError("wrong static path: only names and indexes can add a member"));
  }
  const std::span<const json::Step> steps = assignment.path.steps;
  const auto parents = json::find_matches(editor.document(), steps.first(steps.size() - 1));
  if (!parents.ok()) return editor.fail(parents.status());
  if (parents->empty()) return;
  const json::Selector& last = steps.back().selectors[0];
  if (last.type == json::Selector::kIndex)
    return editor.fail(absl::OutOfRangeError("array index out of range"));
  if (json::kind_of(parents->front().in(editor.document())) == json::Kind::kObject) {
    editor.add_member(parents->front(), last.name, assignment.value);
  }
}

// `document` is empty for a missing key. No edit: a condition failed, or the parent is missing.
absl::StatusOr<std::optional<json::Edit>> edit_for(CommandContext& context,
                                                   std::string_view document,
                                                   Assignment&& assignment) {
  const bool is_new = document.empty();
  if (is_new && !assignment.may_add) return std::optional<json::Edit>();
  if (assignment.path.is_root() && (is_new || (assignment.may_replace && !assignment.merges))) {
    return std::optional(
        json::Edit{.removed = document.size(), .bytes = std::move(assignment.value)});
  }
  if (is_new) return absl::NotFoundError("new objects must be created at the root");
  absl::StatusOr<json::Matches> matches =
      json::find_matches(document, assignment.path.steps, working_memory_of(context));
  if (!matches.ok()) return matches.status();
  json::Editor editor(document, working_memory_of(context));
  if (matches->empty()) {
    if (assignment.may_add) add_at_path(editor, assignment);
  } else if (assignment.may_replace) {
    replace_matches(editor, *std::move(matches), assignment);
  }
  return editor.finish();
}

// Reads the path and the value after the key at `key_index`.
bool read_assignment(CommandContext& context, size_t key_index, const json::TextOptions& options,
                     Assignment& assignment) {
  return take_result(context, json::parse_path(context.arguments[key_index + 1]),
                     assignment.path) &&
         read_value(context, context.arguments[key_index + 2], assignment.value, options);
}

// The document that a write at this path changes. Valkey makes the key anew for the root, and so
// drops its expiry.
const storage::Entry* changed_document(CommandContext& context, const storage::Entry* entry,
                                       std::string_view path) {
  return replays_valkey(context.node) && json::parse_path(path)->is_root() ? nullptr : entry;
}

void assign(CommandContext& context, Assignment&& assignment, storage::DocumentEvent event) {
  const std::string_view key = context.arguments[1];
  const storage::Entry* entry = nullptr;
  if (!find_document(context, key, Lookup::kWrite, entry)) return;
  const std::string_view document = entry == nullptr ? "" : entry->string();
  std::optional<json::Edit> edit;
  if (!take_result(context, edit_for(context, document, std::move(assignment)), edit)) return;
  if (!edit) return context.reply.null();
  store_edit(context, key, changed_document(context, entry, context.arguments[2]), *edit, event);
  context.reply.ok();
}

std::optional<json::FloatWidth> float_width_named(std::string_view word) {
  if (is_word(word, "BF16")) return json::FloatWidth::kBf16;
  if (is_word(word, "FP16")) return json::FloatWidth::kFp16;
  if (is_word(word, "FP32")) return json::FloatWidth::kFp32;
  if (is_word(word, "FP64")) return json::FloatWidth::kFp64;
  return std::nullopt;
}

// A document as the earlier parts of a JSON.MSET leave it. It is copied only if it is named again.
class Draft {
 public:
  explicit Draft(const storage::Entry* entry) : text_(entry == nullptr ? "" : entry->string()) {}

  // REQUIRES: the edit is one of text(), and outlives the draft.
  void add(const json::Edit& edit) { pending_ = &edit; }
  std::string_view text() {
    if (pending_ == nullptr) return text_;
    if (copy_.empty()) copy_ = base::copy_of_long(text_);
    std::exchange(pending_, nullptr)->apply_to(copy_);
    return text_ = copy_;
  }

 private:
  std::string_view text_;
  std::string copy_;
  const json::Edit* pending_ = nullptr;
};

// One edit for each key of JSON.MSET, in order.
bool prepare_all_edits(CommandContext& context, std::deque<std::optional<json::Edit>>& edits) {
  std::map<std::string_view, Draft> drafts;
  uint64_t bytes = 0;
  base::LongLoop loop;
  for (size_t i = 1; i < context.arguments.size(); i += 3) {
    const std::string_view key = context.arguments[i];
    Assignment assignment;
    const storage::Entry* entry = nullptr;
    if (!read_assignment(context, i, {}, assignment) ||
        !find_document(context, key, Lookup::kWrite, entry))
      return false;
    Draft& draft = drafts.try_emplace(key, entry).first->second;
    loop.step_over(draft.text().size() + assignment.value.size());
    std::optional<json::Edit>& edit = edits.emplace_back();
    if (!take_result(context, edit_for(context, draft.text(), std::move(assignment)), edit))
      return false;
    // Redis applies the other parts, and passes the whole command on.
    if (!edit && context.node.clock().replays()) continue;
    if (!edit) return fail_at_path(context, context.arguments[i + 1]);
    bytes += edit->bytes.size();
    if (bytes > context.keys.room_in_record()) return fail_with(context, kRecordTooLong);
    draft.add(*edit);
  }
  return true;
}

}  // namespace

// JSON.SET key path value [NX | XX] [FPHA BF16 | FP16 | FP32 | FP64]
void json_set_command(CommandContext& context) {
  Assignment assignment;
  json::TextOptions options;
  for (size_t i = 4; i < context.arguments.size(); ++i) {
    const std::string_view word = context.arguments[i];
    if (is_word(word, "NX") && assignment.may_add) {
      assignment.may_replace = false;
    } else if (is_word(word, "XX") && assignment.may_replace) {
      assignment.may_add = false;
    } else if (is_word(word, "FPHA")) {
      if (++i == context.arguments.size()) return reply_wrong_arity(context);
      options.array_width = float_width_named(context.arguments[i]);
      if (!options.array_width) return context.reply.error("ERR invalid FPHA type");
    } else {
      return context.reply.error(is_word(word, "FORMAT") ? kFormatUnsupported : kSyntaxError);
    }
  }
  if (!read_assignment(context, 1, options, assignment)) return;
  assign(context, std::move(assignment), storage::DocumentEvent::kSet);
}

// JSON.MERGE key path value
void json_merge_command(CommandContext& context) {
  Assignment assignment;
  assignment.merges = true;
  if (!read_assignment(context, 1, {}, assignment)) return;
  assign(context, std::move(assignment), storage::DocumentEvent::kMerge);
}

// JSON.MSET key path value [key path value ...]
void json_mset_command(CommandContext& context) {
  if (context.arguments.size() % 3 != 1) return reply_wrong_arity(context);
  std::deque<std::optional<json::Edit>> edits;
  if (!prepare_all_edits(context, edits)) return;
  base::LongLoop loop;
  for (size_t i = 0; i < edits.size(); ++i) {
    if (!edits[i]) continue;
    const std::string_view key = context.arguments[1 + 3 * i];
    const storage::Entry* entry = context.keys.lookup(key, Lookup::kWrite);
    loop.step_over(edits[i]->offset + edits[i]->bytes.size());
    store_edit(context, key, changed_document(context, entry, context.arguments[2 + 3 * i]),
               *edits[i], storage::DocumentEvent::kMset);
  }
  context.reply.ok();
}

}  // namespace kvorum::server::documents
