// The connections of one LinkKind: sets them up as the options say, and reports to the node. Loop
// thread only.
#pragma once

#include <uv.h>

#include <memory>
#include <string>
#include <string_view>

#include "server/engine/host/dialler.h"
#include "server/engine/node.h"
#include "server/engine/options/tls_options.h"
#include "server/shell/net/peer_connection.h"
#include "server/shell/net/tls/certificate_watch.h"

namespace kvorum::server {

class DialledSockets final : private Dialler::Events, public PeerConnections {
 public:
  // `node` is set before anything is dialled.
  DialledSockets(uv_loop_t* loop, const std::unique_ptr<Node>& node, const Options& options,
                 CertificateWatch& certificates, LinkKind kind)
      : PeerConnections(loop, *this),
        node_(node),
        options_(options),
        certificates_(certificates),
        kind_(kind) {
    // The others end by a link's timeout, repl-timeout, or the timeout of MIGRATE or a probe.
    if (kind != LinkKind::kPeer) leave_timeouts_to_caller();
    if (kind == LinkKind::kMigration) offer_no_protocol();
  }

  // Call it when an option of TLS may have changed.
  void follow_options() {
    const auto choose = [this](bool tls, std::string_view reason) {
      use_tls(tls ? certificates_.contexts() : nullptr, reason);
    };
    switch (kind_) {
      case LinkKind::kPeer:
        accept_nested_names(!options_.cluster_secret.empty());
        // A standalone node with only a TLS port dials that port, to look for its original.
        return choose(dials_with_tls(options_) || (options_.port == 0 && options_.tls_port != 0),
                      "tls-replication has changed");
      case LinkKind::kRegion:
        return choose(options_.region_tls, "region-tls has changed");
      case LinkKind::kShard:
        return choose(options_.shard_tls, "shard-tls has changed");
      case LinkKind::kMigration:
        return choose(dials_source_with_tls(options_), "source-tls has changed");
    }
  }

  void dial(Slot slot, const std::string& address) override {
    follow_options();  // the certificates may have been read again
    dial_from(options_.bind_source_addr);
    PeerConnections::dial(slot, address);
  }
  void hang_up(Slot slot) override {
    if (kind_ != LinkKind::kPeer) flush_now();  // the last message may say why
    PeerConnections::hang_up(slot);
  }

 private:
  void connected(Slot slot) override { listener().connected(slot); }
  void received(Slot slot, std::string_view bytes) override { listener().received(slot, bytes); }
  void sent(Slot slot) override { listener().sent(slot); }
  void closed(Slot slot, std::string_view reason) override { listener().closed(slot, reason); }

  Dialler::Events& listener() {
    node_->refresh_clock();
    return channels();
  }

  const std::unique_ptr<Node>& node_;
  const Options& options_;
  CertificateWatch& certificates_;
  const LinkKind kind_;
};

}  // namespace kvorum::server
