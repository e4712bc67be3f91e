#include "server/engine/persistence/early_backup_note.h"

#include "server/engine/keys/task_context.h"
#include "server/engine/log/record_log.h"
#include "storage/keyspace/system_string.h"

namespace kvorum::server {

bool EarlyBackupNote::is_logged() const {
  return !storage::system_string(task_.keyspace(), key_).empty();
}

bool EarlyBackupNote::was_restored() const {
  return (task_.log.started_from_backup() && !ignores_own_start_) || is_logged();
}

void EarlyBackupNote::tick(bool is_early_backup, bool has_options) {
  const bool logged = is_logged();
  const bool wanted = logged ? has_options : is_early_backup;
  if (wanted == logged || task_.log.record_open() || !task_.may_write({})) return;
  task_.changes.set_system_key(key_, wanted ? "1" : "");
  task_.changes.seal();
}

void EarlyBackupNote::remove() {
  if (is_logged()) task_.changes.set_system_key(key_, {});
}

}  // namespace kvorum::server
