#include "server/shell/config/option_dir.h"

#include <string_view>
#include <vector>

#include "base/text.h"
#include "server/shell/config/directive.h"

namespace kvorum::server {
namespace {

// Editors and `echo` add these.
std::string_view value_of_file(std::string_view text) {
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  while (text.ends_with('\n') || text.ends_with('\r')) text.remove_suffix(1);
  return text;
}

absl::Status add_option_file(const ConfigFiles& files, const std::string& path,
                             OptionValues& values) {
  const std::string name = path.substr(path.rfind('/') + 1);
  const Option* option = OptionTable::find(name);
  if (option == nullptr || option->name == "option-dir") {
    return absl::InvalidArgumentError(
        base::concat("no option can be set by a file of this name; the nearest is ",
                     OptionTable::nearest(name)));
  }
  const absl::StatusOr<std::string> text = files.read(path);
  if (!text.ok()) return text.status();
  const std::string_view value = value_of_file(*text);
  // A file that was cut short, or filled from an unset variable, must not open the node to all.
  if (value.empty() && option->secret && !option->name.ends_with("previous-secret")) {
    return absl::InvalidArgumentError("it is empty; remove the file to run without this secret");
  }
  OptionTable scratch;
  if (absl::Status status = scratch.set(*option, value); !status.ok()) return status;
  if (values.emplace(option->name, scratch.get(*option)).second) return absl::OkStatus();
  return absl::InvalidArgumentError(base::concat("another file sets ", option->name, " too"));
}

}  // namespace

absl::StatusOr<OptionValues> read_option_dir(const ConfigFiles& files,
                                             const std::string& directory) {
  const absl::StatusOr<std::string> found = files.find_directory(directory);
  const absl::StatusOr<std::vector<std::string>> paths =
      found.ok() ? files.match(*found, "*") : found.status();
  if (!paths.ok()) {
    return absl::InvalidArgumentError(
        base::concat("option-dir: cannot read ", directory, ": ", paths.status().message()));
  }
  OptionValues values;
  for (const std::string& path : *paths) {
    if (path.ends_with('~')) continue;  // an editor's copy
    if (const absl::Status status = add_option_file(files, path, values); !status.ok()) {
      return absl::InvalidArgumentError(base::concat(path, ": ", status.message()));
    }
  }
  return values;
}

absl::Status apply_option_dir(const ConfigFiles& files, OptionTable& options) {
  const std::string directory = options.values().option_dir;
  if (directory.empty()) return absl::OkStatus();
  const absl::StatusOr<OptionValues> values = read_option_dir(files, directory);
  if (!values.ok()) return values.status();
  set_options(options, *values);
  for (const auto& [name, value] : *values) {
    const Option& option = *OptionTable::find(name);
    options.set_origin(option, {path_below(directory, name)});
    options.mark_from_directory(option);
  }
  return absl::OkStatus();
}

}  // namespace kvorum::server
