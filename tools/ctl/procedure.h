// One run of a command that changes something. Each attempt first asks all that could refuse, then
// calls begin() with its plan, and then acts. Before a step, it registers how to put that step
// back. Blocks, and prints its progress.
#pragma once

#include <chrono>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "tools/ctl/node_client.h"
#include "tools/ctl/options.h"

namespace kvorum::ctl {

using Plan = std::vector<std::string>;  // one line for each step

// "SHARD ADD b:7000 at a:7000"
[[nodiscard]] std::string step_text(const Command& command, std::string_view address);

class Procedure {
 public:
  // Puts a step back if it can, and returns a sentence about the state that is left. The earlier
  // connections may be broken, so it opens its own.
  using Undo = std::function<std::string()>;

  explicit Procedure(const Options& options);

  [[nodiscard]] const Options& options() const { return options_; }
  [[nodiscard]] bool has_sent() const { return has_sent_; }

  // All calls together have the time of --timeout.
  [[nodiscard]] absl::Status keep_trying(absl::FunctionRef<absl::Status()> attempt);
  // Prints the steps that no earlier attempt has printed. False: this is a dry run, so do not act.
  [[nodiscard]] bool begin(const Plan& plan);
  // Sends nothing after a stop signal.
  [[nodiscard]] absl::Status send(NodeClient& node, const Command& command);
  // Also prints the command, and lists it as done if the run fails.
  [[nodiscard]] absl::Status send_and_say(NodeClient& node, const Command& command);

  // Does nothing if `name` is registered already.
  void on_failure(const std::string& name, Undo undo);
  // Drops the entries whose names begin with `prefix`.
  void forget(std::string_view prefix);
  // While clients are held up, attempts go on only for kShortTimeout.
  void begin_outage();
  void end_outage() { deadline_ = end_; }

  // Prints `success`. After a failure it runs the undo list, newest first, and adds the state that
  // is left to the error.
  [[nodiscard]] absl::Status finish(const absl::Status& status, std::string_view success = {});

 private:
  struct NamedUndo {
    std::string name;
    Undo undo;
  };

  const Options& options_;
  const std::chrono::steady_clock::time_point end_;
  std::chrono::steady_clock::time_point deadline_;  // before end_ during an outage
  std::set<std::string> shown_;
  bool has_sent_ = false;
  std::vector<std::string> done_;
  std::vector<NamedUndo> undo_list_;
};

}  // namespace kvorum::ctl
