#include "server/cluster/wire/peer_fields.h"

#include <optional>
#include <span>

#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/options/redaction.h"

namespace kvorum::server::peer {
namespace {

constexpr size_t kQuotedBytes = 64;
constexpr char kDigits[] = "0123456789abcdef";

constexpr size_t kMostDigits = 20;  // of a 64-bit number, with its sign

char* store_line_end(char* to) {
  *to++ = '\r';
  *to++ = '\n';
  return to;
}

void append_count_line(char type, size_t count, std::string& out) {
  char line[1 + kMostDigits + 2] = {type};
  const char* end = store_line_end(std::to_chars(line + 1, line + 1 + kMostDigits, count).ptr);
  out.append(line, static_cast<size_t>(end - line));
}

// The digits are written first, and then their count before them.
template <class Integer>
void append_number_field(Integer number, std::string& out) {
  constexpr size_t kHeadBytes = 5;  // "$20\r\n"
  char field[kHeadBytes + kMostDigits + 2];
  char* begin = field + kHeadBytes;
  char* const end = std::to_chars(begin, begin + kMostDigits, number).ptr;
  const auto digits = static_cast<size_t>(end - begin);
  store_line_end(begin -= 2);
  *--begin = kDigits[digits % 10];
  if (digits >= 10) *--begin = kDigits[digits / 10];
  *--begin = '$';
  out.append(begin, static_cast<size_t>(store_line_end(end) - begin));
}

}  // namespace

std::string hex(const Id& id) {
  std::string text;
  text.reserve(2 * id.size());
  for (const uint8_t byte : id) {
    text += kDigits[byte >> 4];
    text += kDigits[byte & 15];
  }
  return text;
}

std::string hex(uint64_t number) {
  std::string text(16, '0');
  for (size_t i = text.size(); i-- > 0; number >>= 4) text[i] = kDigits[number & 15];
  return text;
}

std::string quoted(std::string_view bytes) {
  std::string text;
  append_quoted(text, bytes.substr(0, kQuotedBytes));
  if (bytes.size() > kQuotedBytes) text += base::concat(" ... (", bytes.size(), " bytes)");
  return text;
}

FieldWriter::FieldWriter(std::string_view word, size_t fields, size_t long_bytes) {
  constexpr size_t kUsualBytes = 190;  // enough for a word and seven numbers
  out_.reserve(kUsualBytes + std::min(long_bytes, base::kStretchBytes));
  append_count_line('*', fields + 2, out_);
  out_ += "$8\r\nREPLCONF\r\n";
  bytes(word);
}

FieldWriter& FieldWriter::number(uint64_t number) {
  append_number_field(number, out_);
  return *this;
}

FieldWriter& FieldWriter::signed_number(int64_t number) {
  append_number_field(number, out_);
  return *this;
}

FieldWriter& FieldWriter::position(storage::Position position) {
  return number(position.term.value()).number(position.lsn.value());
}

FieldWriter& FieldWriter::bytes(std::string_view bytes) {
  length(bytes.size());
  base::append_long(out_, bytes);
  out_ += "\r\n";
  return *this;
}

FieldWriter& FieldWriter::length(size_t bytes) {
  append_count_line('$', bytes, out_);
  return *this;
}

std::string_view FieldReader::bytes(std::string_view name) {
  if (failed()) return {};
  if (left() == 0) {
    fail(name, "a field", "nothing");
    return {};
  }
  return arguments_[taken_++];
}

bool FieldReader::flag(std::string_view name) {
  const std::string_view text = bytes(name);
  if (!failed() && text != "0" && text != "1") fail_bytes(name, "0 or 1", text);
  return text == "1";
}

Id FieldReader::id(std::string_view name) {
  const std::string_view text = bytes(name);
  const std::optional<Id> id = base::parse_hex<Id>(text);
  if (!failed() && !id.has_value()) fail_bytes(name, "32 hexadecimal digits", text);
  return id.value_or(Id{});
}

uint64_t FieldReader::digest(std::string_view name) {
  const std::string_view text = bytes(name);
  const std::optional<uint64_t> digest = base::parse_hex<uint64_t>(text);
  if (!failed() && (!digest.has_value() || text.size() != 16))
    fail_bytes(name, "16 hexadecimal digits", text);
  return digest.value_or(0);
}

void FieldReader::fail(std::string_view name, std::string_view expected, std::string_view got) {
  if (failed()) return;
  status_ =
      absl::InvalidArgumentError(base::concat("REPLCONF ", base::upper(arguments_[1].substr(0, 32)),
                                              ": ", name, ": expected ", expected, ", got ", got));
}

void FieldReader::fail_bytes(std::string_view name, std::string_view expected,
                             std::string_view got) {
  fail(name, expected, quote_ ? quoted(got) : base::concat(got.size(), " other bytes"));
}

void FieldReader::fail_number(std::string_view name, std::string_view from, std::string_view to,
                              std::string_view got) {
  fail_bytes(name, base::concat("a number from ", from, " to ", to), got);
}

absl::Status FieldReader::finish() {
  if (left() > 0) {
    fail("fields", base::concat(taken_ - 2), base::concat(arguments_.size() - 2));
  }
  return status_;
}

}  // namespace kvorum::server::peer
