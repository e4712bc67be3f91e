#include "server/import/imported_indexes.h"

#include <vector>

#include "base/text.h"
#include "server/engine/shown_text.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/search/definition.h"

namespace kvorum::server {
namespace {

// Returns its error, or empty.
std::string run_index_command(ReplayNode& node, const std::vector<std::string_view>& words) {
  return std::string(node.run(*find_command(words[0]), words));
}

void import_index(const storage::RdbIndex& index, ReplayNode& node, ImportReport& report) {
  std::vector<std::string_view> create = {"FT.CREATE", index.name};
  create.insert(create.end(), index.arguments.begin(), index.arguments.end());
  const std::string why = index.unsupported.empty() ? run_index_command(node, create)
                                                    : base::concat("it ", index.unsupported);
  if (!why.empty()) return leave_out_index(IndexAction::kCreate, index.name, why, node, report);
  node.keep();
  for (const auto& [group, words] : index.synonyms) {
    std::vector<std::string_view> update = {"FT.SYNUPDATE", index.name, group, "SKIPINITIALSCAN"};
    update.append_range(words);
    const std::string error = run_index_command(node, update);
    if (!error.empty())
      leave_out_index(IndexAction::kChangeSynonyms, index.name, error, node, report);
    node.keep();
    if (!error.empty()) return;
  }
  for (const std::string& alias : index.aliases) {
    const std::string error = run_index_command(node, {"FT.ALIASADD", alias, index.name});
    if (!error.empty()) leave_out_index(IndexAction::kSetAlias, alias, error, node, report);
    node.keep();
  }
}

}  // namespace

void import_indexes(const storage::RdbIndexes& indexes, ReplayNode& node, ImportReport& report) {
  using State = storage::RdbIndexes::State;
  if (indexes.state == State::kUnreadable) {
    report.failed_indexes["the search indexes"] =
        "they are damaged, or in a format that is not known";
  } else if (indexes.state == State::kOfValkey) {
    report.failed_indexes["the search indexes"] =
        "those of valkey-search come only with a migration";
  }
  node.select_first_database();
  for (const storage::RdbIndex& index : indexes.all) import_index(index, node, report);
  if (indexes.has_unreadable_dictionaries)
    report.failed_indexes["the dictionaries"] = "they are too large, or in an unknown format";
  for (const auto& [name, words] : indexes.dictionaries) {
    for_each_dictionary_command(name, words, [&](resp::Arguments command) {
      const std::string error = run_index_command(node, {command.begin(), command.end()});
      if (!error.empty())
        leave_out_index(IndexAction::kChangeDictionary, name, error, node, report);
      node.keep();
    });
  }
}

std::string index_subject(IndexAction action, std::string_view name) {
  const bool is_alias = action == IndexAction::kSetAlias || action == IndexAction::kDeleteAlias;
  const bool is_dictionary = action == IndexAction::kChangeDictionary;
  const std::string_view kind = is_alias ? "alias" : is_dictionary ? "dictionary" : "index";
  return base::concat("the ", kind, " \"", shown_text(name), "\"");
}

void leave_out_index(IndexAction action, std::string_view name, std::string_view why,
                     ReplayNode& node, ImportReport& report) {
  report.failed_indexes.try_emplace(index_subject(action, name), shown_text(why));
  if (action == IndexAction::kSetAlias) {
    run_index_command(node, {"FT._ALIASDELIFX", name});  // it may stand for its former index
  } else if (action == IndexAction::kAlter || action == IndexAction::kChangeSynonyms) {
    run_index_command(node, {"FT._DROPINDEXIFX", name});
  }
}

bool drop_flushed_index(std::string_view name, ReplayNode& node) {
  const storage::Entry* entry = storage::find_index_definitions(node.keyspace());
  if (entry == nullptr) return true;
  const storage::Elements stored = entry->elements(node.keyspace().hash_seed());
  const auto place = stored.find(name);
  if (place.at_end()) return true;
  if (search::decode_alias(place.row().value).has_value()) return false;
  run_index_command(node, {"FT._DROPINDEXIFX", name});
  return true;
}

uint64_t count_indexes(const storage::Keyspace& keyspace) {
  const storage::Entry* entry = storage::find_index_definitions(keyspace);
  if (entry == nullptr) return 0;
  const auto& stored = entry->elements(keyspace.hash_seed());
  uint64_t count = 0;
  for (auto place = stored.begin(); !place.at_end(); place.next()) {
    if (!search::decode_alias(place.row().value).has_value()) ++count;
  }
  return count;
}

}  // namespace kvorum::server
