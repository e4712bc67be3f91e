// Scripts, transactions that fail half-way, and request ids: what clients have asked and heard,
// judged by the committed log. It calls none of the server's code.
//
// Every script or transaction that writes does the same: it increments kBegunKey, sets kSignedKey
// to its own number, perhaps fails, and increments kEndedKey. So each record says whose it is, and
// whether it is whole. Some begin by publishing their number on kRequestChannel.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "tests/simulation/committed_model.h"

namespace kvorum::simulation {

inline constexpr char kBegunKey[] = "t:begun", kSignedKey[] = "t:signed", kEndedKey[] = "t:ended";
inline constexpr char kRequestChannel[] = "t:news";
// In an answer, in place of the error of the step that fails.
inline constexpr char kFailedStep[] = "failed";

struct AskedRequest {
  enum class Form : uint8_t {
    kCommand,      // only signs, and answers the number that was there
    kTransaction,  // answers what each step does
    kScript,       // answers both counters
    kRead,         // a script that answers all three keys
  };

  Form form = Form::kCommand;
  bool fails = false, rolls_back = false, has_id = false, publishes = false;
  bool in_doubt = false;  // the outcome of an attempt is unknown
  std::optional<std::string> answer = {};
  uint64_t asked_at = 0, answered_at = 0;  // the commit at these times
  std::optional<uint64_t> heard_at = {};   // and when the first subscriber got its message
};

// The index is the request's number.
using RequestHistory = std::deque<AskedRequest>;

// Empty, or what is wrong.
std::string judge_requests(const RequestHistory& history, const CommittedModel& model);

}  // namespace kvorum::simulation
