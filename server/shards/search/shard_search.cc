#include "server/shards/search/shard_search.h"

#include "server/engine/access/logins.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/search/query_defaults.h"

namespace kvorum::server {

ShardSearch::~ShardSearch() {
  for (const std::weak_ptr<Gathering>& each : gatherings_) {
    if (const auto gathering = each.lock()) gathering->abandon();
  }
  for (IndexChange& each : changes_) each.abandon();
}

shard_link::PartCommand ShardSearch::command_of(const Session& session,
                                                resp::Arguments arguments) const {
  return {{arguments.begin(), arguments.end()},
          std::string(user_name_of(session)),
          session.protocol,
          session.settings.no_touch,
          {query_defaults(parts_.context.task.options)}};
}

std::shared_ptr<GatheredParts> ShardSearch::gather(const Session& session,
                                                   resp::Arguments arguments) {
  // Not make_shared(): the memory of an ended one should not wait for the next tick.
  std::shared_ptr<Gathering> gathering =
      std::make_unique<Gathering>(parts_, calls_, command_of(session, arguments));
  gatherings_.push_back(gathering);
  gathering->advance();
  return gathering;
}

void ShardSearch::change_everywhere(const Session& session, resp::Arguments arguments,
                                    std::function<void(std::string)> done) {
  const auto finish = [&status = parts_.context.status, done = std::move(done)](std::string reply) {
    done(std::move(reply));
    status.has_parts_to_serve = true;
  };
  changes_.emplace_back(parts_, calls_, command_of(session, arguments), finish).advance();
}

void ShardSearch::tick() {
  calls_.tick();
  gatherings_.remove_if([](const std::weak_ptr<Gathering>& each) {
    const std::shared_ptr<Gathering> gathering = each.lock();
    if (gathering != nullptr && !gathering->is_complete()) gathering->advance();
    return gathering == nullptr;
  });
  for (IndexChange& each : changes_) each.advance();
}

bool ShardSearch::end_turn() {
  if (!parts_.context.status.has_parts_to_serve && !calls_.runner().tick_wanted()) return false;
  calls_.runner().serve();
  parts_.context.status.has_parts_to_serve = false;
  if (changes_.remove_if(std::mem_fn(&IndexChange::has_ended)) != 0)
    parts_.context.node.waits().check();
  return true;
}

}  // namespace kvorum::server
