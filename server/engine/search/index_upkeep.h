// Decides when the search indexes (storage/search/indexes.h) get the loop's time, and which
// commands have to wait for them. Each node does it for itself. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "resp/parser.h"
#include "server/engine/command/command.h"
#include "server/engine/keys/key_access.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/search/long_searches.h"
#include "storage/search/indexes.h"
#include "storage/search/parts/search_settings.h"
#include "storage/search/query_defaults.h"

namespace kvorum::server {

class IndexUpkeep {
 public:
  using MayRead = absl::FunctionRef<bool(const search::NamedIndex&)>;

  explicit IndexUpkeep(TaskContext& task) : task_(task) {}

  void options_changed();
  // See Node::tick() and Node::tick_wanted().
  bool tick();
  [[nodiscard]] bool tick_wanted() const {
    return indexes_.backlog() != 0 || indexes_.building() || indexes_.memory().has_dropped() ||
           long_searches_.tick_wanted();
  }
  void end_turn();
  // Call it after each write command. Writers pay for their keys, so they cannot outrun the
  // indexes.
  // A command that is refused is about to be undone: following it might drop an index.
  void keep_up(const KeyAccess& keys) {
    if (indexes_.backlog() > kBacklogOfWriters && !keys.refused()) [[unlikely]]
      refresh_down_to(kBacklogOfWriters / 2);
  }
  // Afterwards the indexes show every change so far.
  void refresh() { refresh_down_to(0); }

  // Works on the indexes that are being built for about a millisecond. REQUIRES: no definition has
  // changed since open().
  void build_slice();
  // The index of this name, refreshed; null if there is none. A short build is finished first.
  [[nodiscard]] search::NamedIndex* open(std::string_view name);
  // The same without a refresh or a build.
  [[nodiscard]] search::NamedIndex* find(std::string_view name) {
    return follow() ? indexes_.find(name) : nullptr;
  }
  // For the session's queries in an index that open() has given. Valid until the keyspace changes.
  [[nodiscard]] search::QueryDefaults defaults_for(const Session& session,
                                                   const search::NamedIndex& named) const;
  [[nodiscard]] search::SettingDigests& digests() { return digests_; }
  // Without a refresh.
  [[nodiscard]] search::Indexes& indexes() { return indexes_; }
  [[nodiscard]] LongSearches& long_searches() { return long_searches_; }

  // True if the command, or one of its transaction, needs an index that this node cannot show yet.
  [[nodiscard]] bool needs_unready_index(const Session& session, const Command& command,
                                         resp::Arguments arguments);
  // The same, unless waiting is of no use, or the build has taken write-timeout-ms already.
  [[nodiscard]] bool must_wait_for_build(const Session& session, const Command& command,
                                         resp::Arguments arguments);
  // True if it opens a cursor, or needs one that this node lacks: cursors are kept at the leader,
  // so that a client finds them through any node. Also true for FT.INFO: the leader answers for
  // nodes that are still building, so its progress says whether every node can answer. And true for
  // any search among several shards, as only leaders have links.
  [[nodiscard]] bool needs_leader(const Session& session, const Command& command,
                                  resp::Arguments arguments);
  // The same for one command, as inside a script.
  [[nodiscard]] bool needs_leader(const Command& command, resp::Arguments arguments);
  // True if the command, or one of its transaction, names a cursor whose last page another node has
  // yet to confirm. False once that page is older than write-timeout-ms.
  [[nodiscard]] bool must_wait_for_receipt(const Session& session, const Command& command,
                                           resp::Arguments arguments);
  // True while the session's PatternJob is at work. It begins one if there is none for the index
  // that the command names now.
  [[nodiscard]] bool must_wait_for_patterns(Session& session, const Command& command,
                                            resp::Arguments arguments, MayRead may_read);
  // For /ready, once the node has caught up with the log: true until the indexes that were there at
  // its start, or came with a snapshot, are built. A later one takes no node out of service.
  [[nodiscard]] bool delays_readiness();
  [[nodiscard]] bool gave_up_for_memory() const { return data_when_given_up_.has_value(); }

 private:
  static constexpr size_t kBacklogOfWriters = 32;

  // False: this node has no keys to index, or none yet.
  bool follow();
  void refresh_down_to(size_t keys);
  void retry_builds_if_data_shrank();
  void report_giving_up();
  void link_vectors();
  template <class Arguments>
  bool is_for_leader(const Command& command, const Arguments& arguments);
  // Null if there is none.
  const search::NamedIndex* first_unready_index(const Session& session, const Command& command,
                                                resp::Arguments arguments);
  template <class Arguments>
  const search::NamedIndex* unready_index_of(const Session& session, const Command& command,
                                             const Arguments& arguments);

  TaskContext& task_;
  search::Indexes indexes_;
  search::SettingDigests digests_;
  LongSearches long_searches_{task_};
  bool is_linking_ = false;
  const storage::Keyspace* keyspace_ = nullptr;  // only compared
  bool was_ready_ = false;                       // with this keyspace
  // While indexes are given up: the memory of the data then.
  std::optional<uint64_t> data_when_given_up_;
};

}  // namespace kvorum::server
