#include "tools/recover/recover_indexes.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/search/definition.h"
#include "tools/index_definitions.h"

namespace kvorum::tools {
namespace {

bool is_wanted_index(const storage::Row& stored, const KeyFilter& filter,
                     std::span<const storage::Entry* const> keys) {
  const auto definition = search::decode_definition(stored.name, stored.value);
  // A later release may have written it, and the cluster may run that release.
  if (!definition.ok()) return filter.matches_database(storage::kIndexedDatabase);
  const auto matches = [&](const std::string& prefix) {
    return filter.matches(storage::kIndexedDatabase, prefix);
  };
  const auto is_covered = [&](const storage::Entry* key) {
    return key->type() == definition->type && definition->has_prefix_of(key->key());
  };
  return std::ranges::any_of(definition->prefixes, matches) ||
         std::ranges::any_of(keys, is_covered);
}

KeyOutcome outcome_of_definition(const resp::Reply& reply, bool dry_run) {
  if (has_error(reply, "NOPERM")) return KeyOutcome::kFailed;
  if (dry_run) return has_error(reply) ? KeyOutcome::kCreated : KeyOutcome::kExists;
  if (!has_error(reply)) return KeyOutcome::kCreated;
  return reply.text.contains("already exists") ? KeyOutcome::kExists : KeyOutcome::kFailed;
}

// Returns the first refusal; empty: there is none.
absl::StatusOr<std::string> recover_synonyms(const PastIndex& index, ClusterClient& cluster) {
  std::map<std::string_view, KeyRequest> by_group;
  index.synonyms.visit([&](std::string_view word, std::string_view group) {
    std::vector<std::string_view>& words = by_group[group].words;
    if (words.empty()) words = {"FT.SYNUPDATE", index.name, group, "SKIPINITIALSCAN"};
    words.push_back(word);
  });
  for (auto& [group, request] : by_group) {
    if (absl::Status status = cluster.send(storage::kIndexedDatabase, {&request}); !status.ok())
      return status;
    if (request.reply.has_value() && has_error(*request.reply)) return request.reply->text;
  }
  return std::string();
}

}  // namespace

std::vector<PastIndex> choose_indexes(const storage::Keyspace& keyspace, const KeyFilter& filter,
                                      std::span<const storage::Entry* const> keys) {
  std::vector<PastIndex> chosen;
  const storage::Entry* const definitions = storage::find_index_definitions(keyspace);
  if (definitions == nullptr) return chosen;
  const storage::Elements stored = definitions->elements(keyspace.hash_seed());
  std::vector<std::pair<std::string_view, std::string_view>> aliases;
  for (auto place = stored.begin(); !place.at_end(); place.next()) {
    const storage::Row row = place.row();
    if (const auto index = search::decode_alias(row.value)) {
      aliases.emplace_back(row.name, *index);
    } else if (is_wanted_index(row, filter, keys)) {
      chosen.push_back(
          {.name = row.name, .definition = row.value, .synonyms = {keyspace, row.name}});
    }
  }
  std::ranges::sort(chosen, {}, &PastIndex::name);
  std::ranges::sort(aliases);
  for (const auto& [alias, name] : aliases) {
    const auto index = std::ranges::find(chosen, name, &PastIndex::name);
    if (index != chosen.end()) index->aliases.push_back(alias);
  }
  return chosen;
}

absl::Status recover_indexes(const std::vector<PastIndex>& indexes, bool dry_run,
                             ClusterClient& cluster,
                             absl::FunctionRef<void(const RecoveredKey&)> show,
                             RecoverCounts& counts) {
  const auto define =
      [&](RecoveredKey::Kind kind,
          const std::vector<std::string_view>& words) -> absl::StatusOr<KeyOutcome> {
    const std::string_view name = words[1];
    KeyRequest request;
    request.words = dry_run ? std::vector<std::string_view>{"FT.INFO", name} : words;
    if (absl::Status status = cluster.send(storage::kIndexedDatabase, {&request}); !status.ok())
      return status;
    const resp::Reply reply = request.reply.value_or(resp::Reply());
    RecoveredKey shown;
    shown.key = name;
    shown.kind = kind;
    shown.outcome = outcome_of_definition(reply, dry_run);
    if (shown.outcome == KeyOutcome::kFailed) {
      shown.error = reply.text;
      ++counts.failed_definitions;
    } else if (shown.outcome == KeyOutcome::kCreated) {
      ++(kind == RecoveredKey::Kind::kIndex ? counts.created_indexes : counts.created_aliases);
    }
    show(shown);
    return shown.outcome;
  };
  for (const PastIndex& index : indexes) {
    std::vector<std::string_view> create = {"FT.CREATE", index.name};
    for (const std::string_view argument : arguments_of_definition(index.definition))
      create.push_back(argument);
    const absl::StatusOr<KeyOutcome> outcome = define(RecoveredKey::Kind::kIndex, create);
    if (!outcome.ok()) return outcome.status();
    if (*outcome == KeyOutcome::kExists) continue;  // it may be another index of the same name
    if (*outcome == KeyOutcome::kCreated && !dry_run) {
      const absl::StatusOr<std::string> refusal = recover_synonyms(index, cluster);
      if (!refusal.ok()) return refusal.status();
      if (!refusal->empty()) {
        show({0, index.name, KeyOutcome::kFailed, *refusal, RecoveredKey::Kind::kIndex});
        ++counts.failed_definitions;
      }
    }
    for (const std::string_view alias : index.aliases) {
      const auto added = define(RecoveredKey::Kind::kAlias, {"FT.ALIASADD", alias, index.name});
      if (!added.ok()) return added.status();
    }
  }
  return absl::OkStatus();
}

}  // namespace kvorum::tools
