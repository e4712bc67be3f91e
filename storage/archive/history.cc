#include "storage/archive/history.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "storage/log/identity.h"

namespace kvorum::storage {
namespace {

// The chain that a snapshot of `later` names, or else the newest that ended before `later` began.
// Chains without a snapshot come last, so that they hide none that can be restored.
const ArchiveChain* chain_before(const ArchiveFolder& folder, const ArchiveChain& later) {
  const ArchiveChain* newest = nullptr;
  for (const ArchiveChain& chain : folder.chains()) {
    if (!chain.tip.may_precede(later.start())) continue;
    if (chain.is_first_attempt_at(later)) return &chain;
    if (chain.tip == later.objects.front()->to && !chain.spans.empty()) return &chain;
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

bool was_restored_from(const ArchiveHistory& child, const ArchiveHistory& parent) {
  const std::optional<ArchiveOrigin>& origin = child.folder->origin();
  return origin.has_value() && origin->parent == parent.folder->incarnation() &&
         (parent.spans.empty() || parent.spans.back()->last_ms() <= origin->unix_ms);
}

}  // namespace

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

std::vector<const ArchiveHistory*> line_of_restores(const std::vector<ArchiveHistory>& histories) {
  std::vector<const ArchiveHistory*> line;
  for (const ArchiveHistory& history : histories) {
    const auto is_parent = [&](const auto& each) { return was_restored_from(history, each); };
    if (std::ranges::none_of(histories, is_parent)) line.push_back(&history);
  }
  if (line.size() != 1) return {};
  while (line.size() < histories.size()) {
    const auto is_child = [&](const auto& each) { return was_restored_from(each, *line.back()); };
    if (std::ranges::count_if(histories, is_child) != 1) return {};
    line.push_back(&*std::ranges::find_if(histories, is_child));
  }
  return line;
}

}  // namespace kvorum::storage
