// A client as CLIENT LIST shows it, and the words clients give themselves. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/engine/command/command.h"

namespace kvorum::server {

inline constexpr std::string_view kInvalidClientName =
    "ERR Client names cannot contain spaces, newlines or special characters.";

// Printable ASCII without blanks, or empty: what may stand in a line of CLIENT LIST.
bool valid_client_word(std::string_view word);
// A client's name is copied for each CLIENT LIST, and for the leader. True if it is too long for
// memory-limit, after replying with an error.
[[nodiscard]] bool refuse_long_client_word(CommandContext& context, std::string_view word);

// For `flags`, and for `age` and `idle`, of CLIENT LIST.
std::string client_flags(const Node& node, const Session& session);
int64_t seconds_since(const Node& node, int64_t then_us);

// "id=3 addr=127.0.0.1:50188 … resp=2", without a line end.
std::string client_line(const Node& node, const Session& session);

// Redis' classes of clients. Another node of the cluster is a replica, nobody is a master.
enum class ClientType : uint8_t { kNormal, kPubSub, kMaster, kReplica };
// False if there is no such class.
bool parse_client_type(std::string_view text, ClientType& type);
ClientType client_type(const Session& session);

}  // namespace kvorum::server
