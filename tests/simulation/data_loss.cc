#include "tests/simulation/data_loss.h"

#include "base/check.h"
#include "storage/log/frame.h"

namespace kvorum::simulation {

DataLoss::DataLoss(SimulatedNode& machine, Kind kind, std::string_view fsync)
    : machine_(machine), kind_(kind), copy_(read_files()) {
  if (kind >= Kind::kPowerCut) machine.set_option("fsync", fsync);
}

std::map<std::string, std::string> DataLoss::read_files() const {
  const auto names = machine_.disk().list("data");
  CHECK(names.ok());
  std::map<std::string, std::string> files;
  for (const std::string& name : *names)
    files["data/" + name] = machine_.disk().contents("data/" + name);
  return files;
}

void DataLoss::remove(const std::string& path) {
  CHECK(machine_.disk().remove(path).ok() && machine_.disk().sync_directory("data").ok());
}

void DataLoss::put_copy_back() {
  for (const auto& [path, contents] : read_files()) {
    const bool changed = !copy_.contains(path) || copy_.at(path) != contents;
    if (kind_ == Kind::kCopyInNewDirectory || (kind_ == Kind::kCopyOfChangedFiles && changed))
      remove(path);
  }
  for (const auto& [path, contents] : copy_) {
    if (kind_ == Kind::kCopyOverDirectory || !machine_.disk().exists(path))
      machine_.disk().overwrite(path, contents);
  }
}

void DataLoss::strike() {
  machine_.needs_repair = true;
  machine_.crash();
  storage::SimulatedDisk& disk = machine_.disk();
  std::string segment, mark;
  for (const auto& [path, contents] : read_files()) {
    if (path.starts_with("data/segment-")) segment = path;
    if (path.starts_with("data/end-")) mark = path;
  }
  switch (kind_) {
    case Kind::kCopyInNewDirectory:
    case Kind::kCopyOverDirectory:
    case Kind::kCopyOfChangedFiles:
      return put_copy_back();
    case Kind::kSegmentAndMarkMissing:
      remove(mark);
      return remove(segment);
    case Kind::kSegmentMissing:
      return remove(segment);
    case Kind::kSegmentEmpty:
      return disk.overwrite(segment, "");
    case Kind::kSegmentShortened:
      return disk.overwrite(segment, disk.contents(segment).substr(0, storage::kFrameUnitBytes));
    case Kind::kNewMount:
      return disk.mount_again();
    case Kind::kFailedWriteBack:
      return disk.drop_unsynced(segment);
    case Kind::kPowerCut:
      disk.mount_again();  // a torn tail would give the loss away
      return machine_.power_cut();
  }
}

}  // namespace kvorum::simulation
