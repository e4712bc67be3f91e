#include "server/shards/search/index_change.h"

#include <algorithm>

#include "base/text.h"
#include "storage/search/errors.h"

namespace kvorum::server {
namespace {

std::string encoded_error(std::string_view error) {
  std::string bytes;
  resp::ReplyWriter(bytes, resp::Protocol::kResp2).error(error);
  return bytes;
}

// Compares two encoded integer replies, as of FT.DICTADD and FT.DICTDEL.
bool counts_more(std::string_view reply, std::string_view other) {
  return std::pair(reply.size(), reply) > std::pair(other.size(), other);
}

}  // namespace

void IndexChange::advance() {
  if (has_ended() || steps_.advance()) return;
  lock_.clear();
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
  // Clients take the codes of transient errors to mean that nothing has happened.
  const std::string text = is_transient_error(error)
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
    // Another change may have come in between, so this one is made again everywhere.
    if (!lock_.empty() && lock_.front()->is_lost()) {
      lock_.clear();
      confirmed_.clear();
      is_checked_ = false;
    }
    std::vector<storage::Shard> left = shards_left();
    if (!retryable_error_.empty()) {
      if (!may_try_again()) co_return fail(retryable_error_);
      co_await pause();
    } else if (left.empty()) {
      co_return;
    } else if (lock_.empty()) {
      // Not every leader reaches a removed shard.
      co_await take_lock(*std::ranges::min_element(left, {}, &storage::Shard::removed));
    } else if (!is_checked_) {
      co_await check_at(std::move(left));
    } else {
      if (std::ranges::contains(left, self_, &storage::Shard::id))
        std::erase_if(left, [&](const storage::Shard& each) { return each.id != self_; });
      co_await change_at(std::move(left));
    }
  }
}

base::Steps IndexChange::take_lock(const storage::Shard& at) {
  lock_.push_back(call(at));
  lock_.front()->ask(shard_link::PartRequest::Kind::kLock);
  co_await await_replies(lock_);
}

IndexChange::Calls IndexChange::ask(const std::vector<storage::Shard>& shards, bool only_checks) {
  command_.options.only_checks = only_checks;
  Calls calls;
  for (const storage::Shard& shard : shards) {
    calls.push_back(call(shard));
    calls.back()->ask(shard_link::PartRequest::Kind::kRun, command_);
  }
  return calls;
}

base::Steps IndexChange::check_at(std::vector<storage::Shard> shards) {
  constexpr std::string_view kFitsAny = "$0\r\n\r\n";
  // This shard comes first, so a refusal that all would give names none.
  std::ranges::stable_partition(shards, [&](const auto& each) { return each.id == self_; });
  const Calls calls = ask(shards, /*only_checks=*/true);
  co_await await_replies(calls);
  if (!retryable_error_.empty()) co_return;
  for (const auto& each : calls) {
    shard_link::PartReply reply = each->take_reply();
    if (const std::string_view error = error_in(reply); is_transient_error(error)) {
      retryable_error_ = error_at_shard(error, each->address);
    } else if (!error.empty()) {
      co_return fail(each->shard == self_ ? error : error_at_shard(error, each->address));
    } else if (reply.bytes != kFitsAny && target_.empty()) {
      target_ = std::move(reply.bytes);
      target_address_ = each->address;
    } else if (reply.bytes != kFitsAny && reply.bytes != target_) {
      co_return fail(base::concat("ERR The shards of ", target_address_, " and ", each->address,
                                  " differ in the index '", search::excerpt(command_.words[1]),
                                  kHowToAlignIndex));
    }
  }
  is_checked_ = retryable_error_.empty();
}

base::Steps IndexChange::change_at(std::vector<storage::Shard> shards) {
  const Calls calls = ask(shards, /*only_checks=*/false);
  // An earlier try may have made the change, even if it got no reply.
  const bool is_only_try = !std::exchange(has_begun_, true) && calls.size() == 1;
  co_await await_replies(calls);
  for (const auto& each : calls) {
    if (each->has_reply()) note_reply(*each, each->take_reply(), is_only_try);
  }
}

void IndexChange::note_reply(const PartCall& from, shard_link::PartReply reply, bool is_only_try) {
  const std::string_view error = error_in(reply);
  const bool had_it = reply.outcome == PartOutcome::kAlreadyApplied;
  if (is_transient_error(error)) {
    retryable_error_ = error_at_shard(error, from.address);
  } else if (!error.empty() && !had_it) {
    has_begun_ = !is_only_try;
    fail(has_begun_ ? error_at_shard(error, from.address) : error);
  } else {
    confirmed_.insert(from.shard);
    const bool is_better =
        reply_.empty() || (!had_it && (!reply_is_of_change_ || counts_more(reply.bytes, reply_)));
    if (is_better && !has_failed_) reply_ = std::move(reply.bytes);
    reply_is_of_change_ |= !had_it;
  }
}

}  // namespace kvorum::server
