#include "server/shell/loop/option_watch.h"

#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/access/access.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/membership_options.h"
#include "server/engine/shared_options.h"

namespace kvorum::server {
namespace {

constexpr int64_t kOptionReadIntervalUs = 1'000'000;
// A file that is being written may look whole. So a change counts once it has lasted this long.
constexpr int64_t kOptionSettleUs = 250'000;

// The option that holds the old value of a secret; empty if there is none.
std::string previous_secret_of(const Option& option) {
  if (option.name != base::concat(option.section, "-secret")) return {};
  return base::concat(option.section, "-previous-secret");
}

}  // namespace

OptionWatch::OptionWatch(Node& node, ReadFiles read) : node_(node), read_(std::move(read)) {
  for (const Option& option : OptionTable::options()) {
    applied_.emplace(option.name, node.options().get(option));
  }
}

void OptionWatch::tick() {
  if (read_ == nullptr) return;
  // kvorum-ctl removes a node with CONFIG SET peers, and the file may never change. Apply the file
  // again, or the node would ask for its removal after it is added back.
  const Options& options = node_.options().values();
  if (options.members_follow_peers && cluster_of(node_).removed() && !lists_itself(options))
    applied_["peers"] = node_.options().get(*OptionTable::find("peers"));
  if (reading_) return;
  const int64_t now_us = node_.host().monotonic_us();
  if (now_us < read_at_us_) return;
  reading_ = true;
  const auto files = std::make_shared<absl::StatusOr<OptionValues>>();
  node_.host().run(
      Lane::kBackground, [files, read = read_] { *files = read(); },
      [this, files] { apply_changed_files(*files); });
}

void OptionWatch::apply_changed_files(const absl::StatusOr<OptionValues>& files) {
  reading_ = false;
  const bool settled = !files.ok() || std::exchange(seen_, *files) == *files;
  read_at_us_ = node_.host().monotonic_us() + (settled ? kOptionReadIntervalUs : kOptionSettleUs);
  if (!settled) return;
  std::set<std::string> errors;
  if (!files.ok()) errors.emplace(files.status().message());
  const std::string old_password = node_.options().values().requirepass;
  for (const auto& [name, value] : files.value_or(OptionValues())) {
    if (applied_.at(name) == value) continue;
    const std::string error = apply(*OptionTable::find(name), *files);
    if (!error.empty()) errors.insert(base::concat(name, ": ", error));
  }
  // After all files, because requirepass-overlap may have changed with it.
  // Beside a password of its own, the default user has not accepted the old requirepass.
  if (old_password != node_.options().values().requirepass &&
      !node_.access().users().default_has_own_password())
    node_.access().users().password().note_own_change(old_password);
  for (const std::string& error : errors) {
    if (errors_.contains(error)) continue;
    node_.host().log(LogLevel::kWarning,
                     base::concat("a change in option-dir is not applied: ", error));
  }
  errors_ = std::move(errors);
}

std::string OptionWatch::apply(const Option& option, const OptionValues& files) {
  if (!option.changeable || is_shared(option) || is_membership_option(option.name) ||
      node_.shared_options().has_clusters_value(option.name)) {
    return "this option needs a restart";
  }
  const std::string name(option.name), previous = previous_secret_of(option);
  const std::string before = node_.options().get(option);
  OptionValues values = {{name, files.at(name)}};
  const bool replaces_secret = !previous.empty() && before != files.at(name);
  if (replaces_secret) values[previous] = files.contains(previous) ? files.at(previous) : before;
  if (std::string error = set(values); !error.empty()) return error;
  if (replaces_secret && !files.contains(previous))
    node_.shared_options().limit_old_secret(previous);
  applied_[name] = files.at(name);
  if (is_login_option(name)) cluster_of(node_).file_edits().take_login_edit(name);
  node_.host().log(LogLevel::kInfo, base::concat(name, " has changed in option-dir"));
  return {};
}

std::string OptionWatch::set(const OptionValues& values) {
  std::vector<std::string_view> command = {"config", "set"};
  for (const auto& [name, value] : values) command.insert(command.end(), {name, value});
  if (std::string error = node_.shared_options().refusal_of(command); !error.empty()) return error;
  const OptionChanges changes = read_option_changes(node_.options(), command, OptionScope::kNode);
  if (!changes.error.empty()) return changes.error;
  if (std::string error = node_.shared_options().set_own(changes.own); !error.empty()) return error;
  for (const auto& [name, value] : values)
    node_.options().mark_from_directory(*OptionTable::find(name));
  return {};
}

}  // namespace kvorum::server
