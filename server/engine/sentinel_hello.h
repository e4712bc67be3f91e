// What shows that a real Sentinel watches a server.
#pragma once

#include <string_view>

namespace kvorum::server {

// At each server that it watches, a Sentinel subscribes to this channel, and every 2 s it publishes
// "ip,port,runid,epoch,master-name,master-ip,master-port,master-epoch" there.
inline constexpr std::string_view kSentinelHelloChannel = "__sentinel__:hello";

}  // namespace kvorum::server
