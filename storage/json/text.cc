#include "storage/json/text.h"

#include <simdjson.h>

#include <bit>
#include <utility>
#include <vector>

#include "absl/hash/hash.h"
#include "base/text.h"
#include "storage/json/members.h"
#include "storage/json/quoting.h"
#include "storage/json/scanner.h"
#include "storage/json/syntax_error.h"

namespace kvorum::json {
namespace {

namespace ondemand = simdjson::ondemand;

// Each thread keeps the buffers for texts up to this size.
constexpr size_t kReusedTextBytes = 16384;

struct ParserBuffers {
  ondemand::parser parser;
  std::string input;
  std::vector<size_t> name_hashes;  // of the objects that are open
  std::vector<size_t> hash_slots;
};

bool has_more_digits_than_double(std::string_view number) {
  number = number.substr(0, number.find_first_of("eE"));
  number = between(number, number.find_first_not_of("-0."), number.find_last_not_of("0.") + 1);
  return number.size() > (is_integer(number) ? 17u : 18u);
}

// True for the usual numbers, which need no conversion: a double keeps 15 digits as they are.
bool is_short_and_normal(std::string_view token) {
  if (token.size() > 15 || token == "-0") return false;
  if (token[0] == '-') token.remove_prefix(1);
  size_t point = token.size();
  for (size_t at = 0; at < token.size(); ++at) {
    if (token[at] >= '0' && token[at] <= '9') continue;
    if (token[at] != '.' || point != token.size()) return false;
    point = at;
  }
  if (point == 0 || (token[0] == '0' && point > 1)) return false;
  return point == token.size() || (token.back() > '0' && !token.starts_with("0.0000"));
}

// Most texts come normalised. So the output is noted as a run of the input, and copied only where
// the two part.
class RunOutput {
 public:
  size_t size() const { return text_.size() + run_.size(); }
  // REQUIRES: the token lies in the padded input.
  void copy(std::string_view token) {
    if (token.data() == run_.data() + run_.size()) return extend(token.size());
    text();
    run_ = token;
  }
  void add(char c) {
    if (!run_.empty() && *(run_.data() + run_.size()) == c) return extend(1);
    text() += c;
  }
  // All of it, to read or change.
  std::string& text() {
    if (!run_.empty()) base::append_long(text_, std::exchange(run_, {}));
    return text_;
  }

 private:
  void extend(size_t bytes) { run_ = {run_.data(), run_.size() + bytes}; }

  std::string text_;
  std::string_view run_;
};

// Visits every value, as simdjson checks only those. A method returns false at an error.
class Normalizer {
 public:
  Normalizer(std::string_view text, const TextOptions& options, ParserBuffers& buffers)
      : text_(text),
        options_(options),
        buffers_(buffers),
        has_escapes_(text.find('\\') != text.npos) {}

  absl::StatusOr<std::string> run() {
    out_.text().reserve(text_.size());
    buffers_.name_hashes.clear();
    const bool valid = document();
    if (out_.size() > kMaxTextBytes) return too_long_error();
    if (valid) return std::move(out_.text());
    if (error_.ok()) error_ = find_syntax_error(text_);
    return error_.ok() ? absl::ResourceExhaustedError("the text could not be parsed") : error_;
  }

 private:
  // The text is parsed as the only element of an array, because simdjson has another interface,
  // and laxer checks, for a scalar at the root.
  bool document() {
    std::string& input = buffers_.input;
    input = '[';
    input.reserve(text_.size() + 2 + simdjson::SIMDJSON_PADDING);
    base::append_long(input, text_);
    input += ']';
    input.append(simdjson::SIMDJSON_PADDING, ' ');
    ondemand::document parsed;
    ondemand::array wrapper;
    if (buffers_.parser.iterate(input.data(), text_.size() + 2, input.size()).get(parsed) ||
        parsed.get_array().get(wrapper)) {
      return false;
    }
    for (auto element : wrapper) {
      if (element.error() || out_.size() != 0 || !value(element.value_unsafe(), 0)) return false;
    }
    return out_.size() != 0 && parsed.current_location().error() == simdjson::OUT_OF_BOUNDS;
  }

  bool value(ondemand::value& parsed, size_t depth) {
    std::string_view token = parsed.raw_json_token();
    loop_.step_over(token.size());
    if (token.empty() || out_.size() > kMaxTextBytes) return false;
    if (token[0] == '{') return depth < kMaxDepth && object(parsed, depth + 1);
    if (token[0] == '[') return depth < kMaxDepth && array(parsed, depth + 1);
    const auto is_blank = [](char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; };
    while (token.size() > 1 && is_blank(token.back())) token.remove_suffix(1);
    if (token[0] == '"') {
      if (is_escaped(token)) return requote(parsed.get_string());
      out_.copy(token);
      return !parsed.get_raw_json_string().error();
    }
    if (token != "true" && token != "false" && token != "null") return number(token);
    out_.copy(token);
    return true;
  }

  bool is_escaped(std::string_view token) const {
    return has_escapes_ && token.find('\\') != token.npos;
  }

  bool requote(simdjson::simdjson_result<std::string_view> bytes) {
    if (bytes.error()) return false;
    append_quoted(out_.text(), bytes.value_unsafe());
    return true;
  }

  // Not by simdjson: version 3.0 reads 0.1234567890123456789012345 as 1.09e-7.
  bool number(std::string_view token) {
    if (is_short_and_normal(token)) {
      out_.copy(token);
      return true;
    }
    const std::optional<double> real = parse_number(token);
    if (!real) return false;
    const bool is_long = token.size() > 17;
    if (is_integer(token) && token != "-0" &&
        (!is_long || base::parse_integer<int64_t>(token) || base::parse_integer<uint64_t>(token))) {
      out_.copy(token);
      return true;
    }
    if (is_long && options_.lost_digits != nullptr && has_more_digits_than_double(token)) {
      *options_.lost_digits = true;
    }
    append_double(out_.text(), *real);
    return true;
  }

  bool array(ondemand::value& parsed, size_t depth) {
    const char* const source = parsed.raw_json_token().data();
    ondemand::array elements;
    if (parsed.get_array().get(elements)) return false;
    const size_t begin = out_.size();
    bool rounds = options_.array_width.has_value();
    out_.add('[');
    for (auto element : elements) {
      if (out_.size() > begin + 1) out_.add(',');
      const size_t at = out_.size();
      if (element.error() || !value(element.value_unsafe(), depth)) return false;
      rounds = rounds && kind_of(between(out_.text(), at, at + 1)) == Kind::kNumber;
    }
    out_.add(']');
    return !rounds || round_array(begin, offset_in_text(source));
  }

  bool round_array(size_t begin, size_t source_offset) {
    const std::string numbers = take_output_from(begin);
    out_.add('[');
    for (Children children(numbers); children.next();) {
      const auto rounded = shortest_at_width(to_double(children.value()), *options_.array_width);
      if (!rounded) {
        constexpr std::string_view kNames[] = {"BF16", "F16", "F32", "F64"};
        const std::string_view name = kNames[static_cast<size_t>(*options_.array_width)];
        error_ = error_at(text_, text_.find(']', source_offset),
                          base::concat("value out of range for ", name));
        return false;
      }
      if (out_.size() > begin + 1) out_.add(',');
      append_double(out_.text(), *rounded);
    }
    out_.add(']');
    return true;
  }

  bool object(ondemand::value& parsed, size_t depth) {
    ondemand::object fields;
    if (parsed.get_object().get(fields)) return false;
    const size_t begin = out_.size(), first_hash = buffers_.name_hashes.size();
    out_.add('{');
    for (auto result : fields) {
      if (result.error()) return false;
      if (out_.size() > begin + 1) out_.add(',');
      ondemand::field& field = result.value_unsafe();
      if (!name(field) || !value(field.value(), depth)) return false;
    }
    out_.add('}');
    if (has_repeated_hash(first_hash)) drop_repeated_names(begin);
    buffers_.name_hashes.resize(first_hash);
    return true;
  }

  bool name(ondemand::field& field) {
    const std::string_view rest =
        std::string_view(buffers_.input).substr(offset_in_text(field.key().raw()));
    std::string_view written = rest.substr(0, string_end(rest, 0));
    if (const size_t begin = out_.size(); is_escaped(written)) {
      if (!requote(field.unescaped_key())) return false;
      written = std::string_view(out_.text()).substr(begin);
    } else {
      out_.copy(written);
    }
    buffers_.name_hashes.push_back(
        absl::Hash<absl::string_view>()({written.data(), written.size()}));
    out_.add(':');
    return true;
  }

  // Names are rarely repeated, so they are compared only if two hashes are equal. The table is
  // reused, as an allocation for each object would cost more than parsing it.
  bool has_repeated_hash(size_t first) {
    const std::vector<size_t>& hashes = buffers_.name_hashes;
    std::vector<size_t>& slots = buffers_.hash_slots;
    slots.assign(std::bit_ceil(2 * (hashes.size() - first)), 0);
    const size_t mask = slots.size() - 1;
    for (size_t i = first; i < hashes.size(); ++i, loop_.step()) {
      const size_t hash = hashes[i] | 1;  // 0 marks a free slot
      size_t slot = hashes[i] & mask;
      for (; slots[slot] != 0; slot = (slot + 1) & mask) {
        if (slots[slot] == hash) return true;
      }
      slots[slot] = hash;
    }
    return false;
  }

  void drop_repeated_names(size_t begin) {
    const std::string with_repeats = take_output_from(begin);
    const Members members(with_repeats);
    for (const Members::Member& member : members.in_order()) {
      out_.add(out_.size() == begin ? '{' : ',');
      out_.text().append(member.name) += ':';
      base::append_long(out_.text(), member.value);
      loop_.step();
    }
    out_.add('}');
  }

  std::string take_output_from(size_t begin) {
    std::string tail = base::copy_of_long(between(out_.text(), begin, out_.size()));
    out_.text().resize(begin);
    return tail;
  }

  size_t offset_in_text(const char* in_input) const {
    return static_cast<size_t>(in_input - buffers_.input.data()) - 1;
  }

  const std::string_view text_;
  const TextOptions& options_;
  ParserBuffers& buffers_;
  const bool has_escapes_;
  RunOutput out_;
  absl::Status error_;  // only for what is no syntax error
  base::LongLoop loop_;
};

}  // namespace

absl::StatusOr<std::string> normalize(std::string_view text, const TextOptions& options) {
  if (text.size() > kMaxTextBytes) return too_long_error();
  if (text.size() <= kReusedTextBytes) {
    thread_local ParserBuffers reused;
    return Normalizer(text, options, reused).run();
  }
  ParserBuffers buffers;
  return Normalizer(text, options, buffers).run();
}

}  // namespace kvorum::json
