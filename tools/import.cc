#include "tools/import.h"

#include <memory>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "storage/disk/cluster_version.h"
#include "storage/disk/hlc.h"
#include "storage/keyspace/inverse.h"
#include "storage/keyspace/keyspace.h"
#include "storage/keyspace/script_keys.h"
#include "storage/log/identity.h"
#include "storage/values/collection.h"
#include "storage/values/placement.h"
#include "tools/json.h"
#include "tools/point.h"
#include "tools/print.h"
#include "tools/snapshot_output.h"

namespace kvorum::tools {
namespace {

// The size of an entry's block in a snapshot has 32 bits.
constexpr uint64_t kMaxValueBytes = uint64_t{3} << 30;
constexpr std::array<std::string_view, 6> kTypeNames = {"strings", "hashes",      "sets",
                                                        "lists",   "sorted sets", "streams"};
// Behind the founding record, which is the first of every cluster. With the same position as that
// one, the other nodes would seem to have the snapshot already.
constexpr storage::Position kCut = {storage::Term{1}, storage::Lsn{2}};
constexpr storage::NodeId kAnyNode{1};  // the directory becomes that of the node that starts on it

class Import {
 public:
  Import(storage::FileSystem& files, const ImportOptions& options, base::Progress& progress,
         ImportReport& report)
      : files_(files),
        options_(options),
        progress_(progress),
        report_(report),
        stamp_{storage::Hlc{options.now_ms << storage::kHlcLogicBits}, kAnyNode},
        keyspace_(options.hash_seed) {}

  absl::Status read();
  absl::Status write();

 private:
  absl::Status add(storage::RdbKey& key);
  absl::Status add_library(std::string_view code);
  bool has_expired(storage::ExpiryMs expiry_ms) const {
    return expiry_ms != 0 && static_cast<uint64_t>(expiry_ms) <= options_.now_ms;
  }
  // The rows of a hash without the fields that have expired, or with them for good.
  std::string settle_expired_fields(std::string_view rows);
  void note_unsupported(const std::string& what, const storage::RdbKey& key);
  absl::Status check_all_supported() const;

  storage::FileSystem& files_;
  const ImportOptions& options_;
  base::Progress& progress_;
  ImportReport& report_;
  const storage::Stamp stamp_;
  storage::Keyspace keyspace_;
};

absl::Status Import::read() {
  auto file = files_.open(options_.file, storage::OpenMode::kRead);
  if (!file.ok()) return file.status();
  const auto reader = storage::RdbReader::open(*std::move(file), options_.file);
  if (!reader.ok()) return reader.status();
  progress_.begin(base::concat("import: ", options_.file), (*reader)->file_bytes());
  storage::RdbKey key;
  while (true) {
    const auto more = (*reader)->next(kMaxValueBytes, key);
    report_.facts = (*reader)->facts();
    if (!more.ok()) return more.status();
    if (!*more) break;
    if (absl::Status status = add(key); !status.ok()) return status;
    progress_.reach((*reader)->offset());
  }
  for (const std::string& code : (*reader)->libraries()) {
    if (absl::Status status = add_library(code); !status.ok()) return status;
  }
  return check_all_supported();
}

// Redis has loaded the code, so its first line is valid: #!lua name=mine, perhaps with quotes.
absl::Status Import::add_library(std::string_view code) {
  constexpr std::string_view kOption = "name=";
  const std::string_view line = code.substr(0, code.find('\n'));
  const size_t at = base::lower(line).find(kOption);
  std::string name(at == std::string::npos ? "" : line.substr(at + kOption.size()));
  std::erase_if(name, [](char c) { return c == '"' || c == '\'' || c <= ' '; });
  if (name.empty())
    return absl::DataLossError(base::concat(options_.file, ": has a library without a name"));
  ++report_.libraries;
  std::string change;
  storage::begin_put(change);
  storage::append_row({.name = name, .value = code}, storage::RowTail::kValue, change);
  storage::Inverse inverse;
  keyspace_.apply({.kind = storage::EffectKind::kChange,
                   .database = storage::kSystemDatabase,
                   .type = storage::ValueType::kHash,
                   .raw = true,
                   .key = storage::kFunctionsKey,
                   .value = change},
                  stamp_, inverse);
  return absl::OkStatus();
}

absl::Status Import::add(storage::RdbKey& key) {
  if (!key.value.unsupported.empty()) {
    note_unsupported(key.value.unsupported, key);
    return absl::OkStatus();
  }
  if (key.database >= storage::kDatabaseCount) {
    note_unsupported(base::concat("a database above ", storage::kDatabaseCount - 1), key);
    return absl::OkStatus();
  }
  const bool is_string = key.value.type == storage::ValueType::kString;
  if (!is_string && key.value.bytes.empty()) return absl::OkStatus();  // Redis skips it, too
  ImportReport::Database& database = report_.databases[key.database];
  if (key.value.fields_expire) key.value.bytes = settle_expired_fields(key.value.bytes);
  if (has_expired(key.expiry_ms) || (key.value.fields_expire && key.value.bytes.empty())) {
    if (!options_.keep_expired) {
      ++database.expired;
      return absl::OkStatus();
    }
    ++report_.kept_expired;
    key.expiry_ms = 0;
  }
  ++database.keys;
  ++report_.types[static_cast<size_t>(key.value.type)];
  if (options_.dry_run) return absl::OkStatus();

  const auto number = static_cast<uint8_t>(key.database);
  if (keyspace_.find(number, key.name) != nullptr) {
    return absl::DataLossError(base::concat(options_.file, ": offset ", key.offset,
                                            ": has the key ", tools::quoted(key.name),
                                            " twice in database ", key.database));
  }
  const bool has_two_encodings = !is_string && key.value.type != storage::ValueType::kList &&
                                 key.value.type != storage::ValueType::kStream;
  storage::Inverse inverse;
  keyspace_.apply({.kind = storage::EffectKind::kSet,
                   .database = number,
                   .type = key.value.type,
                   .raw = has_two_encodings && !key.value.packed,
                   .key = key.name,
                   .value = key.value.bytes,
                   .expiry_ms = key.expiry_ms},
                  stamp_, inverse);
  return absl::OkStatus();
}

std::string Import::settle_expired_fields(std::string_view rows) {
  std::string kept;
  for (storage::Row field; storage::take_row(rows, storage::RowTail::kValue, field);) {
    if (has_expired(field.expiry_ms)) {
      ++(options_.keep_expired ? report_.kept_expired_fields : report_.expired_fields);
      if (!options_.keep_expired) continue;
      field.expiry_ms = 0;
    }
    storage::append_row(field, storage::RowTail::kValue, kept);
  }
  return kept;
}

void Import::note_unsupported(const std::string& what, const storage::RdbKey& key) {
  ImportReport::Unsupported& found = report_.unsupported[what];
  if (found.keys++ == 0)
    found.first = base::concat("db ", key.database, " ", tools::quoted(key.name));
}

absl::Status Import::check_all_supported() const {
  const uint64_t keys = report_.unsupported_keys();
  const uint64_t functions = report_.facts.old_functions;
  if (options_.skip_unsupported || keys + functions == 0) return absl::OkStatus();
  std::string what = keys == 0 ? "" : base::concat(keys, " keys");
  if (functions > 0) {
    what += base::concat(what.empty() ? "" : " and ", functions, " libraries in an old format");
  }
  return absl::FailedPreconditionError(base::concat(options_.file, ": not supported: ", what,
                                                    "; --skip-unsupported imports the rest"));
}

absl::Status Import::write() {
  storage::SnapshotInfo info;
  info.incarnation = options_.incarnation;
  info.node = kAnyNode;
  info.position = kCut;
  info.hlc = stamp_.hlc;
  info.wall_ms = options_.now_ms;
  const auto output =
      write_snapshot(files_, options_.to, keyspace_, std::move(info), "import: writing", progress_);
  if (!output.ok()) return output.status();
  report_.snapshot_bytes = output->bytes;
  storage::Identity identity;
  identity.version = storage::newest_version();
  identity.node = kAnyNode;
  identity.incarnation = options_.incarnation;
  identity.hash_seed = options_.hash_seed;
  identity.partition_count = storage::kPartitionCount;
  return storage::finish_restored_directory(files_, options_.to, identity);
}

}  // namespace

uint64_t ImportReport::keys() const {
  uint64_t keys = 0;
  for (const auto& [number, database] : databases) keys += database.keys;
  return keys;
}

uint64_t ImportReport::unsupported_keys() const {
  uint64_t keys = 0;
  for (const auto& [what, found] : unsupported) keys += found.keys;
  return keys;
}

std::string ImportReport::text() const {
  std::string text = base::concat("from ", facts.server, ", format ", facts.version.number);
  if (facts.saved_s != 0) text += base::concat(", saved ", time_text(facts.saved_s * 1000));
  if (facts.unchecked) text += ", without a checksum";
  text += base::concat("\nkeys: ", keys());
  if (kept_expired > 0) text += base::concat(", of which ", kept_expired, " had expired");
  for (const auto& [number, database] : databases) {
    text += base::concat("\n  in db ", number, ": ", database.keys);
    if (database.expired > 0) text += base::concat(", and ", database.expired, " have expired");
  }
  for (size_t i = 0; i < types.size(); ++i) {
    if (types[i] > 0) text += base::concat("\n  ", kTypeNames[i], ": ", types[i]);
  }
  if (libraries > 0) text += base::concat("\nlibraries of functions: ", libraries);
  if (expired_fields > 0) text += base::concat("\nleft out: expired hash fields: ", expired_fields);
  if (kept_expired_fields > 0) {
    text += base::concat("\nkept: expired hash fields: ", kept_expired_fields);
  }
  for (const auto& [what, found] : unsupported) {
    text += base::concat("\nnot supported: ", what, ": ", found.keys, " keys, the first is ",
                         found.first);
  }
  if (facts.old_functions > 0) {
    text += base::concat("\nnot supported: old format: ", facts.old_functions, " libraries");
  }
  if (facts.module_parts > 0) {
    text +=
        base::concat("\nleft out: what modules keep besides keys: ", facts.module_parts, " parts");
  }
  if (facts.aof_base) {
    text += "\nthis is the base of an append-only file: what was written later is not in it";
  }
  return text;
}

std::string ImportReport::json(const absl::Status& status) const {
  JsonObject object;
  object.text("server", facts.server).number("format", facts.version.number);
  object.number("saved_s", facts.saved_s).flag("unchecked", facts.unchecked);
  object.flag("aof_base", facts.aof_base).number("keys", keys());
  object.number("kept_expired", kept_expired).number("expired_fields", expired_fields);
  object.number("kept_expired_fields", kept_expired_fields);
  JsonList by_database;
  for (const auto& [number, database] : databases) {
    by_database.json(JsonObject()
                         .number("database", number)
                         .number("keys", database.keys)
                         .number("expired", database.expired));
  }
  object.json("databases", by_database);
  JsonObject by_type;
  for (size_t i = 0; i < types.size(); ++i) by_type.number(kTypeNames[i], types[i]);
  object.json("types", by_type);
  JsonList left_out;
  for (const auto& [what, found] : unsupported) {
    left_out.json(
        JsonObject().text("what", what).number("keys", found.keys).text("first", found.first));
  }
  object.json("unsupported", left_out).number("functions", libraries);
  object.number("old_functions", facts.old_functions);
  object.number("module_parts", facts.module_parts).number("bytes", snapshot_bytes);
  if (!status.ok()) object.text("error", base::view(status.message()));
  return object.str();
}

absl::Status import_file(storage::FileSystem& files, const ImportOptions& options,
                         base::Progress& progress, ImportReport& report) {
  Import import(files, options, progress, report);
  if (options.dry_run) return import.read();
  if (absl::Status status = storage::begin_restored_directory(files, options.to); !status.ok()) {
    return status;
  }
  absl::Status status = import.read();
  if (status.ok()) status = import.write();
  if (!status.ok()) status.Update(storage::remove_restored_directory(files, options.to));
  return status;
}

}  // namespace kvorum::tools
