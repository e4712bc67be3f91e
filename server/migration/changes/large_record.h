// A record whose changes take several replies. The background thread cuts it into parts, which all
// cursors in that record share. Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "server/engine/host/background_parts.h"
#include "server/engine/keys/task_context.h"
#include "server/migration/changes/change_reply.h"
#include "storage/log/record.h"

namespace kvorum::server {

// Judged by its bytes in the log, and only by the keys that `sink` wants.
[[nodiscard]] bool is_large_record(const storage::RecordView& record,
                                   const storage::ChangeSink& sink);

class LargeRecord {
 public:
  enum class Given : uint8_t { kPart, kNotYet, kNoSuchPart, kMalformed };

  // Copies the record. `for_server`: see ChangeSink::is_server.
  LargeRecord(TaskContext& task, const storage::RecordView& record, bool for_server);

  [[nodiscard]] bool for_server() const { return for_server_; }
  // Adds the part that begins at `position` to the reply, and advances `position` past it.
  Given give_part(ChangePosition& position, ChangeReply& reply);

 private:
  const storage::RecordHeader header_;
  const bool for_server_;
  const uint32_t shared_;  // as for EffectCommands
  BackgroundParts making_;
  std::map<uint64_t, std::string> parts_;  // keyed by byte offset
  uint64_t made_bytes_ = 0;
};

// The large records that some cursor still holds.
class LargeRecords {
 public:
  explicit LargeRecords(TaskContext& task) : task_(task) {}

  // REQUIRES: the record is committed.
  std::shared_ptr<LargeRecord> open(const storage::RecordView& record, bool for_server);

 private:
  TaskContext& task_;
  std::map<std::pair<storage::Lsn, bool>, std::weak_ptr<LargeRecord>> records_;
};

}  // namespace kvorum::server
