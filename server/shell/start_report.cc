#include "server/shell/start_report.h"

#include <filesystem>
#include <string_view>

#include "base/text.h"
#include "server/shell/logging/logging.h"

namespace kvorum::server {

namespace {

std::string_view promise_of(storage::FsyncPolicy policy) {
  if (policy == storage::FsyncPolicy::kAlways) {
    return "a write is answered when it is synced to disk";
  }
  if (policy == storage::FsyncPolicy::kEverySecond) {
    return "answered writes survive a crash of the process; a power cut may lose the last second";
  }
  return "answered writes survive a crash of the process; a power cut may lose all that the system "
         "has not written yet";
}

// The directory may not exist yet.
std::string absolute_name(const std::string& directory) {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::absolute(directory, error);
  return error ? directory : path.lexically_normal().string();
}

}  // namespace

std::string durability_text(const OptionTable& options) {
  const Option& fsync = *OptionTable::find("fsync");
  std::string text = base::concat("durability: ", promise_of(options.values().fsync), " (fsync ",
                                  options.get(fsync), ", from ", options.origin(fsync), ")");
  if (options.values().appendonly == "no") text += "; appendonly no does not turn the log off";
  return text;
}

void log_start_report(const OptionTable& options, const std::string& config_file,
                      const ConfigNotes& notes) {
  write_log_at_any_level(base::concat(
      "node ", options.values().id, ", data directory ", absolute_name(options.values().data_dir),
      ", ", config_file.empty() ? "no configuration file" : "configuration file " + config_file));
  write_log_at_any_level(durability_text(options));
  std::string names;
  for (const std::string& name : notes.without_meaning) {
    names += base::concat(names.empty() ? "" : ", ", name);
  }
  if (!names.empty()) write_log_at_any_level("these directives have no effect in kvorum: " + names);
  for (const std::string& warning : notes.warnings) write_log(LogLevel::kWarning, warning);
}

}  // namespace kvorum::server
