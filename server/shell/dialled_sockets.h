// The connections that a node opens to servers outside its cluster. Loop thread only.
#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "server/engine/host/dialler.h"
#include "server/engine/node.h"
#include "server/engine/options/tls_options.h"
#include "server/migration/transfer/key_transfer.h"
#include "server/shell/net/peer_connection.h"
#include "server/shell/net/tls/certificate_watch.h"

namespace kvorum::server {

class DialledSockets final : public Dialler, private PeerEvents {
 public:
  enum class Purpose : uint8_t { kRegions, kMigration };

  // `node` is set before anything is dialled. See PeerConnections for the end.
  DialledSockets(uv_loop_t* loop, const std::unique_ptr<Node>& node, const Options& options,
                 CertificateWatch& certificates, Purpose purpose)
      : node_(node),
        options_(options),
        certificates_(certificates),
        of_regions_(purpose == Purpose::kRegions),
        connections_(loop, *this) {
    if (of_regions_) return;
    connections_.offer_no_protocol();
    connections_.leave_timeout_to_caller(storage::NodeId{kTransferSlot});
  }

  PeerConnections& connections() { return connections_; }
  const PeerConnections& connections() const { return connections_; }
  // Call it when region-tls, source-tls or tls-replication may have changed.
  void follow_options() {
    const bool tls = of_regions_ ? options_.region_tls : dials_source_with_tls(options_);
    connections_.use_tls(tls ? certificates_.contexts() : nullptr,
                         of_regions_ ? "region-tls has changed" : "source-tls has changed");
  }

  void dial(Slot slot, const std::string& address) override {
    follow_options();  // the certificates may have been read again
    connections_.dial_from(options_.bind_source_addr);
    connections_.dial(storage::NodeId{slot}, address);
  }
  void send(Slot slot, std::string bytes) override {
    connections_.send(storage::NodeId{slot}, std::move(bytes), nullptr);
  }
  size_t unsent_bytes(Slot slot) override {
    return connections_.unsent_bytes(storage::NodeId{slot});
  }
  void pause_input(Slot slot, bool pause) override {
    connections_.pause_input(storage::NodeId{slot}, pause);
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
  Dialler::Events& events() {
    node_->refresh_clock();
    return of_regions_ ? node_->regions().dialler_events() : node_->migration().dialler_events();
  }

  const std::unique_ptr<Node>& node_;
  const Options& options_;
  CertificateWatch& certificates_;
  const bool of_regions_;
  PeerConnections connections_;
};

}  // namespace kvorum::server
