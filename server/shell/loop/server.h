// Runs a node on a libuv loop: listens, owns the connections, and gives the node its clocks,
// background threads (lanes) and turns of the loop. Besides those it has the loop's thread, and the
// I/O threads.
#pragma once

#include <uv.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "resp/limits.h"
#include "server/engine/host/host.h"
#include "server/engine/node.h"
#include "server/engine/options/options.h"
#include "server/shell/http/metrics_port.h"
#include "server/shell/logging/loading_report.h"
#include "server/shell/loop/client_upkeep.h"
#include "server/shell/loop/connection.h"
#include "server/shell/loop/dialled_sockets.h"
#include "server/shell/loop/input_queue.h"
#include "server/shell/loop/lane.h"
#include "server/shell/loop/log_lane.h"
#include "server/shell/loop/option_watch.h"
#include "server/shell/loop/peer_admission.h"
#include "server/shell/loop/ready_sessions.h"
#include "server/shell/loop/short_wait.h"
#include "server/shell/loop/thread_choice.h"
#include "server/shell/net/listener.h"
#include "server/shell/net/threads/io_threads.h"
#include "server/shell/net/tls/certificate_watch.h"
#include "server/shell/net/tls/handshakes.h"
#include "server/shell/process/oom_score.h"
#include "server/shell/process/service.h"
#include "server/shell/process/system_host.h"

namespace kvorum::server {

class Server : public SystemHost {
 public:
  struct Settings {
    std::string commit, executable;
    std::string config_file;  // empty: none was given
    std::function<absl::Status(const OptionTable&)> rewrite_configuration;
    std::function<std::optional<OptionTable>()> read_configuration;
    OptionWatch::ReadFiles read_option_dir;
    std::function<void(const Options&)> options_changed;
    // Both are required, and outlive the server.
    Service* service = nullptr;
    OomScore* oom_score = nullptr;
    bool founder = false;  // the server before this one has ended to restore
  };

  // All of these outlive the server.
  Server(OptionTable& options, storage::FileSystem& files, Settings settings);
  ~Server() override;

  // Opens the data directory and the sockets, then serves until it is stopped. Returns the process'
  // exit code. `status`: the error, if something could not be opened.
  int run(absl::Status& status);
  // The node has ended because it has to found its cluster from `restore-from`. The process goes on
  // with a new server, with Settings::founder, which restores the archive before it starts.
  bool ended_to_restore() const { return ends_to_restore_; }

  // --- For connections.
  uv_loop_t* loop() { return &loop_; }
  Node& node() { return *node_; }
  InputQueue& input_queue() { return *input_queue_; }
  IoThreads& io_threads() { return io_threads_; }
  const ThreadChoice& thread_choice() const { return thread_choice_; }
  const Options& options() const { return options_.values(); }
  // The error for a client that connects now and cannot be served; empty: it can.
  std::string_view refusal(bool loopback);
  // A connection that would be refused as a client may still be another node: true if it may stay
  // and say so. If too many such connections are open, the oldest is closed, as it has had the most
  // time to do so. False if neither peers nor regions are expected.
  bool make_room_for_peer();
  // A connection to the plain port begins with a TLS handshake. If this node has a certificate,
  // that goes on with a duplicate of the socket. The caller closes the connection either way.
  void upgrade_to_tls(const Session& session);
  // See peer_refusal() and link_refusal(); logs the reason too.
  std::string_view refuse_as(Speaker speaker, const Session& session, const TlsStream* tls);
  // Called before the connection's standing changes to `now`.
  void standing_changed(Connection& connection, Standing now);
  void connection_closed(Connection& connection);
  // True inside serve_while_busy().
  bool script_busy() const { return script_busy_; }
  void count_input(Session& session, size_t bytes);
  void count_output(Session& session, size_t bytes);
  void log_client(LogLevel level, const Session& session, std::string_view what);
  // The client speaks HTTP: logged once a minute at most.
  void log_cross_protocol(const Session& session);

  // --- Host.
  void show_loading(const LoadingProgress& progress) override;
  storage::FileSystem& file_system() override { return files_; }
  void run(Lane lane, std::function<void()> work, std::function<void()> done) override;
  void run_brief_write(std::function<void()> work, std::function<void()> done) override;
  void session_ready(Session& session) override { ready_.add(session); }
  bool has_hung_up(const Session& session) override;
  DialledSockets& dialler(LinkKind kind) override { return diallers_[static_cast<size_t>(kind)]; }
  void serve_while_busy(const Session& running) override;
  ProcessFigures process_figures() override;
  NetworkBytes network_bytes() const override;
  IoThreadFigures io_thread_figures() const override { return io_threads_.figures(); }
  void reset_io_thread_figures() override { io_threads_.reset_figures(); }
  void options_changed() override;
  absl::Status change_sockets(const Options& wanted) override;
  absl::Status change_oom_score(const Options& wanted) override {
    return settings_.oom_score->follow(wanted);
  }
  absl::Status rewrite_configuration() override;
  std::optional<OptionTable> read_configuration() override {
    return settings_.read_configuration ? settings_.read_configuration() : std::nullopt;
  }
  void stopped(int exit_code) override;
  int64_t soon_us() const override;

 private:
  absl::Status open();
  void accepted(int socket, SocketKind kind, bool tls);
  void look_at_open_files();
  size_t leaving_clients();
  void start_loop_handles();
  std::array<uv_handle_t*, 9> own_handles();
  bool turn();
  void before_poll();
  void flush_replies_and_records();
  void end_turn();
  void tick();
  void drain_output();
  void handle_signal(int number);
  void stop_for(int signal);
  void close_sockets();
  void close_loop();
  std::vector<std::pair<uint64_t, Session*>> all_sessions() const;

  OptionTable& options_;
  storage::FileSystem& files_;
  const Settings settings_;
  uv_loop_t loop_;
  uv_prepare_t before_poll_;
  uv_check_t after_poll_;
  uv_timer_t timer_;
  uv_timer_t soon_;  // one tick, if the node wants it soon
  uv_idle_t busy_;   // active while the node has more to do: the loop does not block
  uv_signal_t terminate_, interrupt_, hang_up_, user_signal_;
  std::vector<std::unique_ptr<LaneThread>> lanes_;  // by Lane
  std::unique_ptr<LogLane> log_lane_;
  std::unique_ptr<Node> node_;
  std::unique_ptr<InputQueue> input_queue_;
  std::unique_ptr<MetricsPort> metrics_port_;
  std::unique_ptr<OptionWatch> option_watch_;
  Listeners listeners_;
  CertificateWatch certificates_;
  TlsHandshakes handshakes_;
  std::array<DialledSockets, kLinkKinds> diallers_;  // by LinkKind
  IoThreads io_threads_;
  ThreadChoice thread_choice_;
  ReadySessions ready_;
  size_t clients_ = 0;                // connections that count in maxclients
  size_t client_room_ = 0;            // how many of them the limit of open files allows
  std::deque<Connection*> unproven_;  // oldest first
  uint64_t input_bytes_ = 0, output_bytes_ = 0;
  uint64_t startup_bytes_ = 0;  // see ProcessFigures
  ClientUpkeep client_upkeep_;
  ShortWait short_wait_;
  bool wrote_briefly_ = false;  // on the main thread, since the last poll
  LoadingReport loading_report_;
  int64_t last_http_log_us_ = 0;
  int64_t no_look_for_leaving_until_us_ = 0;
  bool signalled_ = false;  // a signal has asked it to stop
  bool script_busy_ = false;
  bool stopped_ = false, sockets_closed_ = false;
  bool ends_to_restore_ = false;
  int exit_code_ = 0;
};

}  // namespace kvorum::server
