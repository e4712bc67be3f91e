// Challenge-response authentication: two nodes prove that they know the cluster's secret without
// sending it (docs/internals/replication.md, Proving the secret). A proof goes in the secret
// field of HELLO. Belongs to the loop.
#pragma once

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include "resp/parser.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/host.h"
#include "storage/disk/types.h"

namespace kvorum::server::peer {

// HMAC-SHA-256, in hex. Each part is preceded by its length, so no byte can move to another part.
[[nodiscard]] std::string mac(std::string_view secret,
                              std::initializer_list<std::string_view> parts);
// 128 random bits, in hex.
[[nodiscard]] std::string draw_nonce(Host& host);

// True if the HELLO has a version, and no proof. Looks at it before it is decoded. `hello`:
// REPLCONF, HELLO, its fields.
[[nodiscard]] bool asks_for_challenge(resp::Arguments hello);

// The reply to a HELLO without a proof is a simple string: this prefix, then a nonce.
inline constexpr std::string_view kChallenge = "CHALLENGE ";

// Between admitted peers: a REQUEST of this word and a nonce. The answer is a simple string with a
// repeated_proof() for each secret that is valid at the node that answers.
inline constexpr std::string_view kProveAgain = "PROVE";
[[nodiscard]] std::string repeated_proof(std::string_view secret, std::string_view nonce,
                                         storage::NodeId prover, storage::NodeId asker);

// Handshake state, held at both ends once the dialler (the connecting node) has made its proof. The
// dialled node's proofs cover the dialler's, and so both nonces and the dialler's whole HELLO.
class Proof {
 public:
  // At the dialler. `challenge`: the nonce that node `dialled` has sent.
  static Proof make(const Hello& ours, storage::NodeId dialled, std::string_view challenge,
                    std::string_view nonce);
  // At the dialled node, which has sent the nonce `challenge`. nullopt: the proof is wrong.
  static std::optional<Proof> check(std::string_view secret, std::string_view challenge,
                                    resp::Arguments hello);

  // What the dialler sends in place of the secret.
  const std::string& field() const { return field_; }
  // The node for which the proof was made. No other node may accept it.
  storage::NodeId dialled() const { return dialled_; }

  // The dialled node's answer, encoded, with its own proof.
  [[nodiscard]] std::string answer(Hello ours) const;
  [[nodiscard]] bool proves_answer(resp::Arguments answer) const;
  // Appends a proof to `error`, because the dialler acts on it: it may learn that it was removed.
  [[nodiscard]] std::string refusal(std::string_view error) const;
  // The error without its proof; nullopt: the proof is missing or wrong.
  [[nodiscard]] std::optional<std::string_view> proven_refusal(std::string_view line) const;

 private:
  Proof(std::string_view secret, storage::NodeId dialled, std::string_view challenge,
        std::string_view nonce, std::string_view claims);

  std::string secret_;
  storage::NodeId dialled_;
  std::string field_;
};

}  // namespace kvorum::server::peer
