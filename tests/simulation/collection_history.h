// What clients asked of collections (collection_commands.h), and what they were answered, judged by
// the committed log: its order is the one order that all answers have to fit. A command that has
// changed something did what one record says, committed between question and answer, and no record
// says what nobody has asked for. A read, or a command that found nothing to do, shows the state
// after some record in between.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "tests/simulation/collection_commands.h"
#include "tests/simulation/committed_model.h"
#include "tests/support/history.h"

namespace kvorum::simulation {

struct AskedCollection {
  CollectionCommand command;
  uint64_t asked_at = 0;  // the last record committed by then
  // The same for the answer; until it counts, the command may be executed at any time.
  uint64_t answered_at = UINT64_MAX;
  Outcome outcome = Outcome::kUnknown;
  std::string answer;
  // Of one that waits for an element: the last record committed when half of its time was over. If
  // it gets none, there was none at some time after that.
  std::optional<uint64_t> waited_at;
  // As in Execution, by the true times of question and answer.
  int64_t earliest_ms = 0, latest_ms = INT64_MAX;
  bool cannot_log = false;
};

std::string describe(const AskedCollection& asked);

class CollectionHistory {
 public:
  // The reference stays valid.
  AskedCollection& ask(CollectionCommand command, uint64_t committed);
  // By the true time: when the records up to `lsn` were made, the time of day was not later.
  void made_before(uint64_t lsn, int64_t latest_ms) { latest_ms_.resize(lsn + 1, latest_ms); }
  size_t size() const { return asked_.size(); }

  // The first lsn, not below `lowest`, after which the command may have been executed; nullopt: the
  // answer fits none.
  std::optional<uint64_t> find(const CommittedModel& model, const AskedCollection& asked,
                               uint64_t lowest) const;
  // At the end: gives each record the command that it comes from, and each command that has changed
  // something a record. Returns what is wrong, or empty.
  std::string judge(const CommittedModel& model) const;

 private:
  Execution between(const CommittedModel& model, const TwoKeys& keys, uint64_t before,
                    uint64_t after) const;
  // Whether the command, executed between the two records, may have been answered so.
  bool fits(const CommittedModel& model, const AskedCollection& asked, uint64_t before,
            uint64_t after) const;
  bool needs_no_command(const CommittedModel& model, const KindModel& kind, uint64_t lsn) const;
  bool needs_no_record(const CommittedModel& model, const AskedCollection& asked) const;
  std::string judge_keys(const CommittedModel& model, const KindModel& kind) const;

  std::deque<AskedCollection> asked_;
  std::vector<int64_t> latest_ms_;  // by lsn
};

}  // namespace kvorum::simulation
