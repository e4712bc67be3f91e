// Reads a file that Redis or Valkey has saved, such as dump.rdb, key by key. In memory is never
// more than one value and a piece of the file. Errors name the file, the offset and the reason:
// kDataLoss: damaged; kFailedPrecondition: no such file, or of a version that is not known; else
// what the file system said. One thread; blocks on the disk.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/rdb/rdb_format.h"
#include "storage/rdb/rdb_indexes.h"
#include "storage/rdb/rdb_input.h"
#include "storage/rdb/rdb_value.h"
#include "storage/values/value_type.h"

namespace kvorum::storage {

// What the file says about itself, as far as it has been read.
struct RdbFacts {
  RdbVersion version;
  std::string server;               // "Redis 7.0.15"
  uint64_t saved_s = 0;             // Unix time when it was begun; 0: it does not say
  bool aof_base = false;            // what was written later is in append-only files beside it
  uint64_t old_functions = 0;       // skipped libraries of release candidates of Redis 7.0
  uint64_t module_parts = 0;        // skipped data of modules, other than keys and indexes
  uint64_t stream_database = 0;     // the one that is selected when a replica's commands begin
  bool unchecked = false;           // it has no checksum; known at the end
  std::string script_numbers = {};  // only kvorum's own dumps say it
};

struct RdbKey {
  uint64_t offset = 0;  // of its name
  uint64_t database = 0;
  std::string name;
  ExpiryMs expiry_ms = 0;  // 0: none
  RdbValue value;
  std::string_view flaw;  // of the value, which was read all the same (RdbInput::tolerate)
};

class RdbReader {
 public:
  // True if a file that begins with these bytes is meant for this reader.
  [[nodiscard]] static bool recognizes(std::string_view beginning);
  // `input` is at the beginning of a file, and outlives the result. `path`: for errors.
  [[nodiscard]] static absl::StatusOr<std::unique_ptr<RdbReader>> open(RdbInput& input,
                                                                       std::string path);

  // False at the end, when the checksum was right too; what is behind that stays in the input. A
  // value longer than `max_value_bytes` is taken for damage.
  [[nodiscard]] absl::StatusOr<bool> next(uint64_t max_value_bytes, RdbKey& key);

  [[nodiscard]] const RdbFacts& facts() const { return facts_; }
  // The code of each library of functions, as far as the file has been read.
  [[nodiscard]] const std::vector<std::string>& libraries() const { return libraries_; }
  [[nodiscard]] const RdbIndexes& indexes() const { return indexes_; }
  // The scripts of EVALSHA, which Redis up to 6.2 writes for replicas. Only after keep_scripts().
  [[nodiscard]] const std::vector<std::string>& scripts() const { return scripts_; }
  void keep_scripts() { keeps_scripts_ = true; }

 private:
  RdbReader(RdbInput& input, std::string path) : input_(input), path_(std::move(path)) {}
  absl::Status read_version();
  bool take_mark(RdbMark mark, RdbKey& key);
  bool take_fact();
  bool take_end();
  absl::Status error(std::string_view where = {}) const { return input_.status_in(path_, where); }

  RdbInput& input_;
  const std::string path_;
  RdbFacts facts_;
  std::vector<std::string> libraries_, scripts_;
  RdbIndexes indexes_;
  bool keeps_scripts_ = false;
  RdbFieldNames field_names_;
  std::string note_;  // on the next key
  uint64_t database_ = 0;
};

}  // namespace kvorum::storage
