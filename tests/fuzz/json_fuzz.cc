// JSON text, CBOR and paths. What is accepted is normalised, and stays so after an edit. Whatever
// the bytes, scanning them as a stored document stays in bounds.
//
// Input: a path, a line feed, then the text or CBOR.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "storage/json/cbor.h"
#include "storage/json/editor.h"
#include "storage/json/index.h"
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

constexpr IndexSizes kSmallIndex = {16, 4};

// The index is made for the editor's text, and has to fit the result.
void check_edit(Editor& editor, bool valid) {
  const absl::StatusOr<Edits> edits = editor.finish();
  if (!edits.ok() || edits->empty()) return;
  std::string text(editor.document().text);
  Index index(text, std::make_shared<IndexMemory>(), kSmallIndex);
  std::vector<Index::Change> changes;
  for (auto edit = edits->rbegin(); edit != edits->rend(); ++edit) {
    CHECK(edit->offset + edit->removed <= editor.document().text.size());
    text.replace(edit->offset, edit->removed, edit->bytes);
    changes.insert(changes.begin(), {edit->offset, edit->removed, edit->bytes.size()});
    CHECK(!valid || (is_normalized(text) && parse_path(edit->path).ok()));
  }
  if (!valid || !index.follow(text, changes)) return;
  const Path all = parse_path("$..[-1,'a','b']").value();
  const auto indexed = find_matches({text, &index}, all.steps),
             scanned = find_matches(text, all.steps);
  CHECK(!indexed.ok() || !scanned.ok() ||
        std::ranges::equal(*indexed, *scanned, {}, &Match::end, &Match::end));
}

void check_document(std::string_view text, std::string_view path_text, bool valid) {
  const std::string spaced = lay_out(text, {" ", "\n", " "});
  CHECK(!valid || normalize(spaced).value_or("") == text);
  const absl::StatusOr<Path> path = parse_path(path_text);
  if (!path.ok()) return;
  Index index(text, std::make_shared<IndexMemory>(), kSmallIndex);
  const Document document(text, text.size() % 2 == 0 ? &index : nullptr);
  const absl::StatusOr<Matches> matches = find_matches(document, path->steps);
  if (!matches.ok()) return;
  Editor removing(document), changing(document);
  if (!path->is_root()) removing.remove(outermost(*matches));
  for (const Match& match : outermost(*matches)) {
    const std::string_view value = match.in(text);
    if (kind_of(value) == Kind::kArray) {
      changing.append_to_array(match, "[1],2");
    } else if (kind_of(value) == Kind::kString) {
      changing.append_to_string(match, R"("\n")");
    } else {
      merge_patch(changing, match, R"({"a":null,"b":{"c":1}})");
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
