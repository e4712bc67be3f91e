#include "tools/recover/recover.h"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/text.h"
#include "storage/keyspace/hash_slot.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/keyspace/source_key.h"
#include "storage/shards/shard_map.h"
#include "tools/recover/key_payload.h"
#include "tools/recover/recover_indexes.h"

namespace kvorum::tools {
namespace {

// One batch is in flight at a time, so that the cluster's own clients get their turn.
constexpr size_t kBatchKeys = 500;
constexpr size_t kBatchBytes = size_t{1} << 20;

using EntriesByDatabase = std::map<int, std::vector<const storage::Entry*>>;

EntriesByDatabase choose_keys(const storage::Keyspace& keyspace, const KeyFilter& filter,
                              storage::ExpiryMs moment_ms, RecoverCounts& counts) {
  // While slots move, a shard holds copies that are incomplete or out of date.
  const auto map = storage::decode_shard_map(system_string(keyspace, storage::kShardMapKey));
  const auto owners = map.has_value() ? map->owners() : std::vector<storage::SlotOwner>();
  EntriesByDatabase chosen;
  for (const int database : keyspace.databases()) {
    keyspace.for_each(database, [&](const storage::Entry& entry) {
      if (!filter.matches(database, entry.key()) || has_expired(entry, moment_ms)) return;
      if (map.has_value() && owners[storage::hash_slot(entry.key())].shard != map->self) {
        ++counts.of_other_shards;
      } else {
        chosen[database].push_back(&entry);
      }
    });
    std::ranges::sort(chosen[database], {}, [](const auto* entry) { return entry->key(); });
    counts.matched += chosen[database].size();
  }
  return chosen;
}

// Keys of one database that are sent together.
class KeyBatch {
 public:
  KeyBatch(int database, const RecoverOptions& options) : database_(database), options_(options) {}

  void add(const storage::Entry& entry, uint64_t hash_seed, const ExpiryRule& rule);
  [[nodiscard]] bool full() const { return keys_.size() == kBatchKeys || bytes_ >= kBatchBytes; }
  absl::Status send(ClusterClient& cluster);
  // Of the keys whose outcome is known. An error: the next batch would be refused too.
  absl::Status tell_outcomes(absl::FunctionRef<void(const RecoveredKey&)> show,
                             RecoverCounts& counts) const;

 private:
  struct Key {
    std::string_view name;
    bool expired = false;
    bool existed = false;
    KeyPayload payload;
    std::string expiry;
    KeyRequest request;  // points into the members above; no words if the key is left out
  };

  // Nothing: the cluster has not answered.
  [[nodiscard]] std::optional<KeyOutcome> outcome_of(const Key& key) const;

  const int database_;
  const RecoverOptions& options_;
  std::deque<Key> keys_;  // does not move them
  size_t bytes_ = 0;
};

void KeyBatch::add(const storage::Entry& entry, uint64_t hash_seed, const ExpiryRule& rule) {
  Key& key = keys_.emplace_back();
  key.name = entry.key();
  key.expired = has_expired(entry, rule.now_ms);
  // RESTORE REPLACE with a time in the past would delete the present key.
  if (key.expired && !rule.keep_expired) return;
  key.payload = key_payload(entry, hash_seed, rule);
  key.expiry = std::to_string(key.payload.expiry_ms);
  bytes_ += key.name.size() + key.payload.bytes.size();
  if (options_.dry_run) {
    key.request.words = {"EXISTS", key.name};
  } else {
    key.request.words = {"RESTORE", key.name, key.expiry, key.payload.bytes, "ABSTTL"};
  }
}

// REPLACE is added only in a second round, as its reply does not say whether it overwrote a key.
absl::Status KeyBatch::send(ClusterClient& cluster) {
  std::vector<KeyRequest*> requests;
  for (Key& key : keys_) {
    if (!key.request.words.empty()) requests.push_back(&key.request);
  }
  const absl::Status status = cluster.send(database_, requests);
  requests.clear();
  for (Key& key : keys_) {
    auto& reply = key.request.reply;
    key.existed = reply.has_value() && (has_error(*reply, "BUSYKEY") || reply->integer == 1);
    if (!key.existed || !options_.replace || options_.dry_run) continue;
    reply.reset();
    key.request.words.emplace_back("REPLACE");
    requests.push_back(&key.request);
  }
  return status.ok() ? cluster.send(database_, requests) : status;
}

std::optional<KeyOutcome> KeyBatch::outcome_of(const Key& key) const {
  if (key.request.words.empty()) return KeyOutcome::kExpired;
  if (!key.request.reply.has_value()) return std::nullopt;
  if (key.existed && !options_.replace) return KeyOutcome::kExists;
  if (has_error(*key.request.reply)) return KeyOutcome::kFailed;
  return key.existed ? KeyOutcome::kReplaced : KeyOutcome::kCreated;
}

absl::Status KeyBatch::tell_outcomes(absl::FunctionRef<void(const RecoveredKey&)> show,
                                     RecoverCounts& counts) const {
  absl::Status status;
  for (const Key& key : keys_) {
    const auto outcome = outcome_of(key);
    if (!outcome.has_value()) continue;
    ++counts.outcomes[static_cast<size_t>(*outcome)];
    if (is_written(*outcome)) {
      counts.kept_expired += key.expired ? 1 : 0;
      counts.expired_fields += key.payload.expired_fields;
    }
    const std::string error = outcome == KeyOutcome::kFailed ? key.request.reply->text : "";
    show({database_, key.name, *outcome, error});
    if (error.empty() || error.starts_with("ERR") || error.starts_with("NOPERM")) continue;
    status.Update(absl::FailedPreconditionError("the cluster answers " + error));
  }
  return status;
}

// A RESTORE without a value changes nothing, but meets all that would refuse a real one. NOPERM may
// be about this key alone, which only Redis's words tell.
absl::Status check_takes_writes(ClusterClient& cluster, const EntriesByDatabase& chosen) {
  constexpr size_t kMostProbes = 1000;  // so that every shard gets some
  for (const auto& [database, entries] : chosen) {
    std::vector<KeyRequest> probes(std::min(entries.size(), kMostProbes));
    std::vector<KeyRequest*> requests;
    for (size_t i = 0; i < probes.size(); ++i) {
      probes[i].words = {"RESTORE", entries[i * entries.size() / probes.size()]->key(), "0", ""};
      requests.push_back(&probes[i]);
    }
    if (absl::Status status = cluster.send(database, requests); !status.ok()) return status;
    for (const KeyRequest& probe : probes) {
      const resp::Reply reply = probe.reply.value_or(resp::Reply());
      const bool of_key =
          has_error(reply, "NOPERM") && reply.text.find("to access") != std::string::npos;
      if (has_error(reply, "ERR DUMP payload") || has_error(reply, "BUSYKEY") || of_key) continue;
      return absl::FailedPreconditionError(
          base::concat("the cluster refuses writes to database ", database, ": ", reply.text));
    }
  }
  return absl::OkStatus();
}

absl::Status stopped_early(const absl::Status& cause) {
  return absl::UnavailableError(
      base::concat("stopped early, repeat the command to finish: ", cause.message()));
}

}  // namespace

absl::Status recover_keys(const storage::RestoredData& data, const RecoverOptions& options,
                          ClusterClient& cluster, absl::FunctionRef<void(const RecoveredKey&)> show,
                          base::Progress& progress, RecoverCounts& counts) {
  const storage::Keyspace& keyspace = *data.keyspace;
  if (storage::loads_source(keyspace)) {
    return absl::FailedPreconditionError(
        "at that point the copy from the migration's source was not complete: choose another "
        "moment");
  }
  const auto moment_ms = static_cast<storage::ExpiryMs>(data.report.unix_ms);
  const EntriesByDatabase chosen = choose_keys(keyspace, options.keys, moment_ms, counts);
  std::span<const storage::Entry* const> indexed_keys;
  if (const auto found = chosen.find(storage::kIndexedDatabase); found != chosen.end())
    indexed_keys = found->second;
  const std::vector<PastIndex> indexes = choose_indexes(keyspace, options.keys, indexed_keys);
  if (counts.matched == 0 && indexes.empty()) {
    return absl::NotFoundError("no key matches: check the pattern, or give an earlier moment");
  }
  if (absl::Status status = check_takes_writes(cluster, chosen); !status.ok()) {
    if (!options.dry_run)
      return {status.code(), base::concat("nothing was written: ", status.message())};
    cluster.say(base::concat("a real run would fail: ", status.message()));
  }
  progress.begin("recover", counts.matched, base::Unit::kKeys);
  uint64_t done = 0;
  for (const auto& [database, entries] : chosen) {
    for (auto next = entries.begin(); next != entries.end();) {
      const ExpiryRule rule{moment_ms, std::max(moment_ms, cluster.unix_ms()),
                            options.keep_expired};
      KeyBatch batch(database, options);
      for (; next != entries.end() && !batch.full(); ++next, ++done) {
        batch.add(**next, keyspace.hash_seed(), rule);
      }
      absl::Status status = batch.send(cluster);
      status.Update(batch.tell_outcomes(show, counts));
      if (!status.ok()) return stopped_early(status);
      progress.reach(done);
    }
  }
  // After the keys, so that no search gets only some of them for an answer.
  const absl::Status defined = recover_indexes(indexes, options.dry_run, cluster, show, counts);
  if (!defined.ok()) return stopped_early(defined);
  const uint64_t failed = counts.of(KeyOutcome::kFailed);
  if (failed == 0 && counts.failed_definitions == 0) return absl::OkStatus();
  std::string text = base::concat("the cluster has refused ", failed, " keys");
  if (counts.failed_definitions > 0)
    text += base::concat(" and ", counts.failed_definitions, " indexes or aliases");
  return absl::FailedPreconditionError(text);
}

}  // namespace kvorum::tools
