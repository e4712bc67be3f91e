#include "tests/simulation/data_loss.h"

#include "base/check.h"
#include "storage/log/frame.h"

namespace kvorum::simulation {

Files copy_directory(SimulatedNode& machine, const std::string& directory) {
  const auto names = machine.disk().list(directory);
  CHECK(names.ok());
  Files files;
  for (const std::string& name : *names)
    files[name] = machine.disk().contents(directory + "/" + name);
  return files;
}

DataLoss::DataLoss(SimulatedNode& machine, Kind kind, std::string_view fsync)
    : machine_(machine), kind_(kind), copy_(copy_directory(machine)) {
  if (kind >= Kind::kPowerCut) machine.set_option("fsync", fsync);
}

void DataLoss::remove(const std::string& path) {
  CHECK(machine_.disk().remove(path).ok() && machine_.disk().sync_directory("data").ok());
}

void DataLoss::put_copy_back() {
  for (const auto& [name, contents] : copy_directory(machine_)) {
    const bool changed = !copy_.contains(name) || copy_.at(name) != contents;
    if (kind_ == Kind::kCopyInNewDirectory || (kind_ == Kind::kCopyOfChangedFiles && changed))
      remove("data/" + name);
  }
  for (const auto& [name, contents] : copy_) {
    const std::string path = "data/" + name;
    if (kind_ == Kind::kCopyOverDirectory || !machine_.disk().exists(path))
      machine_.disk().overwrite(path, contents);
  }
}

void DataLoss::strike() {
  machine_.needs_repair = true;
  machine_.crash();
  storage::SimulatedDisk& disk = machine_.disk();
  std::string segment, mark;
  for (const auto& [name, contents] : copy_directory(machine_)) {
    if (name.starts_with("segment-")) segment = "data/" + name;
    if (name.starts_with("end-")) mark = "data/" + name;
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
