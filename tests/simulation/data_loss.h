// The ways in which one machine loses records that it has acknowledged, and keeps its directory.
// Scenarios and the nemesis share them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "tests/simulation/simulated_node.h"

namespace kvorum::simulation {

using Files = std::map<std::string, std::string>;  // contents by name
Files copy_directory(SimulatedNode& machine, const std::string& directory = "data");

class DataLoss {
 public:
  enum class Kind : uint8_t {
    kCopyInNewDirectory,
    kCopyOverDirectory,   // as cp does it
    kCopyOfChangedFiles,  // as rsync --delete does it
    kSegmentMissing,
    kSegmentEmpty,
    kSegmentShortened,
    kSegmentAndMarkMissing,
    // These lose what is not synced, after fsync was changed at run time.
    kPowerCut,
    kNewMount,
    kFailedWriteBack,
  };
  static constexpr size_t kKinds = static_cast<size_t>(Kind::kFailedWriteBack) + 1;
  static_assert(static_cast<size_t>(Fault::kFirstLoss) + kKinds == kFaultCount);

  // What the machine acknowledges from now on will be lost. REQUIRES: it is loaded.
  DataLoss(SimulatedNode& machine, Kind kind, std::string_view fsync = "never");

  // Ends the process, and takes the records. The caller tells the checkers.
  void strike();

 private:
  void put_copy_back();
  void remove(const std::string& path);

  SimulatedNode& machine_;
  const Kind kind_;
  const Files copy_;
};

}  // namespace kvorum::simulation
