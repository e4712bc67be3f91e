#include "server/cluster/links/hello_check.h"

#include <algorithm>

#include "base/text.h"
#include "server/cluster/wire/peer_fields.h"

namespace kvorum::server::peer {
namespace {

absl::Status mismatch(std::string_view what, std::string_view here, std::string_view there,
                      std::string_view advice = {}) {
  return absl::FailedPreconditionError(
      base::concat(what, " ", here, " here, ", there, " there", advice));
}

// If their version is newer than ours, they decide: only they know how old a version they still
// speak.
absl::Status check_version(const Hello& ours, const Hello& theirs) {
  if (theirs.version >= storage::kOldestVersion) return absl::OkStatus();
  const std::string newest = std::to_string(ours.version);
  return mismatch("version",
                  ours.version == storage::kOldestVersion
                      ? newest
                      : base::concat(storage::kOldestVersion, " to ", newest),
                  std::to_string(theirs.version));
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

absl::Status check_hello(const Hello& ours, const Hello& theirs,
                         std::span<const storage::NodeId> known) {
  if (absl::Status status = check_version(ours, theirs); !status.ok()) return status;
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
  if (absl::Status status = check_version(ours, theirs); !status.ok()) return status;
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
