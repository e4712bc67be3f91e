// Why a node gave no answer to a question. Pure, any thread.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace kvorum::ctl {

// An error reply as a status: kUnauthenticated for a wrong password, kFailedPrecondition for a
// refusal, and otherwise kUnavailable.
[[nodiscard]] absl::Status status_of_reply(std::string_view address, std::string_view error);
// The first word of that reply, such as "NOPERM". Empty if the node sent no error reply.
[[nodiscard]] std::string error_word(const absl::Status& status);
// For a node that answers, but is in no working cluster.
[[nodiscard]] absl::Status no_leader_error(std::string_view address, std::string_view reason);

// True if the node is known not to serve: it is down, or says that it has no leader. Any other
// failure, such as a timeout, a TLS error or a refused login, leaves that unknown.
[[nodiscard]] bool is_out_of_service(const absl::Status& status);

}  // namespace kvorum::ctl
