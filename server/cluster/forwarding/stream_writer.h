// Encodes one client's forwarded commands, and remembers which client state and scripts the leader
// has been sent. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "server/cluster/forwarding/forwarded_command.h"
#include "server/cluster/forwarding/forwarding_links.h"
#include "server/cluster/forwarding/sent_scripts.h"

namespace kvorum::server {

class Logins;
class Monitors;
struct ClusterStatus;
struct Options;

class StreamWriter {
 public:
  // `publisher`: see MessageId.
  StreamWriter(const ClusterStatus& cluster, const Options& options, const Monitors& monitors,
               const Logins& logins, ForwardingLinks& links, SentScripts scripts,
               const Session& session, uint64_t publisher)
      : cluster_(cluster),
        options_(options),
        monitors_(monitors),
        logins_(logins),
        links_(links),
        session_(session),
        scripts_(std::move(scripts)) {
    described_.publisher = publisher;
  }
  uint64_t publisher() const { return described_.publisher; }

  void begin_stream(storage::NodeId leader, storage::Term term);
  // The leader has lost scripts that it was sent.
  void forget_scripts() { scripts_.forget(); }

  // Reserves space for about this many bytes of arguments, to be added before the next flush().
  void expect(size_t bytes) { batch_.bytes.reserve(bytes + bytes / 8); }
  // `oldest`: all earlier commands are done. REQUIRES: the link is up, and the command has its
  // stream id and the next sequence number.
  void add(const ForwardedCommand& command, bool oldest, uint64_t oldest_unanswered);
  // Sends what was added.
  void flush();

 private:
  bool update_description();

  const ClusterStatus& cluster_;
  const Options& options_;
  const Monitors& monitors_;
  const Logins& logins_;
  ForwardingLinks& links_;
  const Session& session_;
  storage::NodeId leader_{0};
  peer::Commands batch_;
  SentScripts scripts_;
  peer::ClientDescription described_;  // as last sent to the leader
};

}  // namespace kvorum::server
