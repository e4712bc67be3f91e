#include "server/cluster/links/hello_check.h"

#include <algorithm>

#include "base/text.h"
#include "server/cluster/wire/peer_fields.h"
#include "server/cluster/wire/peer_words.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server::peer {
namespace {

absl::Status mismatch(std::string_view what, std::string_view here, std::string_view there,
                      std::string_view advice = {}) {
  return absl::FailedPreconditionError(
      base::concat(what, " ", here, " here, ", there, " there", advice));
}

// What both ends check.
absl::Status check_cluster(const Hello& ours, const Hello& theirs) {
  if (theirs.cluster_id != ours.cluster_id) {
    return mismatch("cluster id", peer::quoted(ours.cluster_id), peer::quoted(theirs.cluster_id));
  }
  if (theirs.version < ours.cluster_version) {
    return absl::FailedPreconditionError(
        base::concat("the cluster has version ", ours.cluster_version, ", the build of node ",
                     theirs.node.value(), " knows ", theirs.version));
  }
  if (theirs.instance == storage::InstanceId{} || theirs.instance == ours.instance) {
    return mismatch("instance", hex(ours.instance), hex(theirs.instance));
  }
  const storage::Incarnation unborn{};
  if (theirs.incarnation != ours.incarnation && theirs.incarnation != unborn &&
      ours.incarnation != unborn) {
    return mismatch(kOtherIncarnation, hex(ours.incarnation), hex(theirs.incarnation),
                    ": the data directories are of two clusters. Check peers and data-dir");
  }
  return absl::OkStatus();
}

std::string list(std::span<const storage::NodeId> nodes) {
  std::string text;
  for (const storage::NodeId node : nodes) {
    text += base::concat(text.empty() ? "" : " ", node.value());
  }
  return text;
}

}  // namespace

absl::Status check_release(resp::Arguments hello) {
  const auto field = [&](size_t at) { return at < hello.size() ? hello[at] : std::string_view(); };
  const auto version = base::parse_integer<uint32_t>(field(kHelloVersionAt));
  const bool is_hello = base::equal_ignoring_case(field(1), "hello");
  if (!is_hello || !version.has_value() || *version >= storage::kOldestRunningVersion)
    return absl::OkStatus();
  const storage::NodeId node{base::parse_integer<uint16_t>(field(kHelloNodeAt)).value_or(0)};
  return absl::FailedPreconditionError(
      release_too_old(node, base::concat("it knows format version ", *version)));
}

std::string release_too_old(storage::NodeId node, std::string_view evidence) {
  return base::concat("node ", node.value(), " runs a release before ",
                      storage::kOldestRunningRelease, " (", evidence, "): upgrade the cluster to ",
                      storage::kOldestRunningRelease,
                      " and send MEMBER UPGRADE, or stop all nodes and start this release");
}

absl::Status check_hello(const Hello& ours, const Hello& theirs,
                         std::span<const storage::NodeId> known) {
  if (theirs.cluster_id == ours.cluster_id) {  // in another cluster node ids mean other nodes
    if (theirs.node == ours.node) {
      return absl::FailedPreconditionError(
          base::concat("node id ", theirs.node.value(), " is used twice: by instance ",
                       hex(ours.instance), " here and instance ", hex(theirs.instance), " there"));
    }
    if (std::find(known.begin(), known.end(), theirs.node) == known.end()) {
      return mismatch("node id", base::concat("one of ", list(known)),
                      std::to_string(theirs.node.value()));
    }
  }
  return check_cluster(ours, theirs);
}

absl::Status check_answer(const Hello& ours, const Hello& theirs, storage::NodeId expected) {
  if (theirs.cluster_id == ours.cluster_id && theirs.node != expected) {
    return absl::FailedPreconditionError(base::concat("node id ", expected.value(), " expected, ",
                                                      theirs.node.value(), " answered"));
  }
  return check_cluster(ours, theirs);
}

std::string refusal(const absl::Status& status) {
  const std::string_view code = absl::IsUnauthenticated(status) ? "NOAUTH "
                                : absl::IsNotFound(status)      ? kRemoved
                                                                : "ERR ";
  return base::concat(code, status.message());
}

}  // namespace kvorum::server::peer
