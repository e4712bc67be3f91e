// The kinds of link between the leaders of different clusters. They share one transport
// (server/links/), and differ in their names and options. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/text.h"
#include "server/engine/host/dialler.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

struct LinkProtocol {
  LinkKind kind;
  std::string_view noun;  // in messages, in proofs, and as the beginning of its options' names
  std::string_view word;  // after REPLCONF
  std::string Options::*secret;
  std::string Options::*previous_secret;
  bool Options::*tls;
  int64_t Options::*timeout_ms;
  size_t max_message_bytes;
  std::string_view how_to_begin;  // for a cluster that takes no part
  std::string_view needs_tls;     // the refusal of a plain connection
};

inline constexpr LinkProtocol kRegionLinks = {
    .kind = LinkKind::kRegion,
    .noun = "region",
    .word = "REGION",
    .secret = &Options::region_secret,
    .previous_secret = &Options::region_previous_secret,
    .tls = &Options::region_tls,
    .timeout_ms = &Options::region_timeout_ms,
    .max_message_bytes = size_t{604} << 20,
    .how_to_begin = "REGION CREATE, or region-join",
    .needs_tls = "this node takes other regions only with TLS: they need region-tls"};

inline constexpr LinkProtocol kShardLinks = {
    .kind = LinkKind::kShard,
    .noun = "shard",
    .word = "SHARD",
    .secret = &Options::shard_secret,
    .previous_secret = &Options::shard_previous_secret,
    .tls = &Options::shard_tls,
    .timeout_ms = &Options::shard_timeout_ms,
    .max_message_bytes = kRegionLinks.max_message_bytes,
    .how_to_begin = "SHARD CREATE",
    .needs_tls = "this node takes other shards only with TLS: they need shard-tls"};

inline constexpr std::array kLinkProtocols = {&kRegionLinks, &kShardLinks};

// By its word, or by the section of its options. Null if there is none.
inline const LinkProtocol* find_link_protocol(std::string_view name) {
  for (const LinkProtocol* protocol : kLinkProtocols) {
    if (base::equal_ignoring_case(name, protocol->noun)) return protocol;
  }
  return nullptr;
}

}  // namespace kvorum::server
