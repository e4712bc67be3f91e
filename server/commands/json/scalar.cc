// Commands that change booleans, numbers and strings.
#include "server/commands/json/handlers.h"
#include "server/commands/json/update.h"
#include "storage/json/quoting.h"

namespace kvorum::server::documents {
namespace {

// Reads the last argument.
bool read_operand(CommandContext& context, json::Kind kind, std::string& operand) {
  if (!read_value(context, context.arguments.back(), operand)) return false;
  return json::kind_of(operand) == kind ||
         fail_with(context, base::concat("ERR expected a ", kind_name(kind), " but found ",
                                         type_name(operand)));
}

std::string as_json_array(const std::vector<std::optional<std::string>>& numbers) {
  std::string text = "[";
  for (const std::optional<std::string>& number : numbers) {
    if (text.size() > 1) text += ',';
    base::append_long(text, number.value_or("null"));
  }
  text += ']';
  return text;
}

void update_numbers(CommandContext& context, json::Operation operation,
                    storage::DocumentEvent event) {
  std::string operand;
  if (!read_operand(context, json::Kind::kNumber, operand)) return;
  const auto change = [&](json::Editor& editor, const json::Match& match, std::string_view old) {
    absl::StatusOr<std::string> result = json::calculate(old, operation, operand);
    result.ok() ? editor.replace(match, *result) : editor.fail(result.status());
    return std::move(result).value_or("");
  };
  Update<std::string> update(context);
  if (!update.prepare(context.arguments[2], json::Kind::kNumber, change)) return;
  if (context.reply.protocol() == resp::Protocol::kResp3) {
    update.reply_all([&](std::string_view number) { reply_number(context, number); });
  } else if (update.is_legacy()) {
    update.reply([&](std::string_view number) { context.reply.bulk(number); });
  } else {
    context.reply.bulk(as_json_array(update.results()));
  }
  update.store(event);
}

}  // namespace

// JSON.NUMINCRBY key path number
void json_numincrby_command(CommandContext& context) {
  update_numbers(context, json::Operation::kAdd, storage::DocumentEvent::kNumIncrBy);
}

// JSON.NUMMULTBY key path number
void json_nummultby_command(CommandContext& context) {
  update_numbers(context, json::Operation::kMultiply, storage::DocumentEvent::kNumMultBy);
}

// JSON.NUMPOWBY key path number
void json_numpowby_command(CommandContext& context) {
  update_numbers(context, json::Operation::kPower, storage::DocumentEvent::kNumPowBy);
}

// JSON.TOGGLE key path
void json_toggle_command(CommandContext& context) {
  const auto change = [](json::Editor& editor, const json::Match& match, std::string_view old) {
    const std::string_view opposite = old == "true" ? "false" : "true";
    editor.replace(match, opposite);
    return opposite;
  };
  Update<std::string_view> update(context);
  if (!update.prepare(context.arguments[2], json::Kind::kBoolean, change)) return;
  update.reply([&](std::string_view value) {
    update.is_legacy() ? context.reply.bulk(value) : context.reply.integer(value == "true" ? 1 : 0);
  });
  update.store(storage::DocumentEvent::kToggle);
}

// JSON.STRAPPEND key [path] value
void json_strappend_command(CommandContext& context) {
  std::string tail;
  if (!check_argument_count(context, 4) || !read_operand(context, json::Kind::kString, tail))
    return;
  const int64_t added = static_cast<int64_t>(json::unquoted_size(tail));
  const auto change = [&](json::Editor& editor, const json::Match& match, std::string_view old) {
    editor.append_to_string(match, tail);
    return static_cast<int64_t>(json::unquoted_size(old)) + added;
  };
  const std::string_view path = context.arguments.size() == 4 ? context.arguments[2] : ".";
  update_lengths(context, path, json::Kind::kString, storage::DocumentEvent::kStrAppend, change);
}

}  // namespace kvorum::server::documents
