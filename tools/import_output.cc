#include "tools/import_output.h"

#include <array>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "storage/restore/point.h"
#include "storage/values/type_table.h"
#include "tools/json.h"

namespace kvorum::tools {
namespace {

using server::ImportReport;

std::string origin_text(const ImportReport& report) {
  const storage::RdbFacts& facts = report.facts;
  if (facts.version.number == 0) return "from an append-only file";
  std::string text = base::concat("from ", facts.server, ", format ", facts.version.number);
  if (facts.saved_s != 0)
    text += base::concat(", saved ", storage::time_text(facts.saved_s * 1000));
  if (facts.unchecked) text += ", without a checksum";
  return text;
}

std::string counts_text(const ImportReport& report) {
  std::string text = base::concat("\nkeys: ", report.keys());
  if (report.kept_expired > 0) {
    text += base::concat(", of which ", report.kept_expired, " had expired");
  }
  for (const auto& [number, database] : report.databases) {
    text += base::concat("\n  in db ", number, ": ", database.keys);
    if (database.expired > 0) text += base::concat(", and ", database.expired, " have expired");
  }
  for (size_t i = 0; i < report.types.size(); ++i) {
    if (report.types[i] > 0)
      text += base::concat("\n  ", storage::kTypeTable[i]->plural, ": ", report.types[i]);
  }
  if (!report.databases.empty() && report.databases.rbegin()->first >= storage::kLowDatabases)
    text += base::concat("\nthe server needs `databases ", report.databases.rbegin()->first + 1,
                         "` or more");
  if (report.libraries > 0) text += base::concat("\nlibraries of functions: ", report.libraries);
  if (report.indexes > 0) text += base::concat("\nsearch indexes: ", report.indexes);
  if (report.expired_fields > 0) {
    text += base::concat("\nleft out: expired hash fields: ", report.expired_fields);
  }
  if (report.kept_expired_fields > 0) {
    text += base::concat("\nkept: expired hash fields: ", report.kept_expired_fields);
  }
  return text;
}

JsonList list_of_texts(const std::vector<std::string>& texts) {
  JsonList list;
  for (const std::string& text : texts) list.text(text);
  return list;
}

}  // namespace

std::string import_text(const ImportReport& report) {
  if (report.facts.version.number == 0 && !report.append_only) return {};
  std::string text = origin_text(report);
  if (report.append_only) text += base::concat("\ncommands replayed: ", report.commands);
  if (report.counted) text += counts_text(report);
  for (const std::string& line : report.unsupported_lines()) text += "\nnot supported: " + line;
  for (const auto& [name, skipped] : report.skipped) {
    text += base::concat("\nleft out: ", name, ": ", skipped.count, " commands, the first is ",
                         skipped.first);
  }
  if (report.facts.module_parts > 0) {
    text += base::concat("\nleft out: what modules keep besides keys: ", report.facts.module_parts,
                         " parts");
  }
  if (report.facts.aof_base) {
    text += "\nthis is the base of an append-only file: what was written later is not in it";
  }
  for (const std::string& warning : report.warnings) text += "\nwarning: " + warning;
  return text;
}

std::string import_json(const ImportReport& report, const absl::Status& status) {
  const storage::RdbFacts& facts = report.facts;
  JsonObject object;
  object.text("server", facts.server).number("format", facts.version.number);
  object.number("saved_s", facts.saved_s).flag("unchecked", facts.unchecked);
  object.flag("aof_base", facts.aof_base).number("keys", report.keys());
  object.number("kept_expired", report.kept_expired)
      .number("expired_fields", report.expired_fields);
  object.number("kept_expired_fields", report.kept_expired_fields);
  JsonList by_database;
  for (const auto& [number, database] : report.databases) {
    by_database.json(JsonObject()
                         .number("database", number)
                         .number("keys", database.keys)
                         .number("expired", database.expired));
  }
  object.json("databases", by_database);
  JsonObject by_type;
  for (size_t i = 0; i < report.types.size(); ++i)
    by_type.number(storage::kTypeTable[i]->plural, report.types[i]);
  object.json("types", by_type);
  JsonList left_out;
  for (const auto& [what, found] : report.unsupported) {
    left_out.json(
        JsonObject().text("what", what).number("keys", found.keys).text("first", found.first));
  }
  object.json("unsupported", left_out).number("functions", report.libraries);
  object.number("old_functions", facts.old_functions);
  object.number("module_parts", facts.module_parts).number("bytes", report.snapshot_bytes);
  JsonList skipped;
  for (const auto& [name, found] : report.skipped) {
    skipped.json(
        JsonObject().text("command", name).number("count", found.count).text("first", found.first));
  }
  object.number("commands", report.commands).json("skipped_commands", skipped);
  object.json("failed_libraries", list_of_texts(report.failed_libraries));
  JsonList failed_indexes;
  for (const auto& [what, why] : report.failed_indexes)
    failed_indexes.text(base::concat(what, ": ", why));
  object.number("indexes", report.indexes).json("failed_indexes", failed_indexes);
  object.json("warnings", list_of_texts(report.warnings));
  if (!status.ok()) object.text("error", base::view(status.message()));
  return object.str();
}

}  // namespace kvorum::tools
