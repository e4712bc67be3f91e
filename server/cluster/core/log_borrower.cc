#include "server/cluster/core/log_borrower.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "storage/log/record.h"

namespace kvorum::server {

using storage::Lsn;
using storage::NodeId;

namespace {
constexpr size_t kLoanBytes = 8 << 20;  // they become one object of the archive
constexpr int64_t kLoanAnswerUs = 2'000'000, kLoanPatienceUs = 10'000'000;
}  // namespace

bool LogBorrower::Loan::is_complete() const { return next > last || records.size() >= kLoanBytes; }

absl::StatusOr<std::string> LogBorrower::borrow(Lsn first, Lsn last) {
  CHECK_LE(first, last);
  wanted_us_ = clock_.monotonic_us();
  if (!loan_.has_value() || loan_->first != first) loan_ = Loan{first, first, last, wanted_us_};
  const bool is_stalled = wanted_us_ - loan_->progress_us >= kLoanPatienceUs;
  if (!loan_->is_complete() && !is_stalled) {
    const bool awaits_answer =
        loan_->asked != storage::kNobody && wanted_us_ - loan_->asked_us < kLoanAnswerUs;
    if (awaits_answer || ask_next_member()) return std::string();
  }
  std::string records = std::move(loan_->records);
  loan_.reset();
  if (!records.empty()) return records;
  if (is_stalled || absent_member_has(first))
    return absl::UnavailableError("a member that may have the record does not answer");
  return absl::NotFoundError("no member can send the record");
}

bool LogBorrower::ask_next_member() {
  std::vector<NodeId> members;
  for (const replication::Member& member : cluster_.membership().members) {
    const PeerLink* const link = cluster_.ready_link(member.id);
    if (link != nullptr && link->version() >= peer::LogWanted::kSince &&
        !loan_->lacking.contains(member.id)) {
      members.push_back(member.id);
    }
  }
  if (members.empty()) return false;
  if (loan_->asked != storage::kNobody) ++loan_->unanswered;
  ask(members[loan_->unanswered % members.size()]);
  return true;
}

void LogBorrower::ask(NodeId member) {
  loan_->asked = member;
  loan_->asked_us = clock_.monotonic_us();
  cluster_.send_to(member, peer::LogWanted{loan_->next, loan_->last});
}

// A late answer counts too: a long record may take longer than kLoanAnswerUs.
void LogBorrower::receive(NodeId from, const peer::LogRecords& answer) {
  if (!loan_.has_value() || loan_->is_complete() || answer.first != loan_->next) return;
  for (std::string_view rest = answer.records; !rest.empty() && loan_->next <= loan_->last;) {
    const storage::RecordView record = storage::take_record(rest);
    if (record.header.lsn != loan_->next) break;
    loan_->records += record.bytes;
    loan_->next = loan_->next.next();
  }
  if (loan_->next == answer.first) {
    loan_->lacking.insert(from);
    if (loan_->asked == from) loan_->asked = storage::kNobody;
    return;
  }
  loan_->progress_us = clock_.monotonic_us();
  if (!loan_->is_complete()) ask(from);
}

bool LogBorrower::absent_member_has(Lsn record) const {
  return std::ranges::any_of(cluster_.membership().members, [&](const replication::Member& each) {
    return cluster_.ready_link(each.id) == nullptr && standings_.has_log_from(each.id, record);
  });
}

// The archiver stops asking when its leadership ends.
void LogBorrower::tick() {
  if (loan_.has_value() && clock_.monotonic_us() - wanted_us_ >= kLoanAnswerUs) loan_.reset();
}

}  // namespace kvorum::server
