#include "tests/simulation/backup_checker.h"

#include <string>

#include "base/text.h"
#include "server/engine/persistence/persistence.h"
#include "storage/snapshot/snapshot_file.h"

namespace kvorum::simulation {

void take_checked_backup(World& world, const LogChecker& logs, SimulatedNode& machine) {
  const std::string path = base::concat("/backup-", world.now_us());
  const auto check = [&world, &machine, path,
                      committed = logs.committed()](const absl::Status& status) {
    if (!status.ok()) return;
    const auto snapshots = storage::list_snapshots(machine.disk(), path);
    if (!snapshots.ok()) return;  // the power has just gone
    world.faults.count(Fault::kBackupChecked);
    if (snapshots->size() != 1 || snapshots->front().lsn.value() < committed) {
      world.fail("a backup of node ", machine.id(), " lacks lsn ", committed,
                 ", which was committed before");
    }
  };
  machine.post([&machine, path, check] {
    machine.node()->persistence().start_backup(path, check).IgnoreError();
  });
}

}  // namespace kvorum::simulation
