#include "server/regions/joining/copied_quorums.h"

#include <string_view>

#include "base/text.h"
#include "server/engine/node.h"
#include "server/engine/shared_options.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server {

namespace {

constexpr std::string_view kReadQuorumOption = "region-read-quorum",
                           kWriteQuorumOption = "region-write-quorum";

}  // namespace

void encode_quorums(const TaskContext& task, uint32_t joiner_version, std::string& part) {
  // Only a region of one node can have quorums in force.
  if (joiner_version < storage::kCopiedQuorumsVersion || task.cluster.status.members > 1) return;
  const auto add = [&part](std::string_view name, std::string_view value) {
    if (value == "1") return;
    storage::encode_effect({.database = storage::kSystemDatabase, .key = name, .value = value},
                           part);
  };
  add(kReadQuorumOption, task.options.region_read_quorum);
  add(kWriteQuorumOption, task.options.region_write_quorum);
}

bool take_quorum(Node& node, const storage::Effect& effect) {
  if (effect.database != storage::kSystemDatabase || effect.kind != storage::EffectKind::kSet ||
      (effect.key != kReadQuorumOption && effect.key != kWriteQuorumOption)) {
    return false;
  }
  const Option& option = *OptionTable::find(effect.key);
  const bool has_own = node.options().has_origin(option) || !node.options().is_default(option);
  if (has_own || node.cluster_status().members > 1) return true;
  OptionTable checked = node.options();
  if (!checked.set(option, effect.value).ok()) return false;
  node.shared_options().change({{std::string(option.name), checked.get(option)}});
  node.host().log(LogLevel::kInfo, base::concat("this region takes ", option.name, " ",
                                                checked.get(option), " from the primary"));
  return true;
}

}  // namespace kvorum::server
