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
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/text.h"
#include "storage/keyspace/key_backlog.h"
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

  std::string stored;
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
  // Frees the indexes that are being built.
  void give_up_building(storage::Keyspace& keyspace);
  [[nodiscard]] bool has_given_up() const;
  void restart_given_up_builds(const storage::Keyspace& keyspace, int64_t now_us);

  // Frees a little of the dropped indexes. True: there is more.
  bool release_some();
  [[nodiscard]] bool has_dropped() const { return !dropped_.empty(); }
  // A step of defragmenting. False: the pass is over, and the next call begins another.
  bool relocate_some(storage::Relocation& relocation);

  // Null if there is none.
  [[nodiscard]] NamedIndex* find(std::string_view name);
  [[nodiscard]] const ByName& all() const { return all_; }
  [[nodiscard]] size_t memory_bytes() const { return memory_bytes_; }

 private:
  void load_definitions(const storage::Keyspace& keyspace, int64_t now_us);
  void begin_build(NamedIndex& named, const storage::Keyspace& keyspace, int64_t now_us);
  void drop_index(NamedIndex& named);
  // After indexes have come or gone.
  void rebuild_lookup_tables();
  void list_some(const storage::Keyspace& keyspace);
  // Calls `change` for each index that has a prefix of the key, and counts its memory.
  void change_indexes_of(std::string_view key, absl::FunctionRef<void(NamedIndex&)> change);

  ByName all_;
  uint64_t definitions_digest_ = 0;
  std::shared_ptr<storage::KeyBacklog> backlog_;  // null if there is no index
  // No prefix of an index begins with another one of the same index.
  absl::flat_hash_map<std::string_view, std::vector<NamedIndex*>> by_prefix_;
  std::vector<size_t> prefix_sizes_;  // rising
  std::vector<NamedIndex*> building_;
  uint64_t cursor_ = 0;  // of the walk, while an index is kListing
  ExtractMaker maker_;
  size_t memory_bytes_ = 0;
  std::vector<std::unique_ptr<Index>> dropped_;
  std::string relocated_name_;
  uint64_t relocation_cursor_ = 0;
};

}  // namespace kvorum::search
