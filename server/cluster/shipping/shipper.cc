#include "server/cluster/shipping/shipper.h"

#include <utility>

#include "base/text.h"
#include "server/engine/log/segment_reader.h"

namespace kvorum::server {

using replication::Message;
using replication::Replica;
using replication::Shipment;
using storage::Lsn;
using storage::NodeId;

namespace {

// How much of the segments one background job reads. A follower gets at most one such slice in a
// turn of the loop, and has to gain on the clients' writes.
constexpr size_t kShippedSliceBytes = 512 << 10;

}  // namespace

Shipper::Shipper(Host& host, const Options& options, RecordLog& log,
                 std::function<PeerLink*(NodeId)> link, std::function<void()> read)
    : host_(host), options_(options), log_(log), link_(std::move(link)), read_(std::move(read)) {}

void Shipper::ship(Replica& replica) {
  for (const auto& [follower, progress] : replica.progress()) {
    PeerLink* link = link_(follower);
    if (link != nullptr) ship_to(replica, follower, *link);
  }
}

void Shipper::stop() { catchups_.clear(); }

void Shipper::ship_to(Replica& replica, NodeId follower, PeerLink& link) {
  while (!link.full()) {
    const std::optional<Shipment> shipment = replica.shipment(follower);
    if (!shipment.has_value()) return;
    const bool in_memory = shipment->first > log_.recent().base().lsn;
    const bool sent = in_memory ? ship_recent(replica, follower, link, *shipment)
                                : ship_from_disk(replica, follower, link, *shipment);
    if (!sent) return;
  }
}

bool Shipper::ship_recent(Replica& replica, NodeId follower, PeerLink& link,
                          const Shipment& shipment) {
  catchups_.erase(follower);
  std::optional<RecentRecords::Block> block = log_.recent().from(shipment.first);
  if (!block.has_value() || block->last.lsn > shipment.last) return false;
  const Message message = replica.append_message(follower, shipment, block->last.lsn);
  link.send_append(message, std::move(block->bytes));
  return true;
}

bool Shipper::ship_from_disk(Replica& replica, NodeId follower, PeerLink& link,
                             const Shipment& shipment) {
  // The follower holds the slices in memory until its disk has them.
  const uint64_t held_bytes = replica.progress().at(follower).inflight * kShippedSliceBytes;
  if (held_bytes > options_.max_uncommitted_bytes) return false;
  std::shared_ptr<SegmentReader>& catchup = catchups_[follower];
  if (catchup == nullptr) catchup = std::make_shared<SegmentReader>();
  if (catchup->busy()) return false;
  if (!catchup->status().ok()) {
    const absl::Status status = catchup->status();
    catchups_.erase(follower);
    // kAborted: the log was cut meanwhile, and the next try will see that. After other errors the
    // follower needs a snapshot.
    if (absl::IsAborted(status)) return false;
    if (!absl::IsNotFound(status)) {
      host_.log(LogLevel::kError, base::concat("ALARM: the log could not be read for node ",
                                               follower.value(), ": ", status.message()));
    }
    replica.need_snapshot(follower);
    return false;
  }
  storage::LogReader::Slice* const slice = catchup->take_slice();
  if (slice == nullptr || slice->first != shipment.first || slice->last.lsn > shipment.last) {
    catchup->begin(host_, log_.wal(), shipment.first, kShippedSliceBytes, read_);
    return false;
  }
  const Message message = replica.append_message(follower, shipment, slice->last.lsn);
  link.send_append(message, std::make_shared<const std::string>(std::move(slice->bytes)));
  return true;
}

}  // namespace kvorum::server
