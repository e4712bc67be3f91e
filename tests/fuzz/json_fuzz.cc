// JSON text, CBOR and paths. What is accepted is normalised, and stays so after an edit. Whatever
// the bytes, scanning them as a stored document stays in bounds.
//
// Input: a path, a line feed, then the text or CBOR.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "storage/json/cbor.h"
#include "storage/json/editor.h"
#include "storage/json/layout.h"
#include "storage/json/merge.h"
#include "storage/json/syntax_error.h"
#include "storage/json/text.h"

namespace kvorum::json {
namespace {

bool is_normalized(std::string_view text) {
  const absl::StatusOr<std::string> again = normalize(text);
  return again.ok() && *again == text;
}

void check_edit(Editor& editor, bool valid) {
  const absl::StatusOr<std::optional<Edit>> edit = editor.finish();
  if (!edit.ok() || !edit->has_value()) return;
  std::string text(editor.document());
  CHECK((*edit)->offset + (*edit)->removed <= text.size());
  (*edit)->apply_to(text);
  CHECK(!valid || (is_normalized(text) && is_plain_path((*edit)->path)));
}

void check_document(std::string_view text, std::string_view path_text, bool valid) {
  const std::string spaced = lay_out(text, {" ", "\n", " "});
  CHECK(!valid || normalize(spaced).value_or("") == text);
  const absl::StatusOr<Path> path = parse_path(path_text);
  if (!path.ok()) return;
  const absl::StatusOr<Matches> matches = find_matches(text, path->steps);
  if (!matches.ok()) return;
  Editor removing(text), changing(text);
  if (!path->is_root()) removing.remove(outermost(*matches));
  for (const Match& match : *matches) {
    const std::string_view value = match.in(text);
    if (kind_of(value) == Kind::kArray) {
      changing.append_to_array(match, "[1],2");
    } else if (kind_of(value) == Kind::kString) {
      changing.append_to_string(match, R"("\n")");
    } else {
      changing.replace(match, merge_patch(value, R"({"a":null,"b":{"c":1}})"));
    }
  }
  check_edit(removing, valid);
  check_edit(changing, valid);
}

void check_input(std::string_view path, std::string_view bytes) {
  check_document(bytes, path, false);
  CHECK(normalize(bytes).status() == find_syntax_error(bytes));
  const auto width = static_cast<FloatWidth>(path.size() % 4);
  for (const auto& text : {normalize(bytes), normalize(bytes, {width}), text_of_cbor(bytes)}) {
    if (text.ok()) check_document(*text, path, true);
  }
}

}  // namespace
}  // namespace kvorum::json

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer prescribes the name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const size_t line_end = input.find('\n');
  if (line_end == input.npos) return 0;
  kvorum::json::check_input(input.substr(0, line_end), input.substr(line_end + 1));
  return 0;
}
