#include "server/commands/string/options.h"

namespace kvorum::server {

namespace {

// An option of one word; false if it is none or may not stand beside the others.
bool accept_word(std::string_view word, OptionsOf command, StringOptions& options) {
  const bool no_expiry = options.form == ExpiryForm::kNone;
  if (command == OptionsOf::kGetEx) {
    return is_word(word, "PERSIST") && no_expiry && (options.persist = true);
  }
  const bool no_test = options.condition.test == ValueTest::kNone;
  if (is_word(word, "NX")) {
    return no_test && !options.only_if_present && (options.only_if_absent = true);
  }
  if (is_word(word, "XX")) {
    return no_test && !options.only_if_absent && (options.only_if_present = true);
  }
  if (is_word(word, "GET")) return command == OptionsOf::kSet && (options.get = true);
  return is_word(word, "KEEPTTL") && no_expiry && (options.keep_expiry = true);
}

// The same for an option that takes `operand`.
bool accept_value_condition(std::string_view word, std::string_view operand,
                            StringOptions& options) {
  const ValueTest test = value_test(word);
  const ValueTest earlier = options.condition.test;
  if (test == ValueTest::kNone || options.only_if_absent || options.only_if_present ||
      (earlier != ValueTest::kNone && earlier != test)) {
    return false;
  }
  options.condition = {test, operand};
  return true;
}

}  // namespace

bool read_string_options(CommandContext& context, size_t first, OptionsOf command,
                         StringOptions& options) {
  const resp::Arguments arguments = context.arguments;
  for (size_t i = first; i < arguments.size(); ++i) {
    const ExpiryForm form = expiry_form(arguments[i]);
    if (form == ExpiryForm::kNone) {
      if (accept_word(arguments[i], command, options)) continue;
      if (command == OptionsOf::kSet && i + 1 < arguments.size() &&
          accept_value_condition(arguments[i], arguments[i + 1], options)) {
        ++i;
        continue;
      }
    } else if ((options.form == ExpiryForm::kNone || options.form == form) &&
               !options.keep_expiry && !options.persist && i + 1 < arguments.size()) {
      options.form = form;
      options.expiry = arguments[++i];
      continue;
    }
    return fail_with(context, kSyntaxError);
  }
  return true;
}

}  // namespace kvorum::server
