#include "storage/archive/object_name.h"

#include <array>
#include <charconv>
#include <vector>

#include "base/text.h"
#include "storage/disk/hlc.h"
#include "storage/disk/old_formats.h"
#include "storage/disk/plausible.h"
#include "storage/log/identity.h"

namespace kvorum::storage {
namespace {

constexpr std::string_view kFolderPrefix = "history-";
// The first lsn of a name is padded, so that a listing is in the order of the log.
constexpr size_t kSortedLsnDigits = 10;

std::string hex_field(uint64_t number, size_t least_digits = 1) {
  std::array<char, 16> digits;
  char* end = std::to_chars(digits.data(), digits.data() + digits.size(), number, 16).ptr;
  std::string text(digits.data(), end);
  if (text.size() < least_digits) text.insert(0, least_digits - text.size(), '0');
  return "-" + text;
}

std::string mark_fields(const RecordMark& mark, size_t lsn_digits = 1) {
  return hex_field(mark.lsn.value(), lsn_digits) + hex_field(mark.term.value()) +
         hex_field(mark.hlc.value());
}

// Lenient, as every caller compares the name that it would write with the one that it was given.
uint64_t hex_value(std::string_view digits) {
  return base::parse_hex<uint64_t>(digits).value_or(0);
}

RecordMark mark_at(const std::vector<std::string_view>& fields, size_t at) {
  return {Lsn{hex_value(fields[at])}, Term{hex_value(fields[at + 1])},
          Hlc{hex_value(fields[at + 2])}};
}

Incarnation incarnation_of(std::string_view digits) {
  return base::parse_hex<Incarnation>(digits).value_or(Incarnation{});
}

bool is_possible(const ArchiveObject& object) {
  const RecordMark& end = object.end();
  if (!is_plausible(Position{end.term, end.lsn}) || object.min_ms > object.max_ms) return false;
  if (object.write_ms > object.max_ms) return false;
  if (object.is_run() && !object.hour().has_value()) return false;
  if (!object.is_snapshot()) return object.from.lsn < object.to.lsn;
  return object.from.lsn > Lsn{0};
}

}  // namespace

uint64_t hour_of(const RecordMark& mark) {
  return HybridLogicalClock::wall_ms(mark.hlc) / 3'600'000;
}

std::string hour_folder_name(uint64_t hour) {
  return base::concat(kLogFolder, "/hour", hex_field(hour));
}

std::optional<uint64_t> parse_hour_folder_name(std::string_view path) {
  const uint64_t hour = hex_value(path.substr(path.find('-') + 1));
  return hour_folder_name(hour) == path ? std::optional(hour) : std::nullopt;
}

std::optional<uint64_t> ArchiveObject::hour() const {
  if (is_snapshot() || is_flat || writer.version < kArchiveHoursVersion) return std::nullopt;
  return hour_of(to);
}

std::string ArchiveObject::folder() const {
  std::string history = archive_folder_name(writer.incarnation);
  if (is_run()) return base::concat(history, "/", kLogFolder);
  return hour().has_value() ? base::concat(history, "/", hour_folder_name(*hour())) : history;
}

std::string ArchiveObject::name() const {
  return base::concat(is_snapshot() ? "snap"
                      : is_run()    ? "run"
                                    : "log",
                      mark_fields(from, kSortedLsnDigits), mark_fields(to), hex_field(min_ms),
                      hex_field(max_ms - min_ms),
                      hex_field(write_ms == 0 ? 0 : max_ms - write_ms + 1),
                      hex_field(writer.uptime_ms), hex_field(bytes), hex_field(crc),
                      writer.standalone ? "-s" : "-m", writer.version,
                      is_snapshot() ? ".kvs"
                      : is_run()    ? hex_field(run_length) + ".kvr"
                                    : ".kva");
}

std::string ArchiveOrigin::name() const {
  return base::concat("origin-", hex(parent), mark_fields(last), hex_field(restored_ms),
                      hex_field(unix_ms), ".kvo");
}

std::string archive_folder_name(const Incarnation& incarnation) {
  return base::concat(kFolderPrefix, hex(incarnation));
}

std::optional<Incarnation> parse_archive_folder_name(std::string_view name) {
  if (!name.starts_with(kFolderPrefix)) return std::nullopt;
  const Incarnation incarnation = incarnation_of(name.substr(kFolderPrefix.size()));
  if (incarnation == Incarnation{} || archive_folder_name(incarnation) != name) return std::nullopt;
  return incarnation;
}

std::optional<ArchiveObject> parse_object_name(const Incarnation& incarnation,
                                               std::string_view name) {
  const std::vector<std::string_view> fields = base::split(name, "-.");
  if (fields.size() != (name.starts_with("run") ? 16 : 15)) return std::nullopt;
  ArchiveObject object;
  if (fields[0] == "run") object.run_length = static_cast<uint32_t>(hex_value(fields[14]));
  object.kind = fields[0] == "snap" ? ArchiveObject::Kind::kSnapshot : ArchiveObject::Kind::kLog;
  object.from = mark_at(fields, 1);
  object.to = mark_at(fields, 4);
  object.min_ms = hex_value(fields[7]);
  object.max_ms = object.min_ms + hex_value(fields[8]);
  if (const uint64_t write = hex_value(fields[9]); write != 0)
    object.write_ms = object.max_ms - (write - 1);
  object.bytes = hex_value(fields[11]);
  object.crc = static_cast<uint32_t>(hex_value(fields[12]));
  object.writer = {.incarnation = incarnation,
                   .version = base::parse_integer<uint32_t>(fields[13].substr(1)).value_or(0),
                   .standalone = fields[13].starts_with('s'),
                   .uptime_ms = hex_value(fields[10])};
  if (!is_possible(object) || object.name() != name) return std::nullopt;
  return object;
}

std::optional<ArchiveOrigin> parse_origin_name(std::string_view name) {
  const std::vector<std::string_view> fields = base::split(name, "-.");
  if (fields.size() != 8) return std::nullopt;
  const ArchiveOrigin origin{incarnation_of(fields[1]), mark_at(fields, 2), hex_value(fields[6]),
                             hex_value(fields[5])};
  if (origin.name() != name) return std::nullopt;
  return origin;
}

std::string beside_name(const Incarnation& other) {
  return base::concat("beside-", hex(other), ".kvo");
}

std::optional<Incarnation> parse_beside_name(std::string_view name) {
  const std::vector<std::string_view> fields = base::split(name, "-.");
  if (fields.size() != 3) return std::nullopt;
  const Incarnation other = incarnation_of(fields[1]);
  if (beside_name(other) != name) return std::nullopt;
  return other;
}

// Ours end in ".<writer>.tmp", those of rclone 1.63 and later in ".<random>.partial".
std::string_view without_upload_suffix(std::string_view name) {
  if (!name.ends_with(".tmp") && !name.ends_with(".partial")) return name;
  return name.substr(0, name.find('.', name.find('.') + 1));
}

}  // namespace kvorum::storage
