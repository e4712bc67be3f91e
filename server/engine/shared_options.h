// Options of the cluster. CONFIG SET of a shared option (config_set_reaches_all_nodes()) is a write
// of one key in the system database, and each node puts in force what its keyspace has there. So
// the values hold whoever leads, and are undone, saved and restored with the keys. Belongs to the
// loop.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "resp/parser.h"
#include "server/engine/command/command.h"
#include "server/engine/option_changes.h"
#include "server/engine/options/options_key.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class SharedOptions {
 public:
  explicit SharedOptions(Node& node) : node_(node) {}

  // The row with which this CONFIG SET runs. If it changes options of the cluster, that is a copy
  // of the table's row with the flag kWrite; for those of the membership, also with kOfMembers.
  const Command& row_for(const Session& session, resp::Arguments arguments);
  // The error, or empty. This CONFIG SET must not change the cluster's options before the node
  // serves, nor one that describes the cluster where that is not possible, nor to values that do
  // not fit together.
  [[nodiscard]] std::string refusal_of(resp::Arguments arguments) const;
  // For the handler of CONFIG SET. REQUIRES: the command runs as a write (see row_for()).
  void change(const OptionValues& changes);
  // Logs this node's own values that are not defaults, so that they hold when another node leads.
  // REQUIRES: leading and serving, and no record is open.
  void share_own_values();
  // Sets options of this node alone. Returns the error of CONFIG SET if a port or a certificate
  // cannot be used; then nothing has changed.
  [[nodiscard]] std::string set_own(const OptionValues& changes);
  // Clears this option after ten minutes, unless it is set again, and keeps it out of the files.
  // For a previous secret that the user has not named: it may have been replaced because it leaked.
  void limit_old_secret(std::string_view name);
  void clear_expired_secrets();
  // When the limited secrets end, by option; monotonic.
  using SecretLimits = std::map<std::string, int64_t>;
  [[nodiscard]] const SecretLimits& secret_limits() const { return old_secrets_until_us_; }
  void set_secret_limit(const std::string& name, int64_t until_us);
  // The node's own value of a shared option, which is in force unless the log has one.
  void set_own_value(const Option& option, const std::string& value);
  // Whether a change of this shared option is written to the log, and so holds for all nodes.
  [[nodiscard]] bool goes_into_log(std::string_view name) const;
  // The changeable options that do not have the cluster's value.
  [[nodiscard]] OptionValues own_values() const;
  // The leader has executed these commands for a client of this node, at `record` or before. Sets
  // this node's own options that a CONFIG SET among them names beside shared ones.
  void set_at_leader(std::span<const std::vector<std::string>> commands, storage::Position record);
  // True if this node has relayed the OK of a CONFIG SET and has not applied it yet, for at most
  // write-timeout-ms. Commands that show options wait meanwhile.
  [[nodiscard]] bool behind() const;

  // Applies the options stored in the keyspace. Call it whenever they may have changed.
  void refresh();
  [[nodiscard]] bool has_clusters_value(std::string_view name) const;
  // The options that have the cluster's value, separated by commas.
  [[nodiscard]] std::string names() const;

 private:
  bool is_logged(const OptionChanges& changes, resp::Arguments arguments) const;
  void put_own_in_force(const OptionValues& values);
  void log_override(const Option& option, std::string_view value) const;

  Node& node_;
  Command writing_row_, membership_row_;
  std::string stored_;       // the value of kOptionsKey that is in force
  OptionValues overridden_;  // this node's own values, where the cluster's are in force
  storage::Lsn awaited_{0};
  int64_t awaited_until_us_ = 0;  // monotonic
  SecretLimits old_secrets_until_us_;
};

}  // namespace kvorum::server
