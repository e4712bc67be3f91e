#include "server/commands/scripting/shebang.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "base/text.h"
#include "resp/inline_arguments.h"
#include "server/commands/scripting/script_error.h"

namespace kvorum::server {

namespace {

// Empty if the line is malformed.
std::vector<std::string> shebang_words(std::string_view code) {
  constexpr size_t kMaxLineBytes = 64 << 10;
  const size_t end = code.find('\n');
  if (end > kMaxLineBytes) return {};
  std::string line(code.substr(0, end));
  std::vector<std::string_view> words;
  if (resp::split_inline(line, kMaxLineBytes, words) != resp::InlineResult::kSplit) return {};
  return {words.begin(), words.end()};
}

}  // namespace

bool ScriptFlags::add(std::string_view name) {
  const auto* found = std::find(std::begin(kScriptFlagNames), std::end(kScriptFlagNames), name);
  if (found == std::end(kScriptFlagNames)) return false;
  bits |= static_cast<uint8_t>(1 << (found - kScriptFlagNames));
  return true;
}

absl::StatusOr<ScriptFlags> flags_of_script(std::string_view body) {
  if (!body.starts_with("#!")) return ScriptFlags();
  if (body.find('\n') == std::string_view::npos) return script_error("ERR Invalid script shebang");
  const std::vector<std::string> words = shebang_words(body);
  if (words.empty()) return script_error("ERR Invalid engine in script shebang");
  if (words[0] != "#!lua")
    return script_error("ERR Unexpected engine in script shebang: ", words[0]);
  constexpr std::string_view kOption = "flags=";
  ScriptFlags flags{.declared = true};
  for (const std::string_view word : std::span(words).subspan(1)) {
    if (!word.starts_with(kOption)) return script_error("ERR Unknown lua shebang option: ", word);
    for (const std::string_view name : base::split(word.substr(kOption.size()), ",")) {
      if (!flags.add(name)) return script_error("ERR Unexpected flag in script shebang: ", name);
    }
  }
  return flags;
}

absl::StatusOr<std::string> name_of_library(std::string_view code) {
  if (!code.starts_with("#!")) return script_error("ERR Missing library metadata");
  const std::vector<std::string> words = shebang_words(code);
  if (words.empty()) return script_error("ERR Invalid library metadata");
  constexpr std::string_view kOption = "name=";
  std::optional<std::string_view> name;
  for (const std::string_view word : std::span(words).subspan(1)) {
    if (!base::equal_ignoring_case(word.substr(0, kOption.size()), kOption)) {
      return script_error("ERR Invalid metadata value given: ", word);
    }
    if (name)
      return script_error("ERR Invalid metadata value, name argument was given multiple times");
    name = word.substr(kOption.size());
  }
  if (!name) return script_error("ERR Library name was not given");
  if (!is_function_name(*name)) return script_error(kBadFunctionName);
  if (!base::equal_ignoring_case(words[0], "#!lua")) {
    return script_error("ERR Engine '", words[0].substr(2), "' not found");
  }
  return std::string(*name);
}

std::string_view without_shebang(std::string_view code) {
  return code.starts_with("#!") ? code.substr(std::min(code.find('\n'), code.size())) : code;
}

bool is_function_name(std::string_view name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '_';
  });
}

}  // namespace kvorum::server
