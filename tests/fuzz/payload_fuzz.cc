// Effects, memberships and tokens are decoded or refused; what was decoded is encoded to the same
// bytes again. What effects do to a keyspace can be undone.
//
// Input: a byte that chooses the decoder, then the bytes.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "replication/membership.h"
#include "server/engine/session/session_token.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/keyspace.h"
#include "storage/snapshot/snapshot_entry.h"

namespace kvorum {
namespace {

// No record that a test makes needs a longer value.
constexpr uint64_t kMaxLength = 100'000;

storage::Stamp stamp(uint64_t number) { return {storage::Hlc{number}, storage::NodeId{1}}; }

void check_effects(std::string_view payload) {
  std::string encoded;
  for (std::string_view rest = payload; !rest.empty();) {
    storage::Effect effect;
    if (!storage::decode_effect(rest, effect) || effect.length > kMaxLength) return;
    storage::encode_effect(effect, encoded);
  }
  CHECK(encoded == payload);

  storage::Keyspace keyspace(/*hash_seed=*/1);
  keyspace.keep_tombstones(payload.size() % 2 == 0, storage::Hlc{0});
  std::vector<storage::Inverse> inverses(3);
  std::vector<storage::Digest> digests;
  for (size_t i = 0; i < inverses.size(); ++i) {
    digests.push_back(keyspace.digest());
    keyspace.apply_record(payload, stamp(i + 1), inverses[i]);
  }
  for (size_t i = inverses.size(); i > 0; --i) {
    keyspace.undo(std::move(inverses[i - 1]));
    CHECK(keyspace.digest() == digests[i - 1]);
  }
}

void check_membership(std::string_view bytes) {
  replication::Membership membership;
  if (!replication::decode_membership(bytes, membership)) return;
  CHECK(replication::encode_membership(membership) == bytes);
}

void check_token(std::string_view text) {
  const storage::Incarnation incarnation = {1};
  const auto position = server::decode_token(incarnation, text);
  if (position.ok()) CHECK(server::encode_token(incarnation, *position) == text);
}

void check_entries(std::string_view bytes) {
  storage::EncodedEntry entry;
  while (storage::take_entry(bytes, entry)) (void)entry.hash(/*hash_seed=*/1);
}

}  // namespace
}  // namespace kvorum

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  switch (data[0] % 5) {
    case 0:
      kvorum::check_effects(bytes);
      break;
    case 1:
      kvorum::check_membership(bytes);
      break;
    case 2:
      kvorum::check_token(bytes);
      break;
    default:
      kvorum::check_entries(bytes);
  }
  return 0;
}
