#include "storage/archive/pruning.h"

#include <algorithm>

namespace kvorum::storage {
namespace {

const ArchiveChain* chain_with_tip(const ArchiveFolder& folder, const RecordMark& tip) {
  const auto found = std::ranges::find(folder.chains(), tip, &ArchiveChain::tip);
  return found == folder.chains().end() ? nullptr : &*found;
}

// The caller's chain, and those that it has left behind after an outage; oldest first.
std::vector<const ArchiveChain*> own_chains(const ArchiveFolder& folder, const RecordMark& tip) {
  std::vector<const ArchiveChain*> chains;
  for (const ArchiveChain* chain = chain_with_tip(folder, tip); chain != nullptr;) {
    chains.push_back(chain);
    for (const ArchiveChain& each : folder.chains()) {
      // A standalone node's may be all that is left of a copy of it.
      if (each.is_first_attempt_at(*chain) && !each.objects.front()->writer.standalone)
        chains.push_back(&each);
    }
    const ArchiveChain* earlier = nullptr;
    for (const ArchiveObject* object : chain->objects) {
      if (earlier == nullptr && object->is_snapshot() && object->to.lsn < chain->start().lsn) {
        earlier = chain_with_tip(folder, object->to);
      }
    }
    chain = earlier;
  }
  std::ranges::reverse(chains);
  return chains;
}

bool is_old_enough(uint64_t then_ms, uint64_t now_ms, uint64_t keep_ms) {
  return then_ms <= now_ms && now_ms - then_ms >= keep_ms;
}

// The newest snapshot that is old enough by both clocks. Null if there is none.
const ArchiveObject* oldest_needed(const std::vector<const ArchiveChain*>& chains,
                                   const PruneRequest& request) {
  const ArchiveObject* found = nullptr;
  // A deposed leader's late upload may have moved the uptime ahead. Then the snapshots that follow
  // it in the log must not seem older than it is.
  uint64_t uptime_ms = 0;
  for (const ArchiveChain* chain : chains) {
    for (const ArchiveObject* object : chain->objects) {
      uptime_ms = std::max(uptime_ms, object->writer.uptime_ms);
      if (object->is_snapshot() && is_old_enough(uptime_ms, request.uptime_ms, request.keep_ms) &&
          is_old_enough(object->max_ms, request.now_ms, request.keep_ms)) {
        found = object;
      }
    }
  }
  return found;
}

bool is_obsolete(const ArchiveObject& object, const RecordMark& cut) {
  if (object.is_snapshot()) return object.from.may_precede(cut);
  return object.to == cut || object.to.may_precede(cut);
}

}  // namespace

std::vector<ObjectList> plan_pruning(const ArchiveFolder& folder, const PruneRequest& request) {
  const std::vector<const ArchiveChain*> own = own_chains(folder, request.tip);
  const ArchiveObject* base = oldest_needed(own, request);
  if (base == nullptr) return {};
  // A step that was interrupted leaves pieces of log which lead nowhere. Nothing can be restored
  // from them, but only without other histories are they surely the caller's.
  const bool takes_pieces = !has_diverged(folder);
  std::vector<const ArchiveChain*> pruned;
  ObjectList of_others;
  for (const ArchiveChain& chain : folder.chains()) {
    if (std::ranges::find(own, &chain) != own.end()) continue;
    if (takes_pieces && chain.spans.empty()) {
      pruned.push_back(&chain);
    } else {
      of_others.insert(of_others.end(), chain.objects.begin(), chain.objects.end());
    }
  }
  std::ranges::sort(of_others);
  pruned.insert(pruned.end(), own.begin(), own.end());
  // Snapshots go before logs, so that none is left without the log that follows it. An older chain
  // goes first, as only a snapshot of the next one proves that it is the caller's.
  std::vector<ObjectList> steps;
  ObjectList logs;
  for (const ArchiveChain* chain : pruned) {
    ObjectList snapshots;
    for (const ArchiveObject* object : chain->objects) {
      if (!is_obsolete(*object, base->from) || std::ranges::binary_search(of_others, object)) {
        continue;
      }
      (object->is_snapshot() ? snapshots : logs).push_back(object);
    }
    if (!snapshots.empty()) steps.push_back(std::move(snapshots));
  }
  std::ranges::sort(logs);
  logs.erase(std::unique(logs.begin(), logs.end()), logs.end());
  if (!logs.empty()) steps.push_back(std::move(logs));
  return steps;
}

bool is_never_pruned(const ArchiveHistory& history, const ArchiveSpan& span) {
  for (const ArchiveChain* chain : own_chains(*history.folder, history.tip())) {
    if (std::ranges::binary_search(chain->objects, span.snapshots.front())) return false;
  }
  return true;
}

std::vector<UnfinishedObject> obsolete_uploads(const ArchiveFolder& folder,
                                               const PruneRequest& request) {
  const ArchiveObject* base = oldest_needed(own_chains(folder, request.tip), request);
  if (base == nullptr || has_diverged(folder)) return {};
  std::vector<UnfinishedObject> obsolete;
  for (const UnfinishedObject& each : folder.unfinished()) {
    if (is_obsolete(each.object, base->from)) obsolete.push_back(each);
  }
  return obsolete;
}

}  // namespace kvorum::storage
