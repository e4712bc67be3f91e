#include "server/import/source_reader.h"

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "server/engine/script_numbers.h"
#include "server/import/command_replay.h"
#include "server/import/imported_indexes.h"
#include "server/import/key_census.h"
#include "storage/disk/posix_file_system.h"
#include "storage/keyspace/source_key.h"

namespace kvorum::server {
namespace {

// The size of an entry's block in a snapshot has 32 bits.
constexpr uint64_t kMaxImportedValueBytes = uint64_t{3} << 30;
// So much of a dump's keys a dry run holds at a time.
constexpr size_t kDryRunBytes = size_t{64} << 20;
constexpr size_t kBytesThatTell = 16;  // what kind of file it is

bool begins_with_commands(std::string_view bytes) {
  return bytes.starts_with('*') || bytes.starts_with("#TS:");
}

// A server that sends a dump while it makes it ends it with 40 random hex digits. redis-cli cannot
// cut them off what it has written to a pipe.
bool skip_end_of_transfer(storage::RdbInput& input) {
  constexpr size_t kMarkBytes = 40;
  const std::string_view mark = input.peek(kMarkBytes).substr(0, kMarkBytes);
  const bool is_mark = mark.size() == kMarkBytes &&
                       mark.find_first_not_of("0123456789abcdef") == std::string_view::npos;
  return input.skip(is_mark ? kMarkBytes : 0);
}

absl::Status unknown_file(const std::string& name, std::string_view beginning) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 4> kCompressors = {
      {{"\x28\xb5\x2f\xfd", "zstd"},
       {"\xfd\x37zXZ", "xz"},
       {"BZh", "bzip2"},
       {"\x04\x22\x4d\x18", "lz4"}}};
  for (const auto& [magic, program] : kCompressors) {
    if (!beginning.starts_with(magic)) continue;
    return absl::FailedPreconditionError(
        base::concat(name, ": compressed with ", program, "; unpack it with ", program, " -d"));
  }
  return absl::FailedPreconditionError(base::concat(name,
                                                    ": not a file that Redis or Valkey has saved",
                                                    beginning.empty() ? ": it is empty" : ""));
}

std::string key_place(const storage::RdbKey& key) {
  return base::concat("db ", key.database, " \"", shown_text(key.name), "\"");
}

// Keeps what depends on the server that wrote the data, where it is not the default.
void note_server(const storage::RdbFacts& dump, ReplayNode& node) {
  const auto set = [&node](std::string_view key, std::string_view value) {
    node.apply({.database = storage::kSystemDatabase, .key = key, .value = value});
  };
  if (script_numbers_of(dump) == kSeventeenDigits) set(kScriptNumbers, kSeventeenDigits);
  if (dump.server.starts_with("Valkey")) set(storage::kSourceServerKey, dump.server);
}

}  // namespace

absl::Status SourceReader::read(storage::FileSystem& files) {
  for (const std::string& path : source_.paths) {
    const bool piped = path == kStandardInputPath;
    const std::string name = piped ? "standard input" : path;
    auto opened =
        piped ? storage::open_standard_input() : files.open(path, storage::OpenMode::kRead);
    if (!opened.ok()) return opened.status();
    const auto file = storage::SequentialFile::open(*std::move(opened));
    if (!file.ok()) return file.status();
    storage::RdbInput input(**file);
    progress_.begin(base::concat("import: ", name), (*file)->file_bytes());
    absl::Status status = read_part({name, **file, input, &path == &source_.paths.back()});
    if (!status.ok()) return status;
  }
  if (source_.kind == ImportSource::Kind::kManifest) {
    report_.facts.aof_base = false;
  } else if (const std::string& path = source_.paths.front();
             path.ends_with(".incr.aof") || path.ends_with(".base.aof")) {
    report_.warn(base::concat(path, ": only a part of the data: import its whole directory"));
  }
  take_census(node_, options_.now_ms, options_.keep_expired, report_);
  return absl::OkStatus();
}

void SourceReader::show_progress(const Part& part) {
  if (part.file.file_bytes() != 0) progress_.reach(part.file.file_offset());
}

absl::Status SourceReader::read_part(const Part& part) {
  const std::string_view beginning = part.input.peek(kBytesThatTell);
  if (!part.input.status().ok()) return part.input.status_in(part.name);
  if (storage::RdbReader::recognizes(beginning)) {
    const absl::Status status = read_dump(part);
    return status.ok() ? read_behind_dump(part) : status;
  }
  // Read as commands, a base that has lost its contents would pass for one without keys.
  if (source_.kind == ImportSource::Kind::kManifest &&
      base::ends_with_ignoring_case(part.name, ".rdb")) {
    return absl::DataLossError(base::concat(part.name, ": the manifest's base file is ",
                                            beginning.empty() ? "empty" : "no dump"));
  }
  if (source_.kind == ImportSource::Kind::kUnknown && !begins_with_commands(beginning)) {
    return unknown_file(part.name, beginning);
  }
  return read_commands(part);
}

absl::Status SourceReader::read_dump(const Part& part) {
  const auto reader = storage::RdbReader::open(part.input, part.name);
  if (!reader.ok()) return reader.status();
  storage::RdbKey key;
  for (bool first = true;; first = false) {
    const absl::StatusOr<bool> more = (*reader)->next(kMaxImportedValueBytes, key);
    if (first || !more.value_or(false)) report_.facts = (*reader)->facts();
    if (!more.ok()) return more.status();
    if (!*more) break;
    if (absl::Status status = add_key(part, key); !status.ok()) return status;
    if (options_.dry_run && !commands_expected() && node_.keyspace().kept_bytes() > kDryRunBytes) {
      count_and_forget();
    }
    show_progress(part);
  }
  note_server(report_.facts, node_);
  for (const std::string& code : (*reader)->libraries()) add_library(code);
  import_indexes((*reader)->indexes(), node_, report_);
  absl::Status status = check_all_supported(part);
  // The report then says what --skip-unsupported would import.
  if (!status.ok()) take_census(node_, options_.now_ms, options_.keep_expired, report_);
  return status;
}

void SourceReader::count_and_forget() {
  take_census(node_, options_.now_ms, options_.keep_expired, report_);
  node_.apply({.kind = storage::EffectKind::kFlush, .database = storage::kAllDatabases});
  while (node_.keyspace().reclaim(SIZE_MAX)) {
  }
  forgot_keys_ = true;
}

absl::Status SourceReader::add_key(const Part& part, const storage::RdbKey& key) {
  const storage::RdbValue& value = key.value;
  if (!value.unsupported.empty() || key.database >= node_.databases()) {
    ImportReport::Unsupported& found =
        report_.unsupported[value.unsupported.empty()
                                ? base::concat("a database above ", node_.databases() - 1,
                                               " (see the option databases)")
                                : value.unsupported];
    if (found.keys++ == 0) found.first = key_place(key);
    return absl::OkStatus();
  }
  const bool is_string = value.type == storage::ValueType::kString;
  if (!is_string && value.bytes.empty()) return absl::OkStatus();  // Redis skips it, too
  const auto database = static_cast<int>(key.database);
  if (node_.keyspace().find(database, key.name) != nullptr) {
    return absl::DataLossError(base::concat(part.name, ": offset ", key.offset, ": has the key \"",
                                            shown_text(key.name), "\" twice in database ",
                                            key.database));
  }
  if (!key.flaw.empty()) {
    report_.warn(
        base::concat(part.name, ": ", key_place(key), " is ", key.flaw, ", which was corrected"));
  }
  if (value.lost_digits) {
    report_.warn(
        base::concat(part.name, ": ", key_place(key),
                     " has a number with more digits than a double holds, which was rounded"));
  }
  node_.apply({.kind = storage::EffectKind::kSet,
               .database = database,
               .type = value.type,
               .raw = value.has_outgrown_packing(),
               .key = key.name,
               .value = value.bytes,
               .expiry_ms = key.expiry_ms});
  return absl::OkStatus();
}

void SourceReader::add_library(const std::string& code) {
  const std::array<std::string_view, 3> arguments = {"FUNCTION", "LOAD", code};
  const Command& load = *find_subcommand(*find_command(arguments[0]), arguments[1]);
  const std::string_view error = node_.run(load, arguments);
  if (!error.empty()) {
    report_.failed_libraries.push_back(base::concat("the library \"",
                                                    shown_text(code.substr(0, code.find('\n'))),
                                                    "\" does not load: ", shown_text(error)));
  }
  node_.keep();
}

absl::Status SourceReader::check_all_supported(const Part& part) const {
  const uint64_t keys = report_.unsupported_keys();
  const uint64_t libraries = report_.facts.old_functions + report_.failed_libraries.size();
  if (options_.skip_unsupported || keys + libraries + report_.failed_indexes.size() == 0)
    return absl::OkStatus();
  std::string what = keys == 0 ? "" : base::concat(keys, " keys");
  if (libraries > 0) what += base::concat(what.empty() ? "" : " and ", libraries, " libraries");
  if (!report_.failed_indexes.empty()) {
    what += base::concat(what.empty() ? "" : " and ", report_.failed_indexes.begin()->first,
                         report_.failed_indexes.size() > 1 ? " and others" : "");
  }
  return absl::FailedPreconditionError(
      base::concat(part.name, ": not supported: ", what, kSkipHint));
}

absl::Status SourceReader::read_behind_dump(const Part& part) {
  storage::RdbInput& input = part.input;
  if (!skip_end_of_transfer(input)) return input.status_in(part.name);
  const std::string_view rest = input.peek(kBytesThatTell);
  if (!input.status().ok()) return input.status_in(part.name);
  if (rest.empty()) return absl::OkStatus();
  if (commands_expected() || begins_with_commands(rest)) {
    report_.facts.aof_base = false;
    return read_commands(part);
  }
  // Redis does not look behind the end. But without a checksum, damage may only look like the end.
  const uint64_t end = input.offset();
  if (report_.facts.unchecked || storage::RdbReader::recognizes(rest)) {
    return absl::DataLossError(
        base::concat(part.name, ": offset ", end, ": unexpected data after the end of the dump"));
  }
  // All of it, as gzip's checksum comes last.
  while (!input.peek(1).empty() && input.skip(input.peek(1).size())) {
  }
  if (!input.status().ok()) return input.status_in(part.name);
  report_.warn(base::concat(part.name, ": offset ", end, ": the ", input.offset() - end,
                            " bytes after the end of the dump are left out"));
  return absl::OkStatus();
}

absl::Status SourceReader::read_commands(const Part& part) {
  if (forgot_keys_) {
    return absl::FailedPreconditionError(base::concat(
        part.name, ": commands follow the dump; for a dry run, give it a name that ends in .aof"));
  }
  report_.append_only = true;
  ReplayRules rules;
  rules.skip_unsupported = options_.skip_unsupported;
  if (!options_.settings.values().aof_load_truncated)
    rules.must_be_whole = "aof-load-truncated is no";
  if (!part.last) rules.must_be_whole = "it is not the last file";
  return CommandReplay(node_, part.input, part.name, rules, report_).run([&] {
    show_progress(part);
  });
}

}  // namespace kvorum::server
