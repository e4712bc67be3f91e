#include "tools/compare/replication_link.h"

#include <algorithm>
#include <optional>
#include <thread>

#include "base/text.h"

namespace kvorum::compare {
namespace {

int64_t offset_in(std::string_view text) { return base::parse_integer<int64_t>(text).value_or(-1); }

// To Redis's tools a follower of kvorum is a replica, so its role says nothing here.
bool is_replica(Info& info, bool is_kvorum) {
  return is_kvorum ? !info["source_address"].empty() : info["role"] == "slave";
}

std::string followed_address(Info& info, bool is_kvorum) {
  return shown(is_kvorum ? info["source_address"]
                         : info["master_host"] + ":" + info["master_port"]);
}

// Of "ip=…,port=…,state=online,offset=…,lag=…".
std::string_view field_in(std::string_view line, std::string_view name) {
  for (const std::string_view field : base::split(line, ",")) {
    if (field.starts_with(name)) return field.substr(name.size());
  }
  return {};
}

}  // namespace

void ReplicationLink::check() {
  Info source_server = source_.info("server"), copy_server = copy_.info("server");
  Info of_source = source_.info("replication"), of_copy = copy_.info("replication");
  if (!source_.status().ok() || !copy_.status().ok()) return;
  source_is_kvorum_ = source_server.contains("kvorum_version");
  copy_is_kvorum_ = copy_server.contains("kvorum_version");
  copy_port_ = copy_server["tcp_port"];
  constexpr const char* kIsWitness = "it is a witness, which holds no keys: name a data node";
  if (of_source["role"] == "witness") return source_.fail(kIsWitness);
  if (of_copy["role"] == "witness") return copy_.fail(kIsWitness);
  if (of_source["master_repl_offset"].empty()) {
    return source_.fail("its INFO has no replication offset; is it a Sentinel or a proxy?");
  }
  if (!source_server["run_id"].empty() && source_server["run_id"] == copy_server["run_id"]) {
    return copy_.fail("it is the same server as the source");
  }
  if (!is_replica(of_copy, copy_is_kvorum_)) {
    return copy_.fail(is_replica(of_source, source_is_kvorum_)
                          ? "it is not a replica, but the source is: swap the two addresses"
                          : "it is not a replica: send it REPLICAOF first");
  }
  if (of_copy["source_phase"] == "loading" || of_copy["master_sync_in_progress"] == "1" ||
      (!copy_is_kvorum_ && of_copy["master_link_status"] != "up")) {
    return copy_.fail(base::concat("it has no whole copy of ",
                                   followed_address(of_copy, copy_is_kvorum_),
                                   " yet, or no link: wait for master_link_status:up"));
  }
  check_history(of_source, of_copy);
}

void ReplicationLink::check_history(Info& of_source, Info& of_copy) {
  // kvorum gives each replica an id of its own, which begins as its cluster's does.
  const size_t digits = source_is_kvorum_ ? 16 : std::string::npos;
  const std::string id = of_copy[copy_is_kvorum_ ? "source_replid" : "master_replid"];
  if (id.empty()) {
    return copy_.fail("its INFO does not say whose data it has: upgrade that node");
  }
  if (id.substr(0, digits) != of_source["master_replid"].substr(0, digits)) {
    return copy_.fail(base::concat("it follows ", followed_address(of_copy, copy_is_kvorum_),
                                   ", and its data is not from ", source_.name()));
  }
  if (source_is_kvorum_ && offset_of_copy() < 0) {
    copy_.fail(base::concat("it is no replica of ", source_.name(), ": name the node ",
                            followed_address(of_copy, copy_is_kvorum_), " as the source"));
  }
}

int64_t ReplicationLink::offset_of_copy() {
  if (!source_is_kvorum_) {
    return offset_in(
        copy_.info("replication")[copy_is_kvorum_ ? "source_offset" : "slave_repl_offset"]);
  }
  // kvorum counts records and its replica bytes, so only kvorum can say how far that is. If the
  // port does not tell which line is the copy's, the slowest counts.
  std::optional<int64_t> of_all, of_port;
  for (const auto& [name, line] : source_.info("replication")) {
    if (!name.starts_with("slave") || field_in(line, "offset=").empty()) continue;
    const int64_t offset = offset_in(field_in(line, "offset="));
    of_all = std::min(of_all.value_or(offset), offset);
    if (field_in(line, "port=") == copy_port_) of_port = std::min(of_port.value_or(offset), offset);
  }
  // The lines may all be those of followers, with the copy's link at another node or broken.
  Info of_copy = copy_.info("replication");
  if (!copy_is_kvorum_ && of_copy["master_link_status"] != "up") return -1;
  return of_port.value_or(of_all.value_or(-1));
}

void ReplicationLink::wait_for_copy(const std::function<void()>& meanwhile) {
  using Clock = std::chrono::steady_clock;
  constexpr auto kLongestPause = std::chrono::milliseconds(50);
  const int64_t wanted = offset_in(source_.info("replication")["master_repl_offset"]);
  int64_t reached = -1;
  Clock::time_point moved_at = Clock::now();
  for (auto pause = std::chrono::milliseconds(1); source_.status().ok() && copy_.status().ok();
       pause = std::min(2 * pause, kLongestPause)) {
    const int64_t offset = offset_of_copy();
    if (offset >= wanted) return;
    if (offset > reached) moved_at = Clock::now();
    reached = std::max(reached, offset);
    if (Clock::now() - moved_at >= timeout_) {
      const std::string trouble = copy_.info("replication")["source_trouble"];
      return copy_.fail(base::concat(
          "it has made no progress for ", timeout_.count(), " s at offset ", reached, " of ",
          wanted, trouble.empty() ? "; see its INFO replication" : ": " + shown(trouble)));
    }
    meanwhile();
    std::this_thread::sleep_for(pause);
  }
}

}  // namespace kvorum::compare
