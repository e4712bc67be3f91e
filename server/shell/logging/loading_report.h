// Shows how far loading the data directory has come: a bar if standard error is a terminal, else a
// line in the log every few seconds. Loop thread only.
#pragma once

#include <cstdint>

#include "base/progress.h"
#include "server/engine/host/loading_progress.h"

namespace kvorum::server {

class LoadingReport {
 public:
  // When loading has ended, takes the bar away and logs the totals.
  void show(const LoadingProgress& progress, int64_t now_us);

 private:
  const bool on_terminal_ = base::has_place_for_bar(/*many_lines=*/false);
  base::Progress bar_{on_terminal_};
  int64_t logged_us_ = 0;
};

}  // namespace kvorum::server
