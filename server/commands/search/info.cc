// FT.INFO. Libraries read parts of it by position, so it has all of Redis's fields in their order.
// Those of structures that kvorum lacks are 0.
#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include "server/commands/search/access.h"
#include "server/commands/search/handlers.h"
#include "server/commands/search/index_sums.h"
#include "server/commands/search/pages.h"
#include "server/commands/search/reply_map.h"
#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"
#include "storage/search/limits.h"

namespace kvorum::server {
namespace {

using search::Field;
using search::FieldType;
using search::NamedIndex;

void reply_definition(resp::ReplyWriter& reply, const search::Definition& definition) {
  ReplyMap map(reply);
  map.text("key_type", definition.is_on_json() ? "JSON" : "HASH");
  map.list("prefixes", definition.prefixes);
  if (definition.filter.has_value()) map.text("filter", *definition.filter);
  if (definition.language != search::Language::kEnglish)
    map.text("default_language", name_of(definition.language));
  if (definition.language_field.has_value())
    map.text("language_field", definition.language_field->name);
  if (definition.score != 0) map.real("default_score", definition.score);
  if (definition.score_field.has_value()) map.text("score_field", definition.score_field->name);
  map.text("indexes_all", "false");
}

void reply_vector_options(resp::ReplyWriter& reply, const search::VectorField& field) {
  const auto add = [&](std::string_view name) -> resp::ReplyWriter& {
    reply.simple_string(name);
    return reply;
  };
  add("algorithm").simple_string(field.has_graph ? "HNSW" : "FLAT");
  add("data_type").simple_string(name_of(field.type));
  add("dim").integer(static_cast<int64_t>(field.dimensions));
  add("distance_metric").simple_string(name_of(field.metric));
  if (!field.has_graph) return;
  add("M").integer(static_cast<int64_t>(field.links));
  add("ef_construction").integer(static_cast<int64_t>(field.ef_construction));
}

void reply_attribute(resp::ReplyWriter& reply, const Field& field) {
  std::vector<std::string_view> flags;
  for (const auto& [is_set, name] : {std::pair(field.case_sensitive, "CASESENSITIVE"),
                                     {field.sortable, "SORTABLE"},
                                     {field.sorts_as_written, "UNF"},
                                     {field.no_stem, "NOSTEM"},
                                     {field.cutting == search::Cutting::kFolded, "FOLD"},
                                     {field.no_index, "NOINDEX"},
                                     {field.with_suffix_trie, "WITHSUFFIXTRIE"},
                                     {field.index_empty, "INDEXEMPTY"},
                                     {field.index_missing, "INDEXMISSING"}}) {
    if (is_set) flags.emplace_back(name);
  }
  size_t pairs = field.type == FieldType::kText || field.type == FieldType::kTag ? 4 : 3;
  if (field.type == FieldType::kVector) pairs += field.vector.has_graph ? 6 : 4;
  const bool is_map = reply.protocol() == resp::Protocol::kResp3;
  is_map ? reply.map(pairs + 1) : reply.array(2 * pairs + flags.size());
  for (const std::string_view text : std::initializer_list<std::string_view>{
           "identifier", field.identifier, "attribute", field.name, "type", name_of(field.type)}) {
    reply_index_text(reply, text);
  }
  if (field.type == FieldType::kText) {
    reply.simple_string("WEIGHT");
    reply.real(field.weight);
  } else if (field.type == FieldType::kTag) {
    reply.simple_string("SEPARATOR");
    reply_index_text(reply, field.separator.has_value() ? std::string(1, *field.separator) : "");
  } else if (field.type == FieldType::kVector) {
    reply_vector_options(reply, field.vector);
  }
  if (is_map) {
    reply.simple_string("flags");
    reply.array(flags.size());
  }
  for (const std::string_view flag : flags) reply.simple_string(flag);
}

void add_sizes(ReplyMap& map, const IndexSums& sums) {
  constexpr double kMegabyte = 1 << 20;
  const auto all_bytes = static_cast<double>(sums.all_bytes);
  const auto extract_bytes = static_cast<double>(sums.extract_bytes);
  const auto vector_bytes = static_cast<double>(sums.vector_bytes);
  const double row_bytes = all_bytes - extract_bytes - vector_bytes;
  const auto rows = static_cast<double>(sums.rows);
  map.count("num_docs", sums.documents);
  map.count("max_doc_id", sums.numbers);
  map.count("num_terms", sums.terms);
  map.count("num_records", sums.rows);
  map.real("inverted_sz_mb", row_bytes / kMegabyte);
  map.real("vector_index_sz_mb", vector_bytes / kMegabyte);
  map.count("total_inverted_index_blocks", 0);
  map.zeros("offset_vectors_sz_mb");
  map.real("doc_table_size_mb", extract_bytes / kMegabyte);
  map.zeros("sortable_values_size_mb key_table_size_mb tag_overhead_sz_mb text_overhead_sz_mb");
  map.real("total_index_memory_sz_mb", all_bytes / kMegabyte);
  map.zeros("geoshapes_sz_mb");
  map.real("records_per_doc_avg", rows / std::max(static_cast<double>(sums.documents), 1.0));
  map.real("bytes_per_record_avg", rows == 0 ? 0 : row_bytes / rows);
  map.zeros("offsets_per_term_avg offset_bits_per_record_avg");
}

void add_activity(ReplyMap& map, const NamedIndex& named, const IndexSums& sums,
                  LongSearches& searches) {
  map.count("hash_indexing_failures", sums.failures.front().count);
  map.zeros("total_indexing_time");
  map.count("indexing", sums.builds != 0 ? 1 : 0);
  map.real("percent_indexed", progress_of(sums.known_keys, sums.unread_keys, sums.builds == 0));
  map.count("number_of_uses", sums.uses);
  map.count("cleaning", 0);
  ReplyMap(map.add("gc_stats"))
      .zeros(
          "bytes_collected total_ms_run total_cycles average_cycle_time_ms last_run_time_ms "
          "gc_numeric_trees_missed gc_blocks_denied");
  ReplyMap cursors(map.add("cursor_stats"));
  const auto is_idle = [](const auto& each) { return each.second.job != nullptr; };
  cursors.count("global_idle",
                static_cast<uint64_t>(std::ranges::count_if(searches.cursors(), is_idle)));
  cursors.count("global_total", searches.cursors().size());
  cursors.count("index_capacity", search::kMaxCursors);
  cursors.count("index_total", searches.count_cursors(named.name));
}

void reply_dialects(resp::ReplyWriter& reply, const IndexSums& sums) {
  ReplyMap map(reply);
  for (int dialect = 1; dialect <= 4; ++dialect)
    map.count(base::concat("dialect_", dialect), sums.used_dialects >> dialect & 1);
}

void add_failures(ReplyMap& map, const search::Index::Failures& failures) {
  const bool any = failures.count != 0;
  map.count("indexing failures", failures.count);
  map.text("last indexing error", any ? failures.last_error : "N/A");
  map.add("last indexing error key").bulk(any ? failures.last_key : "N/A");
}

void add_errors(ReplyMap& map, const search::Definition& definition, const IndexSums& sums) {
  {
    ReplyMap errors(map.add("Index Errors"));
    add_failures(errors, sums.failures.front());
    errors.text("background indexing status", "OK");
  }
  resp::ReplyWriter& reply = map.add("field statistics");
  reply.array(definition.fields.size());
  for (const Field& field : definition.fields) {
    ReplyMap of_field(reply);
    of_field.text("identifier", field.identifier);
    of_field.text("attribute", field.name);
    ReplyMap errors(of_field.add("Index Errors"));
    add_failures(errors, sums.failures[1 + field.number]);
  }
}

// Nullopt after an error in the reply. A part's only row is in its first page.
std::optional<IndexSums> sum_parts(CommandContext& context, NamedIndex& named) {
  search::QueryBudget budget([](size_t) { return absl::OkStatus(); });
  PageReader parts(context.session.reads.parts, *named.index, budget);
  IndexSums sums(*named.definition);
  search::aggregate::Row row = sums.as_row();
  for (size_t part = 0; part < parts.parts(); ++part) {
    if (parts.next(part, row.size(), row) == search::Pull::kItem) sums.add(row);
  }
  if (budget.status().ok()) return sums;
  context.reply.error(base::view(budget.status().message()));
  return std::nullopt;
}

}  // namespace

// FT.INFO index
void ft_info_command(CommandContext& context) {
  NamedIndex* const named = find_index(context);
  if (named == nullptr)  // each library looks for another part of this text
    return context.reply.error("Unknown index name: index not found (no such index)");
  if (!check_index_rights(context, named->definition, kReadsKey) ||
      !check_index_stage(context, *named)) {
    return;
  }
  const SearchRole role = role_in_search(context);
  if (role != SearchRole::kPart) ++named->uses;
  if (!check_parts(context) || !leave_out_expired(context, *named)) return;
  if (role == SearchRole::kPart) {
    PageWriter page;
    page.add(IndexSums(*named).as_row());
    return page.reply(context.reply, {});
  }
  const std::optional<IndexSums> sums =
      role == SearchRole::kMerge ? sum_parts(context, *named) : IndexSums(*named);
  if (!sums.has_value()) return;
  const search::Definition& definition = *named->definition;
  resp::ReplyWriter& reply = context.reply;
  ReplyMap map(reply);
  map.text("index_name", named->name);
  map.list("index_options", definition.hints);
  reply_definition(map.add("index_definition"), definition);
  map.add("attributes").array(definition.fields.size());
  for (const Field& field : definition.fields) reply_attribute(reply, field);
  add_sizes(map, *sums);
  add_activity(map, *named, *sums, context.node.index_upkeep().long_searches());
  if (definition.own_stop_words.has_value()) {
    map.add("stopwords_list").array(definition.own_stop_words->size());
    for (const std::string& word : *definition.own_stop_words) reply.bulk(word);
  }
  reply_dialects(map.add("dialect_stats"), *sums);
  add_errors(map, definition, *sums);
}

}  // namespace kvorum::server
