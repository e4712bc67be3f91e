#include "server/shards/search/index_change.h"

#include <algorithm>

#include "base/text.h"
#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"

namespace kvorum::server {
namespace {

std::string encoded_error(std::string_view error) {
  std::string bytes;
  resp::ReplyWriter(bytes, resp::Protocol::kResp2).error(error);
  return bytes;
}

// The replies of FT.DICTADD and FT.DICTDEL are numbers of words, and longer ones are greater.
bool counts_more(std::string_view reply, std::string_view other) {
  return std::pair(reply.size(), reply) > std::pair(other.size(), other);
}

}  // namespace

void IndexChange::advance() {
  if (has_ended() || steps_.advance()) return;
  turn_.clear();
  std::exchange(done_, nullptr)(std::move(reply_));
}

void IndexChange::abandon() {
  if (has_ended()) return;
  fail("TRYAGAIN The leader has changed");
  std::exchange(done_, nullptr)(std::move(reply_));
}

void IndexChange::fail(std::string_view error) {
  if (std::exchange(has_failed_, true)) return;
  if (!has_begun_) {
    reply_ = encoded_error(error);
    return;
  }
  // Clients take the codes of passing errors to mean that nothing has happened.
  const std::string text = is_passing_error(error)
                               ? base::concat("TIMEOUT", error.substr(error.find(' ')))
                               : std::string(error);
  reply_ = encoded_error(base::concat(text, text.ends_with('.') ? "" : ".",
                                      " Some shards may have done their part: repeat the command"));
}

// A removed shard still takes commands while it runs.
std::vector<storage::Shard> IndexChange::shards_left() {
  return reachable_shards([this](const storage::ShardMap& map, const storage::Shard& shard) {
    return !confirmed_.contains(shard.id) &&
           (!map.is_gone(shard) || calls_.why_unreachable(shard).empty());
  });
}

base::Steps IndexChange::change() {
  while (!has_failed_) {
    std::vector<storage::Shard> left = shards_left();
    if (!trouble_.empty()) {
      if (!may_try_again()) co_return fail(trouble_);
      co_await pause();
    } else if (left.empty()) {
      co_return;
    } else if (turn_.empty()) {
      co_await take_turn(left.front());
    } else {
      const storage::ShardId& self = parts_.context.cluster.identity().incarnation;
      if (std::ranges::contains(left, self, &storage::Shard::id))
        std::erase_if(left, [&](const storage::Shard& each) { return each.id != self; });
      co_await change_at(std::move(left));
    }
  }
}

base::Steps IndexChange::take_turn(const storage::Shard& at) {
  turn_.push_back(call(at));
  turn_.front()->ask(shard_link::PartRequest::Kind::kTakeTurn);
  co_await await_replies(turn_);
  if (!trouble_.empty()) co_return turn_.clear();
  if (const auto* named = parts_.context.node.index_upkeep().find(command_.words[1]))
    command_.index = named->name;
}

base::Steps IndexChange::change_at(std::vector<storage::Shard> shards) {
  Calls calls;
  for (const storage::Shard& shard : shards) {
    calls.push_back(call(shard));
    calls.back()->ask(shard_link::PartRequest::Kind::kRun, command_);
  }
  has_begun_ = true;
  co_await await_replies(calls);
  for (const auto& each : calls) {
    if (each->has_reply()) note_reply(*each, each->take_reply());
  }
}

void IndexChange::note_reply(const PartCall& from, shard_link::PartReply reply) {
  const std::string_view error = error_in(reply);
  const bool was_done = reply.outcome == PartOutcome::kWasDone;
  if (is_passing_error(error)) {
    trouble_ = error_at_shard(error, from.address);
  } else if (!error.empty() && !was_done) {
    has_begun_ = !confirmed_.empty();
    fail(has_begun_ ? error_at_shard(error, from.address) : error);
  } else {
    confirmed_.insert(from.shard);
    const bool is_better =
        reply_.empty() || (!was_done && (!reply_is_of_change_ || counts_more(reply.bytes, reply_)));
    if (is_better && !has_failed_) reply_ = std::move(reply.bytes);
    reply_is_of_change_ |= !was_done;
  }
}

}  // namespace kvorum::server
