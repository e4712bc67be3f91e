#include "tools/recover/report.h"

#include <array>
#include <string>
#include <string_view>

#include "base/text.h"
#include "tools/json.h"
#include "tools/print.h"

namespace kvorum::tools {
namespace {

// In the order of KeyOutcome.
constexpr std::array<std::string_view, kKeyOutcomes> kOutcomeNames = {
    "created", "replaced", "exists", "expired", "failed"};
// In the order of RecoveredKey::Kind.
constexpr std::array<std::string_view, 3> kRecoveredKindNames = {"key", "index", "alias"};

void print_sums_as_text(const storage::RestoreReport& source, const RecoverOptions& options,
                        const RecoverCounts& counts) {
  const std::string_view would = options.dry_run ? " would be" : "";
  print_line(base::concat(counts.matched, " keys match at lsn ", source.position.lsn.value(),
                          ", of ", storage::time_text(source.unix_ms), ": ",
                          counts.of(KeyOutcome::kCreated), would, " created, ",
                          counts.of(KeyOutcome::kReplaced), would, " replaced"));
  if (counts.created_indexes + counts.created_aliases > 0) {
    print_line(base::concat(counts.created_indexes, " indexes and ", counts.created_aliases,
                            " aliases", would, " created"));
  }
  const auto note = [](uint64_t count, std::string_view what, std::string_view consequence) {
    if (count > 0) print_line(base::concat(count, " ", what, ", and ", consequence));
  };
  const std::string_view of_expired =
      options.keep_expired ? "come back without an expiry"
                           : "are left out; --keep-expired recovers them without an expiry";
  note(counts.of(KeyOutcome::kExists), "keys exist", "stay as they are; --replace overwrites them");
  note(counts.of(KeyOutcome::kExpired) + counts.kept_expired, "keys have expired since",
       of_expired);
  note(counts.expired_fields, "hash fields have expired since", of_expired);
  note(counts.of_other_shards, "more keys belonged to another shard then",
       "are left out; recover them from that shard's archive");
  if (options.dry_run) print_line("dry run: nothing was written");
}

}  // namespace

void print_recovered_key(const RecoveredKey& key, bool dry_run, bool json) {
  const std::string_view outcome = kOutcomeNames[static_cast<size_t>(key.outcome)];
  const std::string_view kind = kRecoveredKindNames[static_cast<size_t>(key.kind)];
  if (json) {
    JsonObject object;
    object.text("outcome", outcome).number("db", key.database).text(kind, key.key);
    if (!key.error.empty()) object.text("error", key.error);
    return print_line(object.str());
  }
  const std::string where =
      key.kind == RecoveredKey::Kind::kKey ? base::concat("db ", key.database) : std::string(kind);
  print_line(base::concat(dry_run && is_written(key.outcome) ? "would be " : "", outcome, " ",
                          where, " ", quoted(key.key), key.error.empty() ? "" : ": ", key.error));
}

void print_recovery_sums(const storage::RestoreReport& source, const RecoverOptions& options,
                         const RecoverCounts& counts, const absl::Status& status, bool json) {
  if (!json) return print_sums_as_text(source, options, counts);
  JsonObject object;
  object.number("lsn", source.position.lsn.value()).number("unix_ms", source.unix_ms);
  if (!source.history.empty()) object.text("history", source.history);
  object.flag("dry_run", options.dry_run).number("matched", counts.matched);
  for (size_t i = 0; i < kKeyOutcomes; ++i) object.number(kOutcomeNames[i], counts.outcomes[i]);
  object.number("kept_expired", counts.kept_expired);
  object.number("expired_fields", counts.expired_fields);
  object.number("of_other_shards", counts.of_other_shards);
  object.number("created_indexes", counts.created_indexes);
  object.number("created_aliases", counts.created_aliases);
  if (!status.ok()) object.text("error", base::view(status.message()));
  print_line(object.str());
}

}  // namespace kvorum::tools
