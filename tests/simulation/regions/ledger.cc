#include "tests/simulation/regions/ledger.h"

#include <bit>

#include "base/text.h"

namespace kvorum::simulation {

namespace {

using storage::ValueType;

constexpr char kTallyElement[] = "sum";

uint64_t final_sum(const Tally& tally, const SharedKeys& keys) {
  const auto found = keys.find(tally.key);
  if (found == keys.end()) return 0;
  const SharedValue& value = found->second;
  if (!value.scores.empty()) return static_cast<uint64_t>(value.scores.begin()->second);
  const std::string& text = value.fields.empty() ? value.text : value.fields.begin()->second;
  return base::parse_integer<uint64_t>(text).value_or(UINT64_MAX);
}

std::string judge_tally(const Tally& tally, uint64_t sum) {
  const auto say = [&](std::string_view what, uint64_t increments) {
    return base::concat(tally.key, " ends as ", sum, ": ", what, " add up to ", increments);
  };
  if (const uint64_t lost = tally.kept & ~sum) return say("lost increments", lost);
  if (const uint64_t extra = sum & ~tally.issued) return say("increments of nobody", extra);
  if (const uint64_t extra = (sum | tally.shown) & tally.refused) {
    return say("refused increments that were executed", extra);
  }
  return {};
}

std::string judge_queue(const Ledger& ledger, const std::deque<std::string>& list) {
  const std::set<std::string> left(list.begin(), list.end());
  if (left.size() != list.size()) return "the queue has an element twice";
  size_t missing = 0;
  std::string example;
  for (const auto& [name, element] : ledger.elements) {
    const bool there = left.contains(name);
    if (element.refused && (there || element.popped)) return name + " was refused, and was pushed";
    if (element.removed && there) return name + " was popped, and is in the queue";
    if (!element.kept || there || element.popped) continue;
    ++missing;
    example = name;
  }
  if (missing <= ledger.unknown_pops) return {};
  return base::concat(missing, " pushed elements are gone, such as ", example, ", and only ",
                      ledger.unknown_pops, " pops have had no reply");
}

}  // namespace

Words Tally::increment(uint64_t amount) const {
  if (type == ValueType::kString) return {"INCRBY", key, std::to_string(amount)};
  if (type == ValueType::kHash) return {"HINCRBY", key, kTallyElement, std::to_string(amount)};
  return {"ZINCRBY", key, std::to_string(amount), kTallyElement};
}

Words Tally::read() const {
  if (type == ValueType::kString) return {"GET", key};
  return {type == ValueType::kHash ? "HGET" : "ZSCORE", key, kTallyElement};
}

std::pair<Tally*, uint64_t> Ledger::next_increment() {
  constexpr std::array kTypes = {ValueType::kString, ValueType::kHash, ValueType::kSortedSet};
  if (tallies.empty() || std::popcount(tallies.back().issued) == Tally::kIncrements) {
    tallies.emplace_back();
    tallies.back().type = kTypes[tallies.size() % kTypes.size()];
    tallies.back().key = base::concat("tally", tallies.size());
  }
  Tally& tally = tallies.back();
  const uint64_t amount = tally.issued + 1;
  tally.issued |= amount;
  return {&tally, amount};
}

std::string Ledger::judge(const SharedKeys& keys) const {
  for (const Tally& tally : tallies) {
    if (std::string text = judge_tally(tally, final_sum(tally, keys)); !text.empty()) return text;
  }
  for (const Chain& chain : chains) {
    const std::string value = keys.contains(chain.key) ? keys.at(chain.key).text : "nil";
    if (chain.may_be_lost || value == chain.acknowledged || value == chain.unknown) continue;
    return base::concat(chain.key, " ends as ", value, ", though ", chain.acknowledged,
                        " was written after that");
  }
  for (const std::string& key : renewed) {
    if (!keys.contains(key)) return key + " was renewed in time, and is gone";
  }
  return judge_queue(*this, keys.contains(kQueue) ? keys.at(kQueue).list : SharedValue().list);
}

}  // namespace kvorum::simulation
