// The channels on which clients hear a Sentinel. Each node makes these messages itself, so they
// need no other node. Pure.
#pragma once

#include <algorithm>
#include <string_view>

namespace kvorum::server {

// At each server that it watches, a Sentinel subscribes to this channel, and every 2 s it publishes
// "ip,port,runid,epoch,master-name,master-ip,master-port,master-epoch" there.
inline constexpr std::string_view kSentinelHelloChannel = "__sentinel__:hello";

// The channels and patterns by which client libraries hear of a new master.
inline bool is_sentinel_event(std::string_view name) {
  constexpr std::string_view kEvents[] = {
      "+switch-master", "switch-master",      "+sdown",
      "-sdown",         "[-+]sdown",          "+odown",
      "-odown",         "[-+]odown",          "+slave",
      "+sentinel",      "+slave-reconf-done", "+replica-reconf-done"};
  return std::ranges::contains(kEvents, name);
}

inline bool is_sentinel_channel(std::string_view name) {
  return name == kSentinelHelloChannel || is_sentinel_event(name);
}

}  // namespace kvorum::server
