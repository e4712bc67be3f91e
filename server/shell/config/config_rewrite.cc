#include "server/shell/config/config_rewrite.h"

#include <toml++/toml.h>

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/shell/config/config_file.h"
#include "server/shell/config/directive.h"
#include "server/shell/config/redis_rewrite.h"

namespace kvorum::server {

namespace {

// A part of the text that is replaced.
struct Replacement {
  size_t begin = 0;
  size_t end = 0;
  std::string text;
};

std::string toml_string(std::string_view text) {
  std::ostringstream out;
  out << toml::value<std::string>(std::string(text));
  return out.str();
}

std::string toml_value(const Option& option, const OptionTable& options) {
  const std::string text = options.get(option);
  switch (option.type) {
    case OptionType::kBoolean:
      return text == "yes" ? "true" : "false";
    case OptionType::kInteger:
    case OptionType::kSeconds:
    case OptionType::kBytes:
    case OptionType::kFraction:
      return text;
    case OptionType::kStringList: {
      std::istringstream words(text);
      std::string list, word;
      while (words >> word) list += base::concat(list.empty() ? "" : ", ", toml_string(word));
      return base::concat("[", list, "]");
    }
    case OptionType::kBytesOrPercent:
    case OptionType::kOctal:
    case OptionType::kString:
    case OptionType::kChoice:
    case OptionType::kEvents:
    case OptionType::kThreeNumbers:
    case OptionType::kRules:
    case OptionType::kQuorum:
      return toml_string(text);
  }
  return toml_string(text);
}

// The parser counts lines and characters from 1.
size_t offset_of(std::string_view text, toml::source_position position) {
  size_t offset = 0;
  for (auto line = position.line; line > 1; --line) offset = text.find('\n', offset) + 1;
  for (auto column = position.column; column > 1 && offset < text.size(); --column) {
    const auto goes_on = [&] { return (static_cast<uint8_t>(text[offset]) & 0xc0) == 0x80; };
    ++offset;
    while (offset < text.size() && goes_on()) ++offset;
  }
  return offset;
}

// Adds "key = value" to a section, in the way in which the file writes that section.
Replacement addition(std::string_view text, std::string_view name, const toml::table& section,
                     const std::vector<std::string>& assignments) {
  const std::string_view line_end = line_end_of(text);
  const size_t begin = offset_of(text, section.source().begin);
  std::string added;
  if (section.is_inline()) {  // node = {port = 1}
    for (const std::string& each : assignments)
      added += base::concat(added.empty() ? "" : ", ", each);
    return {begin + 1, begin + 1, section.empty() ? added : added + ", "};
  }
  if (text.substr(begin).starts_with('[') || section.empty()) {  // [node]
    for (const std::string& each : assignments) added += base::concat(line_end, each);
    const size_t end = std::min(text.find_first_of("\r\n", begin), text.size());
    return {end, end, added};
  }
  // node.port = 1
  for (const std::string& each : assignments) added += base::concat(name, ".", each, line_end);
  const size_t line = offset_of(text, {section.cbegin()->first.source().begin.line, 1});
  return {line, line, added};
}

std::vector<Replacement> replacements(std::string_view text, const toml::table& file,
                                      const OptionTable& before, const OptionTable& options) {
  std::vector<Replacement> all;
  std::vector<std::pair<std::string_view, std::vector<std::string>>> missing;  // by section
  for (const Option& option : OptionTable::options()) {
    if (!options.belongs_in_file(option) || before.get(option) == options.get(option)) continue;
    const std::string written = toml_value(option, options);
    if (const toml::node* value = file[option.section][option.key()].node()) {
      const toml::source_region& where = value->source();
      all.push_back({offset_of(text, where.begin), offset_of(text, where.end), written});
      continue;
    }
    if (missing.empty() || missing.back().first != option.section) {
      missing.emplace_back().first = option.section;
    }
    missing.back().second.push_back(base::concat(option.key(), " = ", written));
  }
  const std::string_view line_end = line_end_of(text);
  std::string behind;  // sections that the file does not have
  for (const auto& [name, assignments] : missing) {
    if (const toml::table* section = file[name].as_table()) {
      all.push_back(addition(text, name, *section, assignments));
      continue;
    }
    behind += base::concat("[", name, "]", line_end);
    for (const std::string& each : assignments) behind += base::concat(each, line_end);
  }
  if (!behind.empty()) {
    const bool ends = text.empty() || text.ends_with('\n');
    all.push_back({text.size(), text.size(), base::concat(ends ? "" : line_end, behind)});
  }
  return all;
}

// The file that `path` names now, behind all symbolic links. It may be missing: a link to a deleted
// file must not be replaced by a file.
absl::StatusOr<std::string> present_target(const std::string& path) {
  constexpr int kMaxLinks = 40;  // as in Linux
  std::error_code error;
  std::filesystem::path target = path;
  for (int links = 0; links < kMaxLinks && std::filesystem::is_symlink(target, error); ++links) {
    const std::filesystem::path next = std::filesystem::read_symlink(target, error);
    if (!error) target = target.parent_path() / next;
  }
  // Also the directories, so that the same file is read and replaced if one is swapped meanwhile.
  target = std::filesystem::weakly_canonical(target, error);
  if (error) {
    return absl::UnavailableError(base::concat("cannot read ", path, ": ", error.message()));
  }
  // /dev/stdin can lead to an open file that is in no directory any more.
  if (std::filesystem::exists(path, error) && !std::filesystem::exists(target, error)) {
    return absl::UnavailableError(base::concat(path, " leads to a deleted file"));
  }
  return target.string();
}

}  // namespace

absl::StatusOr<std::string> rewrite_config(std::string_view text, const std::string& name,
                                           const OptionTable& options) {
  // The parser does not count it among the characters of the first line.
  std::string result(text.starts_with(kByteOrderMark) ? kByteOrderMark : "");
  text.remove_prefix(result.size());
  OptionTable before;
  if (absl::Status status = read_config(text, name, before); !status.ok()) return status;
  std::vector<Replacement> all = replacements(text, toml::parse(text, name), before, options);
  std::stable_sort(all.begin(), all.end(),
                   [](const Replacement& a, const Replacement& b) { return a.begin < b.begin; });
  size_t at = 0;
  for (const Replacement& each : all) {
    result += text.substr(at, each.begin - at);
    result += each.text;
    at = each.end;
  }
  result += text.substr(at);

  // TOML cannot hold every value: a password may be no UTF-8.
  OptionTable after;
  const bool valid = read_config(result, name, after).ok();
  const bool same = std::ranges::all_of(OptionTable::options(), [&](const Option& each) {
    return !options.belongs_in_file(each) || after.get(each) == options.get(each);
  });
  if (valid && same) return result;
  return absl::InvalidArgumentError(
      base::concat(name, " is left as it is: an option has a value that TOML cannot hold"));
}

absl::Status rewrite_config_file(const std::string& path, ConfigSyntax syntax,
                                 const OptionTable& options, const CommandNames& renamed,
                                 const ConfigFiles& files) {
  std::error_code ignored;  // reading tells what is wrong
  if (std::filesystem::is_other(path, ignored)) {
    return absl::InvalidArgumentError(base::concat(path, " is a pipe or a device"));
  }
  const absl::StatusOr<std::string> target = present_target(path);
  if (!target.ok()) return target.status();
  absl::StatusOr<std::string> text = files.read(*target);
  const bool removed = absl::IsNotFound(text.status());
  if (removed) text = std::string();
  if (!text.ok()) {
    return absl::UnavailableError(
        base::concat("cannot read ", path, ": ", text.status().message()));
  }
  const absl::StatusOr<std::string> wanted =
      syntax == ConfigSyntax::kToml ? rewrite_config(*text, path, options)
                                    : rewrite_redis_config(*text, path, options, renamed, files);
  if (!wanted.ok()) return wanted.status();
  if (*wanted == *text && !removed) return absl::OkStatus();
  return replace_config_file(*target, *wanted);
}

}  // namespace kvorum::server
