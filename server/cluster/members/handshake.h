// Builds this node's HELLO, and authenticates and admits peers that connect to it. Refusals are
// logged with a rate limit. Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "resp/parser.h"
#include "server/cluster/links/challenge.h"
#include "server/cluster/links/peer_links.h"
#include "server/cluster/links/peer_sessions.h"
#include "server/cluster/members/member_links.h"
#include "server/cluster/members/version_keeper.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

class Users;

class Handshake {
 public:
  Handshake(const ClusterView& cluster, PeerLinks& links, PeerSessions& sessions,
            const MemberLinks& member_links, Whereabouts& whereabouts, VersionKeeper& versions,
            Host& host, const Options& options, const Users& users, const TurnClock& clock)
      : cluster_(cluster),
        links_(links),
        sessions_(sessions),
        member_links_(member_links),
        whereabouts_(whereabouts),
        versions_(versions),
        host_(host),
        options_(options),
        users_(users),
        clock_(clock) {}

  peer::Hello our_hello() const;
  // Differs from process to process (Hello::start).
  uint64_t start_number() const { return start_number_; }

  // Answers a message on a session that is not yet a peer's. Returns the HELLO once the peer is
  // admitted. `founded`: this node has the cluster's first log record, or waits for it.
  std::optional<peer::Hello> receive(Session& session, resp::Arguments arguments, bool founded);
  // For connections in both directions. With a login but no secret, refuses a data directory that
  // the membership does not name: any process could have started in a member's place.
  [[nodiscard]] absl::Status check_instance(const peer::Hello& theirs) const;
  void session_closed(const Session& session) { challenges_.erase(session.id); }
  // Notes the initial members from the cluster's bootstrap record, for hears_other_cluster().
  void set_birth(const peer::Birth& birth);
  // True while members of another cluster with the same id and secret dial this node as one of
  // theirs. This cluster was then bootstrapped by mistake, and must not serve clients.
  bool hears_other_cluster() const { return clock_.monotonic_us() < other_cluster_until_us_; }
  // Closes a peer's session, and refuses its data directory with this error from now on.
  void shut_out(Session& session, absl::Status reason);
  // Closes a session whose message could not be decoded.
  void refuse_malformed(Session& session, const absl::Status& status);

 private:
  std::optional<peer::Proof> authenticate(Session& session, resp::Arguments arguments);
  bool accept(Session& session, const peer::Hello& hello, const peer::Proof& proof);
  absl::Status check_dialler(const peer::Hello& ours, const peer::Hello& theirs) const;
  // True if it has a member's id, and a data directory that the membership does not name.
  bool replaces_member(const peer::Hello& theirs) const;
  absl::Status check_protected_mode(const Session& session, const peer::Hello& theirs,
                                    const PeerLink* link) const;
  absl::Status check_unknown_node(const peer::Hello& theirs) const;
  void refuse(Session& session, const peer::Hello& theirs, const absl::Status& status,
              const std::optional<peer::Proof>& proof = std::nullopt);
  void note_other_cluster(const peer::Hello& ours, const peer::Hello& theirs);
  void log_refusal(const Session& session, const peer::Hello& theirs, std::string_view reason);
  bool may_log_unauthenticated();

  const ClusterView& cluster_;
  PeerLinks& links_;
  PeerSessions& sessions_;
  const MemberLinks& member_links_;
  Whereabouts& whereabouts_;
  VersionKeeper& versions_;
  Host& host_;
  const Options& options_;
  const Users& users_;
  const TurnClock& clock_;
  const uint64_t start_number_ = host_.random() >> 16;
  std::map<uint64_t, std::string> challenges_;  // by session: the nonce that it has to answer
  std::map<storage::InstanceId, absl::Status> shut_out_;
  std::map<storage::NodeId, std::string> refusals_;  // logged, by node id
  std::vector<replication::Member> empty_founders_;  // none: the cluster was founded with data
  int64_t other_cluster_until_us_ = 0;
  int64_t next_unauthenticated_log_us_ = 0;
};

}  // namespace kvorum::server
