#include "tests/simulation/request_history.h"

#include <set>
#include <string_view>
#include <vector>

#include "base/text.h"

namespace kvorum::simulation {

namespace {

using RequestForm = AskedRequest::Form;

// The three keys after a record.
struct RequestKeys {
  RequestKeys(const CommittedModel& model, uint64_t lsn)
      : begun(base::parse_integer<int64_t>(model.value_at(kBegunKey, lsn)).value_or(0)),
        ended(base::parse_integer<int64_t>(model.value_at(kEndedKey, lsn)).value_or(0)),
        signer(model.value_at(kSignedKey, lsn)) {
    if (signer.empty()) signer = "nil";
  }

  int64_t begun, ended;
  std::string_view signer;
};

bool is_taken_back(const AskedRequest& request) { return request.fails && request.rolls_back; }

bool is_whole_request(const AskedRequest& request, const RequestKeys& before,
                      const RequestKeys& after) {
  const bool begins = request.form != RequestForm::kCommand;
  const bool ends = begins && !(request.form == RequestForm::kScript && request.fails);
  return after.begun == before.begun + begins && after.ended == before.ended + ends;
}

std::string answer_to_request(const AskedRequest& request, const RequestKeys& before,
                              const RequestKeys& after) {
  if (request.form == RequestForm::kCommand) return std::string(before.signer);
  if (request.form == RequestForm::kScript) {
    return request.fails ? kFailedStep : base::concat(after.begun, " ", after.ended);
  }
  return base::concat(request.has_id ? "OK " : "", after.begun, " OK ",
                      request.fails ? base::concat(kFailedStep, " ") : "", after.ended);
}

bool read_script_fits(const AskedRequest& request, const CommittedModel& model) {
  for (uint64_t lsn = request.asked_at; lsn <= request.answered_at; ++lsn) {
    const RequestKeys keys(model, lsn);
    if (request.answer == base::concat(keys.begun, " ", keys.signer, " ", keys.ended)) return true;
  }
  return false;
}

// `records`: those that it has signed.
std::string judge_request(const AskedRequest& request, const std::vector<uint64_t>& records,
                          const CommittedModel& model) {
  if (records.empty()) {
    if (!request.answer.has_value()) return {};
    const bool fits = request.form == RequestForm::kRead
                          ? read_script_fits(request, model)
                          : is_taken_back(request) && request.answer == kFailedStep;
    return fits ? "" : "has an answer that no record explains: " + *request.answer;
  }
  const uint64_t lsn = records[0];
  if (records.size() > 1) return base::concat("is in two records: ", lsn, " and ", records[1]);
  if (is_taken_back(request)) return base::concat("was not rolled back: lsn ", lsn);
  if (!request.answer.has_value() && !request.in_doubt) return "was refused, and is in the log";
  // A merged record has the values of another history.
  if (model.is_merge(lsn)) return request.has_id ? "has an id, and was merged" : "";
  // Neighbouring records travel together, so a fault would rarely come between the two.
  if (request.has_id && !model.changes_system_database(lsn))
    return base::concat("lacks its id in lsn ", lsn);
  const RequestKeys before(model, lsn - 1), after(model, lsn);
  if (!is_whole_request(request, before, after)) return base::concat("is not whole in lsn ", lsn);
  if (!request.answer.has_value()) return {};
  if (request.answered_at < lsn) return base::concat("was answered before the commit of lsn ", lsn);
  const std::string expected = answer_to_request(request, before, after);
  if (request.answer == expected) return {};
  return base::concat("was answered ", *request.answer, " instead of ", expected);
}

std::string judge_request_message(const AskedRequest& request,
                                  const std::vector<uint64_t>& records) {
  if (!request.heard_at.has_value()) return {};
  if (is_taken_back(request)) return "was rolled back, and its message was delivered";
  if (records.empty()) return "has no committed record, and its message was delivered";
  if (*request.heard_at >= records[0]) return {};
  return base::concat("had its message delivered before the commit of lsn ", records[0]);
}

}  // namespace

std::string judge_requests(const RequestHistory& history, const CommittedModel& model) {
  std::set<uint64_t> unsigned_records;
  for (const char* key : {kBegunKey, kEndedKey}) {
    for (const uint64_t lsn : model.changes_of(key, 0)) unsigned_records.insert(lsn);
  }
  std::vector<std::vector<uint64_t>> records(history.size());
  for (const uint64_t lsn : model.changes_of(kSignedKey, 0)) {
    const auto number = base::parse_integer<size_t>(model.value_at(kSignedKey, lsn));
    if (!number.has_value() || *number >= history.size()) {
      return base::concat("lsn ", lsn, " is of a request that nobody has made");
    }
    records[*number].push_back(lsn);
    unsigned_records.erase(lsn);
  }
  if (!unsigned_records.empty()) {
    return base::concat("lsn ", *unsigned_records.begin(), " has only a part of a request");
  }
  for (size_t number = 0; number < history.size(); ++number) {
    std::string error = judge_request(history[number], records[number], model);
    if (error.empty()) error = judge_request_message(history[number], records[number]);
    if (!error.empty()) return base::concat("request ", number, " ", error);
  }
  return {};
}

}  // namespace kvorum::simulation
