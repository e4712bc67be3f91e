#include "server/cluster/shipping/shipper.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/engine/log/segment_reader.h"
#include "server/engine/stats/statistics.h"
#include "storage/log/wal.h"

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
// A follower holds what is in flight in memory until its disk has it.
constexpr uint64_t kMostInflightBytes = 16 << 20;

}  // namespace

Shipper::Shipper(Host& host, const Options& options, RecordLog& log, Statistics& statistics,
                 std::function<PeerLink*(NodeId)> link, std::function<void()> read)
    : host_(host),
      options_(options),
      log_(log),
      statistics_(statistics),
      link_(std::move(link)),
      read_(std::move(read)) {}

void Shipper::ship(Replica& replica) {
  for (const auto& [follower, progress] : replica.progress()) {
    PeerLink* link = link_(follower);
    if (link != nullptr) ship_to(replica, follower, *link);
  }
}

void Shipper::stop() { catchups_.clear(); }

void Shipper::ship_to(Replica& replica, NodeId follower, PeerLink& link) {
  const size_t window_bytes = std::min(kMostInflightBytes, options_.max_uncommitted_bytes);
  while (!link.full()) {
    const std::optional<Shipment> shipment = replica.shipment(follower, window_bytes);
    if (!shipment.has_value()) return;
    // A witness holds records until their commit, which may have to wait for this node's disk.
    const uint64_t of_witness = options_.smallest_witness_bytes;
    if (of_witness != 0 && log_.waiting_bytes() > of_witness / 4 &&
        shipment->first > log_.wal().written().lsn) {
      return;
    }
    const bool in_memory = shipment->first > log_.recent().base().lsn;
    const bool sent = in_memory ? ship_recent(replica, follower, link, *shipment)
                                : ship_from_disk(replica, follower, link, *shipment);
    if (!sent) return;
  }
}

bool Shipper::ship_recent(Replica& replica, NodeId follower, PeerLink& link,
                          const Shipment& shipment) {
  catchups_.erase(follower);
  std::optional<RecentRecords::Block> block = log_.recent().batch(shipment.first, shipment.last);
  if (!block.has_value()) return false;
  const Message message =
      replica.append_message(follower, shipment, block->last.lsn, block->bytes->size());
  statistics_.replication_output_bytes += block->bytes->size();
  link.send_append(message, std::move(block->bytes));
  return true;
}

bool Shipper::ship_from_disk(Replica& replica, NodeId follower, PeerLink& link,
                             const Shipment& shipment) {
  std::shared_ptr<SegmentReader>& catchup = catchups_[follower];
  if (catchup == nullptr) catchup = std::make_shared<SegmentReader>(host_);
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
    catchup->begin(log_.wal(), shipment.first, kShippedSliceBytes, read_);
    return false;
  }
  const Message message =
      replica.append_message(follower, shipment, slice->last.lsn, slice->bytes.size());
  statistics_.replication_output_bytes += slice->bytes.size();
  link.send_append(message, std::make_shared<const std::string>(std::move(slice->bytes)));
  return true;
}

}  // namespace kvorum::server
