#include "tests/simulation/committed_model.h"

#include <algorithm>

#include "base/text.h"

namespace kvorum::simulation {

using storage::Effect;
using storage::EffectKind;

namespace {

// What the clients' commands on database 0 can do.
bool is_of_clients(EffectKind kind) {
  switch (kind) {
    case EffectKind::kSet:
    case EffectKind::kSplice:
    case EffectKind::kSetExpiry:
    case EffectKind::kDelete:
    case EffectKind::kChange:
      return true;
    default:
      return false;
  }
}

}  // namespace

std::string CommittedModel::apply(std::string_view payload, storage::Stamp stamp) {
  records_.push_back({stamp, std::string(payload)});
  Effect effect;
  while (!payload.empty()) {
    if (!storage::decode_effect(payload, effect)) return "a payload that does not decode";
    if (effect.evicted && !contents_[effect.database].contains(std::string(effect.key))) {
      return base::concat("the eviction of a key that is not there: ", effect.key);
    }
    storage::apply_to_model(effect, stamp, contents_);
    records_.back().merge |= effect.kind == EffectKind::kMerge;
    records_.back().eviction |= effect.evicted;
    records_.back().system |= effect.database == storage::kSystemDatabase;
    if (effect.kind == EffectKind::kMerge || effect.kind == EffectKind::kForgetTombstones) continue;
    if (effect.database != 0) continue;  // other_databases.h
    if (!is_of_clients(effect.kind)) {
      return base::concat("an effect of kind ", static_cast<int>(effect.kind),
                          " that no client has asked for");
    }
    remember(effect.key);
  }
  return {};
}

storage::ModelContents CommittedModel::contents_at(uint64_t lsn) const {
  storage::ModelContents contents;
  Effect effect;
  for (uint64_t at = 1; at <= lsn; ++at) {
    std::string_view rest = payload(at);
    while (!rest.empty() && storage::decode_effect(rest, effect)) {
      storage::apply_to_model(effect, stamp(at), contents);
    }
  }
  return contents;
}

void CommittedModel::remember(std::string_view key) {
  Version version{last(), std::nullopt};
  const auto found = contents_[0].find(std::string(key));
  if (found != contents_[0].end()) {
    version = {last(), found->second.value, found->second.expiry_ms != 0};
  }
  auto& versions = keys_[std::string(key)];
  // A record is all or nothing: no read sees a state between its effects.
  if (!versions.empty() && versions.back().lsn == last()) versions.pop_back();
  versions.push_back(std::move(version));
}

bool CommittedModel::readable(const Version& version, const std::optional<std::string>& read,
                              const PresenceOf& presence) {
  if (!version.value.has_value()) return !read.has_value();
  const Presence by_time = version.expires ? presence(*version.value) : Presence{true, false};
  return read.has_value() ? *read == *version.value && by_time.may_live : by_time.may_be_gone;
}

std::optional<uint64_t> CommittedModel::find_read(std::string_view key,
                                                  const std::optional<std::string>& read,
                                                  uint64_t lowest,
                                                  const PresenceOf& presence) const {
  const auto found = keys_.find(key);
  const Version never{0, std::nullopt};
  const size_t count = found == keys_.end() ? 0 : found->second.size();
  for (size_t i = 0; i <= count; ++i) {
    const Version& version = i == 0 ? never : found->second[i - 1];
    const uint64_t end = i < count ? found->second[i].lsn : last() + 1;
    if (end > lowest && readable(version, read, presence)) return std::max(version.lsn, lowest);
  }
  return std::nullopt;
}

std::optional<uint64_t> CommittedModel::find_reads(std::string_view key,
                                                   const std::optional<std::string>& read,
                                                   std::string_view other_key,
                                                   const std::optional<std::string>& other_read,
                                                   uint64_t lowest,
                                                   const PresenceOf& presence) const {
  // The two searches move each other on, until both give the same lsn or one finds nothing.
  while (true) {
    const auto one = find_read(key, read, lowest, presence);
    if (!one.has_value()) return std::nullopt;
    const auto two = find_read(other_key, other_read, *one, presence);
    if (!two.has_value()) return std::nullopt;
    if (*two == *one) return one;
    lowest = *two;
  }
}

std::string_view CommittedModel::value_at(std::string_view key, uint64_t lsn) const {
  const auto found = keys_.find(key);
  if (found == keys_.end()) return {};
  const auto later = std::upper_bound(
      found->second.begin(), found->second.end(), lsn,
      [](uint64_t wanted, const Version& version) { return wanted < version.lsn; });
  if (later == found->second.begin() || !(later - 1)->value.has_value()) return {};
  return *(later - 1)->value;
}

std::vector<uint64_t> CommittedModel::changes_of(std::string_view key, uint64_t after) const {
  std::vector<uint64_t> lsns;
  const auto found = keys_.find(key);
  if (found == keys_.end()) return lsns;
  for (const Version& version : found->second) {
    if (version.lsn > after) lsns.push_back(version.lsn);
  }
  return lsns;
}

}  // namespace kvorum::simulation
