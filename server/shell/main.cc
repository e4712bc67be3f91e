// kvorum-server: reads its options, opens the log, serves.
#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/build.h"
#include "base/freed_pages.h"
#include "base/standard_error.h"
#include "base/text.h"
#include "server/engine/options/memory_limit.h"
#include "server/shell/config/command_line.h"
#include "server/shell/config/config_rewrite.h"
#include "server/shell/config/help.h"
#include "server/shell/config/option_dir.h"
#include "server/shell/logging/logging.h"
#include "server/shell/loop/server.h"
#include "server/shell/process/huge_pages.h"
#include "server/shell/process/jemalloc.h"
#include "server/shell/process/service.h"
#include "server/shell/process_title.h"
#include "server/shell/start_report.h"
#include "storage/disk/fail_point.h"
#include "storage/disk/posix_file_system.h"

// Read by jemalloc when the program starts. background_thread: freed memory goes back to the system
// within some ten seconds. Without that thread this happens only while the server allocates, so
// never while it is idle. oversize_threshold:0 keeps large blocks for as long, rather than giving
// them back at once: else each copy of a long value would get new pages, which the system has to
// clear first, and that takes longer than the copying.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf = "background_thread:true,oversize_threshold:0";
}

namespace {

using kvorum::base::concat;
using kvorum::base::view;
using kvorum::server::CommandLine;
using kvorum::server::LogLevel;
using kvorum::server::OptionTable;
using kvorum::server::Server;

int fail(std::string_view message) {
  kvorum::base::write_standard_error(concat("kvorum-server: ", message, "\n"));
  return 1;
}

// If this process was started without standard input, output or error, the next files to be opened,
// the log's among them, would get these descriptors, and then whatever is printed.
void open_standard_files() {
  for (int descriptor = STDIN_FILENO; descriptor <= STDERR_FILENO; ++descriptor) {
    if (fcntl(descriptor, F_GETFD) < 0) open("/dev/null", O_RDWR);
  }
}

std::string absolute_path(const char* path) {
  char* resolved = realpath(path, nullptr);
  std::string result = resolved != nullptr ? resolved : path;
  std::free(resolved);
  return result;
}

// REQUIRES: the working directory is still that of the start.
Server::Settings settings_for(const std::vector<std::string_view>& arguments,
                              const CommandLine& command_line,
                              const kvorum::server::Options& options,
                              const kvorum::server::SystemConfigFiles& files) {
  Server::Settings settings;
  settings.commit = kvorum::base::built_commit();
  settings.executable = absolute_path("/proc/self/exe");
  settings.options_changed = kvorum::server::follow_log_options;
  settings.read_configuration = [&arguments, &files]() -> std::optional<OptionTable> {
    OptionTable table;
    const auto read = read_command_line(arguments, table, files, kvorum::server::this_machine());
    return read.ok() ? std::optional(std::move(table)) : std::nullopt;
  };
  if (!options.option_dir.empty()) {
    // With a copy of `files`, as another thread calls it.
    settings.read_option_dir = [files, path = options.option_dir] {
      return read_option_dir(files, path);
    };
  }
  if (command_line.config_file.empty()) return settings;
  settings.config_file = absolute_path(command_line.config_file.c_str());
  // Not resolved: the file may be a symbolic link that gets another target.
  std::error_code ignored;
  const std::string path = std::filesystem::absolute(command_line.config_file, ignored).string();
  settings.rewrite_configuration = [path, syntax = command_line.syntax,
                                    renamed = command_line.renamed_by_file,
                                    &files](const OptionTable& table) {
    return kvorum::server::rewrite_config_file(path, syntax, table, renamed, files);
  };
  return settings;
}

// Returns the exit code. The founder of a cluster from `restore-from` runs two servers: the first
// finds out that no node has data, and the second restores the archive.
int serve(OptionTable& options, kvorum::storage::FileSystem& files, Server::Settings settings) {
  kvorum::server::OomScore oom_score;
  settings.oom_score = &oom_score;
  for (;; settings.founder = true) {
    Server server(options, files, settings);
    absl::Status status;
    const int exit_code = server.run(status);
    if (server.ended_to_restore()) continue;
    if (!status.ok()) kvorum::server::write_log(LogLevel::kError, view(status.message()));
    kvorum::server::drain_log();
    return status.ok() ? exit_code : fail(view(status.message()));
  }
}

}  // namespace

int main(int count, char** values) {
  const std::vector<std::string_view> arguments = kvorum::server::hide_arguments(count, values);
  open_standard_files();
  OptionTable options;
  const kvorum::server::SystemConfigFiles config_files;
  const absl::StatusOr<CommandLine> command_line = kvorum::server::read_command_line(
      arguments, options, config_files, kvorum::server::this_machine());
  if (!command_line.ok()) return fail(view(command_line.status().message()));
  if (command_line->action == CommandLine::Action::kHelp) {
    std::cout << kvorum::server::help_text();
    return 0;
  }
  const std::string version = kvorum::server::version_text(kvorum::base::built_commit());
  if (command_line->action == CommandLine::Action::kVersion) {
    std::cout << version << "\n";
    return 0;
  }
  Server::Settings settings =
      settings_for(arguments, *command_line, options.values(), config_files);
  const std::string& directory = command_line->notes.working_directory;
  if (!directory.empty() && chdir(directory.c_str()) != 0) {
    return fail(concat("cannot use ", directory, ": ", std::strerror(errno)));
  }
  if (const auto delay_ms = kvorum::server::allocator_delay_ms(options.values())) {
    kvorum::server::set_allocator_delay(*delay_ms);
    kvorum::base::set_page_release([] { kvorum::server::purge_allocator(/*may_wait=*/false); });
  }
  kvorum::server::Service service(options.values());
  if (const std::optional<int> exit_code = service.daemonize()) return *exit_code;
  if (absl::Status status = kvorum::server::open_log(options.values()); !status.ok()) {
    return fail(view(status.message()));
  }
  kvorum::server::log_start_report(options, settings.config_file, command_line->notes);
  kvorum::server::write_log(LogLevel::kInfo, version);
  std::unique_ptr<kvorum::storage::FileSystem> files = kvorum::storage::make_posix_file_system(
      [](std::string_view text) { kvorum::server::write_log(LogLevel::kWarning, text); });
  std::unique_ptr<kvorum::storage::FileSystem> failing_files;
  // Fault injection for the durability tests; does nothing if the variable is not set.
  if (const char* fail_points = std::getenv("KVORUM_FAIL_POINTS")) {
    auto made = kvorum::storage::make_fail_point_file_system(*files, fail_points);
    if (!made.ok()) return fail(view(made.status().message()));
    failing_files = *std::move(made);
  }

  // Also covers long values, which ask for huge pages, and systems that give them unasked.
  if (!options.values().huge_pages) prctl(PR_SET_THP_DISABLE, 1UL, 0UL, 0UL, 0UL);
  const kvorum::server::HugePages huge_pages(options.values().huge_pages);
  settings.service = &service;
  return serve(options, failing_files ? *failing_files : *files, std::move(settings));
}
