// The system's limit of open files, which clients and the server's own files share. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>

#include "server/engine/options/options.h"
#include "server/shell/net/listener.h"

namespace kvorum::server {

// How many connections beyond maxclients may stay, as they may be peers. However many come, each of
// them has a whole turn of the loop to say HELLO.
inline constexpr size_t kPeerSlots = 2 * Listeners::kAcceptedPerTurn;
// How many TLS handshakes may be pending when no open file is left for a client.
inline constexpr size_t kHandshakeSlots = 2 * Listeners::kTlsAcceptedPerTurn;

// How many files the server needs beside those of its clients.
size_t own_files(const Options& options);

// How many of `clients` connections can be open beside the `own` files that the server itself
// needs. Raises the process' limit if that is necessary, as far as the system allows.
uint64_t clients_beside(uint64_t own, uint64_t clients);

}  // namespace kvorum::server
