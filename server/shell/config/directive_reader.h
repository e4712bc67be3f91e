// Sets options from the directives of a redis.conf and from flags. Each directive is mapped to
// options, is noted as having no meaning here, or is an error that names its file and line, or the
// flag. One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "server/engine/option_changes.h"
#include "server/engine/options/options.h"
#include "server/engine/options/redis_modules.h"
#include "server/shell/config/config_files.h"
#include "server/shell/config/directive.h"

namespace kvorum::server {

// What a configuration says besides options.
struct ConfigNotes {
  std::string working_directory;             // Redis's `dir`, absolute; empty: not given
  std::vector<std::string> without_meaning;  // ignored directives, each once, in file order
  std::vector<std::string> warnings;
};

class DirectiveReader {
 public:
  static constexpr size_t kMaxIncludeDepth = 16;
  static constexpr size_t kMaxFiles = 1000;

  // Both outlive the reader.
  DirectiveReader(OptionTable& options, const ConfigFiles& files)
      : options_(options), files_(files) {}

  // Applies `text` and the files that it includes. `name` is its path, or a label for messages.
  [[nodiscard]] absl::Status read_text(std::string_view text, const std::string& name);
  [[nodiscard]] absl::Status apply(const Directive& directive);
  // Call last: resolves settings that depend on several directives. `as_redis`: without `bind`, a
  // standalone node listens on all addresses. The options are complete even if this fails.
  [[nodiscard]] absl::Status finish(bool as_redis);

  // One of the directives had a name that only users of Redis would write.
  [[nodiscard]] bool saw_name_of_redis() const { return saw_name_of_redis_; }
  [[nodiscard]] const ConfigNotes& notes() const { return notes_; }
  // What the directives so far have renamed.
  [[nodiscard]] const CommandNames& command_names() const { return command_names_; }

 private:
  // The elements of a list option so far.
  struct List {
    std::string text;
    std::vector<std::string> origins;
    bool from_flags = false;
  };
  using Method = absl::Status (DirectiveReader::*)(const Directive&);

  static Method method_for(std::string_view name);
  static bool is_next_flag(std::string_view value, bool secret);
  static absl::Status check_values(const Directive& directive, const Option* option);
  absl::Status apply_option(const Directive& directive, const Option& option);
  absl::Status apply_list(const Directive& directive, const Option& option);
  absl::Status set(const Directive& directive, std::string_view option, std::string_view text);
  absl::Status set_all(const Directive& directive, const OptionValues& values);
  void note_without_meaning(std::string_view what);

  absl::Status include(const Directive& directive);
  absl::Status include_file(const Directive& directive, const std::string& path);
  absl::Status dir(const Directive& directive);
  absl::Status save(const Directive& directive);
  absl::Status output_limit(const Directive& directive);
  absl::Status rewrite_size(const Directive& directive);
  absl::Status rewrite_percentage(const Directive& directive);
  absl::Status append_fsync(const Directive& directive);
  void finish_append_fsync();
  absl::Status cluster_enabled(const Directive& directive);
  absl::Status load_module(const Directive& directive);
  absl::Status apply_module_option(const Directive& directive, const ModuleFeature& feature);
  void warn_of_module(const Directive& directive, const ModuleFeature& feature);
  absl::Status rename(const Directive& directive);
  absl::Status user(const Directive& directive);

  OptionTable& options_;
  const ConfigFiles& files_;
  ConfigNotes notes_;
  bool saw_name_of_redis_ = false;

  std::vector<std::string> open_files_;  // each includes the next
  size_t files_read_ = 0, bytes_read_ = 0;

  std::map<std::string_view, List> lists_;  // by the option's name
  std::string save_rules_;
  std::set<std::pair<int64_t, int64_t>> save_pairs_;  // save_rules_ as numbers
  bool rewrites_off_ = false;                         // auto-aof-rewrite-percentage 0
  std::string directory_;                             // the result of all `dir` lines so far
  CommandNames command_names_;
  // Checked by finish().
  std::optional<Directive> last_dir_, sharding_;
  // The last `appendfsync`, with its value as `fsync` has it, unless the policy was set after it.
  std::optional<Directive> append_fsync_;
};

}  // namespace kvorum::server
