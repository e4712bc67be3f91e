#include "server/shell/config/command_renames.h"

#include <algorithm>
#include <string>

#include "base/text.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

namespace {

// Lists of dangerous commands have these. Any other unknown name is a mistake, which would leave
// the command that was meant open.
constexpr std::string_view kCommandsOfRedisOnly =
    "arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget "
    "armset arnext arop arring arscan arseek arset trimslots vadd vcard "
    "vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim ";

// The name must hide a command of the table, or is not listed at all.
void take_name_away(const std::string& name, CommandNames& names) {
  if (find_command(name) != nullptr) {
    names[name].clear();
  } else {
    names.erase(name);
  }
}

}  // namespace

absl::Status rename_command(std::string_view from, std::string_view to, CommandNames& names) {
  const std::string old_name = base::lower(from);
  const std::string new_name = base::lower(to);
  const Command* command = find_command(table_name(names, old_name));
  if (command == nullptr) {
    if (std::ranges::count(base::split(kCommandsOfRedisOnly, " "), old_name) != 0) {
      return absl::UnimplementedError("kvorum does not have this command");
    }
    return absl::InvalidArgumentError("there is no such command, or it has been renamed already");
  }
  if (new_name == old_name) return absl::OkStatus();
  if (new_name.size() > kMaxCommandNameBytes) {
    return absl::InvalidArgumentError(
        base::concat("the new name is longer than ", kMaxCommandNameBytes, " bytes"));
  }
  if (find_command(table_name(names, new_name)) != nullptr) {
    return absl::InvalidArgumentError("another command has the new name");
  }
  take_name_away(old_name, names);
  if (new_name == command->name) {
    names.erase(new_name);
  } else if (!new_name.empty()) {
    names[new_name] = command->name;
  }
  return absl::OkStatus();
}

}  // namespace kvorum::server
