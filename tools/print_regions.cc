#include "tools/print_regions.h"

#include <array>

#include "base/text.h"
#include "storage/log/identity.h"
#include "storage/regions/region_state.h"

namespace kvorum::tools {
namespace {

std::string vector_text(const storage::VersionVector& vector) {
  std::string text;
  for (const auto& [region, stamp] : vector) {
    text += base::concat(text.empty() ? "" : " ", region.value(), ":", stamp.value());
  }
  return "[" + text + "]";
}

std::string region_text(const storage::Region& region) {
  std::string text = base::concat("; region ", region.id.value(), " ", region.name);
  if (region.removed) text += region.gone ? " gone" : " removed";
  for (const storage::RegionId id : region.removal_confirmed_by)
    text += base::concat(" at ", id.value());
  return text;
}

std::string state_text(const storage::RegionTable& table) {
  constexpr std::array<std::string_view, 5> kStages = {"copying", "catching-up", "member",
                                                       "removed", "rolled-back"};
  std::string text =
      base::concat("federation ", storage::hex(table.federation), " self ", table.self.value(),
                   " stage ", kStages[static_cast<size_t>(table.stage) - 1]);
  for (const storage::Region& region : table.regions) text += region_text(region);
  text += base::concat("; primary ", table.primary().value(), " homes");
  for (int database = 0; database < storage::kLowDatabases; ++database) {
    text += table.is_shared(database)
                ? " shared"
                : base::concat(" ", table.homes[static_cast<size_t>(database)].value());
  }
  return text + "; copied " + vector_text(table.copied);
}

std::string state_text(const storage::StoredTime& time) {
  std::string text =
      base::concat("sure of ", time.time_ms, " ms, stamps ahead by ", time.stamps_ahead_ms, " ms");
  if (time.doubted_until == storage::Hlc{0}) return text;
  return base::concat(text, ", unconfirmed clock at ", time.unconfirmed_ms, " ms since hlc ",
                      time.doubted_until.value());
}

std::string state_text(const storage::RegionProgress& progress) {
  std::string text =
      "logged " + vector_text(progress.logged) + " shown " + vector_text(progress.shown);
  for (const auto& [region, heard] : progress.heard) {
    text += base::concat("; region ", region.value(), " has ", vector_text(heard.seen), " at ",
                         heard.time_ms, " ms");
  }
  return text;
}

std::string checkpoint_text(const storage::Checkpoint& checkpoint) {
  return base::concat("lsn ", checkpoint.lsn.value(), " ", vector_text(checkpoint.vector));
}

std::string state_text(const storage::RegionMark& mark) {
  std::string text =
      base::concat("settled ", mark.settled.value(), " floor ", checkpoint_text(mark.floor),
                   " resume ", checkpoint_text(mark.resume), " bases in db ",
                   storage::shown_number(mark.base_table), " unchanged until");
  for (const storage::Hlc stamp : mark.unchanged_until) text += base::concat(" ", stamp.value());
  return text;
}

template <class State>
std::optional<std::string> text_if_decoded(const std::optional<State>& state) {
  return state.has_value() ? std::optional(state_text(*state)) : std::nullopt;
}

}  // namespace

std::string_view note_kind(const storage::Effect& note) {
  return note.value.starts_with(storage::kOwnNote) ? "own" : "arrived";
}

std::string describe(const storage::RegionRecord& record) {
  const std::string stamp = base::concat(" stamp ", record.stamp.value());
  const std::string rest =
      base::concat(" time-of-day ", record.time_ms, " ms seen ", vector_text(record.seen));
  if (record.origin == storage::kNoRegion) return "of this region" + stamp + rest;
  return base::concat("of region ", record.origin.value(), stamp, " previous ",
                      record.previous.value(), rest);
}

void add_region_record(const storage::RegionRecord& record, JsonObject& object) {
  if (record.origin != storage::kNoRegion) {
    object.number("region", record.origin.value()).number("previous", record.previous.value());
  }
  JsonObject seen;
  for (const auto& [region, stamp] : record.seen) {
    seen.number(std::to_string(region.value()), stamp.value());
  }
  object.number("stamp", record.stamp.value());
  object.number("unix_ms", static_cast<uint64_t>(record.time_ms)).json("seen", seen);
}

bool has_effect(const storage::Item& item) {
  return item.kind == storage::ItemKind::kChange || item.kind == storage::ItemKind::kEffect;
}

std::string_view name_of(const storage::Item& item) {
  constexpr std::array<std::string_view, 16> kChanges = {
      "unknown", "overwrite", "keep-expiry",  "expiry",      "delete-if-due", "elements",
      "add",     "push-left", "push-right",   "remove-left", "remove-right",  "append",
      "bit",     "raise",     "evict-if-due", "first-expiry"};
  switch (item.kind) {
    case storage::ItemKind::kChange: {
      const auto kind = static_cast<size_t>(item.change.kind);
      return kChanges[kind < kChanges.size() ? kind : 0];
    }
    case storage::ItemKind::kEffect:
      return "effect";
    case storage::ItemKind::kAdmit:
      return "admit";
    case storage::ItemKind::kHome:
      return "home";
    case storage::ItemKind::kRemoved:
      return "removed";
    case storage::ItemKind::kConflict:
      return "conflict";
  }
  return "unknown";
}

std::optional<std::string> describe_region_state(const storage::Effect& effect) {
  if (effect.kind != storage::EffectKind::kSet || effect.database != storage::kSystemDatabase) {
    return std::nullopt;
  }
  if (effect.key == storage::kRegionTableKey) {
    return text_if_decoded(storage::decode_region_table(effect.value));
  }
  if (effect.key == storage::kRegionProgressKey) {
    return text_if_decoded(storage::decode_region_progress(effect.value));
  }
  if (effect.key == storage::kRegionTimeKey) {
    return text_if_decoded(storage::decode_stored_time(effect.value));
  }
  if (effect.key == storage::kRegionMarkKey) {
    return text_if_decoded(storage::decode_region_mark(effect.value));
  }
  return std::nullopt;
}

}  // namespace kvorum::tools
