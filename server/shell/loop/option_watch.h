// Applies changes of the files in option-dir to the running node, as CONFIG SET would. Loop thread
// only; the files are read on the background thread.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "server/engine/node.h"
#include "server/engine/option_changes.h"

namespace kvorum::server {

class OptionWatch {
 public:
  using ReadFiles = std::function<absl::StatusOr<OptionValues>()>;

  // `read`: null if there is no directory. REQUIRES: the node's options are those of the start.
  OptionWatch(Node& node, ReadFiles read);

  // Call every few milliseconds.
  void tick();

 private:
  void apply_changed_files(const absl::StatusOr<OptionValues>& files);
  // These return the error, or an empty string.
  std::string apply(const Option& option, const OptionValues& files);
  std::string set(const OptionValues& values);

  Node& node_;
  const ReadFiles read_;
  bool reading_ = false;  // a job is on the background thread
  int64_t read_at_us_ = 0;
  OptionValues seen_;             // at the last reading
  OptionValues applied_;          // of all options: only a changed file undoes a CONFIG SET
  std::set<std::string> errors_;  // at the last reading; each is logged once
};

}  // namespace kvorum::server
