// One reply of CHANGES: collects the changes that the client has asked for and may see. Belongs to
// the loop, and lasts for one step of it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/long_work.h"
#include "server/engine/access/selector.h"
#include "server/engine/command/command.h"
#include "server/engine/session/session.h"
#include "server/migration/changes/change_position.h"
#include "storage/changes/change.h"

namespace kvorum::server {

// A record whose changes are longer, in the log or in a reply, takes several replies. Consumers
// rely on whole transactions, so this is far more than a reply usually has.
inline constexpr size_t kLargeRecordBytes = size_t{32} << 20;

struct ChangeRequest {
  const Command* command = nullptr;
  uint64_t count = 1000;
  size_t max_bytes = 0;
  uint64_t grace_ms = 0;  // added to every expiry
  std::optional<std::string> pattern;
  std::optional<int> database;
  bool for_server = false;
};

class ChangeReply final : public storage::ChangeSink {
 public:
  // Both arguments outlive this object.
  ChangeReply(Session& session, const ChangeRequest& request);

  // Sets the record that the next changes come from; nullopt: they come from a key of a snapshot.
  void set_origin(const std::optional<ChangePosition>& position, uint64_t unix_ms) {
    position_ = position;
    position_text_.clear();
    unix_ms_ = unix_ms;
    origin_begin_ = changes_.size();
    most_origin_bytes_ = request_.max_bytes;
  }
  // In place of set_origin(): calls `add_all`, which adds the changes of one record. False: they
  // have taken more than kLargeRecordBytes, and were removed again.
  [[nodiscard]] bool add_whole_record(const ChangePosition& position, uint64_t unix_ms,
                                      absl::FunctionRef<void()> add_all);
  void add(const storage::Change& change) override;
  [[nodiscard]] bool wants(int database, std::string_view key) const override;
  [[nodiscard]] bool wants_functions() const override;
  [[nodiscard]] bool is_server() const override { return request_.for_server; }

  [[nodiscard]] bool empty() const { return count_ == 0; }
  [[nodiscard]] bool full() const;
  // A change is older than GRACE, so a key that it renews may have expired in the consumer's copy.
  [[nodiscard]] bool is_too_late(uint64_t now_ms) const {
    return request_.grace_ms != 0 && !empty() && first_unix_ms_ + request_.grace_ms <= now_ms;
  }
  // Set if a change of this key has no command. The reply must then not be sent.
  [[nodiscard]] const std::optional<std::string>& key_without_command() const {
    return key_without_command_;
  }
  // Writes the reply. `next`: the position to go on from.
  void send(std::string_view next);

 private:
  [[nodiscard]] size_t origin_bytes() const { return changes_.size() - origin_begin_; }

  Session& session_;
  const ChangeRequest& request_;
  // The user's ACL selectors, one of which has to allow a key; nullopt: all keys may be read.
  std::optional<std::vector<const Selector*>> selectors_;
  std::optional<ChangePosition> position_;
  std::string position_text_;  // made when it is first needed
  uint64_t unix_ms_ = 0, first_unix_ms_ = 0;
  uint64_t count_ = 0;
  std::string changes_;
  std::optional<std::string> key_without_command_;  // shortened, for an error message
  size_t origin_begin_ = 0;
  size_t most_origin_bytes_ = 0;  // beyond this the origin's changes will not be sent
  base::LongLoop loop_;
};

}  // namespace kvorum::server
