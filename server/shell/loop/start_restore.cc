#include "server/shell/loop/start_restore.h"

#include <optional>
#include <string_view>

#include "base/progress.h"
#include "server/import/first_restore.h"
#include "server/shell/http/metrics_site.h"
#include "server/shell/process/signals.h"

namespace kvorum::server {

absl::Status restore_before_start(Host& host, const OptionTable& table, bool founder) {
  const Options& options = table.values();
  const auto store = prepare_first_restore(host, options, founder);
  if (!store.ok() || *store == nullptr) return store.status();
  const CancelAtStopSignal cancel(**store);
  // A restore may take minutes, and a probe that got no answer would end the process.
  std::optional<MetricsSite> site;
  if (options.metrics_port != 0) {
    absl::Status status = site.emplace(host, nullptr, "restoring").open(options);
    if (!status.ok()) return status;
  }
  base::Progress progress(base::has_place_for_bar(/*many_lines=*/false));
  progress.log_with([&host](std::string_view line) { host.log(LogLevel::kInfo, line); });
  const absl::Status status = restore_at_first_start(host, table, **store, progress);
  // The signal may have come after the last object was read.
  return status.ok() ? (*store)->check_cancelled() : status;
}

}  // namespace kvorum::server
