// Reads an import's files into a ReplayNode. Each is an RDB dump, AOF commands, or a dump followed
// by commands, and may be compressed with gzip. One thread; blocks on the disk.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "base/progress.h"
#include "server/import/import.h"
#include "server/import/import_report.h"
#include "server/import/import_source.h"
#include "server/import/replay_node.h"
#include "storage/disk/file_system.h"
#include "storage/disk/sequential_file.h"
#include "storage/rdb/rdb_input.h"
#include "storage/rdb/rdb_reader.h"

namespace kvorum::server {

class SourceReader {
 public:
  // All arguments must outlive this object.
  SourceReader(const ImportSource& source, const ImportOptions& options, ReplayNode& node,
               base::Progress& progress, ImportReport& report)
      : source_(source), options_(options), node_(node), progress_(progress), report_(report) {}

  // Reads all files, then calls take_census(). Errors as for import_source().
  [[nodiscard]] absl::Status read(storage::FileSystem& files);

 private:
  struct Part {
    const std::string& name;
    storage::SequentialFile& file;
    storage::RdbInput& input;
    bool last;
  };

  absl::Status read_part(const Part& part);
  absl::Status read_dump(const Part& part);
  absl::Status add_key(const Part& part, const storage::RdbKey& key);
  void add_library(const std::string& code);
  void count_and_forget();
  absl::Status read_behind_dump(const Part& part);
  absl::Status read_commands(const Part& part);
  [[nodiscard]] absl::Status check_all_supported(const Part& part) const;
  void show_progress(const Part& part);
  [[nodiscard]] bool commands_expected() const {
    return source_.kind != ImportSource::Kind::kUnknown || report_.facts.aof_base;
  }

  const ImportSource& source_;
  const ImportOptions& options_;
  ReplayNode& node_;
  base::Progress& progress_;
  ImportReport& report_;
  bool forgot_keys_ = false;  // a dry run has dropped keys to save memory
};

}  // namespace kvorum::server
