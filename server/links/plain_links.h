// Keeps a cluster that encrypts its own links from sending its data to other clusters in plain text
// by oversight. The options cannot simply follow tls-replication: a running link would break if its
// other end has no certificate, or another authority. Pure.
#pragma once

#include <string>

#include "base/text.h"
#include "server/engine/host/link_protocol.h"
#include "server/engine/options/options.h"
#include "server/engine/options/tls_options.h"

namespace kvorum::server {

// For a cluster that is about to get its first links of this kind. Empty: it may.
[[nodiscard]] inline std::string why_links_need_tls(const LinkProtocol& protocol,
                                                    const OptionTable& table) {
  const Options& options = table.values();
  if (!dials_with_tls(options) || options.*protocol.tls) return {};
  const std::string name = base::concat(protocol.noun, "-tls");
  if (table.has_origin(*OptionTable::find(name))) return {};
  return base::concat("it has tls-replication, but its links to other ", protocol.noun,
                      "s would not be encrypted: set ", name,
                      " to yes at all nodes, or start them with ", name, " no");
}

}  // namespace kvorum::server
