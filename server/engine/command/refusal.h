// Why a command was not executed. Code decides by the kind; the text is only for the client. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/text.h"

namespace kvorum::server {

// A refusal needs a kind of its own only if some code treats it specially.
enum class RefusalKind : uint8_t {
  kOther,        // its reason begins with the error code
  kUnavailable,  // the same; this node is loading or joining, or cannot reach a leader
  kTryAgain,
  kBusy,
  kOutOfMemory,
  kNoLeader,
  kNoMember,
  kMoved,
  kCrossSlot,
};

// With a blank after it.
constexpr std::string_view error_code(RefusalKind kind) {
  switch (kind) {
    case RefusalKind::kOther:
    case RefusalKind::kUnavailable:
      break;
    case RefusalKind::kTryAgain:
      return "TRYAGAIN ";
    case RefusalKind::kBusy:
      return "BUSY ";
    case RefusalKind::kOutOfMemory:
      return "OOM ";
    case RefusalKind::kNoLeader:
    case RefusalKind::kNoMember:
      return "CLUSTERDOWN ";
    case RefusalKind::kMoved:
      return "MOVED ";
    case RefusalKind::kCrossSlot:
      return "CROSSSLOT ";
  }
  return {};
}

// For an encoded reply, as another node sends it. REQUIRES: the kind has an error_code().
constexpr bool has_error_code(std::string_view reply, RefusalKind kind) {
  return reply.starts_with('-') && reply.substr(1).starts_with(error_code(kind));
}

struct Refusal {
  // False: the command is not refused.
  explicit operator bool() const { return !reason.empty(); }
  [[nodiscard]] std::string text() const { return base::concat(error_code(kind), reason); }
  // It holds only until this node has caught up with a leader.
  [[nodiscard]] bool is_temporary() const {
    return kind == RefusalKind::kUnavailable || kind == RefusalKind::kNoLeader ||
           kind == RefusalKind::kTryAgain;
  }

  RefusalKind kind = RefusalKind::kOther;
  std::string reason = {};
};

// A Refusal that can be a constant.
struct FixedRefusal {
  operator Refusal() const { return {kind, std::string(reason)}; }
  [[nodiscard]] std::string text() const { return Refusal(*this).text(); }

  RefusalKind kind = RefusalKind::kOther;
  std::string_view reason = {};
};

// For what a witness cannot forward: it would need the keys at the client's own node.
inline constexpr std::string_view kWitnessHasNoKeys =
    "ERR this node is a witness, and has no keys in memory: use a data node for this";

// `error` begins with its code. Empty: no refusal.
inline Refusal other_refusal(std::string_view error) { return {.reason = std::string(error)}; }

}  // namespace kvorum::server
