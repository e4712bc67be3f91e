// Whether a cluster without a table of regions may serve, or may be a region that has lost its
// disks. Without region-join that looks like a first region before REGION CREATE, so both serve no
// keys. The same goes for a backup that may be older than REGION CREATE. Belongs to the loop.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "server/engine/node.h"
#include "server/engine/persistence/early_backup_note.h"

namespace kvorum::server {

class LossCheck {
 public:
  // `has_left`: see Regions::has_left().
  LossCheck(Node& node, std::function<bool()> has_left);

  // True if it has a region's name and secret, and has never been in use.
  [[nodiscard]] bool awaits_creation() const;
  // True if it was restored with a region's name and secret, from a backup in which it is no
  // region.
  [[nodiscard]] bool is_early_backup() const;
  // True if another region lists this cluster's region-name.
  [[nodiscard]] bool has_lost_its_region() const;
  // Goes on after "this cluster ". REQUIRES: has_lost_its_region().
  [[nodiscard]] std::string loss_in_words() const;

  void note_table_change();
  void note_counted_as_member(std::string_view by);
  // Call it before a command that may delete the last key.
  void note_use();
  // Call it when the cluster becomes a region, or stops being one. Adds to the open record.
  void forget_early_backup() { early_backup_.remove(); }
  // REQUIRES: no record is open.
  void tick();

 private:
  [[nodiscard]] bool has_name_and_secret() const;
  [[nodiscard]] bool expects_creation() const;
  [[nodiscard]] bool has_been_in_use() const;

  Node& node_;
  const std::function<bool()> has_left_;
  EarlyBackupNote early_backup_;
  // Set if region lost_name_told_by_ lists this cluster's region-name, though it is not a region.
  std::string lost_name_, lost_name_told_by_;
  bool was_region_ = false;   // since this process started
  bool seen_in_use_ = false;  // has_been_in_use() was true in this process
};

}  // namespace kvorum::server
