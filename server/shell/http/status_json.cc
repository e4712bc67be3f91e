#include "server/shell/http/status_json.h"

#include <nlohmann/json.hpp>
#include <optional>

#include "server/shell/http/readable_name.h"

namespace kvorum::server {

namespace {

nlohmann::json number_or_null(std::optional<double> value) {
  return value.has_value() ? nlohmann::json(*value) : nlohmann::json();
}

nlohmann::json member_json(const MemberSample& member) {
  nlohmann::json out;
  out["id"] = member.id;
  out["address"] = readable_name(member.address);
  out["role"] = std::string(member.role);
  out["witness"] = member.witness;
  out["connected"] = member.connected;
  out["needs_snapshot"] = member.needs_snapshot;
  if (member.lag.has_value()) {
    out["lag_records"] = member.lag->records;
    out["lag_bytes"] = member.lag->bytes;
  }
  return out;
}

nlohmann::json other_region_json(const OtherRegionFigures& other) {
  nlohmann::json out;
  out["name"] = readable_name(other.name);
  out["state"] = other.state;
  out["homes"] = other.homes;
  out["link"] = other.link;
  out["silent_ms"] = other.silent_ms;
  out["lag_ms"] = other.lag_ms;
  out["clock_ahead_ms"] = other.clock_ahead_ms;
  return out;
}

nlohmann::json region_json(const RegionFigures& region) {
  nlohmann::json out;
  out["name"] = readable_name(region.name);
  out["state"] = region.state;
  out["primary"] = readable_name(region.primary);
  out["homes"] = region.homes;
  out["shared"] = region.shared;
  out["others"] = out["alarms"] = nlohmann::json::array();
  for (const auto& other : region.others) out["others"].push_back(other_region_json(other));
  for (const std::string& alarm : region.alarms) out["alarms"].push_back(readable_name(alarm));
  return out;
}

nlohmann::json ranges_json(const storage::SlotSet& slots) {
  nlohmann::json out = nlohmann::json::array();
  for (const auto [first, last] : storage::ranges_of(slots)) out.push_back({first, last});
  return out;
}

nlohmann::json move_json(const MoveOverview& move) {
  nlohmann::json out;
  out["to"] = readable_name(move.to);
  out["slots"] = ranges_json(move.slots);
  out["state"] = std::string(move.state);
  out["percent"] = move.percent;
  out["seconds_left"] = move.seconds_left;
  out["failures"] = move.failures;  // the reason may name a user, and this port needs no login
  return out;
}

nlohmann::json shard_json(const ShardOverview& shard) {
  nlohmann::json out;
  out["id"] = shard.id;
  out["leader"] = readable_name(shard.leader);
  out["link"] = std::string(shard.link);
  out["voters"] = shard.voters;
  out["voters_up"] = shard.voters_up;
  out["slots"] = ranges_json(shard.slots);
  out["keys"] = shard.keys;
  out["memory_bytes"] = shard.memory_bytes;
  out["moves"] = nlohmann::json::array();
  for (const MoveOverview& move : shard.moves) out["moves"].push_back(move_json(move));
  return out;
}

nlohmann::json point_json(const History::Point& point) {
  nlohmann::json out;
  out["time"] = point.unix_ms;
  out["commands"] = point.commands;
  out["forwarded"] = point.forwarded;
  out["errors"] = point.errors;
  out["received"] = point.received;
  out["sent"] = point.sent;
  out["memory"] = point.memory;
  out["clients"] = point.clients;
  out["leader"] = point.leader;
  out["loop_load"] = point.loop_load;
  out["command_p50"] = number_or_null(point.command_p50);
  out["command_p99"] = number_or_null(point.command_p99);
  out["commit_p99"] = number_or_null(point.commit_p99);
  out["fsync_p99"] = number_or_null(point.fsync_p99);
  out["lag_records"] = number_or_null(point.lag_records);
  out["staleness"] = number_or_null(point.staleness);
  return out;
}

}  // namespace

std::string status_json(const Sample& sample, const History& history, std::string_view not_ready,
                        int64_t now_unix_ms) {
  nlohmann::json out;
  out["time"] = now_unix_ms;
  out["not_ready"] = std::string(not_ready);
  out["cluster_id"] = readable_name(sample.cluster_id);
  out["data_dir"] = readable_name(sample.data_dir);
  out["version"] = std::string(sample.version);
  out["commit"] = sample.commit;
  out["fsync"] = sample.fsync_policy;
  out["metrics_port"] = sample.metrics_port;
  out["role"] = std::string(sample.role);
  out["figures"] = out["errors"] = nlohmann::json::object();
  out["members"] = out["alarms"] = out["history"] = nlohmann::json::array();
  for (const Figure& figure : sample.figures) {
    if (figure.name == "kvorum_errors_total") {
      out["errors"][readable_name(figure.labels[0].second)] = figure.value;
    } else {
      out["figures"][std::string(figure.name)] = sample.sum(figure.name);
    }
  }
  for (const MemberSample& member : sample.members) out["members"].push_back(member_json(member));
  for (const AlarmSample& alarm : sample.alarms) {
    if (alarm.raised) out["alarms"].push_back(std::string(alarm.text));
  }
  if (sample.region.has_value()) out["region"] = region_json(*sample.region);
  if (sample.deployment.has_value()) {
    for (const ShardOverview& shard : sample.deployment->shards)
      out["shards"].push_back(shard_json(shard));
  }
  for (const History::Point& point : history.points()) out["history"].push_back(point_json(point));
  return out.dump();
}

}  // namespace kvorum::server
