#include "server/shell/loop/connection.h"

#include <array>
#include <utility>

#include "base/text.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/forwarding/forwarding.h"
#include "server/engine/dispatch/busy_dispatch.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/shell/loop/pipeline_prefetch.h"
#include "server/shell/loop/server.h"
#include "server/shell/net/threads/thread_transport.h"
#include "server/shell/net/tls/certificate_facts.h"
#include "server/shell/net/tls/tls_transport.h"

namespace kvorum::server {

namespace {

// How much one read asks for from another node, which sends its log.
constexpr size_t kPeerReadBytes = 64 * 1024;
// While a session waits, no more input than this is read from its client. The rest stays in the
// socket.
constexpr size_t kReadAheadBytes = 1 << 20;

// A client that has closed its half of the connection and waits for replies is probed after this
// many idle seconds.
constexpr int kHalfClosedProbeS = 10;

}  // namespace

Connection::Connection(Server& server, SocketKind kind, std::unique_ptr<TlsStream> tls)
    : server_(server),
      tls_(std::move(tls)),
      transport_(tls_ != nullptr ? &make_tls_transport(server.loop(), tls_, *this)
                                 : &make_socket_transport(server.loop(), kind, *this)),
      parser_(resp::kUnauthenticatedLimits),
      greeting_(tls_ != nullptr ? Greeting::kOther : Greeting::kNotYet) {}

void Connection::open(Server& server, int socket, SocketKind kind, std::unique_ptr<TlsStream> tls) {
  auto* connection = new Connection(server, kind, std::move(tls));
  if (connection->transport_->accept(socket).ok() && connection->open_session(kind)) {
    connection->start_reading();
  } else {
    connection->close();
  }
}

bool Connection::open_session(SocketKind kind) {
  const SocketAddresses addresses = transport_->addresses();
  refusal_ = server_.refusal(addresses.loopback);
  const bool only_client = tls_ != nullptr && !tls_->claims_to_be_node();
  if (!refusal_.empty() && (only_client || !server_.make_room_for_peer())) {
    ++server_.node().statistics().connections_rejected;
    transport_->write_now(refusal_);  // best effort: the connection closes either way
    return false;
  }
  const int64_t keepalive_s = server_.options().tcp_keepalive_s;
  if (keepalive_s > 0) transport_->probe_when_idle(static_cast<int>(keepalive_s));
  session_ = &server_.node().connect();
  sender_.attach(*session_);
  session_->connection.address = addresses.peer;
  session_->connection.local_address = addresses.local;
  session_->connection.loopback = addresses.loopback;
  session_->connection.unix_socket = kind == SocketKind::kUnix;
  session_->connection.tls = tls_ != nullptr;
  session_->connection.gathers_writes = true;
  if (tls_ != nullptr && tls_->certificate() != nullptr &&
      server_.options().tls_auth_clients_user == "cn") {
    session_->connection.certificate_user = common_name(*tls_->certificate());
  }
  session_->connection.host_tag = reinterpret_cast<uintptr_t>(this);
  session_->connection.file_descriptor = transport_->descriptor();
  server_.node().connection_known(*session_);
  set_standing(refusal_.empty() ? Standing::kClient : Standing::kUnproven);
  update_limits();
  return true;
}

void Connection::set_standing(Standing standing) {
  server_.standing_changed(*this, standing);
  standing_ = standing;
}

// How much a connection may send depends on whether it has authenticated, and whether it is another
// node.
inline void Connection::update_limits() {
  const bool peer = session_->peer != storage::NodeId{0};
  const bool trusted = session_->authenticated && standing_ != Standing::kUnproven;
  if (peer ? standing_ != Standing::kPeer : trusted != trusted_limits_)
    change_limits(peer, trusted);
}

void Connection::change_limits(bool peer, bool trusted) {
  if (peer) {
    admit_as({Speaker::kNode});  // once more: HELLO may have come by another name
    set_standing(Standing::kPeer);
    transport_->end_when_machine_is_silent();
  }
  trusted_limits_ = trusted;
  parser_.set_limits(peer      ? peer_limits()
                     : trusted ? client_limits(server_.options())
                               : resp::kUnauthenticatedLimits);
}

// False if this connection may not act as `speaker`; the next turn then closes the connection.
bool Connection::admit_as(Speaker speaker) {
  const std::string_view reason = server_.refuse_as(speaker, *session_, tls_.get());
  if (reason.empty()) return true;
  if (session_->output.sendable().empty() && !sender_.writing()) {
    transport_->write_now(base::concat("-ERR ", reason, "\r\n"));  // best effort
  }
  session_->close_now();
  return false;
}

bool Connection::begins_with_tls() {
  if (greeting_ == Greeting::kOther) return false;
  // A read may have got the first bytes just after a peek that found none.
  greeting_ = session_->connection.inputs > 0 ? Greeting::kOther
                                              : peek_at_greeting(transport_->descriptor());
  return greeting_ == Greeting::kTls;
}

void Connection::leave_to_tls() {
  server_.upgrade_to_tls(*session_);
  close();
}

void Connection::refuse_unproven() {
  ++server_.node().statistics().connections_rejected;
  transport_->write_now(refusal_);  // best effort: the connection closes either way
  session_->close_now();
}

// Other nodes stay with the loop: a thread would add two wake-ups to each step of replication.
void Connection::move_to_thread() {
  if (standing_ != Standing::kClient || !trusted_limits_ || said_hello_ ||
      session_->activity.last_command == nullptr || session_->closing() || input_ended_ || gone_ ||
      (tls_ != nullptr && tls_->claims_to_be_node())) {
    return;
  }
  server_.io_threads().hang_ups().forget(*this);
  const int socket = transport_->release();
  if (socket < 0) return watch_for_hang_up();
  ConnectionFacts& facts = session_->connection;
  facts.file_descriptor = socket;
  transport_ = new ThreadTransport(server_.io_threads(),
                                   facts.unix_socket ? SocketKind::kUnix : SocketKind::kTcp, tls_,
                                   {facts.address, facts.local_address, facts.loopback}, *this);
  if (!transport_->accept(socket).ok()) return close();
  if (std::exchange(reading_, false)) start_reading();
  watch_for_hang_up();
}

// An element must not go to a client that left before it was pushed. A forwarded command may be
// waiting for one at the leader.
void Connection::watch_for_hang_up() {
  if (input_ended_ || (!session_->awaits_key() && session_->forwarding.commands == 0)) return;
  server_.io_threads().hang_ups().watch(*this, transport_->descriptor());
}

void Connection::start_reading() {
  if (reading_ || closing_ || input_ended_ || held_input_ != nullptr) return;
  reading_ = true;
  if (!transport_->start_reading().ok()) close();
}

void Connection::stop_reading() {
  if (!reading_) return;
  reading_ = false;
  transport_->stop_reading();
}

std::span<char> Connection::input_room() {
  if (command_waits_ || begins_with_tls()) return {};
  const std::span<char> room =
      parser_.reserve(standing_ == Standing::kPeer ? kPeerReadBytes : kClientReadBytes);
  room_bytes_ = room.size();
  return room;
}

void Connection::received(Transfer transfer) {
  if (command_waits_) {
    // More input could move the arguments of the command that waits, so reading stops. Not before
    // there is input: most clients send nothing while they wait, and to stop and start reading
    // costs more system calls than the command itself.
    stop_reading();
    close_if_waiter_left();
    return;
  }
  if (transfer.outcome == Transfer::Outcome::kNoRoom) {
    if (greeting_ == Greeting::kTls) return leave_to_tls();
    server_.log_client(LogLevel::kWarning, *session_, "closed: its query buffer is full");
    ++server_.node().statistics().query_limit_disconnections;
    close();
    return;
  }
  if (!transfer.done() && standing_ == Standing::kClient) {
    if (transfer.outcome != Transfer::Outcome::kEnded) client_is_gone();
    end_input();
    return;
  }
  if (!transfer.done()) {
    close();
    return;
  }
  take_input(transfer.bytes);
}

void Connection::take_input(size_t bytes) {
  server_.count_input(*session_, bytes);
  if (const resp::FoundCommands* found = transport_->found_commands()) {
    parser_.commit(bytes, *found);
  } else {
    parser_.commit(bytes);
  }
  ++session_->connection.inputs;
  InputQueue& queue = server_.input_queue();
  const bool peer = standing_ == Standing::kPeer;
  if (!peer && !std::exchange(queued_, true)) queue.add(*this);
  // Batch with other clients' input, unless another read may follow at once and grow the buffer.
  queued_bytes_ += bytes;
  if (standing_ == Standing::kClient && queued_bytes_ < kClientReadBytes && bytes < room_bytes_)
    return;
  queue.prepare();
  if (!peer && queue.turn_is_long()) return stop_reading();
  queued_bytes_ = 0;
  session_->activity.last_interaction_us = server_.node().clock().monotonic_us();
  execute_buffered();
  if (!closing_) flush();
}

// A client may close its half of the connection when it has sent everything, as `nc -N` does, and
// still wait for replies. One that has closed the connection altogether looks the same, until
// something is sent to it.
void Connection::end_input() {
  input_ended_ = true;
  stop_reading();
  transport_->probe_when_idle(kHalfClosedProbeS);
  close_when_answered();
}

// A client that closes without reading its replies resets the connection. Through a follower its
// commands take several steps, and would otherwise be dropped half-way.
void Connection::client_is_gone() {
  gone_ = true;
  if (standing_ != Standing::kClient) session_->close_now();
  session_->make_ready();
}

// As in Redis, nobody waits for WAIT or the end of a CLIENT PAUSE on behalf of a client that is
// gone. A wait for a key is ended with more care (end_wait_for_key).
bool Connection::waits_without_end() const {
  Node& node = server_.node();
  const bool paused =
      node.client_pause().mode(node.clock().monotonic_us()) != ClientPause::Mode::kNone;
  return !session_->awaits_key() && (node.waits().counts_as_blocked(*session_) ||
                                     (paused && session_->forwarding.commands != 0));
}

void Connection::close_when_answered() {
  end_wait_for_key();
  // A ready session may have commands that waited and are executed only now.
  if (closing_ || queued_ || command_waits_ || session_->ready() || session_->waits() ||
      session_->forwarding.commands != 0) {
    return;
  }
  session_->close_when_sent();
  flush();
}

// An element must not go to a client that has left. The end of its input is not seen while nothing
// is read, nor together with the command that begins the wait.
void Connection::close_if_waiter_left() {
  if (session_->closing() || !session_->awaits_key()) return;
  const Readiness readiness = transport_->poll_now();
  if (readiness.input_ended || readiness.broken) end_wait_for_key();
}

void Connection::end_wait_for_key() {
  if (session_->closing() || !session_->awaits_key()) return;
  if (!session_->awaits_key_here()) {
    return forwarding_of(server_.node()).forwarder().input_ended(*session_);
  }
  session_->close_when_sent();  // the replies of earlier commands
  session_->make_ready();
}

// A search keeps all shards busy, so it ends when its client hangs up. But a client that has only
// stopped sending looks the same. So the same command must still be waiting at the next call.
void Connection::close_if_searcher_left() {
  const bool waits = session_->reads.searches_shards &&
                     (command_waits_ || session_->waits() || session_->forwarding.commands != 0);
  std::optional<uint64_t> commands;
  if (waits && server_.has_hung_up(*session_)) commands = session_->activity.commands_processed;
  if (std::exchange(commands_when_searcher_left_, commands) == commands && commands.has_value())
    session_->close_now();
}

void Connection::look_after_input() {
  close_if_searcher_left();
  if (!reading_) close_if_waiter_left();
  watch_for_hang_up();  // threads may have been started since its wait began
  if (!input_ended_ && !gone_) return;
  if (transport_->poll_now().broken) client_is_gone();
  session_->make_ready();
}

void Connection::execute_buffered() {
  Node& node = server_.node();
  served_by_loop_ = true;
  update_limits();  // it may have been logged in since, when the users were loaded
  while (session_->open()) {
    if (!std::exchange(command_waits_, false)) {
      const resp::Parser::Result result = parser_.next();
      if (result == resp::Parser::Result::kNeedMore) break;
      if (result == resp::Parser::Result::kError) {
        // The parser goes on returning this error, so protocol_error() can be called again later.
        if (node.protocol_error(*session_, parser_.error()) == Execution::kDone) {
          server_.log_client(LogLevel::kDebug, *session_, parser_.error());
          if (parser_.error() == resp::kQueryTooBig) ++node.statistics().query_limit_disconnections;
        }
        break;
      }
      if (is_http(parser_.arguments())) {
        session_->close_now();
        break;
      }
      if (parser_.shown_ahead() <= kPrefetchDistance && parser_.buffered_bytes() > 0) look_ahead();
    } else if (parser_.shown_ahead() > 0) {
      parser_.rewind_look_ahead();  // other connections have used the caches since
      look_ahead();
    }
    const bool usual = standing_ == Standing::kClient && !is_between_servers(parser_.arguments());
    if (!(usual ? execute_command() : execute_checked())) break;
  }
  if (!session_->open() && parser_.buffered_bytes() > kReadAheadBytes) stop_reading();
  close_if_waiter_left();
}

// False: the command has to be executed again.
[[gnu::always_inline]] inline bool Connection::execute_command() {
  update_figures();
  if (server_.node().execute(*session_, parser_.arguments()) == Execution::kComeAgain) {
    command_waits_ = true;
    return false;
  }
  update_limits();
  return true;
}

// For a command that may come from another node or cluster, or identify the connection as one.
bool Connection::execute_checked() {
  if (!may_execute(parser_.arguments()) || !execute_command()) return false;
  if (session_->link != nullptr && standing_ != Standing::kPeer) {
    set_standing(Standing::kPeer);
    parser_.set_limits(peer_limits());
  }
  return true;
}

// Keeps the commands of clients, nodes and other clusters apart. False: the connection closes.
bool Connection::may_execute(resp::Arguments arguments) {
  const Speaker speaker = speaker_of(arguments);
  if (standing_ == Standing::kPeer) {
    const LinkProtocol* const link = session_->link;
    if (link != nullptr ? speaker.link == link : speaker.kind != Speaker::kClient) return true;
    server_.log_client(LogLevel::kWarning, *session_,
                       base::concat("closed: another ", link != nullptr ? link->noun : "node",
                                    " sent a client's command"));
    server_.node().protocol_error(*session_, "Protocol error: a node may send only REPLCONF");
    return false;
  }
  if (speaker.kind == Speaker::kGreetingNode || speaker.kind == Speaker::kLink) {
    said_hello_ = true;
    return admit_as(speaker);
  }
  if (standing_ != Standing::kUnproven) return true;
  refuse_unproven();
  return false;
}

void Connection::look_ahead() {
  if (standing_ == Standing::kClient) prefetch_pipeline(server_.node(), *session_, parser_);
}

size_t Connection::next_keys(std::span<std::string_view> keys) {
  return standing_ == Standing::kClient && session_->open() ? parser_.look_ahead(keys) : 0;
}

inline bool Connection::is_http(resp::Arguments arguments) {
  if (!base::equal_ignoring_case(arguments[0], "post") &&
      !base::equal_ignoring_case(arguments[0], "host:")) {
    return false;
  }
  server_.log_cross_protocol(*session_);
  return true;
}

void Connection::handle_ready() {
  session_->looked_at();
  if (closing_) return;
  execute_waiting();
  answer_and_go_on();
}

void Connection::execute_queued() {
  queued_ = false;
  queued_bytes_ = 0;
  session_->activity.last_interaction_us = server_.node().clock().monotonic_us();
  // Defer only if no reply was due: a client that keeps sending must not delay one repeatedly.
  // Invalidations by other clients of this turn can wait like the new replies.
  const bool none_older = sender_.had_sent_all_replies();
  execute_waiting();
  if (none_older) sender_.defer();
  if (input_ended_) end_wait_for_key();  // before the next client in the queue pushes an element
}

void Connection::finish_queued(size_t clients_in_turn) {
  answer_and_go_on();
  if (closing_) return;
  if (!session_->open() && parser_.buffered_bytes() > kReadAheadBytes) stop_reading();
  if (transport_->releasable() && server_.thread_choice().wants_to_move(clients_in_turn)) {
    move_to_thread();
  }
}

void Connection::execute_waiting() {
  if (held_input_ != nullptr) execute_held_input();
  if (!queued_ && session_->open() && (command_waits_ || parser_.buffered_bytes() > 0)) {
    execute_buffered();
  }
}

void Connection::answer_and_go_on() {
  if (gone_ && waits_without_end()) session_->close_now();
  flush();
  if (closing_) return;
  if (input_ended_) {
    close_when_answered();
  } else if (!queued_ && !command_waits_ && !session_->closing()) {
    start_reading();
  } else if (!reading_) {
    close_if_waiter_left();
  }
}

void Connection::look_while_busy(Readiness readiness) {
  constexpr int kReadsAtOnce = 16;
  if (!session_->open()) return;
  if (held_input_ == nullptr) {
    stop_reading();
    session_->make_ready();
    held_input_ =
        std::make_unique<HeldInput>(parser_, peer_limits(), [this](resp::Arguments message) {
          cluster_of(server_.node()).requests().look_while_busy(*session_, message);
        });
  }
  std::array<char, 64 * 1024> buffer;
  for (int i = 0; readiness.readable && i < kReadsAtOnce; ++i) {
    if (held_input_->size() >= HeldInput::kMaxBytes) return;
    const Transfer input = transport_->read_now(buffer);
    if (!input.done()) return;
    server_.count_input(*session_, input.bytes);
    held_input_->add({buffer.data(), input.bytes});
  }
}

// A message that is executed here may run the next busy script, which holds more input.
void Connection::execute_held_input() {
  while (held_input_ != nullptr && session_->open()) {
    if (!command_waits_) held_input_->move_to(parser_);
    if (held_input_->size() == 0) held_input_.reset();
    server_.node().refresh_clock();
    execute_buffered();
  }
}

// The end of the input and all errors are left to the loop, which will meet them again. Only new
// clients are closed here: those that reconnect on -BUSY would use up maxclients, and keep SCRIPT
// KILL out.
void Connection::serve_while_busy(Readiness readiness) {
  if (readiness.readable && begins_with_tls()) return leave_to_tls();
  // Nothing is read behind a command that waits, such as WATCH, so a read would not see the end.
  if (command_waits_ && !served_by_loop_ && !queued_ && readiness.input_ended) {
    command_waits_ = false;
    refuse_while_busy(server_.node(), *session_);
    session_->close_when_sent();
  }
  if (readiness.readable && session_->open() && !command_waits_ && parser_.error().empty()) {
    const Transfer input = transport_->read_now(parser_.reserve(4096));
    const bool left =
        input.outcome == Transfer::Outcome::kEnded || input.outcome == Transfer::Outcome::kReset;
    if (input.done()) {
      server_.count_input(*session_, input.bytes);
      parser_.commit(input.bytes);
      ++session_->connection.inputs;
      session_->activity.last_interaction_us = server_.monotonic_us();
      session_->make_ready();
    } else if (!served_by_loop_ && !queued_ && left) {
      session_->close_when_sent();
    }
  }
  while (session_->open()) {
    if (!command_waits_ && parser_.next() != resp::Parser::Result::kCommand) break;
    if (is_http(parser_.arguments())) return close();
    command_waits_ =
        execute_while_busy(server_.node(), *session_, parser_.arguments()) == Execution::kComeAgain;
    if (command_waits_) break;
    update_limits();
  }
  flush();
}

// The session must outlive the script, but the client need not wait for that.
void Connection::close_after_script() {
  transport_->shut_down();
  session_->close_now();
}

void Connection::flush() {
  if (session_->state() == SessionState::kClosed) {
    close();
    return;
  }
  watch_for_hang_up();
  OutputQueue& output = session_->output;
  if (!gone_ && !sender_.send(*transport_)) client_is_gone();
  if (gone_) output.sent(output.sendable_bytes());
  if (!session_->closing() || sender_.writing() || (!gone_ && output.size() > 0)) return;
  if (!gone_ && !transport_->all_sent()) return transport_->wait_for_room();
  close();
}

void Connection::write_finished(bool succeeded) {
  sender_.write_finished(succeeded);
  succeeded ? flush() : client_is_gone();
}

void Connection::close() {
  if (closing_) return;
  if (server_.script_busy()) {
    if (served_by_loop_) return close_after_script();
    parser_.discard_input();  // this object lives until the loop turns again
  }
  closing_ = true;
  if (session_ != nullptr) {
    set_standing(Standing::kNone);
    server_.connection_closed(*this);
    server_.node().disconnect(*session_);
    session_ = nullptr;
  }
  server_.io_threads().hang_ups().forget(*this);
  transport_->close();
}

bool Connection::idle_since(int64_t monotonic_us) const {
  // With a write under way, it is the client that does not read.
  if (session_->output.size() > 0 && !sender_.writing()) return false;
  return session_->activity.last_interaction_us < monotonic_us && !session_->waits() &&
         session_->forwarding.commands == 0 && !session_->subscriptions.any() &&
         !session_->is_monitor() && !session_->is_replica && standing_ != Standing::kPeer;
}

void Connection::release_memory() {
  if (parser_.buffered_bytes() == 0 && !command_waits_) parser_.release_memory();
  if (session_->output.size() == 0) session_->output.free_spare_room();
  session_->connection.transport_bytes = transport_->held_bytes();
}

size_t Connection::undelivered_bytes() const {
  if (gone_ || standing_ != Standing::kClient) return 0;
  return session_->output.sendable_bytes() + transport_->unconfirmed_bytes();
}

void Connection::update_figures() {
  session_->connection.query_buffer_bytes = parser_.buffered_bytes();
  session_->connection.query_buffer_free_bytes = parser_.held_bytes() - parser_.buffered_bytes();
  session_->connection.argument_bytes = parser_.command_bytes();
}

}  // namespace kvorum::server
