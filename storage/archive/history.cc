#include "storage/archive/history.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "storage/log/identity.h"

namespace kvorum::storage {
namespace {

// The chain that a snapshot of `later` names, or else the newest that ended before `later` began.
// Chains without a snapshot come last, so that they hide none that can be restored.
const ArchiveChain* chain_before(const ArchiveFolder& folder, const ArchiveChain& later) {
  const RecordMark& named = later.objects.front()->to;
  const ArchiveChain* newest = nullptr;
  for (const ArchiveChain& chain : folder.chains()) {
    if (!chain.tip.may_precede(later.start())) continue;
    if (named != RecordMark() && chain.is_first_attempt_at(later)) return &chain;
    if (chain.tip == named && !chain.spans.empty()) return &chain;
    if (newest == nullptr || (newest->spans.empty() && !chain.spans.empty())) newest = &chain;
  }
  return newest;
}

// From the oldest object that only this chain has, so that it stays while the chain grows.
std::string suffix_of(const ArchiveFolder& folder, const ArchiveChain& chain) {
  const auto own = std::ranges::find_if(chain.objects, [&](const ArchiveObject* object) {
    return std::ranges::none_of(folder.chains(), [&](const ArchiveChain& other) {
      return &other != &chain && std::ranges::binary_search(other.objects, object);
    });
  });
  // No other chain has the object that ends at the tip.
  return base::concat("-", (*own)->crc);
}

// The time of the newest write in the archived log; 0 if it has none.
uint64_t last_logged_write_ms(const ArchiveHistory& history) {
  for (auto each = history.chains.rbegin(); each != history.chains.rend(); ++each) {
    const ArchiveChain* chain = *each;
    if (const uint64_t write_ms = chain->last_write_ms(); write_ms != 0) return write_ms;
  }
  return 0;
}

// Nothing was written after this. A snapshot that begins a span may hold writes up to its time.
uint64_t quiet_since_ms(const ArchiveHistory& history) {
  const uint64_t snapshot_ms = history.spans.empty() ? 0 : history.spans.back()->first_ms();
  return std::max({history.begun_ms(), snapshot_ms, last_logged_write_ms(history)});
}

// The time of its newest record, which need not be a write.
uint64_t last_record_ms(const ArchiveHistory& history) {
  uint64_t unix_ms = 0;
  for (const ArchiveObject* object : history.chains.back()->objects) {
    if (object->end() == history.tip()) unix_ms = std::max(unix_ms, object->max_ms);
  }
  return unix_ms;
}

// If `other` went on, it may be production beside a drill, or a replaced cluster that still runs.
// Which of them was written last, or for longer, does not tell.
bool supersedes(const ArchiveHistory& history, const ArchiveHistory& other) {
  return history.begun_ms() > other.begun_ms() && quiet_since_ms(other) <= history.restored_ms() &&
         last_record_ms(other) <= history.begun_ms() &&
         !other.folder->ran_beside(history.folder->incarnation());
}

using HistoryList = std::vector<const ArchiveHistory*>;

// The oldest, and those that had been restored by that time.
HistoryList candidates_at(const std::vector<ArchiveHistory>& histories, uint64_t unix_ms) {
  const uint64_t oldest_ms =
      std::ranges::min_element(histories, {}, &ArchiveHistory::begun_ms)->begun_ms();
  HistoryList candidates;
  for (const ArchiveHistory& each : histories) {
    if (each.begun_ms() == oldest_ms || each.restored_ms() <= unix_ms) {
      candidates.push_back(&each);
    }
  }
  return candidates;
}

// A candidate that `history` does not supersede; null if there is none.
const ArchiveHistory* rival_of(const ArchiveHistory& history, const HistoryList& candidates) {
  for (const ArchiveHistory* other : candidates) {
    if (other != &history && !supersedes(history, *other)) return other;
  }
  return nullptr;
}

// Since when two histories are known to exist side by side. Copies share their older objects.
uint64_t parted_ms(const ArchiveHistory& one, const ArchiveHistory& other) {
  if (one.folder != other.folder) return std::max(one.restored_ms(), other.restored_ms());
  uint64_t unix_ms = one.folder->objects().front().min_ms;
  for (const ArchiveObject* object : one.chains.back()->objects) {
    if (std::ranges::binary_search(other.chains.back()->objects, object)) unix_ms = object->max_ms;
  }
  return unix_ms;
}

}  // namespace

Lsn ArchiveHistory::last_named_lsn() const {
  Lsn last = tip().lsn;
  for (const auto& [hour, found] : folder->hours()) {
    for (const ArchiveObject& run : found.runs) {
      if (!found.has_objects && tip().may_precede(run.to)) last = std::max(last, run.to.lsn);
    }
  }
  return last;
}

std::vector<ArchiveHistory> find_histories(const ArchiveFolder& folder) {
  std::vector<const ArchiveChain*> heads;
  for (const ArchiveChain& chain : folder.chains()) heads.push_back(&chain);
  // A chain's turn must come after that of every chain that it may precede.
  std::ranges::sort(heads, std::greater(), &ArchiveChain::tip);
  std::vector<ArchiveHistory> histories;
  std::set<const ArchiveChain*> taken;
  for (const ArchiveChain* head : heads) {
    if (taken.contains(head)) continue;
    // What an interrupted pruning leaves of an old chain is no second history.
    const auto comes_later = [head](const ArchiveHistory& each) {
      return head->tip.may_precede(each.tip());
    };
    if (head->spans.empty() && std::ranges::any_of(histories, comes_later)) continue;
    ArchiveHistory& history = histories.emplace_back();
    history.id = hex(folder.incarnation());
    history.folder = &folder;
    for (const ArchiveChain* chain = head; chain != nullptr; chain = chain_before(folder, *chain)) {
      history.chains.push_back(chain);
      taken.insert(chain);
    }
    std::ranges::reverse(history.chains);
    for (const ArchiveChain* chain : history.chains) {
      for (const ArchiveSpan& span : chain->spans) history.spans.push_back(&span);
    }
  }
  if (histories.size() > 1) {
    for (ArchiveHistory& each : histories) each.id += suffix_of(folder, *each.chains.back());
  }
  return histories;
}

const ArchiveHistory* history_in_use(const std::vector<ArchiveHistory>& histories,
                                     uint64_t unix_ms) {
  if (histories.empty() || unrelated_history(histories) != nullptr) return nullptr;
  const HistoryList candidates = candidates_at(histories, unix_ms);
  for (const ArchiveHistory* history : candidates) {
    if (rival_of(*history, candidates) == nullptr) return history;
  }
  return nullptr;
}

const ArchiveHistory* unrelated_history(const std::vector<ArchiveHistory>& histories) {
  std::set<Incarnation> present, ancestors;
  for (const ArchiveHistory& each : histories) {
    present.insert(each.folder->incarnation());
    ancestors.insert(writer_of(histories, each, Lsn{0}));
  }
  if (ancestors.size() <= 1) return nullptr;
  return &*std::ranges::max_element(histories, {}, [&present](const ArchiveHistory& each) {
    const std::optional<ArchiveOrigin>& origin = each.folder->origin();
    const bool lacks_parent = !origin.has_value() || !present.contains(origin->parent);
    return std::pair(lacks_parent, each.tip().hlc.value());
  });
}

RivalHistories find_rivals(const std::vector<ArchiveHistory>& histories, uint64_t unix_ms) {
  const HistoryList candidates = candidates_at(histories, unix_ms);
  const ArchiveHistory* newest = *std::ranges::max_element(
      candidates, {}, [](const ArchiveHistory* each) { return quiet_since_ms(*each); });
  const ArchiveHistory* rival = rival_of(*newest, candidates);
  CHECK(rival != nullptr) << "a history that supersedes all others is the one in use";
  return {newest, rival, parted_ms(*newest, *rival)};
}

Incarnation writer_of(const std::vector<ArchiveHistory>& histories, const ArchiveHistory& history,
                      Lsn lsn) {
  Incarnation writer = history.folder->incarnation();
  // Bounded, as renamed folders could form a circle.
  for (size_t step = 0; step < histories.size(); ++step) {
    const auto found = std::ranges::find(
        histories, writer, [](const ArchiveHistory& each) { return each.folder->incarnation(); });
    if (found == histories.end()) break;
    const std::optional<ArchiveOrigin>& origin = found->folder->origin();
    if (!origin.has_value() || lsn > origin->last.lsn) break;
    writer = origin->parent;
  }
  return writer;
}

}  // namespace kvorum::storage
