#include "server/shell/loop/server.h"

#include <fcntl.h>
#include <poll.h>

#include <algorithm>
#include <csignal>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "server/cluster/core/cluster_of.h"
#include "server/commands/whole_node.h"
#include "server/engine/access/access.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/tls_options.h"
#include "server/engine/persistence/shut_down.h"
#include "server/engine/replies/pubsub.h"
#include "server/import/directory_claim.h"
#include "server/shell/logging/logging.h"
#include "server/shell/loop/archive_place.h"
#include "server/shell/loop/open_files.h"
#include "server/shell/loop/start_import.h"
#include "server/shell/loop/start_restore.h"
#include "server/shell/process/process_figures.h"
#include "server/shell/process/signals.h"

namespace kvorum::server {

namespace {

constexpr std::array<const char*, kLanes> kLaneNames = {
    "kvorum-wal",    "kvorum-snapshot", "kvorum-sync",  "kvorum-linker",
    "kvorum-reader", "kvorum-archive",  "kvorum-upload"};
constexpr uint64_t kTickMs = 10;
constexpr uint64_t kSoonMs = 1;
// How long a stopping server waits for clients to read more of their last replies, and in all.
constexpr int64_t kDrainUs = 1'000'000, kLongestDrainUs = 10'000'000;
constexpr int64_t kHttpLogIntervalUs = 60'000'000;

constexpr std::string_view kProtectedModeError =
    "-DENIED kvorum is running in protected mode because protected mode is enabled and no password "
    "is set. In this mode connections are only accepted from the loopback interface. Set a "
    "password with the option requirepass, or give protected-mode = false if the network is "
    "trusted.\r\n";
constexpr std::string_view kTooManyClients = "-ERR max number of clients reached\r\n";

template <class Handle>
uv_handle_t* as_handle(Handle* handle) {
  return reinterpret_cast<uv_handle_t*>(handle);
}

}  // namespace

Server::Server(OptionTable& options, storage::FileSystem& files, Settings settings)
    : options_(options),
      files_(files),
      settings_(std::move(settings)),
      listeners_(&loop_, *this, std::bind_front(&Server::accepted, this)),
      certificates_(*this),
      handshakes_(&loop_, *this, certificates_,
                  [this](int socket, std::unique_ptr<TlsStream> stream) {
                    Connection::open(*this, socket, SocketKind::kTcp, std::move(stream));
                  }),
      diallers_{{{&loop_, node_, options.values(), certificates_, LinkKind::kPeer},
                 {&loop_, node_, options.values(), certificates_, LinkKind::kRegion},
                 {&loop_, node_, options.values(), certificates_, LinkKind::kMigration},
                 {&loop_, node_, options.values(), certificates_, LinkKind::kShard}}},
      io_threads_(&loop_),
      thread_choice_(options, *this, io_threads_) {
  CHECK_EQ(uv_loop_init(&loop_), 0);
}

Server::~Server() {
  CHECK_EQ(uv_loop_close(&loop_), 0);
  // Just before the node releases the lock: a script may start the next server once the file is
  // gone.
  if (!ends_to_restore_) settings_.service->remove_pid_file();
  // Before the diallers: a node that follows a source hangs up when it ends.
  option_watch_ = nullptr;
  metrics_port_ = nullptr;
  input_queue_ = nullptr;
  node_ = nullptr;
}

int Server::run(absl::Status& status) {
  // SIGPIPE and SIGXFSZ would end the process. When they are ignored, the system calls return an
  // error instead.
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
  std::signal(SIGUSR2, SIG_IGN);
  ignore_reload_signals();
  if (const absl::Status set = settings_.oom_score->follow(options()); !set.ok()) {
    log(LogLevel::kWarning, base::concat("oom-score-adj: ", set.message()));
  }
  status = thread_choice_.find_default();
  if (status.ok()) status = check_archive_is_outside(options());
  if (status.ok()) status = import_before_start(*this, options_, listeners_);
  if (status.ok()) status = restore_before_start(*this, options_, settings_.founder);
  const bool needs_all =
      !options().archive.empty() || !options().role().takes_snapshots;  // see SnapshotFetch
  const size_t lanes = needs_all ? kLanes : static_cast<size_t>(Lane::kArchiveLog);
  for (const char* name : std::span(kLaneNames).first(lanes))
    lanes_.push_back(std::make_unique<LaneThread>(&loop_, name));
  const auto beat = [this] { cluster_of(*node_).keep_alive(); };
  const auto stand_in = [this, beat] {
    const base::KeepAlive keep_alive(beat);
    return turn();
  };
  LaneThread& log_thread = *lanes_[static_cast<size_t>(Lane::kWal)];
  log_lane_ = std::make_unique<LogLane>(log_thread, stand_in, LogLane::Limits());
  node_ = std::make_unique<Node>(options_, *this, whole_node());
  startup_bytes_ = read_process_figures().allocated_bytes;
  input_queue_ = std::make_unique<InputQueue>(&loop_, *node_, io_threads_);
  metrics_port_ = std::make_unique<MetricsPort>(&loop_, *node_, log_thread.cpu_clock());
  option_watch_ = std::make_unique<OptionWatch>(*node_, settings_.read_option_dir);
  const base::KeepAlive keep_alive(beat);
  start_loop_handles();
  if (status.ok()) status = open();
  if (status.ok()) {
    while (turn()) wrote_briefly_ = log_lane_->run_held();
  } else {
    exit_code_ = 1;
  }
  close_sockets();
  close_loop();
  if (got_stop_signal()) ends_to_restore_ = false;
  return exit_code_;
}

absl::Status Server::open() {
  look_at_open_files();
  if (client_room_ == 0) {
    return absl::ResourceExhaustedError(base::concat(
        "the system allows fewer than ", own_files(options()) + 1,
        " open files: too few for the log, the peers and one client; raise ulimit -n"));
  }
  for (const std::string& warning : cluster_warnings(options())) {
    log(LogLevel::kWarning, warning);
  }
  absl::StatusOr<CertificateWatch::Loaded> loaded = certificates_.load(options());
  if (!loaded.ok()) return loaded.status();
  certificates_.use(*std::move(loaded));
  // The data directory first: its lock shows whether another server is using it.
  if (absl::Status status = node_->start(); !status.ok()) return status;
  if (absl::Status status = claim_directory(files_, options()); !status.ok()) return status;
  if (absl::Status status = listeners_.open(options()); !status.ok()) return status;
  listeners_.log_addresses();
  if (absl::Status status = metrics_port_->open(); !status.ok()) return status;
  settings_.service->begin(ServicePhase::kListening);
  return absl::OkStatus();
}

void Server::accepted(int socket, SocketKind kind, bool tls) {
  if (tls) {
    handshakes_.begin(socket);
  } else {
    Connection::open(*this, socket, kind, nullptr);
  }
  // Handshakes use the open files that clients leave.
  handshakes_.keep_at_most(kHandshakeSlots + client_room_ - std::min(clients_, client_room_));
}

void Server::upgrade_to_tls(const Session& session) {
  if (certificates_.contexts() == nullptr || session.connection.unix_socket) {
    return handshakes_.log_failure(session.connection.address,
                                   "it begins a handshake, but there is no certificate for it");
  }
  const int socket = ::fcntl(session.connection.file_descriptor, F_DUPFD_CLOEXEC, 0);
  if (socket < 0) return;
  // It is counted again after its handshake. CONFIG RESETSTAT may have come in between.
  if (node_->statistics().connections_received > 0) --node_->statistics().connections_received;
  accepted(socket, SocketKind::kTcp, /*tls=*/true);
}

std::string_view Server::refuse_as(Speaker speaker, const Session& session, const TlsStream* tls) {
  const std::string_view reason =
      speaker.kind == Speaker::kLink
          ? link_refusal(*speaker.link, options(), tls)
          : peer_refusal(options(), tls, dialler(LinkKind::kPeer).dialled_hosts());
  if (!reason.empty()) handshakes_.log_failure(session.connection.address, reason);
  return reason;
}

// Accepts fewer clients rather than lack files for the log, a snapshot, a peer or a backup.
void Server::look_at_open_files() {
  thread_choice_.follow_options(clients_);
  const auto wanted = static_cast<size_t>(options().maxclients);
  const size_t room =
      clients_beside(own_files(options()) + IoThreads::open_files(io_threads_.started()), wanted);
  if (room < wanted && room != client_room_) {
    log(LogLevel::kWarning, base::concat("the system's limit of open files leaves room for ", room,
                                         " clients, not for the ", wanted,
                                         " of maxclients: raise ulimit -n, or lower maxclients"));
  }
  client_room_ = room;
}

void Server::start_loop_handles() {
  uv_prepare_init(&loop_, &before_poll_);
  uv_check_init(&loop_, &after_poll_);
  uv_timer_init(&loop_, &timer_);
  uv_timer_init(&loop_, &soon_);
  uv_idle_init(&loop_, &busy_);
  uv_signal_init(&loop_, &terminate_);
  uv_signal_init(&loop_, &interrupt_);
  uv_signal_init(&loop_, &hang_up_);
  uv_signal_init(&loop_, &user_signal_);
  for (uv_handle_t* handle : own_handles()) handle->data = this;
  uv_prepare_start(&before_poll_,
                   [](uv_prepare_t* handle) { static_cast<Server*>(handle->data)->before_poll(); });
  // After the poll, so that what clients have sent comes first.
  uv_check_start(&after_poll_, [](uv_check_t* handle) {
    auto* self = static_cast<Server*>(handle->data);
    self->input_queue_->serve();
    if (uv_is_active(as_handle(&self->busy_))) self->tick();
  });
  uv_timer_start(
      &timer_, [](uv_timer_t* handle) { static_cast<Server*>(handle->data)->tick(); }, kTickMs,
      kTickMs);
  const auto on_signal = [](uv_signal_t* handle, int number) {
    static_cast<Server*>(handle->data)->handle_signal(number);
  };
  uv_signal_start(&terminate_, on_signal, SIGTERM);
  uv_signal_start(&interrupt_, on_signal, SIGINT);
  uv_signal_start(&hang_up_, on_signal, SIGHUP);
  uv_signal_start(&user_signal_, on_signal, SIGUSR1);
  force_exit_at_second_signal();
}

std::array<uv_handle_t*, 9> Server::own_handles() {
  return {as_handle(&before_poll_), as_handle(&after_poll_), as_handle(&timer_),
          as_handle(&soon_),        as_handle(&busy_),       as_handle(&terminate_),
          as_handle(&interrupt_),   as_handle(&hang_up_),    as_handle(&user_signal_)};
}

// False: the server has stopped.
bool Server::turn() {
  if (!stopped_) uv_run(&loop_, UV_RUN_ONCE);
  // end_turn() would do this too, but a brief write could then begin only after the next poll.
  if (!stopped_ && options().fsync != storage::FsyncPolicy::kAlways && node_->log().started() &&
      node_->log().disk().has_records_to_start()) {
    flush_replies_and_records();
  }
  if (stopped_) close_sockets();  // here, as the main thread may be stuck in a write
  return !stopped_;
}

void Server::before_poll() {
  end_turn();
  if (log_lane_->holds_job()) return uv_stop(&loop_);
  if (!std::exchange(wrote_briefly_, false) || uv_backend_timeout(&loop_) == 0) return;
  pollfd events = {uv_backend_fd(&loop_), POLLIN, 0};
  short_wait_.wait([&] { return ::poll(&events, 1, 0) != 0; }, [this] { return monotonic_us(); });
}

void Server::flush_replies_and_records() {
  // What the node does at the end of a turn may release replies. They are sent now, not after the
  // next event.
  do {
    ready_.serve(*node_);
    node_->end_turn();
  } while (!ready_.empty());
  for (DialledSockets& sockets : diallers_) sockets.end_turn();
  io_threads_.post();
  metrics_port_->end_turn();
}

void Server::end_turn() {
  ClientUpkeep::end_turn(*node_);
  flush_replies_and_records();
  node_->next_turn();
  if (const int64_t begin_us = node_->clock().end_turn(); begin_us != 0) {
    node_->statistics().loop_us += static_cast<uint64_t>(monotonic_us() - begin_us);
  }
  if (!node_->tick_wanted() && !input_queue_->tick_wanted()) {
    uv_timer_stop(&soon_);
  } else if (!uv_is_active(as_handle(&soon_))) {
    uv_timer_start(
        &soon_, [](uv_timer_t* handle) { static_cast<Server*>(handle->data)->tick(); }, kSoonMs, 0);
  }
  input_queue_->end_turn();
}

bool Server::has_hung_up(const Session& session) {
  const Readiness readiness = Connection::of(session).transport().poll_now();
  return readiness.input_ended || readiness.broken;
}

// Called from inside a script that takes long. The loop does not turn meanwhile: connections are
// polled here, so no timer or finished job can reach the node, and of the messages of peers only
// requests. What other regions send stays in the sockets.
void Server::serve_while_busy(const Session& running) {
  script_busy_ = true;
  listeners_.accept_now();
  handshakes_.serve_now();
  io_threads_.collect_now();
  std::vector<Connection*> connections;
  std::vector<const Transport*> transports;
  for (const auto& [id, session] : node_->sessions()) {
    auto* connection = &Connection::of(*session);
    const Standing standing = connection->standing();
    if (session.get() == &running || session->link != nullptr) continue;
    if (standing != Standing::kClient && standing != Standing::kPeer) continue;
    connections.push_back(connection);
    transports.push_back(&connection->transport());
  }
  const std::vector<Readiness> readiness = Transport::poll_now(transports);
  for (size_t i = 0; i < connections.size(); ++i) {
    if (connections[i]->standing() == Standing::kPeer) {
      connections[i]->look_while_busy(readiness[i]);
    } else {
      connections[i]->serve_while_busy(readiness[i]);
    }
  }
  io_threads_.post();
  script_busy_ = false;
}

void Server::tick() {
  io_threads_.post();  // replies do not wait for the work below
  listeners_.tick();
  certificates_.tick();
  option_watch_->tick();
  handshakes_.tick();
  metrics_port_->tick();
  input_queue_->tick();
  // A member does not wait: the other nodes may be started only when this one is ready.
  if (node_->loaded() || lists_others(options())) settings_.service->begin(ServicePhase::kReady);
  if (node_->tick()) {
    uv_idle_start(&busy_, [](uv_idle_t*) {});
  } else {
    uv_idle_stop(&busy_);
  }
  if (!stopped_ && cluster_of(*node_).restore_is_due()) {
    log(LogLevel::kInfo, "no node has data: this one restores the archive, and founds the cluster");
    stopped_ = ends_to_restore_ = true;
  }
  if (client_upkeep_.tick(*node_, monotonic_us())) {
    if (io_threads_.end_unused()) look_at_open_files();
    node_->log().release_idle_buffers();
  }
}

// SIGHUP has two meanings: the terminal was closed, or files were replaced, be it the log file or
// the certificates. Some tools send SIGUSR1 when they have moved the log file away.
void Server::handle_signal(int number) {
  if (number == SIGTERM || number == SIGINT || (number == SIGHUP && terminal_closed())) {
    return stop_for(number);
  }
  if (number == SIGHUP) certificates_.reload();
  if (options().log_file.empty()) {
    log(LogLevel::kInfo, base::concat("got signal ", number, ": there is no log file to reopen"));
  } else {
    reopen_log();
  }
}

void Server::stop_for(int number) {
  if (signalled_ && node_->shut_down().in_progress()) {
    log(LogLevel::kWarning, "got a second signal to stop: exiting at once");
    stopped(1);
    return;
  }
  if (std::exchange(signalled_, true)) cancel_forced_exit();
  stop_for_signal(*node_, number);
}

int64_t Server::soon_us() const { return int64_t{kSoonMs} * 1000; }

void Server::stopped(int exit_code) {
  stopped_ = true;
  ends_to_restore_ = false;
  exit_code_ = exit_code;
}

void Server::close_sockets() {
  if (std::exchange(sockets_closed_, true)) return;
  log_lane_->release_held();
  // Not earlier: a stop may fail or be aborted, and systemd kills a server that announced one.
  if (!ends_to_restore_) settings_.service->begin(ServicePhase::kStopping);
  listeners_.close();
  drain_output();
  handshakes_.close();
  // Clients first, while there are connections to peers: those are told that their streams and
  // subscribers are gone.
  for (const Standing standing : {Standing::kClient, Standing::kUnproven, Standing::kPeer}) {
    for (const auto& [id, session] : all_sessions()) {
      auto* connection = &Connection::of(*session);
      if (connection->standing() != standing) continue;
      connection->discard_socket_input();
      connection->close();
    }
    if (standing == Standing::kClient) node_->pubsub().report_now();
    dialler(LinkKind::kPeer).flush_now();
  }
  for (DialledSockets& sockets : diallers_) sockets.close();
  io_threads_.close();
  input_queue_->close();
  metrics_port_->close();
}

void Server::close_loop() {
  node_->archiver().close();
  for (const auto& lane : lanes_) lane->close();
  for (uv_handle_t* handle : own_handles()) uv_close(handle, nullptr);
  uv_run(&loop_, UV_RUN_DEFAULT);
}

void Server::drain_output() {
  const int64_t begin_us = monotonic_us();
  int64_t progress_us = begin_us;
  end_turn();
  for (size_t least = SIZE_MAX;;) {
    size_t bytes = 0;
    for (const auto& [id, session] : node_->sessions()) {
      bytes += Connection::of(*session).undelivered_bytes();
    }
    const int64_t now_us = monotonic_us();
    if (bytes < least) progress_us = now_us;
    least = std::min(least, bytes);
    if (bytes == 0 || now_us - progress_us >= kDrainUs || now_us - begin_us >= kLongestDrainUs)
      return;
    uv_run(&loop_, UV_RUN_ONCE);  // the timer ends a turn if nothing else does
  }
}

std::vector<std::pair<uint64_t, Session*>> Server::all_sessions() const {
  std::vector<std::pair<uint64_t, Session*>> all;
  for (const auto& [id, session] : node_->sessions()) all.emplace_back(id, session.get());
  return all;
}

void Server::connection_closed(Connection& connection) {
  ready_.forget(connection.session());
  input_queue_->forget(connection);
}

void Server::standing_changed(Connection& connection, Standing now) {
  if (connection.standing() == Standing::kClient) --clients_;
  if (connection.standing() == Standing::kUnproven) std::erase(unproven_, &connection);
  if (now == Standing::kClient) ++clients_;
  if (now == Standing::kUnproven) unproven_.push_back(&connection);
}

// Clients that have closed, though their I/O threads have not reported it yet. They must not make
// maxclients refuse their own next connections. At most a few count: a half-closed client may stay.
size_t Server::leaving_clients() {
  constexpr ptrdiff_t kMostLeaving = 8;
  constexpr int64_t kLookForLeavingUsPerClient = 2;
  const int64_t begin_us = monotonic_us();
  if (io_threads_.started() == 0 || begin_us < no_look_for_leaving_until_us_) return 0;
  std::vector<const Transport*> transports;
  for (const auto& [id, session] : node_->sessions()) {
    auto* connection = &Connection::of(*session);
    if (connection->standing() == Standing::kClient) transports.push_back(&connection->transport());
  }
  const ptrdiff_t leaving =
      std::ranges::count_if(Transport::poll_now(transports), &Readiness::input_ended);
  // Many refusals in a row must not keep the loop busy with this.
  no_look_for_leaving_until_us_ = begin_us + kLookForLeavingUsPerClient * std::ssize(transports);
  return static_cast<size_t>(std::min(leaving, kMostLeaving));
}

std::string_view Server::refusal(bool loopback) {
  const auto full_without = [this](size_t leaving) {
    return clients_ - leaving >= static_cast<size_t>(options().maxclients) ||
           clients_ - leaving + io_threads_.excess_closing(leaving) >= client_room_;
  };
  if (full_without(0) && full_without(leaving_clients())) return kTooManyClients;
  if (options().protected_mode && !loopback && node_->access().logins().default_is_open()) {
    return kProtectedModeError;
  }
  return {};
}

bool Server::make_room_for_peer() {
  if (!expects_other_servers(options()) || script_busy_) return false;
  if (unproven_.size() >= kPeerSlots) {
    Connection* oldest = unproven_.front();
    oldest->refuse_unproven();
    oldest->close();
  }
  return true;
}

void Server::count_input(Session& session, size_t bytes) {
  input_bytes_ += bytes;
  session.connection.received_bytes += bytes;
  ++node_->statistics().reads_processed;
}

void Server::count_output(Session& session, size_t bytes) {
  output_bytes_ += bytes;
  session.connection.sent_bytes += bytes;
  ++node_->statistics().writes_processed;
}

void Server::log_client(LogLevel level, const Session& session, std::string_view what) {
  log(level,
      base::concat("client id=", session.id, " addr=", session.connection.address, ": ", what));
}

void Server::log_cross_protocol(const Session& session) {
  const int64_t now_us = monotonic_us();
  if (last_http_log_us_ != 0 && now_us - last_http_log_us_ < kHttpLogIntervalUs) return;
  last_http_log_us_ = now_us;
  log_client(LogLevel::kWarning, session,
             "possible security attack: it sends POST or Host: lines, as in an HTTP request from a "
             "browser; closed");
}

void Server::show_loading(const LoadingProgress& progress) {
  loading_report_.show(progress, monotonic_us());
}

void Server::run(Lane lane, std::function<void()> work, std::function<void()> done) {
  if (lane == Lane::kWal) return log_lane_->run({std::move(work), std::move(done)});
  lanes_[static_cast<size_t>(lane)]->run({std::move(work), std::move(done)});
}

void Server::run_brief_write(std::function<void()> work, std::function<void()> done) {
  if (sockets_closed_) return run(Lane::kWal, std::move(work), std::move(done));
  log_lane_->run_brief({std::move(work), std::move(done)});
}

NetworkBytes Server::network_bytes() const {
  NetworkBytes bytes{input_bytes_, output_bytes_};
  for (const DialledSockets& dialled : diallers_) {
    bytes.input += dialled.received_bytes();
    bytes.output += dialled.sent_bytes();
  }
  return bytes;
}

ProcessFigures Server::process_figures() {
  ProcessFigures figures = read_process_figures();
  figures.log_lines_dropped = dropped_log_lines();
  figures.commit = settings_.commit;
  figures.executable = settings_.executable;
  figures.config_file = settings_.config_file;
  figures.supervised = settings_.service->manager();
  figures.startup_bytes = startup_bytes_;
  figures.client_room = client_room_;
  figures.tls = certificates_.figures();
  handshakes_.add_figures(figures.tls);
  return figures;
}

void Server::options_changed() {
  // CONFIG SET or the start has reported an error.
  settings_.oom_score->follow(options()).IgnoreError();
  look_at_open_files();
  for (DialledSockets& sockets : diallers_) sockets.follow_options();
  if (options().tls_refuse_plain_peers || options().region_tls || options().shard_tls) {
    for (const auto& [id, session] : node_->sessions()) {
      const bool needs_tls = session->link != nullptr ? options().*session->link->tls
                                                      : session->peer != storage::kNobody &&
                                                            options().tls_refuse_plain_peers;
      if (needs_tls && !session->connection.tls) session->close_now();
    }
  }
  settings_.options_changed(options());
}

absl::Status Server::change_sockets(const Options& wanted) {
  absl::StatusOr<CertificateWatch::Loaded> loaded = certificates_.load(wanted);
  if (!loaded.ok()) {
    return absl::InvalidArgumentError(
        base::concat("Unable to update TLS configuration: ", loaded.status().message()));
  }
  if (wanted.bind != options().bind) {
    if (const absl::Status status = listeners_.change_addresses(wanted, options()); !status.ok()) {
      return absl::UnavailableError(
          base::concat("Failed to bind to specified addresses: ", status.message()));
    }
  } else if (wanted.port != options().port || wanted.tls_port != options().tls_port) {
    if (const absl::Status status = listeners_.change_ports(wanted); !status.ok()) {
      return absl::UnavailableError(
          base::concat("Unable to listen on this port: ", status.message()));
    }
  }
  certificates_.use(*std::move(loaded));
  return absl::OkStatus();
}

absl::Status Server::rewrite_configuration() {
  if (settings_.config_file.empty()) {
    return absl::FailedPreconditionError("The server is running without a config file");
  }
  return settings_.rewrite_configuration(options_);
}

}  // namespace kvorum::server
