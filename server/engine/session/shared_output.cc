#include "server/engine/session/shared_output.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/long_work.h"

namespace kvorum::server {

namespace {

// It takes the same time for any length. Equal fingerprints are only a reason to compare.
size_t fingerprint_of(std::string_view bytes) {
  const size_t sample = std::min<size_t>(bytes.size(), 128);
  const std::hash<std::string_view> hash;
  return hash(bytes.substr(0, sample)) + 3 * hash(bytes.substr(bytes.size() - sample)) +
         bytes.size();
}

}  // namespace

struct SharedOutput::Account {
  size_t bytes = 0;
  absl::flat_hash_map<const storage::LargeValue*, std::weak_ptr<const Held>> values;
};

// Either a text or a stored value.
struct SharedOutput::Held {
  Held(std::shared_ptr<Account> counted_in, std::string bytes,
       storage::LargeValue::Reference stored)
      : account(std::move(counted_in)), text(std::move(bytes)), value(std::move(stored)) {
    account->bytes += size();
  }
  Held(const Held&) = delete;
  Held& operator=(const Held&) = delete;
  ~Held() {
    account->bytes -= size();
    if (value != nullptr) account->values.erase(value.get());
  }
  [[nodiscard]] size_t size() const { return value != nullptr ? value->size() : text.capacity(); }

  const std::shared_ptr<Account> account;
  const std::string text;
  const storage::LargeValue::Reference value;
};

SharedOutput::SharedOutput() : account_(std::make_shared<Account>()) {}

size_t SharedOutput::bytes() const { return account_->bytes; }

std::shared_ptr<const SharedOutput::Held> SharedOutput::hold(std::string bytes) {
  return std::make_shared<const Held>(account_, std::move(bytes), nullptr);
}

SharedBytes SharedOutput::share(std::string bytes) {
  std::shared_ptr<const Held> held = hold(std::move(bytes));
  return {held->text, std::move(held)};
}

SharedBytes SharedOutput::share(std::string_view bytes, storage::LargeValue::Reference value) {
  std::weak_ptr<const Held>& known = account_->values[value.get()];
  std::shared_ptr<const Held> held = known.lock();
  if (held == nullptr) known = held = std::make_shared<const Held>(account_, "", std::move(value));
  return {bytes, std::move(held)};
}

SharedBytes SharedOutput::share_if_repeated(std::string_view bytes, const void* session) {
  const size_t fingerprint = fingerprint_of(bytes);
  Seen& seen = seen_[fingerprint % seen_.size()];
  if (seen.fingerprint == fingerprint) {
    std::shared_ptr<const Held> held = seen.copy.lock();
    if (seen.session != nullptr && seen.session != session) {
      held = hold(base::copy_of_long(bytes));
      seen = {fingerprint, nullptr, held};
    }
    if (held != nullptr && held->text == bytes) return {held->text, std::move(held)};
  }
  seen = {fingerprint, session, {}};
  return {};
}

}  // namespace kvorum::server
