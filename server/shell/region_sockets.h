// The connections that a node opens to other regions. Loop thread only.
#pragma once

#include <uv.h>

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "server/engine/host/region_dialler.h"
#include "server/engine/node.h"
#include "server/shell/net/peer_connection.h"
#include "server/shell/net/tls/certificate_watch.h"

namespace kvorum::server {

class RegionSockets final : public RegionDialler, private PeerEvents {
 public:
  // `node` is set before anything is dialled. See PeerConnections for the end.
  RegionSockets(uv_loop_t* loop, const std::unique_ptr<Node>& node, const Options& options,
                CertificateWatch& certificates)
      : node_(node), options_(options), certificates_(certificates), connections_(loop, *this) {}

  PeerConnections& connections() { return connections_; }
  const PeerConnections& connections() const { return connections_; }
  // Call it when region-tls may have changed.
  void follow_options() {
    connections_.use_tls(options_.region_tls ? certificates_.contexts() : nullptr,
                         "region-tls has changed");
  }

  void dial(Slot slot, const std::string& address) override {
    follow_options();  // the certificates may have been read again
    connections_.dial(storage::NodeId{slot}, address);
  }
  void send(Slot slot, std::string bytes) override {
    connections_.send(storage::NodeId{slot}, std::move(bytes), nullptr);
  }
  size_t unsent_bytes(Slot slot) override {
    return connections_.unsent_bytes(storage::NodeId{slot});
  }
  void hang_up(Slot slot) override {
    connections_.flush_now();  // the last message may say why
    connections_.hang_up(storage::NodeId{slot});
  }

 private:
  void peer_connected(storage::NodeId slot) override { events().connected(slot.value()); }
  void peer_received(storage::NodeId slot, std::string_view bytes) override {
    events().received(slot.value(), bytes);
  }
  void peer_sent(storage::NodeId slot) override { events().sent(slot.value()); }
  void peer_closed(storage::NodeId slot, std::string_view reason) override {
    events().closed(slot.value(), reason);
  }

  // Refreshes the clock first: what arrives must not be judged by a time before its arrival.
  RegionDialler::Events& events() {
    node_->refresh_clock();
    return node_->regions().dialler_events();
  }

  const std::unique_ptr<Node>& node_;
  const Options& options_;
  CertificateWatch& certificates_;
  PeerConnections connections_;
};

}  // namespace kvorum::server
