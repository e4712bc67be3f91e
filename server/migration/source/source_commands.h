// The source's commands after its copy: parses them, keeps transactions whole, and runs them.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "resp/parser.h"
#include "server/migration/source/source_session.h"
#include "server/migration/source/spool.h"
#include "server/migration/source/switch_check.h"

namespace kvorum::server {

class SourceCommands {
 public:
  // The first byte of `input` follows `offset`. The references outlive this.
  SourceCommands(TaskContext& task, SourceSession& session, Spool& input, SwitchCheck& check,
                 int64_t offset);

  // Runs about one record's worth of commands, and leaves the record open. True: more may be ready.
  bool run_some(TimeSlice& time);
  // The replication offset after the last command or transaction that was run.
  [[nodiscard]] int64_t offset() const { return offset_; }
  // The offset after the last command that could change data; nullopt: there was none.
  [[nodiscard]] std::optional<int64_t> last_write_offset() const { return last_write_offset_; }
  // Why replay has failed, or empty. After a failure no record is open.
  [[nodiscard]] const std::string& failure() const { return failure_; }

 private:
  bool read_on();
  void take(resp::Arguments arguments);
  void run_transaction();

  TaskContext& task_;
  SourceSession& session_;
  Spool& input_;
  SwitchCheck& check_;
  resp::Parser parser_;
  std::string piece_;  // of the input
  size_t piece_read_ = 0;
  int64_t offset_, parsed_until_;  // parsed_until_: the end of the bytes given to the parser
  std::optional<int64_t> last_write_offset_;
  // An open MULTI: its commands, and their bytes.
  std::optional<std::vector<std::vector<std::string>>> transaction_;
  uint64_t transaction_bytes_ = 0;
  std::string failure_;
};

}  // namespace kvorum::server
