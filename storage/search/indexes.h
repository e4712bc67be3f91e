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

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/text.h"
#include "storage/keyspace/keys_to_index.h"
#include "storage/keyspace/keyspace.h"
#include "storage/search/index.h"
#include "storage/search/index_memory.h"
#include "storage/search/indexes_by_prefix.h"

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
  // How many leading fields are indexed for all keys. They stay searchable after FT.ALTER.
  size_t ready_fields = 0;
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

  // What builds will still take counts in the keyspace's index_bytes(), as far as that takes its
  // kept_bytes() up to this. 0: it does not count.
  void count_builds_up_to(size_t bytes) { builds_count_up_to_ = bytes; }
  [[nodiscard]] IndexMemory& memory() { return memory_; }
  [[nodiscard]] const IndexMemory& memory() const { return memory_; }
  // True if an index was given up for lack of memory since the last call.
  bool take_gave_up() { return std::exchange(gave_up_, false); }
  [[nodiscard]] bool has_given_up() const;
  void restart_given_up_builds(const storage::Keyspace& keyspace, int64_t now_us);

  // A step of defragmenting. False: the pass is over, and the next call begins another.
  bool relocate_some(storage::Relocation& relocation);

  // By its name or an alias. Null if there is none.
  [[nodiscard]] NamedIndex* find(std::string_view name);
  [[nodiscard]] const ByName& all() const { return all_; }
  // From each alias to the name of its index.
  [[nodiscard]] const Aliases& aliases() const { return aliases_; }
  [[nodiscard]] size_t memory_bytes() const { return memory_.bytes(); }
  // The part of it that the linker will free, but that removing keys does not.
  [[nodiscard]] size_t reclaimable_bytes() const {
    size_t bytes = 0;
    for (const auto& [named, column] : with_graphs_) bytes += column->reclaimable_bytes();
    return bytes;
  }

 private:
  void load_definitions(const storage::Keyspace& keyspace, int64_t now_us);
  void begin_build(NamedIndex& named, const storage::Keyspace& keyspace, int64_t now_us);
  // False, without a change, unless `stored` only adds fields to an index that has been ready.
  bool add_fields(NamedIndex& named, std::string_view stored, int64_t now_us);
  void drop_index(NamedIndex& named);
  // After indexes have come or gone.
  void rebuild_lookup_tables();
  void list_some(const storage::Keyspace& keyspace);
  // `change` gets the bytes that it may take, and returns false if they are too few.
  using Change = absl::FunctionRef<bool(NamedIndex&, size_t room_bytes)>;
  void change_indexes_of(std::string_view key, Change change);
  void change_index(NamedIndex& named, Change change);
  // Call it after some changes, and IndexMemory::begin_changes() before them.
  void end_changes(storage::Keyspace& keyspace);
  void read_listed_key(NamedIndex& named, const storage::Keyspace& keyspace);
  void report_bytes(storage::Keyspace& keyspace) const;

  ByName all_;
  Aliases aliases_;
  uint64_t definitions_digest_ = 0;
  std::shared_ptr<storage::KeysToIndex> backlog_;  // null if there is no index
  IndexesByPrefix by_prefix_;
  std::vector<NamedIndex*> building_;
  std::vector<std::pair<NamedIndex*, VectorColumn*>> with_graphs_;
  size_t next_with_graph_ = 0;
  VectorColumn* linking_ = nullptr;  // has given the last job
  uint64_t cursor_ = 0;              // of the walk, while an index is kListing
  size_t walked_keys_ = 0;           // up to cursor_
  size_t builds_count_up_to_ = 0;
  ExtractMaker maker_;
  IndexMemory memory_;
  bool gave_up_ = false;
  std::string relocated_name_;
  uint64_t relocation_cursor_ = 0;
};

}  // namespace kvorum::search
