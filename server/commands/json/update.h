// One command's change to the values that a path matches. The methods that return false have
// replied with an error, and nothing has changed. Belongs to the loop.
#pragma once

#include <optional>
#include <vector>

#include "server/commands/json/target.h"
#include "server/commands/long_reply.h"
#include "storage/json/editor.h"

namespace kvorum::server::documents {

// A short document is made anew for each change anyway.
inline constexpr json::EditRules kEditRules = {.whole_bytes = storage::kMaxInlineValueBytes};

// Does nothing without edits. `entry` may be null if one replaces the root.
void store_edits(CommandContext& context, std::string_view key, const storage::Entry* entry,
                 const json::Edits& edits, storage::DocumentEvent event);

// Call prepare(), reply, then store(): the results may be views of the old text.
template <class Result>
class Update {
 public:
  explicit Update(CommandContext& context) : context_(context) {}

  // Calls change(editor, match, value) for each match of this kind, and keeps its result. The key
  // has to exist, and a legacy path needs such a match.
  template <class Change>
  [[nodiscard]] bool prepare(std::string_view path, json::Kind kind, const Change& change) {
    if (!find_target(context_, path, Lookup::kWrite, target_)) return false;
    if (target_.entry == nullptr) return fail_with(context_, kNoDocument);
    if (!context_.keys.has_room(target_.matches.size() * sizeof(results_[0]))) return false;
    results_.resize(target_.matches.size());
    json::Editor editor(target_.document, working_memory_of(context_));
    base::LongLoop loop;
    for (size_t i = 0; i < results_.size() && editor.ok(); ++i) {
      const std::string_view value = target_.value_of(target_.matches[i]);
      loop.step_over(value.size());
      if (json::kind_of(value) != kind) continue;
      last_ = &results_[i].emplace(change(editor, target_.matches[i], value));
    }
    if (is_legacy() && last_ == nullptr) {
      return fail_at_path(context_, path, lack_of(kind));
    }
    return take_result(context_, editor.finish(kEditRules), edits_);
  }

  bool is_legacy() const { return target_.path.legacy; }
  // One for each match; nothing for those of another kind.
  const std::vector<std::optional<Result>>& results() const { return results_; }

  // The last result for a legacy path, otherwise all.
  template <class Write>
  void reply(const Write& write) {
    is_legacy() ? write(*last_) : reply_all(write);
  }
  template <class Write>
  void reply_all(const Write& write) {
    context_.reply.array(results_.size());
    LongReply room(context_);
    for (const std::optional<Result>& result : results_) {
      if (!room.make_room()) return;
      result ? write(*result) : context_.reply.null();
    }
  }

  void store(storage::DocumentEvent event) {
    store_edits(context_, context_.arguments[1], target_.entry, edits_, event);
  }

 private:
  CommandContext& context_;
  Target target_;
  std::vector<std::optional<Result>> results_;
  const Result* last_ = nullptr;
  json::Edits edits_;
};

// A whole command whose results are the new lengths.
template <class Change>
void update_lengths(CommandContext& context, std::string_view path, json::Kind kind,
                    storage::DocumentEvent event, const Change& change) {
  Update<int64_t> update(context);
  if (!update.prepare(path, kind, change)) return;
  update.reply([&](int64_t length) { context.reply.integer(length); });
  update.store(event);
}

}  // namespace kvorum::server::documents
