#include "tools/ctl/failures.h"

#include "absl/strings/cord.h"
#include "base/text.h"
#include "tools/client/connection.h"

namespace kvorum::ctl {
namespace {

constexpr char kWordPayload[] = "kvorum/error-word";

absl::Status with_word(absl::Status status, std::string_view word) {
  status.SetPayload(kWordPayload, absl::Cord(std::string(word)));
  return status;
}

}  // namespace

absl::Status status_of_reply(std::string_view address, std::string_view error) {
  const std::string_view word = error.substr(0, error.find(' '));
  const bool refused = word == "ERR" || word == "NOPERM" || word == "NOAUTH";
  const absl::StatusCode code = word == "WRONGPASS" ? absl::StatusCode::kUnauthenticated
                                : refused           ? absl::StatusCode::kFailedPrecondition
                                                    : absl::StatusCode::kUnavailable;
  return with_word({code, base::concat(address, ": ", error)}, word);
}

std::string error_word(const absl::Status& status) {
  return std::string(status.GetPayload(kWordPayload).value_or(absl::Cord()));
}

absl::Status no_leader_error(std::string_view address, std::string_view reason) {
  return with_word(absl::UnavailableError(base::concat(address, ": ", reason)), "CLUSTERDOWN");
}

bool is_out_of_service(const absl::Status& status) {
  const std::string word = error_word(status);
  return client::is_down(status) || word == "CLUSTERDOWN" || word == "LOADING";
}

}  // namespace kvorum::ctl
