// Commands that write a value at a path, and may create a key or a member.
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "server/commands/json/handlers.h"
#include "server/commands/json/update.h"
#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/node.h"
#include "storage/json/index.h"
#include "storage/json/location.h"
#include "storage/json/merge.h"
#include "storage/types/document/document_indexes.h"
#include "storage/values/large_string.h"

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
    if (rest.size() > 1 && rest[1].begin < outer.end) {
      editor.replace(outer, merged(editor.document().text, rest, assignment.value));
    } else {
      json::merge_patch(editor, outer, assignment.value);
      rest = rest.subspan(1);
    }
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
  if (json::kind_of(parents->front().in(editor.document().text)) == json::Kind::kObject) {
    editor.add_member(parents->front(), last.name, assignment.value);
  }
}

// The text is empty for a missing key. `entry`, if the text is that one's, gives the index. No
// edit: a condition failed, or the parent is missing.
absl::StatusOr<json::Edits> edits_for(CommandContext& context, const json::Document& document,
                                      const storage::Entry* entry, Assignment&& assignment) {
  const std::string_view text = document.text;
  const bool is_new = text.empty();
  json::Edits edits;
  if (is_new && !assignment.may_add) return edits;
  if (assignment.path.is_root() && (is_new || (assignment.may_replace && !assignment.merges))) {
    edits.push_back({.removed = text.size(), .bytes = std::move(assignment.value)});
    return edits;
  }
  if (is_new) return absl::NotFoundError("new objects must be created at the root");
  json::Editor editor(entry == nullptr ? document : open_document(context, *entry),
                      working_memory_of(context));
  absl::StatusOr<json::Matches> matches =
      json::find_matches(editor.document(), assignment.path.steps, working_memory_of(context));
  if (!matches.ok()) return matches.status();
  if (matches->empty()) {
    if (assignment.may_add) add_at_path(editor, assignment);
  } else if (assignment.may_replace) {
    replace_matches(editor, *std::move(matches), assignment);
  }
  return editor.finish(kEditRules);
}

absl::StatusOr<json::Edits> edits_for(CommandContext& context, const storage::Entry* entry,
                                      Assignment&& assignment) {
  const std::string_view text = entry == nullptr ? "" : entry->string();
  return edits_for(context, text, entry, std::move(assignment));
}

// Reads the path and the value after the key at `key_index`.
bool read_assignment(CommandContext& context, size_t key_index, const json::TextOptions& options,
                     Assignment& assignment) {
  return read_path(context, context.arguments[key_index + 1], assignment.path) &&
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
  json::Edits edits;
  if (!take_result(context, edits_for(context, entry, std::move(assignment)), edits)) return;
  if (edits.empty()) return context.reply.null();
  store_edits(context, key, changed_document(context, entry, context.arguments[2]), edits, event);
  context.reply.ok();
}

std::optional<json::FloatWidth> float_width_named(std::string_view word) {
  if (is_word(word, "BF16")) return json::FloatWidth::kBf16;
  if (is_word(word, "FP16")) return json::FloatWidth::kFp16;
  if (is_word(word, "FP32")) return json::FloatWidth::kFp32;
  if (is_word(word, "FP64")) return json::FloatWidth::kFp64;
  return std::nullopt;
}

// One key, path and value of JSON.MSET.
struct MsetPart {
  json::Edits edits;
  // Instead, if an earlier part has the same key: its edits depend on what that one leaves.
  std::optional<Assignment> later;
  std::optional<size_t> places_in_redis;  // of `later`, if Redis's command is replayed
};

// A document as the earlier parts leave it.
struct Draft {
  size_t first_part;
  // Both are made when they are needed.
  std::optional<std::string> text = {};
  std::unique_ptr<json::Index> index = {};
};

std::string edited(std::string_view text, const json::Edits& edits) {
  storage::Replacements all;
  for (const json::Edit& edit : edits) all.push_back({edit.offset, edit.removed, edit.bytes});
  return storage::replaced(text, all);
}

void edit_draft(const json::Edits& edits, Draft& draft) {
  if (edits.empty()) return;
  if (edits.size() == 1) {
    draft.text->replace(edits[0].offset, edits[0].removed, edits[0].bytes);
  } else {
    draft.text = edited(*draft.text, edits);
  }
  if (draft.index == nullptr) return;
  std::vector<json::Index::Change> changes;
  changes.reserve(edits.size());
  for (const json::Edit& edit : edits)
    changes.push_back({edit.offset, edit.removed, edit.bytes.size()});
  if (edits[0].replaces_root() || !draft.index->follow(*draft.text, changes)) draft.index.reset();
}

// A part that repeats a key can fail after the earlier parts are written. Outside a transaction or
// script, KeyAccess::refuse() takes those back. Inside one, it would also undo the other commands,
// so there the part is first tried on a copy. Doing that everywhere would make each such command
// copy and scan the whole document.
bool rehearse(CommandContext& context, const storage::Entry* entry, const json::Edits& first,
              Draft& draft, Assignment assignment) {
  const std::string_view stored = entry == nullptr ? "" : entry->string();
  if (!context.keys.has_room(2 * (draft.text ? draft.text->size() : stored.size()))) return false;
  if (!draft.text) {
    draft.text = edited(stored, first);
  } else if (!draft.index && draft.text->size() >= storage::DocumentIndexes::kLeastIndexedBytes) {
    // Only from the third part on: making an index takes longer than one scan.
    draft.index = std::make_unique<json::Index>(*draft.text, std::make_shared<json::IndexMemory>());
  }
  const json::Document document(*draft.text, draft.index.get());
  json::Edits edits;
  if (!take_result(context, edits_for(context, document, nullptr, std::move(assignment)), edits))
    return false;
  edit_draft(edits, draft);
  return true;
}

// A hash of the places that the path matches, or 0 if there are none.
absl::StatusOr<size_t> hash_of_places(CommandContext& context, const storage::Entry& entry,
                                      const json::Path& path) {
  const json::Document document = open_document(context, entry);
  auto matches = json::find_matches(document, path.steps, working_memory_of(context));
  if (!matches.ok()) return matches.status();
  json::Locator locator(document);
  size_t hash = 0;
  base::LongLoop loop;
  for (const json::Match& match : json::outermost(*std::move(matches))) {
    loop.step(16);
    const std::string place = locator.common_ancestor(match.begin, match.begin).path;
    hash = (hash * 31 + std::hash<std::string>()(place)) | 1;
  }
  return hash;
}

// Redis finds all paths before it writes, unlike Valkey and kvorum. It has skipped a part whose
// parent was missing then.
bool prepare_as_in_redis(CommandContext& context, const storage::Entry& entry, MsetPart& part) {
  const auto edits = edits_for(context, &entry, Assignment(*part.later));
  if (edits.ok() && edits->empty()) {
    part.later.reset();
    return true;
  }
  return take_result(context, hash_of_places(context, entry, part.later->path),
                     part.places_in_redis.emplace());
}

absl::StatusOr<json::Edits> later_edits(CommandContext& context, const storage::Entry* entry,
                                        MsetPart& part) {
  Assignment& assignment = *part.later;
  if (part.places_in_redis.has_value() && entry != nullptr) {
    const size_t before = *part.places_in_redis;
    const absl::StatusOr<size_t> now = hash_of_places(context, *entry, assignment.path);
    if (!now.ok()) return now.status();
    // Redis neither replaces a member that an earlier part has added, nor adds one that it removed.
    assignment.may_add = before == 0;
    assignment.may_replace = before != 0;
    if (*now != before && !(assignment.path.is_plain() && (before == 0 || *now == 0))) {
      return absl::FailedPreconditionError(
          "an earlier part changes what a later path matches, so the command cannot be replayed");
    }
  }
  return edits_for(context, entry, std::move(assignment));
}

bool prepare_parts(CommandContext& context, std::vector<MsetPart>& parts) {
  const bool replays = context.node.clock().replays();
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
    loop.step_over((entry == nullptr ? 0 : entry->string().size()) + assignment.value.size());
    MsetPart& part = parts.emplace_back();
    if (const auto [draft, is_first] = drafts.try_emplace(key, Draft{i / 3}); !is_first) {
      const json::Edits& first = parts[draft->second.first_part].edits;
      if (context.session.inside.any() && !replays &&
          !rehearse(context, entry, first, draft->second, assignment))
        return false;
      part.later = std::move(assignment);
      if (replays && entry != nullptr && !replays_valkey(context.node) &&
          !prepare_as_in_redis(context, *entry, part))
        return false;
      continue;
    }
    if (!take_result(context, edits_for(context, entry, std::move(assignment)), part.edits))
      return false;
    for (const json::Edit& edit : part.edits) bytes += edit.bytes.size();
    if (bytes > context.keys.room_in_record()) return fail_with(context, kRecordTooLong);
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
  std::vector<MsetPart> parts;
  if (!prepare_parts(context, parts)) return;
  base::LongLoop loop;
  for (size_t i = 0; i < parts.size() && !context.keys.refused(); ++i) {
    const std::string_view key = context.arguments[1 + 3 * i];
    const storage::Entry* entry = context.keys.lookup(key, Lookup::kWrite);
    loop.step_over(entry == nullptr ? 0 : entry->string().size());
    if (parts[i].later.has_value()) {
      auto edits = later_edits(context, entry, parts[i]);
      // Takes the earlier parts back: see rehearse().
      if (!edits.ok()) return context.keys.refuse(base::concat("ERR ", edits.status().message()));
      parts[i].edits = *std::move(edits);
    }
    store_edits(context, key, changed_document(context, entry, context.arguments[2 + 3 * i]),
                std::exchange(parts[i].edits, {}), storage::DocumentEvent::kMset);
  }
  context.reply.ok();
}

}  // namespace kvorum::server::documents
