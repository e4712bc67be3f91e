#include "server/engine/node.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/engine/access/access.h"
#include "server/engine/access/safe_login.h"
#include "server/engine/client_memory.h"
#include "server/engine/dispatch/uncommitted_settings.h"
#include "server/engine/host/random_hex.h"
#include "server/engine/host/spare_time.h"
#include "server/engine/interfaces/script_interface.h"
#include "server/engine/keys/active_expiry.h"
#include "server/engine/keys/defragmenter.h"
#include "server/engine/keys/effect_events.h"
#include "server/engine/keys/eviction.h"
#include "server/engine/keys/expiry_piles.h"
#include "server/engine/keys/reclaimer.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/log/record_applier.h"
#include "server/engine/options/client_ids.h"
#include "server/engine/options/keyspace_events.h"
#include "server/engine/persistence/cluster_storage.h"
#include "server/engine/persistence/persistence.h"
#include "server/engine/persistence/shut_down.h"
#include "server/engine/replies/monitor.h"
#include "server/engine/replies/pubsub.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/search/index_upkeep.h"
#include "server/engine/session/key_waiters.h"
#include "server/engine/session/session_kind.h"
#include "server/engine/session/transactions.h"
#include "server/engine/shared_options.h"
#include "server/engine/stats/hot_keys.h"
#include "server/engine/stats/slow_log.h"
#include "storage/log/directory_files.h"
#include "storage/log/segment.h"
#include "storage/log/wal.h"
#include "storage/types/document/document_indexes.h"

namespace kvorum::server {

using storage::Lsn;
using storage::Position;

namespace {

constexpr int64_t kSampleIntervalUs = 100'000;
constexpr int64_t kProbeIntervalUs = 1'000'000;

}  // namespace

Node::Node(OptionTable& options, Host& host, NodeParts parts)
    : options_(options),
      host_(host),
      heap_room_(host, options.values(),
                 {[this] { client_eviction_->free_spare_output(); },
                  [this](int64_t idle_us) { return indexes_->long_searches().free_one(idle_us); }}),
      transactions_(std::make_unique<Transactions>()),
      disk_(make_disk_writer()),
      applier_(make_applier()),
      log_(*disk_, *applier_, log_events()),
      gates_(std::make_unique<ReplyGates>(host, options.values(), clock_, log_, statistics_,
                                          [this] { return client_eviction_->evict_for_output(); })),
      pubsub_(std::make_unique<PubSub>(
          *gates_,
          [this](Session& publisher, std::string_view channel, std::string_view message,
                 Position record, uint32_t number) {
            return cluster_interface_->messages().fan_out(publisher, channel, message, record,
                                                          number);
          })),
      publications_(*pubsub_),
      key_waiters_(std::make_unique<KeyWaiters>()),
      waits_(std::make_unique<WaitingSessions>(clock_, client_pause_, *gates_, *key_waiters_,
                                               [this](Session& session, Blocked wait, bool silent) {
                                                 cluster_interface_->routing().wait_elsewhere(
                                                     session, std::move(wait), silent);
                                               })),
      tracking_(std::make_unique<Tracking>(options.values(), clock_, sessions_, log_, *gates_,
                                           *waits_, cluster_handle_)),
      keys_(log_, clock_, features_, {*transactions_, *key_waiters_, *tracking_, publications_},
            statistics_, client_pause_, cluster_handle_.status,
            MemoryGuard(host, options.values(), heap_room_)),
      document_indexes_(std::make_unique<storage::DocumentIndexes>()),
      monitors_(std::make_unique<Monitors>(host, options.values(), log_, *gates_)),
      slow_log_(std::make_unique<SlowLog>(options.values())),
      latency_(options.values()),
      tasks_(new TaskContext{host, options.values(), clock_, log_, keys_.changes(), features_,
                             publications_, statistics_, cluster_handle_, heap_room_,
                             TurnBudget(host), [this](WriteNeed need) { return may_write(need); }}),
      spare_time_(std::make_unique<SpareTime>(host)),
      active_expiry_(std::make_unique<ActiveExpiry>(*tasks_, keys_.expiry(), latency_)),
      reclaimer_(std::make_unique<Reclaimer>(*tasks_)),
      indexes_(std::make_unique<IndexUpkeep>(*tasks_)),
      expiry_piles_(std::make_unique<ExpiryPiles>(*tasks_, keys_.expiry(), indexes_->indexes())),
      defragmenter_(std::make_unique<Defragmenter>(*tasks_, indexes_->indexes(), latency_)),
      commands_(parts.find_command),
      dispatch_(*this),
      client_eviction_(std::make_unique<ClientEviction>(*tasks_, sessions_, *gates_)),
      access_(std::make_unique<Access>(
          *tasks_,
          Access::Parts{keys_, sessions_, *pubsub_, *monitors_, *tracking_, parts.find_command,
                        [this] { return storage::hex(persistence_->incarnation()); }})),
      eviction_(std::make_unique<Eviction>(*tasks_, keys_, *document_indexes_, indexes_->indexes(),
                                           [this] { indexes_->refresh(); })),
      persistence_(std::make_unique<Persistence>(
          *tasks_, Persistence::Events{[this] { refresh_clock(); },
                                       [this] { return shut_down_->in_progress(); }})),
      shut_down_(std::make_unique<ShutDown>(host, tasks_->options, clock_, log_, *persistence_,
                                            [this](StopStage stage) {
                                              // They are asked first, as the cluster hands
                                              // leadership over.
                                              const bool ready = std::ranges::all_of(
                                                  participants_, [stage](const auto& each) {
                                                    return each->may_stop(stage);
                                                  });
                                              const bool patient = stage == StopStage::kPatient;
                                              return cluster_interface_->may_stop(patient) && ready;
                                            })),
      cluster_interface_(parts.make_cluster(*this)),
      scripts_(parts.make_scripts == nullptr ? nullptr : parts.make_scripts(*this)),
      shared_options_(std::make_unique<SharedOptions>(*this)),
      regions_(parts.make_regions == nullptr ? nullptr : parts.make_regions(*this)),
      shards_(parts.make_shards == nullptr ? nullptr : parts.make_shards(*this)),
      migration_(parts.make_migration == nullptr ? nullptr : parts.make_migration(*this)),
      archiver_(parts.make_archiver == nullptr ? nullptr : parts.make_archiver(*this)),
      describe_client_(parts.describe_client),
      run_id_(random_hex(host, 40)) {
  cluster_handle_.implementation = cluster_interface_.get();
  features_.regions.implementation = regions_.get();
  // Shards come first, as a region asks whether this cluster is one.
  participants_ = {shards_.get(), regions_.get(), migration_.get(), archiver_.get(),
                   defragmenter_.get()};
  std::erase(participants_, nullptr);
  next_session_id_ = first_client_id(options.values(), run_id_);
  refresh_clock();
  started_us_ = clock_.monotonic_us();
  apply_options();
}

// The shards go first: they have sessions for the parts of searches, and ending those needs the
// rest of the node.
Node::~Node() { shards_.reset(); }

std::unique_ptr<DiskWriter> Node::make_disk_writer() {
  DiskWriter::Events events = {
      .written =
          [this](const storage::WriteResult& result, const storage::HardState& saved) {
            if (!result.status.ok()) log_.lose_tail(result.written, result.status);
            cluster_interface_->log_persisted(std::min(result.durable, log_.last()), saved);
          },
      .orphans_saved = [this](const std::string& path) { cluster_interface_->orphans_saved(path); },
      .fatal = [this](const absl::Status& reason) { on_fatal(reason); }};
  return std::make_unique<DiskWriter>(host_, std::move(events));
}

std::unique_ptr<RecordApplier> Node::make_applier() {
  RecordApplier::Events events = {
      .applying_record =
          [this](const storage::RecordView& record) { tracking_->applying(record, keyspace()); },
      .applying =
          [this](const storage::Effect& effect, uint64_t unix_ms, Position record) {
            notify_effect(publications_, keyspace(), effect, static_cast<int64_t>(unix_ms));
            publications_.publish(record);
          },
      .emptied =
          [this](const storage::Effect& effect, Position record) {
            publications_.notify('g', "del", effect.key, effect.database);
            publications_.publish(record);
          },
      .command_applied =
          [this](const storage::RecordView& record) {
            cluster_interface_->command_applied(record);
          },
      .visibility_changed =
          [this] {
            if (shards_ != nullptr) shards_->keyspace_changed();
            access_->refresh();
          },
      .options_changed = [this] { shared_options_->refresh(); }};
  return std::make_unique<RecordApplier>(std::move(events), *transactions_, !role().holds_data);
}

RecordLog::Events Node::log_events() {
  return {.tail_lost = [this](Position kept,
                              const absl::Status& reason) { on_tail_lost(kept, reason); },
          .digest_reached =
              [this](Lsn lsn, storage::Digest digest) {
                cluster_interface_->digest_reached(lsn, digest);
              },
          .keyspace_changed =
              [this] {
                for (LoopParticipant* each : participants_) each->keyspace_changed();
                shared_options_->refresh();
                access_->refresh();
              },
          .record_ends = [this](bool sealed) { regions_->record_ends(sealed); }};
}

absl::Status Node::start() {
  if (absl::Status status = access_->users().open(); !status.ok()) return status;
  // Before the directory is made, or a standalone node would count as an existing one next time.
  const Options& options = options_.values();
  const std::string unsafe = why_login_is_unsafe(options, access_->users(), NodeCount::kOne);
  const std::string identity = storage::join_path(options.data_dir, storage::kIdentityName);
  if (!unsafe.empty() &&
      absl::IsNotFound(host_.file_system().open(identity, storage::OpenMode::kRead).status())) {
    return absl::FailedPreconditionError(unsafe);
  }
  absl::Status status = persistence_->open();
  if (status.ok() && !cluster_status().started && cluster_interface_->storage().has_peers())
    access_->await_cluster_login();
  return status;
}

// --- Sessions.

Session& Node::connect() {
  const uint64_t id = next_session_id_;
  next_session_id_ = next_client_id(options_.values(), id);
  Session& session = *(sessions_[id] = std::make_unique<Session>(id, host_));
  connection_known(session);
  session.activity.created_us = session.activity.last_interaction_us = clock_.monotonic_us();
  ++statistics_.connections_received;
  return session;
}

void Node::connection_known(Session& session) {
  access_->logins().begin(session);
  session.login.awaits_users |= has_uncommitted_users(*this);
}

void Node::disconnect(Session& session) {
  session.detach_owner();  // what is ended below may still write replies
  cluster_interface_->session_closed(session);
  for (LoopParticipant* each : participants_) each->session_closed(session);
  transactions_->discard(session);
  pubsub_->forget(session);
  monitors_->remove(session);
  tracking_->disable(session);
  gates_->forget(session);
  waits_->forget(session);
  sessions_.erase(session.id);
}

void Node::close_dismissed() {
  bool any = false;
  for (const auto& [id, session] : sessions_) {
    if (id >= dismissed_before_) break;
    if (!is_client(*session) || session->closing()) continue;
    any = true;
    if (session->output.overdue_pop_deadline_us()) gates_->close_for_pop(*session);
    if (session->forwarding.commands != 0 || session->output.gated()) continue;
    if (session->state() == SessionState::kBlocked) continue;
    session->close_when_sent();
    session->make_ready();
  }
  if (!any) dismissed_before_ = 0;
}

// --- What has changed.

void Node::apply_options() {
  const Options& options = options_.values();
  const uint32_t events = *parse_keyspace_events(options.notify_keyspace_events);
  keys_.changes().set_max_record_bytes(options.max_record_bytes);
  eviction_->options_changed();
  indexes_->options_changed();
  gates_->options_changed();
  dispatch_.options_changed();
  for (LoopParticipant* each : participants_) each->options_changed();
  keys_.set_looks_up_before_set(events != 0 || keyspace().access_clock().counts_frequency());
  publications_.set_wanted_events(events);
  log_.applier().tell_effects(events != 0);
  default_consistency_ = *parse_consistency(options.read_consistency);
}

void Node::options_changed() {
  apply_options();
  persistence_->options_changed();
  cluster_interface_->options_changed();
  host_.options_changed();
}

void Node::open_gates() {
  if (gates_->any_cut()) {
    gates_->settle(
        [this](Position record) { return cluster_interface_->quorum().committed(record); },
        cluster_interface_->quorum().offers_cut_records());
  }
  if (gates_->any()) {
    GateView view = cluster_interface_->quorum().gate_view();
    if (region_status().active) view.in_regions = regions_->confirmed();
    for (Session* session : gates_->open(view)) cluster_interface_->forwarded().repeat(*session);
  }
  tracking_->broadcast();
  check_waits();
}

void Node::check_waits() {
  if (waits_->any_to_confirm() && cluster_status().started)
    waits_->confirm(cluster_interface_->quorum().gate_view(), log_.last().lsn);
  waits_->check();
  waits_->wake_all();
}

void Node::drop_gates_above(Lsn kept, bool for_good) {
  for (const auto& [id, session] : sessions_) {
    if (session->last_write.lsn <= kept) continue;
    if (!for_good)
      session->write_elsewhere = std::max(session->write_elsewhere, session->last_write);
    // The log may already go on with records of a later term.
    session->last_write = log_.last().lsn == kept ? log_.last() : log_.commit();
  }
  transactions_->cut_above(std::max(kept, log_.commit().lsn));
  if (for_good) {
    gates_->drop_above(kept);
  } else {
    gates_->cut_above(kept);
  }
  open_gates();
}

void Node::fail_gates(bool for_good) {
  gates_->fail_all(for_good);
  open_gates();
}

void Node::leadership_lost() {
  gates_->leadership_lost(cluster_interface_->quorum().gate_view().reads_until_us);
  transactions_->undo_above(log_.commit().lsn);
  keys_.expiry().records_undone();
  waits_->records_undone();
  open_gates();
  waits_->hand_over_on_keys();
}

void Node::replace_keyspace(std::unique_ptr<storage::Keyspace> keyspace) {
  persistence_->release_keyspace(keys_.changes().replace(std::move(keyspace)));
  transactions_->lose_all();
  tracking_->invalidate_all();
}

void Node::on_tail_lost(Position kept, const absl::Status& reason) {
  host_.log(
      LogLevel::kError,
      base::concat("disk full: records above lsn ", kept.lsn.value(),
                   " were undone, and writes are refused until there is room: ", reason.message()));
  last_probe_us_ = clock_.monotonic_us();
  transactions_->undo_above(std::max(kept.lsn, log_.commit().lsn));
  keys_.expiry().records_undone();
  waits_->records_undone();
  key_waiters_->note_all();
  const bool for_good = cluster_interface_->log_tail_lost(kept);
  drop_gates_above(kept.lsn, for_good);
}

void Node::on_fatal(const absl::Status& reason) {
  host_.log(
      LogLevel::kError,
      base::concat("the log cannot be written; check the disk: ", reason.message(), "; stopping"));
  host_.stopped(1);
}

// --- Time.

void Node::refresh_clock() {
  const int64_t monotonic_us = host_.monotonic_us();
  clock_.read(monotonic_us, cluster_interface_->read_clocks(monotonic_us, host_.wall_us()));
  keyspace().access_clock().set_time(clock_.monotonic_seconds());
}

void Node::end_turn() {
  // Subscribers need a new notify-keyspace-events at its place in the log, not a few records later.
  applier_->tell_option_changes(pubsub_->anyone());
  do {
    for (LoopParticipant* each : participants_) each->end_turn();
    cluster_interface_->end_turn();
  } while (features_.shards.has_parts_to_serve);
  indexes_->end_turn();  // while the disks and the followers work
  access_->logins().end_turn();
  log_.turn_ended();
  tracking_->broadcast();
}

void Node::next_turn() {
  ++statistics_.loop_turns;
  tasks_->budget.begin_turn();
}

bool Node::tick_wanted() const {
  return work_waits_ || eviction_->tick_wanted() || indexes_->tick_wanted() ||
         cluster_interface_->tick_wanted() ||
         std::ranges::any_of(participants_, &LoopParticipant::tick_wanted);
}

bool Node::tick() {
  tasks_->budget.begin_turn();
  refresh_clock();
  const int64_t now_us = clock_.monotonic_us();
  if (now_us - last_sample_us_ >= kSampleIntervalUs) sample_rates();
  shared_options_->clear_expired_secrets();
  cluster_interface_->tick();
  access_->tick(may_write({}) && region_status().writes_users);
  bool more = use_spare_time();
  keys_.expiry().tick();
  expiry_piles_->tick();
  const int64_t expiry_begin_us = host_.monotonic_us();
  more |= active_expiry_->tick();
  statistics_.active_expiry_us += host_.monotonic_us() - expiry_begin_us;
  more |= indexes_->tick();
  more |= eviction_->tick();
  for (LoopParticipant* each : participants_) more |= each->tick();
  if (scripts_ != nullptr) scripts_->tick();
  if (scripts_ == nullptr || !scripts_->delays_waiters()) {
    key_waiters_->note_passed_over();
    key_waiters_->note_due_claims(static_cast<uint64_t>(clock_.now_ms()));
    dispatch_.blocked().serve();
    dispatch_.blocked().end_expired();
  }
  check_waits();
  if (log_.disk().waits_for_room() && clock_.monotonic_us() - last_probe_us_ >= kProbeIntervalUs &&
      !persistence_->room().snapshot_may_free_room()) {
    last_probe_us_ = clock_.monotonic_us();
    log_.disk().probe();
  }
  if (gates_->any() && gates_->expire()) open_gates();
  if (dismissed_before_ != 0) close_dismissed();
  shut_down_->tick();
  end_turn();
  if (cluster_interface_->storage().keyspace_dropped()) return more;  // nothing can be applied
  return more || log_.applied().lsn < std::min(log_.commit(), log_.last()).lsn;
}

const std::string& Node::replication_id() const { return persistence_->replication_id(); }

size_t Node::used_bytes() const { return eviction_->used_bytes(); }

bool Node::may_write(WriteNeed need) {
  const ClusterStatus& cluster = cluster_status();
  if (!cluster.serves() && !need.before_serving) return false;
  if (!log_.leading() || log_.disk().full() || log_.disk().closing() || cluster.time_unknown)
    return false;
  if (cluster.being_removed && !need.despite_leaving) return false;
  const bool leaving = shut_down_->in_progress() || cluster.transferring;
  if (leaving && !need.despite_leaving && !(need.of_migrate && migration_status().delays_leaving))
    return false;
  const bool awaits_commit =
      cluster.changes_write_rules || log_.waiting_bytes() > options_.values().max_uncommitted_bytes;
  const bool paused = (migration_status().holds_writes && !need.of_migrate) ||
                      (shard_status().paused && !need.of_arriving_slots) ||
                      (awaits_commit && !need.despite_uncommitted) ||
                      client_pause_.mode(clock_.monotonic_us()) != ClientPause::Mode::kNone;
  if (paused && !need.despite_pause) return false;
  if (need.bytes != 0) return !persistence_->must_wait_for_room(need.bytes);
  // Expiring or evicting a key frees nothing while a snapshot still has to write it.
  return need.despite_pause || need.despite_uncommitted || !persistence_->writes_wait_for_memory();
}

// True: more of it is due.
bool Node::use_spare_time() {
  const uint64_t commands = std::exchange(seen_commands_, statistics_.commands_processed);
  const Lsn applied = std::exchange(seen_applied_, log_.applied().lsn);
  spare_time_->begin_tick(
      clock_.monotonic_us(), commands != seen_commands_ || applied != seen_applied_,
      persistence_->room().writes_wait() || persistence_->writes_wait_for_memory() ||
          cluster_interface_->storage().keyspace_dropped());
  // The first of the two may need the whole slice. So they take turns at being the first.
  const bool frees_first = spare_time_->slices() % 2 == 0;
  work_waits_ = frees_first && reclaimer_->step(*spare_time_);
  work_waits_ |= persistence_->step(*spare_time_);
  if (!frees_first) work_waits_ |= reclaimer_->step(*spare_time_);
  return work_waits_ && spare_time_->more_at_once();
}

void Node::sample_rates() {
  const int64_t now_us = last_sample_us_ = clock_.monotonic_us();
  const NetworkBytes network = host_.network_bytes();
  statistics_.commands_rate.sample(now_us, statistics_.commands_processed);
  statistics_.turns_rate.sample(now_us, statistics_.loop_turns);
  statistics_.loop_us_rate.sample(now_us, statistics_.loop_us);
  statistics_.input_rate.sample(now_us, network.input);
  statistics_.output_rate.sample(now_us, network.output);
  statistics_.replication_input_rate.sample(now_us, statistics_.replication_input_bytes);
  statistics_.replication_output_rate.sample(now_us, statistics_.replication_output_bytes);
  if (statistics_.hot_keys != nullptr && statistics_.hot_keys->active) {
    const ProcessFigures figures = host_.process_figures();
    statistics_.hot_keys->look_at({now_us, figures.cpu_user_seconds, figures.cpu_system_seconds});
  }
}

}  // namespace kvorum::server
