// All search indexes of a node, and how they follow its keyspace. Applying and undoing an effect
// only notes the key in a backlog, so neither can fail. The owner then calls the functions here, a
// little at a time. docs/internals/search.md has the design. Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/text.h"
#include "storage/keyspace/keys_to_index.h"
#include "storage/keyspace/keyspace.h"
#include "storage/search/index.h"

namespace kvorum::search {

// A stored definition, and what this node has built of it.
struct NamedIndex {
  enum class Stage : uint8_t {
    kWaiting,  // for the next walk over the keyspace
    kListing,  // that walk finds its keys
    kReading,  // their values, so its size is known
    kReady,
    kGivenUp,  // for lack of memory, or as this version of kvorum does not understand the
               // definition
  };

  [[nodiscard]] bool is_building() const { return stage < Stage::kReady; }

  std::string name, stored;
  absl::StatusOr<Definition> definition;
  std::unique_ptr<Index> index;  // null if kGivenUp
  Stage stage = Stage::kWaiting;
  int64_t begun_us = 0;        // when its build began
  uint64_t uses = 0;           // by FT.SEARCH and FT.INFO, at this node
  unsigned used_dialects = 0;  // a bit for each
};

class Indexes {
 public:
  using ByName = std::map<std::string, NamedIndex, std::less<>>;
  using Aliases = std::map<std::string, std::string, std::less<>>;

  // Notices changed definitions, and a table or keyspace that has been replaced. Call it before the
  // functions below, which REQUIRE that neither has happened since.
  void follow(storage::Keyspace& keyspace, int64_t now_us);

  // Keys whose changes the indexes do not show yet.
  [[nodiscard]] size_t backlog() const { return backlog_ == nullptr ? 0 : backlog_->size(); }
  // Takes a few keys off the backlog.
  void refresh_some(storage::Keyspace& keyspace);
  // Until the next refresh, the indexes show `entry` in place of what the keyspace has. Null: none.
  void override_until_refresh(std::string_view key, const storage::Entry* entry);

  [[nodiscard]] bool building() const { return !building_.empty(); }
  // Works on the new indexes for about 100 µs. REQUIRES: building().
  void build_some(storage::Keyspace& keyspace);

  // Work for the linker's thread; null if there is none now. REQUIRES: the last job has run.
  [[nodiscard]] LinkJob next_link_job(storage::Keyspace& keyspace);

  // An index that would take the keyspace's kept_bytes() above this is given up. Its definition is
  // in the log, so otherwise one command could kill every node, at every start.
  void set_data_limit(size_t bytes) { data_limit_bytes_ = bytes; }
  // True if that has happened since the last call.
  bool take_gave_up() { return std::exchange(gave_up_, false); }
  [[nodiscard]] bool has_given_up() const;
  void restart_given_up_builds(const storage::Keyspace& keyspace, int64_t now_us);

  // Frees a little of the dropped indexes. True: there is more.
  bool release_some();
  [[nodiscard]] bool has_dropped() const { return !dropped_.empty(); }
  // A step of defragmenting. False: the pass is over, and the next call begins another.
  bool relocate_some(storage::Relocation& relocation);

  // By its name or an alias. Null if there is none.
  [[nodiscard]] NamedIndex* find(std::string_view name);
  [[nodiscard]] const ByName& all() const { return all_; }
  // From each alias to the name of its index.
  [[nodiscard]] const Aliases& aliases() const { return aliases_; }
  [[nodiscard]] size_t memory_bytes() const { return memory_bytes_; }
  // The part of it that the linker will free, but that removing keys does not.
  [[nodiscard]] size_t reclaimable_bytes() const {
    size_t bytes = 0;
    for (const auto& [named, column] : with_graphs_) bytes += column->reclaimable_bytes();
    return bytes;
  }

 private:
  void load_definitions(const storage::Keyspace& keyspace, int64_t now_us);
  void begin_build(NamedIndex& named, const storage::Keyspace& keyspace, int64_t now_us);
  void drop_index(NamedIndex& named);
  // After indexes have come or gone.
  void rebuild_lookup_tables();
  void list_some(const storage::Keyspace& keyspace);
  // `change` gets the bytes that it may take, and returns false if they are too few.
  using Change = absl::FunctionRef<bool(NamedIndex&, size_t room_bytes)>;
  // These two call it for each index that has a prefix of the key.
  void for_each_index_of(std::string_view key, absl::FunctionRef<void(NamedIndex&)> visit);
  void change_indexes_of(std::string_view key, Change change);
  void change_index(NamedIndex& named, Change change);
  // Call these before and after some changes.
  void begin_changes(const storage::Keyspace& keyspace);
  void end_changes(storage::Keyspace& keyspace);

  ByName all_;
  Aliases aliases_;
  uint64_t definitions_digest_ = 0;
  std::shared_ptr<storage::KeysToIndex> backlog_;  // null if there is no index
  // No prefix of an index begins with another one of the same index.
  absl::flat_hash_map<std::string_view, std::vector<NamedIndex*>> by_prefix_;
  std::vector<size_t> prefix_sizes_;  // rising
  std::vector<NamedIndex*> building_;
  std::vector<std::pair<NamedIndex*, VectorColumn*>> with_graphs_;
  size_t next_with_graph_ = 0;
  VectorColumn* linking_ = nullptr;  // has given the last job
  uint64_t cursor_ = 0;              // of the walk, while an index is kListing
  ExtractMaker maker_;
  size_t memory_bytes_ = 0;
  size_t data_limit_bytes_ = SIZE_MAX;
  size_t most_bytes_ = SIZE_MAX;  // for memory_bytes_, during changes
  bool gave_up_ = false;
  std::vector<std::unique_ptr<Index>> dropped_;
  std::string relocated_name_;
  uint64_t relocation_cursor_ = 0;
};

}  // namespace kvorum::search
