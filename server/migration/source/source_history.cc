#include "server/migration/source/source_history.h"

#include <optional>

#include "base/text.h"

namespace kvorum::server {

namespace {

// Empty: there is no such field.
std::string_view field_of_info(std::string_view info, std::string_view name) {
  const size_t at = info.find(base::concat("\n", name, ":"));
  if (at == std::string_view::npos) return {};
  const std::string_view rest = info.substr(at + name.size() + 2);
  return rest.substr(0, rest.find_first_of("\r\n"));
}

// Another kvorum shows the ids and positions of its log, and not those of its replicas.
bool is_kvorum(std::string_view info) { return !field_of_info(info, "commit_lsn").empty(); }

}  // namespace

SourceHistory judge_source_history(std::string_view info, const SourcePosition& position,
                                   std::string_view own_prefix) {
  using enum SourceHistory;
  const auto& [id, offset, last_write_offset, redirected, descendant] = position;
  const auto field = [info](std::string_view name) { return field_of_info(info, name); };
  const auto number = [&](std::string_view name) {
    return base::parse_integer<int64_t>(field(name));
  };
  const std::optional<int64_t> end = number("master_repl_offset"),
                               second_begins = number("second_repl_offset"),
                               backlog_begins = number("repl_backlog_first_byte_offset");
  if (!end || !second_begins || !backlog_begins || is_kvorum(info) || field("loading") == "1")
    return kAsk;
  if (field("master_failover_state") == "failover-in-progress") return kFailingOver;
  const bool is_replica = field("role") == "slave";
  const bool same = field("master_replid") == id, inherited = field("master_replid2") == id;
  // A restored copy of a cluster, which has its ids, may have followed it from the beginning.
  if (is_replica && field("master_replid").starts_with(own_prefix) && !id.starts_with(own_prefix)) {
    return inherited && *second_begins == offset + 1 ? kSwitched : kOurReplica;
  }
  if (is_replica && field("master_link_status") != "up") return kAsk;  // its history may change
  const SourceHistory lacks_writes = redirected ? kPromotedLacksWrites : kLacksWrites;
  if (!same && !inherited)
    return shares_history(info, position) == true ? lacks_writes : kUnrelated;
  if (same && offset > *end) return is_replica ? kCatchesUp : kLacksWrites;
  if (!same && offset >= *second_begins)
    return last_write_offset < *second_begins ? kPromoted : lacks_writes;
  if (field("repl_backlog_active") == "1" && *backlog_begins <= offset + 1) return kAsk;
  return same ? kBacklogGone : kPromoted;
}

bool shows_master_role(std::string_view info) { return field_of_info(info, "role") == "master"; }

std::optional<int64_t> good_replicas_in(std::string_view info) {
  return base::parse_integer<int64_t>(field_of_info(info, "min_slaves_good_slaves"));
}

std::optional<SourcePosition> position_at_promotion(std::string_view info) {
  const std::string_view id = replication_id_in(info);
  const int64_t begins =
      base::parse_integer<int64_t>(field_of_info(info, "second_repl_offset")).value_or(0);
  // The id is stored between spaces.
  if (!shows_master_role(info) || id.size() != 40 || id.find(' ') != std::string_view::npos ||
      begins < 1) {
    return std::nullopt;
  }
  return SourcePosition{
      .id = std::string(id), .offset = begins - 1, .last_write_offset = begins - 1};
}

std::string_view id_before_promotion(std::string_view info) {
  return field_of_info(info, "master_replid2");
}

std::string_view replication_id_in(std::string_view info) {
  return is_kvorum(info) ? std::string_view() : field_of_info(info, "master_replid");
}

std::optional<bool> shares_history(std::string_view info, const SourcePosition& position) {
  const std::string_view own = replication_id_in(info);
  if (own.empty()) return std::nullopt;
  const auto has = [&](std::string_view id) {
    return !id.empty() && (own == id || field_of_info(info, "master_replid2") == id);
  };
  if (has(position.id) || has(position.descendant)) return true;
  return position.id == "?" ? std::nullopt : std::optional(false);
}

}  // namespace kvorum::server
