#include "server/engine/search/index_upkeep.h"

#include <algorithm>

#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/options/memory_limit.h"
#include "server/engine/search/index_readiness.h"
#include "server/engine/search/pattern_job.h"
#include "server/engine/search/query_defaults.h"
#include "server/engine/search/shard_parts.h"
#include "server/engine/session/session.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::server {

using search::NamedIndex;

namespace {

constexpr int64_t kIndexingSliceUs = 1000;
// Indexing goes on past its time slice while more keys than this are waiting, as they can at a
// follower. Otherwise the next query would have to index them all.
constexpr size_t kLongestBacklog = 512;

}  // namespace

void IndexUpkeep::options_changed() {
  // A cache evicts as an index grows, and an estimate must cost no keys. Elsewhere it only has to
  // take the data just past maxmemory, which stops the writes that would take the index's room.
  const uint64_t maxmemory = task_.options.maxmemory;
  const bool evicts = task_.options.maxmemory_policy != "noeviction";
  indexes_.count_builds_up_to(evicts ? 0 : maxmemory + maxmemory / 64);
  if (task_.options.memory_limit == 0) return;
  // The limit is above what writes may fill, so that a full node can start again.
  const HeapMarks marks = heap_marks(task_.options);
  const uint64_t margin = (marks.full_bytes - marks.tight_bytes) / 2;
  indexes_.memory().set_data_limit(std::max(marks.tight_bytes, maxmemory) + margin, margin);
}

bool IndexUpkeep::follow() {
  // An import replays its commands before the start.
  if (!(task_.cluster.status.started || task_.clock.replays()) || !task_.options.role().holds_data)
    return false;
  indexes_.follow(task_.keyspace(), task_.clock.monotonic_us());
  if (std::exchange(keyspace_, &task_.keyspace()) != keyspace_) was_ready_ = false;
  return true;
}

bool IndexUpkeep::delays_readiness() {
  if (!follow() || !indexes_.building()) was_ready_ = true;
  return !was_ready_;
}

void IndexUpkeep::refresh_down_to(size_t keys) {
  if (!follow()) return;
  while (indexes_.backlog() > keys) {
    indexes_.refresh_some(task_.keyspace());
    if (indexes_.backlog() > keys) base::keep_alive();
  }
  report_giving_up();
}

void IndexUpkeep::end_turn() {
  if (indexes_.backlog() == 0 || !follow()) return;
  TimeSlice slice(task_.budget, kIndexingSliceUs);
  do {
    indexes_.refresh_some(task_.keyspace());
  } while (indexes_.backlog() != 0 && !slice.over_now());
  refresh_down_to(kLongestBacklog);
}

bool IndexUpkeep::tick() {
  if (!follow()) return false;
  if (indexes_.memory().has_dropped()) {
    for (TimeSlice slice(task_.budget, kIndexingSliceUs);
         indexes_.memory().release_some() && !slice.over_now();) {
    }
  }
  if (gave_up_for_memory()) retry_builds_if_data_shrank();
  build_slice();
  link_vectors();
  long_searches_.tick();
  return tick_wanted();
}

void IndexUpkeep::link_vectors() {
  if (is_linking_ || !follow()) return;
  search::LinkJob job = indexes_.next_link_job(task_.keyspace());
  report_giving_up();
  is_linking_ = job != nullptr;
  if (!is_linking_) return;
  task_.host.run(Lane::kLinker, std::move(job), [this] {
    is_linking_ = false;
    link_vectors();
  });
}

void IndexUpkeep::build_slice() {
  if (!indexes_.building()) return;
  TimeSlice slice(task_.budget, kIndexingSliceUs);
  do {
    // The build may need the room of a dropped index.
    if (!indexes_.memory().release_some()) indexes_.build_some(task_.keyspace());
  } while (indexes_.building() && !slice.over_now());
  report_giving_up();
}

void IndexUpkeep::retry_builds_if_data_shrank() {
  const uint64_t before = *data_when_given_up_;
  if (task_.keyspace().kept_bytes() >= before - before / 8 && indexes_.has_given_up()) return;
  data_when_given_up_.reset();
  indexes_.restart_given_up_builds(task_.keyspace(), task_.clock.monotonic_us());
}

void IndexUpkeep::report_giving_up() {
  if (!indexes_.take_gave_up()) return;
  data_when_given_up_ = task_.keyspace().kept_bytes();
  task_.host.log(LogLevel::kError,
                 "a search index does not fit into memory-limit, and this node has given it up: "
                 "raise the limit, delete keys, or drop the index");
}

NamedIndex* IndexUpkeep::open(std::string_view name) {
  refresh();
  NamedIndex* const named = indexes_.find(name);
  if (named != nullptr && named->is_building()) build_slice();
  if (named != nullptr && named->index != nullptr)
    named->index->show_only(task_.features.shards.visible);
  return named;
}

search::QueryDefaults IndexUpkeep::defaults_for(const Session& session,
                                                const NamedIndex& named) const {
  search::QueryDefaults defaults = session.proxy.part != nullptr
                                       ? session.proxy.part->options.defaults
                                   : session.reads.parts != nullptr ? session.reads.parts->defaults
                                                                    : query_defaults(task_.options);
  defaults.synonyms = {task_.keyspace(), named.name};
  return defaults;
}

template <class Arguments>
const NamedIndex* IndexUpkeep::unready_index_of(const Session& session, const Command& command,
                                                const Arguments& arguments) {
  // FT.DROPINDEX can find the keys without the index.
  if (!reads_index(command)) return nullptr;
  const NamedIndex* const named = find(arguments[1]);
  if (named == nullptr || named->stage == NamedIndex::Stage::kReady) return nullptr;
  const std::vector<std::string_view> views(arguments.begin(), arguments.end());
  return can_answer(*named, command, views, defaults_for(session, *named)) ? nullptr : named;
}

const NamedIndex* IndexUpkeep::first_unready_index(const Session& session, const Command& command,
                                                   resp::Arguments arguments) {
  if (!(command.flags & command_flag::kExec)) return unready_index_of(session, command, arguments);
  for (const QueuedCommand& queued : session.multi.queued) {
    if (const NamedIndex* named = unready_index_of(session, *queued.command, queued.arguments))
      return named;
  }
  return nullptr;
}

bool IndexUpkeep::needs_unready_index(const Session& session, const Command& command,
                                      resp::Arguments arguments) {
  return first_unready_index(session, command, arguments) != nullptr;
}

template <class Arguments>
bool IndexUpkeep::is_for_leader(const Command& command, const Arguments& arguments) {
  if (command.flags & command_flag::kCountsIndex) return true;
  if (task_.features.shards.checks_slots && reads_index(command)) return true;
  if (command.flags & command_flag::kOfCursor) {
    return !long_searches_.cursors().contains(
        base::parse_integer<uint64_t>(arguments[3]).value_or(0));
  }
  return (command.flags & command_flag::kOpensCursor) &&
         std::ranges::any_of(arguments, [](std::string_view word) {
           return base::equal_ignoring_case(word, "WITHCURSOR");
         });
}

bool IndexUpkeep::needs_leader(const Session& session, const Command& command,
                               resp::Arguments arguments) {
  if (!(command.flags & command_flag::kExec)) return is_for_leader(command, arguments);
  return std::ranges::any_of(session.multi.queued, [this](const QueuedCommand& queued) {
    return is_for_leader(*queued.command, queued.arguments);
  });
}

bool IndexUpkeep::needs_leader(const Command& command, resp::Arguments arguments) {
  return is_for_leader(command, arguments);
}

bool IndexUpkeep::must_wait_for_receipt(const Session& session, const Command& command,
                                        resp::Arguments arguments) {
  const auto& cursors = long_searches_.cursors();
  if (cursors.empty()) return false;
  const auto must_wait = [&](const Command& each, const auto& words) {
    if (!(each.flags & command_flag::kOfCursor)) return false;
    const auto row = cursors.find(base::parse_integer<uint64_t>(words[3]).value_or(0));
    return row != cursors.end() && row->second.awaits_receipt(session.proxy.receipts) &&
           task_.clock.monotonic_us() - row->second.idle_since_us <
               task_.options.write_timeout_ms * 1000;
  };
  if (!(command.flags & command_flag::kExec)) return must_wait(command, arguments);
  return std::ranges::any_of(session.multi.queued, [&](const QueuedCommand& queued) {
    return must_wait(*queued.command, queued.arguments);
  });
}

bool IndexUpkeep::must_wait_for_patterns(Session& session, const Command& command,
                                         resp::Arguments arguments, MayRead may_read) {
  if (!(command.flags & command_flag::kReadsIndex) ||
      !PatternJob::may_be_needed(command, arguments))
    return false;
  NamedIndex* const named = find(arguments[1]);
  std::shared_ptr<PatternJob>& job = session.reads.patterns;
  // Without the check of rights, the time until the refusal would tell of the index's words.
  if (named == nullptr || named->ready_fields == 0 ||
      session.database != storage::kIndexedDatabase || !may_read(*named)) {
    job = nullptr;
    return false;
  }
  if (job != nullptr && job->expansions().reads(named->index->readers())) return !job->is_done();
  job = PatternJob::create(task_, *named, command, arguments, defaults_for(session, *named),
                           !long_searches_.holds_memory());
  if (job != nullptr) long_searches_.begin(job);
  return job != nullptr && !job->is_done();
}

bool IndexUpkeep::must_wait_for_build(const Session& session, const Command& command,
                                      resp::Arguments arguments) {
  const NamedIndex* const named = first_unready_index(session, command, arguments);
  return named != nullptr && named->is_building() &&
         task_.clock.monotonic_us() - named->begun_us < task_.options.write_timeout_ms * 1000;
}

}  // namespace kvorum::server
