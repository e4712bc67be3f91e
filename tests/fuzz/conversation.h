// What anybody may say on a node's port, from a fuzzer's choices: every command with arguments as
// its documentation has them, the messages between nodes, and bytes that are neither.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/cluster/wire/peer_message.h"
#include "storage/disk/types.h"
#include "storage/log/record.h"
#include "tests/fuzz/input.h"

namespace kvorum::fuzz {

// What makes a message plausible: else most are refused by their first field.
struct Knowledge {
  std::string cluster_id, cluster_secret;
  storage::Incarnation incarnation{};
  std::vector<storage::InstanceId> instances;  // of the nodes 1, 2, 3 …
  storage::Term term{0};
  storage::Lsn last{0}, commit{0};
};

// Any command except those that end the process or make every client wait.
[[nodiscard]] std::vector<std::string> command_words(Input& input);
// A RESP request: a command that a client might send.
[[nodiscard]] std::string command(Input& input);
// The first REPLCONF HELLO, and in `hello` what it says; the secret is right in most.
[[nodiscard]] std::string hello(Input& input, const Knowledge& knowledge,
                                server::peer::Hello& hello);
// REPLCONF and any other word of the protocol between nodes.
[[nodiscard]] std::string peer_message(Input& input, const Knowledge& knowledge);

}  // namespace kvorum::fuzz
