// With memory-limit, how far the reply of one command may grow. Belongs to the loop.
#pragma once

#include <cstddef>
#include <string>

#include "resp/reply_writer.h"
#include "server/engine/keys/key_access.h"

namespace kvorum::server {

class GrowingReply final : public resp::ReplyLimit {
 public:
  // So much needs no asking.
  static constexpr size_t kShortBytes = 128 << 10;

  // The reply may not end behind `last_bytes` of the buffer.
  GrowingReply(KeyAccess& keys, std::string& buffer, size_t last_bytes)
      : keys_(keys), buffer_(buffer), last_bytes_(last_bytes) {}

  size_t raise(size_t buffer_bytes) override;

 private:
  KeyAccess& keys_;
  std::string& buffer_;
  const size_t last_bytes_;
};

}  // namespace kvorum::server
