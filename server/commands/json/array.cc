// Commands that change arrays.
#include "server/commands/json/handlers.h"
#include "server/commands/json/update.h"

namespace kvorum::server::documents {
namespace {

// Joins the normalised values with commas.
bool read_elements(CommandContext& context, resp::Arguments texts, std::string& joined) {
  base::LongLoop loop;
  for (const std::string_view text : texts) {
    loop.step_over(text.size());
    std::string value;
    if (!read_value(context, text, value)) return false;
    if (joined.size() + value.size() > json::kMaxTextBytes)
      return fail_with_status(context, json::too_long_error());
    if (!joined.empty()) joined += ',';
    base::append_long(joined, value);
  }
  return true;
}

// Without an index, appends.
void insert_elements(CommandContext& context, std::optional<int64_t> index, resp::Arguments texts,
                     storage::DocumentEvent event) {
  std::string values;
  if (!read_elements(context, texts, values)) return;
  const auto change = [&](json::Editor& editor, const json::Match& array, std::string_view) {
    const int64_t size = length_of(editor.document(), array);
    int64_t place = index.value_or(size);
    if (place < 0) place += size;
    if (place < 0 || place > size) {
      editor.fail(absl::OutOfRangeError("index out of bounds"));
    } else if (place == size) {
      editor.append_to_array(array, values);
    } else {
      editor.insert_before(json::element_at(editor.document(), array, static_cast<size_t>(place)),
                           values);
    }
    return size + std::ssize(texts);
  };
  update_lengths(context, context.arguments[2], json::Kind::kArray, event, change);
}

}  // namespace

// JSON.ARRAPPEND key path value [value ...]
void json_arrappend_command(CommandContext& context) {
  insert_elements(context, std::nullopt, context.arguments.subspan(3),
                  storage::DocumentEvent::kArrAppend);
}

// JSON.ARRINSERT key path index value [value ...]
void json_arrinsert_command(CommandContext& context) {
  int64_t index = 0;
  if (!read_integer(context, context.arguments[3], index)) return;
  insert_elements(context, index, context.arguments.subspan(4), storage::DocumentEvent::kArrInsert);
}

// JSON.ARRPOP key [path [index]]
void json_arrpop_command(CommandContext& context) {
  int64_t index = -1;
  if (!check_argument_count(context, 4)) return;
  if (context.arguments.size() == 4 && !read_integer(context, context.arguments[3], index)) return;
  const auto change = [&](json::Editor& editor, const json::Match& array, std::string_view) {
    const int64_t size = length_of(editor.document(), array);
    if (size == 0) return std::string_view();
    const json::Match element =
        json::element_at(editor.document(), array, static_cast<size_t>(nearest_index(index, size)));
    editor.remove({element});
    return element.in(editor.document().text);
  };
  Update<std::string_view> update(context);
  if (!update.prepare(path_argument(context), json::Kind::kArray, change)) return;
  update.reply([&](std::string_view popped) {
    popped.empty() ? context.reply.null() : context.reply.bulk(popped);
  });
  update.store(storage::DocumentEvent::kArrPop);
}

// JSON.ARRTRIM key path start stop
void json_arrtrim_command(CommandContext& context) {
  int64_t start = 0, stop = 0;
  if (!read_integer(context, context.arguments[3], start)) return;
  if (!read_integer(context, context.arguments[4], stop)) return;
  const auto change = [&](json::Editor& editor, const json::Match& array, std::string_view) {
    const int64_t size = length_of(editor.document(), array);
    if (size == 0) return size;
    const int64_t first = nearest_index(start, size), last = nearest_index(stop, size);
    if (start >= size || first > last) {
      editor.replace(array, "[]");
      return int64_t{0};
    }
    editor.keep_range(array, static_cast<size_t>(first), static_cast<size_t>(last),
                      static_cast<size_t>(size));
    return last - first + 1;
  };
  update_lengths(context, context.arguments[2], json::Kind::kArray,
                 storage::DocumentEvent::kArrTrim, change);
}

}  // namespace kvorum::server::documents
