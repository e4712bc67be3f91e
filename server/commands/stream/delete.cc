// XDEL, XDELEX and XACKDEL.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/container/btree_set.h"
#include "server/commands/stream/handlers.h"
#include "server/commands/stream/removal.h"

namespace kvorum::server {

namespace {

// What XDELEX and XACKDEL answer for an ID.
enum class DeletionResult : int8_t { kNotFound = -1, kDeleted = 1, kStillReferenced = 2 };

// Entries that one command deletes. It may name an ID twice.
class EntryDeletion {
 public:
  EntryDeletion(CommandContext& context, const Stream& stream, References references)
      : keys_(context.keys),
        stream_(stream),
        references_(references),
        delivered_(references == References::kRespect ? stream.delivered_to_all() : StreamId()),
        edit_(context, context.arguments[1], &stream) {}

  // `acknowledged_in`: a group in which the entry is pending, but no longer counts as that.
  DeletionResult remove(StreamId id, std::optional<std::string_view> acknowledged_in = {}) {
    loop_.step(references_ == References::kKeep ? 1 : 4);
    if (deleted_.contains(id)) return DeletionResult::kNotFound;
    if (references_ == References::kRespect) {
      const uint64_t acknowledged = acknowledged_in.has_value() ? 1 : 0;
      if (id > delivered_ || stream_.pending_in_any_group(id, id).size() > acknowledged)
        return DeletionResult::kStillReferenced;
    } else if (references_ == References::kDelete) {
      for (const auto& pending : stream_.pending_in_any_group(id, id)) {
        if (pending.group != acknowledged_in) take_pending(pending.group, id);
      }
    }
    if (!stream_.find_entry(id)) return DeletionResult::kNotFound;
    deleted_.insert(id);
    edit_.take(storage::stream_name::entry(id));
    return DeletionResult::kDeleted;
  }

  // An entry that was pending counts as deleted also if it had gone before.
  DeletionResult acknowledge_and_remove(std::string_view group, StreamId id) {
    loop_.step();
    if (!stream_.find_pending(group, id) || !acknowledged_.insert(id).second) {
      return DeletionResult::kNotFound;
    }
    take_pending(group, id);
    return std::max(remove(id, group), DeletionResult::kDeleted);
  }

  [[nodiscard]] bool fits() const { return edit_.fits(); }
  [[nodiscard]] size_t deleted() const { return deleted_.size(); }

  void make() {
    if (deleted_.empty()) return edit_.make(storage::CollectionEvent::kNone);
    if (!undo_fits()) return;
    storage::StreamHead head = stream_.head();
    head.max_deleted_id = std::max(head.max_deleted_id, *deleted_.rbegin());
    take_emptied_nodes(stream_, {deleted_.begin(), deleted_.end()}, head, edit_);
    edit_.make(storage::CollectionEvent::kStreamDelete);
  }

 private:
  // The undo holds the entries that go. A leaf that keeps others among them may free nothing.
  bool undo_fits() {
    if (!keys_.guards_memory()) return true;
    const uint64_t span = stream_.entries(*deleted_.begin(), *deleted_.rbegin()).size();
    const uint64_t unfreed = std::min<uint64_t>(deleted_.size(), 2 * (span - deleted_.size()));
    return keys_.has_room(unfreed * (stream_.encoded_bytes() / stream_.size()), /*to_remove=*/true);
  }

  void take_pending(std::string_view group, StreamId id) {
    edit_.take(storage::stream_name::pending(group, id));
  }

  KeyAccess& keys_;
  const Stream& stream_;
  const References references_;
  const StreamId delivered_;
  StreamEdit edit_;
  absl::btree_set<StreamId> deleted_;
  absl::btree_set<StreamId> acknowledged_;
  base::LongLoop loop_;
};

struct DeletionOptions {
  std::optional<References> references;
  resp::Arguments ids;
};

// [KEEPREF|DELREF|ACKED] IDS count id [id ...], in any order.
bool read_deletion_options(CommandContext& context, resp::Arguments rest,
                           DeletionOptions& options) {
  while (!rest.empty()) {
    if (const auto references = parse_references(rest[0]); references && !options.references) {
      options.references = references;
      rest = rest.subspan(1);
      continue;
    }
    if (rest.size() < 2 || !is_word(rest[0], "IDS")) return fail_with(context, kSyntaxError);
    int64_t count = 0;
    if (!read_integer_between(context, rest[1], 1, INT64_MAX, count,
                              "ERR Number of IDs must be a positive integer")) {
      return false;
    }
    if (static_cast<size_t>(count) > rest.size() - 2) {
      return fail_with(context, "ERR The `numids` parameter must match the number of arguments");
    }
    options.ids = rest.subspan(2, static_cast<size_t>(count));
    rest = rest.subspan(2 + options.ids.size());
  }
  return !options.ids.empty() || fail_with(context, "ERR IDS option is required");
}

// `group`: in which the entries are acknowledged first.
void delete_with_results(CommandContext& context, std::optional<std::string_view> group) {
  const Stream* stream = nullptr;
  DeletionOptions options;
  if (!find_stream(context, context.arguments[1], group ? Lookup::kRead : Lookup::kWrite, stream) ||
      !read_deletion_options(context, context.arguments.subspan(group ? 3 : 2), options)) {
    return;
  }
  if (stream == nullptr || (group && !stream->find_group(*group))) {
    context.reply.array(options.ids.size());
    base::LongLoop loop;
    for (size_t i = 0; i < options.ids.size(); ++i, loop.step()) {
      context.reply.integer(static_cast<int64_t>(DeletionResult::kNotFound));
    }
    return;
  }
  std::vector<StreamId> ids;
  if (!read_stream_ids_in_order(context, options.ids, ids)) return;
  EntryDeletion deletion(context, *stream, options.references.value_or(References::kKeep));
  context.reply.array(ids.size());
  for (const StreamId id : ids) {
    const DeletionResult result =
        group ? deletion.acknowledge_and_remove(*group, id) : deletion.remove(id);
    if (!deletion.fits()) return;
    context.reply.integer(static_cast<int64_t>(result));
  }
  deletion.make();
}

}  // namespace

// XDEL key id [id ...]
void xdel_command(CommandContext& context) {
  const Stream* stream = nullptr;
  if (!find_stream(context, context.arguments[1], Lookup::kWrite, stream)) return;
  if (stream == nullptr) return context.reply.integer(0);
  std::vector<StreamId> ids;
  if (!read_stream_ids_in_order(context, context.arguments.subspan(2), ids)) return;
  EntryDeletion deletion(context, *stream, References::kKeep);
  for (const StreamId id : ids) deletion.remove(id);
  context.reply.integer(static_cast<int64_t>(deletion.deleted()));
  deletion.make();
}

// XDELEX key [KEEPREF|DELREF|ACKED] IDS count id [id ...]
void xdelex_command(CommandContext& context) { delete_with_results(context, std::nullopt); }

// XACKDEL key group [KEEPREF|DELREF|ACKED] IDS count id [id ...]
void xackdel_command(CommandContext& context) {
  delete_with_results(context, context.arguments[2]);
}

}  // namespace kvorum::server
