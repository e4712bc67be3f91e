// What a node gets from outside: clocks, randomness, background threads, a log, and the connections
// of its sessions. The libuv shell implements it, and so do the simulator and the unit tests.
// Everything is called on the node's loop, except for `work` of run().
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "server/engine/host/dialler.h"
#include "server/engine/host/session_owner.h"
#include "server/engine/options/options.h"
#include "storage/disk/cluster_version.h"
#include "storage/disk/types.h"

namespace kvorum::storage {
class ArchiveStore;
class FileSystem;
}  // namespace kvorum::storage

namespace kvorum::server {

class Allocator;
struct LoadingProgress;

enum class LogLevel : uint8_t { kDebug, kInfo, kWarning, kError };

// The background threads. Each runs its jobs one at a time, in order.
enum class Lane : uint8_t { kWal, kBackground, kSync, kLinker, kReader, kArchiveLog, kArchiveBulk };
inline constexpr size_t kLanes = 7;

// Since the start, of clients and peers.
struct NetworkBytes {
  uint64_t input = 0, output = 0;
};

// Of the threads that read and write for clients (`io-threads`).
struct IoThreadFigures {
  bool active = false;  // they serve a client
  uint64_t reads = 0, writes = 0;
  uint64_t prefetch_batches = 0, prefetched_keys = 0;  // across clients, while they are active
};

struct CertificateFigures {
  std::string serial;        // hexadecimal; empty: there is no such certificate
  int64_t expires_at_s = 0;  // Unix time; 0: there is no such certificate
};

struct TlsFigures {
  // Of a file with several certificates, the one that expires first.
  CertificateFigures server, client, authority;
  bool reload_failed = false;  // the files on disk are not those in use
  bool untrusted = false;      // nodes with the same authorities would refuse this one
  // Of accepted connections.
  uint64_t handshakes_pending = 0, handshakes_completed = 0, handshakes_failed = 0;
};

// Figures about the whole process, for INFO.
struct ProcessFigures {
  uint64_t resident_bytes = 0;
  uint64_t peak_resident_bytes = 0;
  uint64_t allocated_bytes = 0;  // live allocations, allocator's count
  uint64_t startup_bytes = 0;    // allocated before any data was loaded
  uint64_t allocator_active_bytes = 0;
  uint64_t allocator_resident_bytes = 0;
  uint64_t allocator_muzzy_bytes = 0;  // free, and the system may take them back
  uint64_t total_system_bytes = 0;
  double cpu_user_seconds = 0, cpu_system_seconds = 0;
  double cpu_user_loop_seconds = 0, cpu_system_loop_seconds = 0;
  double cpu_user_children_seconds = 0, cpu_system_children_seconds = 0;
  int64_t process_id = 0;
  uint64_t client_room = UINT64_MAX;  // clients that the limit of open files leaves room for
  uint64_t log_lines_dropped = 0;     // of the process' log
  std::string commit, executable, config_file, operating_system, multiplexing_api, allocator,
      compiler;
  std::string supervised = "no";  // or the service manager: "systemd", "upstart"
  TlsFigures tls;
};

class Host : public SessionOwner {
 public:
  virtual ~Host() = default;
  virtual int64_t wall_us() = 0;       // Unix time
  virtual int64_t monotonic_us() = 0;  // CLOCK_BOOTTIME
  // The same, cheaper, and some microseconds off: to time commands.
  virtual int64_t rough_monotonic_us() { return monotonic_us(); }
  // Measures how long the loop works on something. Simulated, it advances with each call, while the
  // other clocks stand still until the loop has done its work.
  virtual int64_t stopwatch_us() = 0;
  virtual uint64_t random() = 0;
  // Identifies the kernel's boot: after a power cut it is another one. Zeros: not known.
  virtual std::array<uint8_t, 16> kernel_boot() = 0;
  // The host name. Empty: not known.
  virtual std::string machine_name() { return {}; }
  // The newest version that this build knows. Tests also run nodes that pass for older builds.
  virtual uint32_t newest_version() const { return storage::newest_version(); }
  // A clock for background threads, to time their work; null: there is none.
  virtual uint64_t (*lane_clock_us())() = 0;
  // Escapes the message. Background threads may call it, too.
  virtual void log(LogLevel level, std::string_view message) = 0;
  // Shows how far loading has come: as a line of the log, or as a bar on a terminal.
  virtual void show_loading(const LoadingProgress& progress) = 0;
  virtual storage::FileSystem& file_system() = 0;
  // A store in place of the one that the option `archive` names; null: that one is used.
  virtual std::shared_ptr<storage::ArchiveStore> make_archive_store() { return nullptr; }
  // Runs `work` on that background thread, then `done` on the loop.
  virtual void run(Lane lane, std::function<void()> work, std::function<void()> done) = 0;
  // As run() on Lane::kWal, for work that takes only microseconds unless the disk is stuck.
  virtual void run_brief_write(std::function<void()> work, std::function<void()> done) {
    run(Lane::kWal, std::move(work), std::move(done));
  }
  virtual Dialler& dialler(LinkKind kind) { return no_diallers_[static_cast<size_t>(kind)]; }
  // Called while the session `running` runs a long script. Passes the commands of other clients to
  // execute_while_busy(), and sends the replies. It may connect sessions, disconnect those
  // that Node::execute has never seen, and show the messages of peers to
  // NodeRequests::look_while_busy. It must tell the node nothing else, as the script's record is
  // open.
  virtual void serve_while_busy(const Session& /*running*/) {}
  // Slow: the allocator has to add up its figures.
  virtual ProcessFigures process_figures() = 0;
  [[nodiscard]] virtual NetworkBytes network_bytes() const { return {}; }
  [[nodiscard]] virtual IoThreadFigures io_thread_figures() const { return {}; }
  // CONFIG RESETSTAT.
  virtual void reset_io_thread_figures() {}
  // Null: it cannot be asked, as under a sanitizer.
  virtual Allocator* allocator() { return nullptr; }
  // Gives the allocator's free pages back to the system now. Background threads may call it, too.
  // They can wait for the pages that the allocator's own thread is busy with.
  virtual void release_free_memory(bool /*may_wait*/) {}
  // The allocator's statistics, in its own words.
  virtual std::string allocator_report() { return {}; }
  // An option was changed by CONFIG SET: the host re-reads those it cares about.
  virtual void options_changed() = 0;
  // Listens on the TCP ports of these options in place of the present ones, and reads their
  // certificates anew. Connections stay open. After an error nothing has changed; its text is for
  // the client of CONFIG SET.
  virtual absl::Status change_sockets(const Options&) {
    return absl::UnimplementedError("this host has no sockets");
  }
  // Gives the process the OOM score of these options. After an error nothing has changed.
  virtual absl::Status change_oom_score(const Options&) { return absl::OkStatus(); }
  // Writes the options in force to the configuration file (CONFIG REWRITE).
  virtual absl::Status rewrite_configuration() = 0;
  // What the files and flags would give a start now. Blocks on the disk. nullopt: that cannot be
  // told, or the start would fail.
  virtual std::optional<OptionTable> read_configuration() { return std::nullopt; }
  // The node has stopped, cleanly (SHUTDOWN, SIGTERM) or because it cannot go on: ends the process
  // with this exit code.
  virtual void stopped(int exit_code) = 0;
  // How soon Node::tick is called if Node::tick_wanted(); 0: no sooner than otherwise. Work that
  // can wait so long should wait: more of it is then done at once.
  virtual int64_t soon_us() const { return 0; }

 private:
  std::array<Dialler, kLinkKinds> no_diallers_;
};

}  // namespace kvorum::server
