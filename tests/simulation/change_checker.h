// Judges the replies of CHANGES that one consumer gets, by the committed log. Fails on: a position
// that is not committed; a record that comes twice, out of order, in parts or not at all; a change
// of a key that its record does not touch; commands, or a snapshot, that build other data than the
// log does.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "resp/reply_reader.h"
#include "tests/simulation/change_model.h"
#include "tests/simulation/log_checker.h"

namespace kvorum::simulation {

// "c1-cluster-term-lsn-stamp". Read here, and not by the server's parser.
struct StreamPosition {
  uint64_t term = 0, lsn = 0, stamp = 0;

  // nullopt: it is of a snapshot, or malformed.
  [[nodiscard]] static std::optional<StreamPosition> parse(std::string_view text);
};

// Functions that return text return what is wrong, or nothing.
class ChangeChecker {
 public:
  explicit ChangeChecker(const LogChecker& logs) : logs_(logs) {}

  [[nodiscard]] static bool is_well_formed(const resp::Reply& reply);

  // REQUIRES, for all three: is_well_formed(reply).
  // `oldest_lsn`: the node's log went back at least as far when it answered.
  [[nodiscard]] std::string take_oldest(const resp::Reply& reply, uint64_t oldest_lsn);
  [[nodiscard]] std::string take_snapshot(const resp::Reply& reply);
  [[nodiscard]] std::string take_log(const resp::Reply& reply);

  // The last record that the consumer has passed.
  [[nodiscard]] uint64_t lsn() const { return lsn_; }
  // Compares all keys, and not only those that records have touched.
  [[nodiscard]] std::string compare_all() const;

 private:
  [[nodiscard]] std::string check_committed(const std::string& position) const;
  void replay_until(uint64_t lsn);
  [[nodiscard]] std::string take_next_record(std::span<const resp::Reply> changes);
  [[nodiscard]] std::string apply(const resp::Reply& change);

  const LogChecker& logs_;
  uint64_t lsn_ = 0;
  storage::ModelContents expected_;  // what the effects up to lsn_ make
  ChangeModel built_;                // what the commands make
};

}  // namespace kvorum::simulation
