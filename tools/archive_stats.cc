#include "tools/archive_stats.h"

#include "base/text.h"
#include "storage/archive/pruning.h"
#include "storage/log/identity.h"
#include "storage/restore/archive_point.h"

namespace kvorum::tools {
namespace {

struct ObjectCount {
  uint64_t objects = 0;
  uint64_t bytes = 0;
};

ObjectCount count_objects(const storage::ArchiveHistory& history, bool snapshots) {
  ObjectCount count;
  for (const storage::ArchiveChain* chain : history.chains) {
    for (const storage::ArchiveObject* object : chain->objects) {
      if (object->is_snapshot() != snapshots) continue;
      count.objects += object->is_run() ? object->run_length : 1;
      count.bytes += object->bytes;
    }
  }
  return count;
}

}  // namespace

std::string archive_stats_text(std::span<const storage::ArchiveHistory* const> histories) {
  std::string text;
  for (const storage::ArchiveHistory* history : histories) {
    const ObjectCount snapshots = count_objects(*history, true);
    const ObjectCount logs = count_objects(*history, false);
    text += base::concat(text.empty() ? "" : "\n", "history ", history->id);
    if (const auto& origin = history->folder->origin()) {
      text += base::concat("\n  restored from lsn ", origin->last.lsn.value(), " of ",
                           storage::hex(origin->parent), ", begun at ",
                           storage::time_text(origin->unix_ms));
    }
    text += base::concat("\n  snapshots: ", snapshots.objects, ", ", snapshots.bytes, " bytes",
                         "\n  log objects: ", logs.objects, ", ", logs.bytes, " bytes");
    for (const storage::ArchiveSpan* span : history->spans) {
      text += "\n  can be restored: " + storage::span_text(*span);
      if (storage::is_never_pruned(*history, *span)) text += ", never pruned";
    }
    if (history->lacks_end()) {
      text += base::concat("\n  objects are missing: the log went on to lsn ",
                           history->last_named_lsn().value());
    }
  }
  return text;
}

JsonObject archive_stats_json(std::span<const storage::ArchiveHistory* const> histories) {
  JsonList list;
  for (const storage::ArchiveHistory* history : histories) {
    const ObjectCount snapshots = count_objects(*history, true);
    const ObjectCount logs = count_objects(*history, false);
    JsonObject object;
    object.text("id", history->id);
    if (const auto& origin = history->folder->origin()) {
      object.text("restored_from", storage::hex(origin->parent));
      object.number("restored_lsn", origin->last.lsn.value());
    }
    object.number("snapshots", snapshots.objects).number("snapshot_bytes", snapshots.bytes);
    object.number("log_objects", logs.objects).number("log_bytes", logs.bytes);
    JsonList spans;
    for (const storage::ArchiveSpan* span : history->spans) {
      JsonObject each;
      each.number("first_lsn", span->first().lsn.value()).number("first_unix_ms", span->first_ms());
      each.number("last_lsn", span->last().lsn.value()).number("last_unix_ms", span->last_ms());
      each.flag("never_pruned", storage::is_never_pruned(*history, *span));
      spans.json(each);
    }
    list.json(object.json("restorable", spans).flag("lacks_end", history->lacks_end()));
  }
  JsonObject all;
  all.json("histories", list);
  return all;
}

}  // namespace kvorum::tools
