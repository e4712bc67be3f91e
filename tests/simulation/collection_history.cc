#include "tests/simulation/collection_history.h"

#include <algorithm>
#include <functional>
#include <map>
#include <vector>

#include "base/text.h"

namespace kvorum::simulation {

namespace {

constexpr size_t kFree = SIZE_MAX;

std::vector<uint64_t> changes_of(const CommittedModel& model, const TwoKeys& keys, uint64_t after) {
  const std::vector<uint64_t> one = model.changes_of(keys[0], after);
  const std::vector<uint64_t> other = model.changes_of(keys[1], after);
  std::vector<uint64_t> both;
  std::set_union(one.begin(), one.end(), other.begin(), other.end(), std::back_inserter(both));
  return both;
}

bool may_be_in_force(const AskedCollection& asked, uint64_t lsn) {
  return asked.asked_at < lsn && lsn <= asked.answered_at;
}

// Gives things partners, one each: a new one may have to change those of others.
class Partners {
 public:
  using Fits = std::function<bool(size_t thing, size_t partner)>;

  Partners(size_t partners, Fits fits) : thing_of_(partners, kFree), fits_(std::move(fits)) {}

  bool find_one(size_t thing) {
    tried_.assign(thing_of_.size(), false);
    return try_all(thing);
  }

 private:
  bool try_all(size_t thing) {
    for (size_t partner = 0; partner < thing_of_.size(); ++partner) {
      if (tried_[partner] || !fits_(thing, partner)) continue;
      tried_[partner] = true;
      if (thing_of_[partner] == kFree || try_all(thing_of_[partner])) {
        thing_of_[partner] = thing;
        return true;
      }
    }
    return false;
  }

  std::vector<size_t> thing_of_;
  std::vector<bool> tried_;
  const Fits fits_;
};

}  // namespace

AskedCollection& CollectionHistory::ask(CollectionCommand command, uint64_t committed) {
  AskedCollection asked;
  asked.asked_at = committed;
  asked.command = std::move(command);
  return asked_.emplace_back(std::move(asked));
}

Execution CollectionHistory::between(const CommittedModel& model, const TwoKeys& keys,
                                     uint64_t before, uint64_t after) const {
  Execution execution{.before = {model.value_at(keys[0], before), model.value_at(keys[1], before)},
                      .after = {model.value_at(keys[0], after), model.value_at(keys[1], after)}};
  if (before == after) return execution;
  // The stamp is exact, but as wrong as the leader's time is. The true time is only rough.
  execution.latest_ms =
      std::min(model.stamp_ms(after), after < latest_ms_.size() ? latest_ms_[after] : INT64_MAX);
  return execution;
}

bool CollectionHistory::fits(const CommittedModel& model, const AskedCollection& asked,
                             uint64_t before, uint64_t after) const {
  if (asked.command.reads_only() && before != after) return false;
  Execution execution = between(model, asked.command.keys, before, after);
  execution.words = asked.command.words;
  execution.earliest_ms = asked.earliest_ms;
  execution.latest_ms = std::min(execution.latest_ms, asked.latest_ms);
  execution.cannot_log = asked.cannot_log;
  if (asked.outcome == Outcome::kOk) execution.answer = &asked.answer;
  return asked.command.model->accepts(execution);
}

std::optional<uint64_t> CollectionHistory::find(const CommittedModel& model,
                                                const AskedCollection& asked,
                                                uint64_t lowest) const {
  if (fits(model, asked, lowest, lowest)) return lowest;
  for (const uint64_t lsn : changes_of(model, asked.command.keys, lowest)) {
    if (fits(model, asked, lsn - 1, lsn) || fits(model, asked, lsn, lsn)) return lsn;
  }
  return std::nullopt;
}

bool CollectionHistory::needs_no_command(const CommittedModel& model, const KindModel& kind,
                                         uint64_t lsn) const {
  if (model.is_merge(lsn)) return true;  // made of a state that is lost: MergeChecker judges it
  return kind.accepts_unasked != nullptr &&
         (kind.accepts_unasked(between(model, keys_of(kind), lsn - 1, lsn)) ||
          kind.accepts_unasked(between(model, keys_of(kind, /*swapped=*/true), lsn - 1, lsn)));
}

// Whether the command may have found nothing to do.
bool CollectionHistory::needs_no_record(const CommittedModel& model,
                                        const AskedCollection& asked) const {
  if (fits(model, asked, asked.asked_at, asked.asked_at)) return true;
  const std::vector<uint64_t> changes = changes_of(model, asked.command.keys, asked.asked_at);
  return std::any_of(changes.begin(), changes.end(), [&](uint64_t lsn) {
    return may_be_in_force(asked, lsn) && fits(model, asked, lsn, lsn);
  });
}

std::string CollectionHistory::judge(const CommittedModel& model) const {
  for (const KindModel* kind : kCollectionKinds) {
    std::string error = judge_keys(model, *kind);
    if (!error.empty()) return error;
  }
  return {};
}

// If every record can have a command and every command a record, then both are possible at once
// (Mendelsohn and Dulmage).
std::string CollectionHistory::judge_keys(const CommittedModel& model,
                                          const KindModel& kind) const {
  std::vector<const AskedCollection*> writes;  // the newest first, which mostly are the right ones
  for (auto asked = asked_.rbegin(); asked != asked_.rend(); ++asked) {
    const bool executed = asked->outcome != Outcome::kRefused && !asked->command.reads_only();
    if (executed && asked->command.kind == &kind) writes.push_back(&*asked);
  }
  const TwoKeys keys = keys_of(kind);
  const std::vector<uint64_t> changes = changes_of(model, keys, 0);
  std::map<std::pair<size_t, size_t>, bool> known;  // the models are slow, and pairs come up again
  const auto made = [&](size_t change, size_t write) {
    const uint64_t lsn = changes[change];
    if (!may_be_in_force(*writes[write], lsn)) return false;
    const auto [pair, is_new] = known.try_emplace({change, write});
    if (is_new) pair->second = fits(model, *writes[write], lsn - 1, lsn);
    return pair->second;
  };

  Partners makers(writes.size(), made);
  for (size_t change = 0; change < changes.size(); ++change) {
    if (needs_no_command(model, kind, changes[change]) || makers.find_one(change)) continue;
    return base::concat("lsn ", changes[change], " changes ", keys[0], " or ", keys[1],
                        " as no client has asked for, or as one has asked once");
  }
  Partners records(changes.size(),
                   [&](size_t write, size_t change) { return made(change, write); });
  for (size_t write = 0; write < writes.size(); ++write) {
    const AskedCollection& asked = *writes[write];
    if (asked.outcome != Outcome::kOk) continue;
    if (needs_no_record(model, asked) || records.find_one(write)) continue;
    return base::concat("no record of its own for ", describe(asked));
  }
  return {};
}

std::string describe(const AskedCollection& asked) {
  std::string text = base::concat("the command asked after lsn ", asked.asked_at, ":");
  for (const std::string& word : asked.command.words) text += " " + word.substr(0, 40);
  return text.substr(0, 300) + " -> " + asked.answer.substr(0, 300);
}

}  // namespace kvorum::simulation
