#include "storage/rdb/rdb_reader.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "storage/rdb/rdb_skip.h"

namespace kvorum::storage {
namespace {

constexpr std::string_view kRedisMagic = "REDIS";
constexpr std::string_view kValkeyMagic = "VALKEY";
constexpr std::string_view kCompressedMagic = "VCS";  // Valkey 9.2
constexpr size_t kHeaderBytes = 9;                    // the magic and digits
constexpr uint32_t kFirstVersionWithChecksum = 5;
constexpr uint8_t kFirstMark = 240;
constexpr uint8_t kEnterpriseMark = 107;  // among the types, but no key follows
constexpr size_t kMaxShownBytes = 100;    // of a key

// 0 means never: what expired in 1970 or before has expired at its first millisecond.
ExpiryMs expiry_of(int64_t unix_ms) { return std::max<ExpiryMs>(unix_ms, 1); }

}  // namespace

bool RdbReader::recognizes(std::string_view beginning) {
  return beginning.starts_with(kRedisMagic) || beginning.starts_with(kValkeyMagic) ||
         beginning.starts_with(kCompressedMagic);
}

absl::StatusOr<std::unique_ptr<RdbReader>> RdbReader::open(RdbInput& input, std::string path) {
  std::unique_ptr<RdbReader> reader(new RdbReader(input, std::move(path)));
  if (absl::Status status = reader->read_version(); !status.ok()) return status;
  return reader;
}

// The same numbers mean other things in files of Redis and of Valkey, and in later versions.
absl::Status RdbReader::read_version() {
  std::string_view header;
  const bool has_header = input_.peek(kHeaderBytes).size() >= kHeaderBytes;
  if (!input_.take(has_header ? kHeaderBytes : 0, header)) return error();
  if (header.starts_with(kCompressedMagic)) {
    return absl::FailedPreconditionError(base::concat(
        path_, ": compressed as a whole; save it again after CONFIG SET rdbcompression yes"));
  }
  const bool valkey = header.starts_with(kValkeyMagic);
  if (!valkey && !header.starts_with(kRedisMagic)) {
    return absl::FailedPreconditionError(
        base::concat(path_, ": not a file that Redis or Valkey has saved"));
  }
  header.remove_prefix(valkey ? kValkeyMagic.size() : kRedisMagic.size());
  const auto number = base::parse_integer<uint32_t>(header);
  if (!number.has_value() || *number == 0) {
    return absl::DataLossError(base::concat(path_, ": offset 0: the version is damaged"));
  }
  facts_.version = {valkey ? RdbDialect::kValkey : RdbDialect::kRedis, *number};
  facts_.server = valkey ? "Valkey" : "Redis";
  const uint32_t newest = valkey ? kNewestValkeyVersion : kNewestRedisVersion;
  if (*number <= newest) return absl::OkStatus();
  return absl::FailedPreconditionError(base::concat(path_, ": of a newer ", facts_.server,
                                                    " (format ", *number,
                                                    ", this program knows up to ", newest, ")"));
}

absl::StatusOr<bool> RdbReader::next(uint64_t max_value_bytes, RdbKey& key) {
  key.expiry_ms = 0;
  note_.clear();
  uint8_t type = 0;
  while (input_.take_number(type)) {
    const auto mark = static_cast<RdbMark>(type);
    if (type >= kFirstMark) {
      if (!take_mark(mark, key)) break;
      if (mark == RdbMark::kEnd) return false;
      continue;
    }
    if (type == kEnterpriseMark) {
      return absl::FailedPreconditionError(base::concat(path_, ": offset ", input_.offset() - 1,
                                                        ": not supported: the mark ", type,
                                                        " of Redis Enterprise"));
    }
    key.offset = input_.offset();
    std::string_view name;
    if (!input_.take_string(name)) {
      if (static_cast<RdbType>(type) <= RdbType::kHashOfValues) break;
      return error(base::concat(", behind a type or mark ", type, ", which is not known"));
    }
    key.name = name;
    key.database = database_;
    if (take_value(input_, type, facts_.version.dialect, max_value_bytes, key.value, field_names_,
                   note_)) {
      key.flaw = input_.take_flaw();
      return true;
    }
    return error(base::concat(", in the value of the key \"",
                              absl::CHexEscape(key.name.substr(0, kMaxShownBytes)), "\""));
  }
  return error();
}

bool RdbReader::take_mark(RdbMark mark, RdbKey& key) {
  uint64_t ignored = 0;
  const bool valkey = facts_.version.dialect == RdbDialect::kValkey;
  switch (mark) {
    case RdbMark::kFieldNames:
      if (valkey) return input_.refuse("commands between the keys; use a file that SAVE has made");
      return take_field_names(input_, field_names_);
    case RdbMark::kKeyMetadata:
      // Some keys would be half of a copy of what another node owns.
      if (valkey) return input_.refuse("saved while slots were being moved; save it again");
      ++facts_.module_parts;
      return skip_key_metadata(input_);
    case RdbMark::kSlot:
      return input_.take_length(ignored) && input_.take_length(ignored) &&
             input_.take_length(ignored);
    case RdbMark::kFunction: {
      std::string_view code;
      if (!input_.take_string(code)) return false;
      libraries_.emplace_back(code);
      return true;
    }
    case RdbMark::kOldFunction:
      ++facts_.old_functions;
      return skip_old_function(input_);
    case RdbMark::kModuleData:
      return take_module_data(input_, indexes_, facts_.module_parts);
    case RdbMark::kIdleTime:
      return input_.take_length(ignored);
    case RdbMark::kFrequency:
      return input_.skip(1);
    case RdbMark::kFact:
      return take_fact();
    case RdbMark::kSizes:
      return input_.take_length(ignored) && input_.take_length(ignored);
    case RdbMark::kExpiryMs: {
      int64_t unix_ms = 0;
      if (!input_.take_number(unix_ms)) return false;
      key.expiry_ms = expiry_of(unix_ms);
      return true;
    }
    case RdbMark::kExpirySeconds: {
      int32_t unix_s = 0;
      if (!input_.take_number(unix_s)) return false;
      key.expiry_ms = expiry_of(int64_t{unix_s} * 1000);
      return true;
    }
    case RdbMark::kDatabase:
      return input_.take_length(database_);
    case RdbMark::kEnd:
      return take_end();
  }
  return input_.refuse(base::concat("a mark ", static_cast<uint8_t>(mark), ", which is not known"));
}

bool RdbReader::take_fact() {
  std::string_view text;
  if (!input_.take_string(text)) return false;
  const std::string name(text.substr(0, 64));
  if (!input_.take_string(text)) return false;
  if (name == "lua" && keeps_scripts_) scripts_.emplace_back(text);
  if (name == kRdbNoteFact) note_ = text;
  text = text.substr(0, 64);
  // Valkey says both, and as redis-ver the one that it has come from.
  if (name == "valkey-ver") {
    facts_.server = base::concat("Valkey ", text);
  } else if (name == "redis-ver" && !facts_.server.starts_with("Valkey")) {
    facts_.server = base::concat("Redis ", text);
  } else if (name == "script-numbers") {
    facts_.script_numbers = text;
  } else if (name == "ctime") {
    facts_.saved_s = base::parse_integer<uint64_t>(text).value_or(0);
  } else if (name == "repl-stream-db") {
    facts_.stream_database = base::parse_integer<uint64_t>(text).value_or(0);
  } else if (name == "aof-base" || name == "aof-preamble") {
    facts_.aof_base = text == "1";
  }
  return true;
}

bool RdbReader::take_end() {
  facts_.unchecked = facts_.version.number < kFirstVersionWithChecksum;
  if (!facts_.unchecked) {
    const uint64_t expected = input_.checksum();
    uint64_t checksum = 0;
    if (!input_.take_number(checksum)) return false;
    facts_.unchecked = checksum == 0;  // `rdbchecksum no`
    if (checksum != 0 && checksum != expected) {
      return input_.refuse("the checksum is wrong: something before it is damaged");
    }
  }
  return true;
}

}  // namespace kvorum::storage
