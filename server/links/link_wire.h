// What travels on a connection between leaders, and how its ends prove the secret without sending
// it. Every unit is a RESP array of bulk strings; the dialler's begin with REPLCONF and
// LinkProtocol::word.
//
//   dialler:  HELLO version [members]             the other regions' names
//   acceptor: CHALLENGE nonce
//   dialler:  PROOF nonce name proof
//   acceptor: LEADER|FOLLOWER|NONE name proof     the connection stays only after LEADER
//   both:     DATA timeout-ms bytes               see message_stream.h; no bytes: a heartbeat
//   either:   PROVE nonce                         it has withdrawn a secret
//   other:    PROVEN proofs                       one for each of its secrets, concatenated
//
// A FOLLOWER may add its leader's address, which the proof covers. Those of regions never do.
// In place of any answer before the proof, the acceptor may say REFUSED reason.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "server/engine/host/link_protocol.h"

namespace kvorum::server::link_wire {

inline constexpr std::string_view kVersion = "1";
inline constexpr std::string_view kHello = "HELLO", kChallenge = "CHALLENGE", kProof = "PROOF",
                                  kLeader = "LEADER", kFollower = "FOLLOWER", kNone = "NONE",
                                  kRefused = "REFUSED", kData = "DATA", kProve = "PROVE",
                                  kProven = "PROVEN";

inline constexpr size_t kMaxUnitBytes = 64 << 10;
inline constexpr size_t kMaxDataBytes = kMaxUnitBytes - 128;

enum class End : uint8_t { kDialler, kAcceptor };

void append_unit(const LinkProtocol& protocol, End from,
                 std::initializer_list<std::string_view> fields, std::string& out);
// Appends the head of a DATA unit. The caller appends the payload and CR LF.
void append_data_head(const LinkProtocol& protocol, End from, int64_t timeout_ms, size_t bytes,
                      std::string& out);

// The proof covers both nonces, so it cannot be replayed on another connection.
[[nodiscard]] std::string proof_of_dialler(const LinkProtocol& protocol, std::string_view secret,
                                           std::string_view challenge, std::string_view nonce,
                                           std::string_view name);
// Covers the dialler's proof. `role`: kLeader, kFollower or kNone.
[[nodiscard]] std::string proof_of_acceptor(const LinkProtocol& protocol, std::string_view secret,
                                            std::string_view diallers, std::string_view role,
                                            std::string_view name, std::string_view leader);
// Answers PROVE. It names the end that makes it, so a PROVE that is sent back yields no proof.
[[nodiscard]] std::string proof_on_open_link(const LinkProtocol& protocol, std::string_view secret,
                                             End prover, std::string_view nonce);

}  // namespace kvorum::server::link_wire
