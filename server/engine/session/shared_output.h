// Bytes that wait in the output of several sessions and lie in memory once: messages, stored values
// and equal replies. Belongs to the loop.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "storage/values/large_value.h"

namespace kvorum::server {

struct SharedBytes {
  std::string_view bytes;
  std::shared_ptr<const void> owner;  // keeps them as they are; null: there are none
};

class SharedOutput {
 public:
  // Below these sizes a copy costs less. Few messages differ between clients, and most replies do.
  static constexpr size_t kLeastMessageBytes = 256;
  static constexpr size_t kLeastReplyBytes = size_t{16} << 10;

  SharedOutput();

  [[nodiscard]] SharedBytes share(std::string bytes);
  // REQUIRES: `bytes` are those of `value`.
  [[nodiscard]] SharedBytes share(std::string_view bytes, storage::LargeValue::Reference value);
  // A shared copy, if another session was lately to get the same bytes. Otherwise none: the first
  // session keeps bytes of its own, so output that nobody else gets is neither copied nor compared.
  [[nodiscard]] SharedBytes share_if_repeated(std::string_view bytes, const void* session);

  // What is held now. A stored value counts too, as its key may be gone.
  [[nodiscard]] size_t bytes() const;

 private:
  struct Account;
  struct Held;
  struct Seen {
    size_t fingerprint = 0;
    const void* session = nullptr;  // null: `copy` was made
    std::weak_ptr<const Held> copy;
  };

  [[nodiscard]] std::shared_ptr<const Held> hold(std::string bytes);

  const std::shared_ptr<Account> account_;  // a session may outlive this object
  std::array<Seen, 64> seen_;               // by fingerprint
};

}  // namespace kvorum::server
