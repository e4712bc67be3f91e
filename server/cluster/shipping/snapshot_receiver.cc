#include "server/cluster/shipping/snapshot_receiver.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "storage/snapshot/incoming_snapshot.h"
#include "storage/snapshot/snapshot_loader.h"
#include "storage/snapshot/snapshot_reader.h"

namespace kvorum::server {
namespace {

// Twice what a sender may have under way: more is not taken.
constexpr uint64_t kMaxUnwrittenBytes = 2 << 20;
// How much one job loads: other jobs of the background thread wait no longer than for that.
constexpr uint64_t kLoadedAtATime = 4 << 20;

// On the background thread. A snapshot that does not fit is not begun: it would take the last room
// from the log.
absl::StatusOr<std::unique_ptr<storage::IncomingSnapshot>> create_file(
    storage::FileSystem& files, const std::string& directory, storage::Position cut, uint64_t bytes,
    const storage::SpareSnapshot& spare) {
  const auto free = files.free_bytes(directory);
  if (free.ok() && bytes > spare.bytes && bytes - spare.bytes > *free) {
    if (!spare.path.empty()) files.remove(spare.path).IgnoreError();  // nobody else has it now
    return absl::ResourceExhaustedError(base::concat(directory, ": no room for a snapshot of ",
                                                     bytes, " bytes: ", spare.bytes + *free,
                                                     " are free"));
  }
  return storage::IncomingSnapshot::create(files, directory, cut, spare);
}

}  // namespace

// What background thread and loop share. The background thread has it while a job runs, except for
// `abandoned`.
struct SnapshotReceiver::Transfer {
  std::unique_ptr<storage::IncomingSnapshot> file;
  std::vector<std::string> writing;
  std::unique_ptr<storage::SnapshotReader> reader;
  std::unique_ptr<storage::Keyspace> keyspace;
  std::unique_ptr<storage::SnapshotLoader> loader;
  bool loaded = false;
  absl::Status status;
  bool abandoned = false;

  absl::Status open(storage::FileSystem& files);
  void make_keyspace(const storage::AccessClock& clock, bool for_witness);
  absl::Status load_some();
};

absl::Status SnapshotReceiver::Transfer::open(storage::FileSystem& files) {
  auto opened = storage::SnapshotReader::open(files, file->path());
  if (!opened.ok()) return opened.status();
  reader = *std::move(opened);
  return absl::OkStatus();
}

void SnapshotReceiver::Transfer::make_keyspace(const storage::AccessClock& clock,
                                               bool for_witness) {
  keyspace = std::make_unique<storage::Keyspace>(reader->info().hash_seed);
  keyspace->access_clock() = clock;
  loader = std::make_unique<storage::SnapshotLoader>(*keyspace, *reader, for_witness);
}

absl::Status SnapshotReceiver::Transfer::load_some() {
  storage::SnapshotBlock block;
  const uint64_t begin = loader->progress().bytes;
  while (loader->progress().bytes - begin < kLoadedAtATime) {
    const absl::StatusOr<bool> more = reader->read_block(block);
    if (!more.ok()) return more.status();
    loaded = !*more;
    if (loaded) return loader->finish();
    if (absl::Status status = loader->add(block); !status.ok()) return status;
  }
  return absl::OkStatus();
}

SnapshotReceiver::SnapshotReceiver(Host& host, const storage::Identity& identity,
                                   std::string directory, Events events, bool at_witness)
    : host_(host),
      identity_(identity),
      directory_(std::move(directory)),
      events_(std::move(events)),
      at_witness_(at_witness) {}

SnapshotReceiver::~SnapshotReceiver() { abandon(); }

void SnapshotReceiver::abandon() {
  if (transfer_ == nullptr) return;
  transfer_->abandoned = true;
  let_go(host_, std::move(transfer_));
  transfer_ = nullptr;
}

// On the background thread, after the last job of this transfer and before the first of another
// one, which may use the same file name. Besides, the keyspace may have millions of entries: to
// free them here would stop the loop.
void SnapshotReceiver::let_go(Host& host, std::shared_ptr<Transfer> transfer) {
  host.run(
      Lane::kBackground,
      [transfer = std::move(transfer)] {
        transfer->file = nullptr;
        transfer->loader = nullptr;
        transfer->reader = nullptr;
        transfer->keyspace = nullptr;
      },
      [] {});
}

void SnapshotReceiver::run_on_lane(std::function<absl::Status(Transfer&)> work,
                                   std::function<void()> next) {
  host_.run(
      Lane::kBackground,
      [transfer = transfer_, work = std::move(work)] { transfer->status = work(*transfer); },
      [this, transfer = transfer_, next = std::move(next)] {
        if (transfer->abandoned) return;
        if (!transfer->status.ok()) return fail(transfer->status);
        next();
      });
}

bool SnapshotReceiver::is_of_this_transfer(const peer::SnapshotChunk& chunk) const {
  return stage_ != Stage::kNone && chunk.term == term_ && chunk.cut == cut_ &&
         chunk.total_bytes == total_bytes_ && chunk.keyspace_only == keyspace_only_;
}

void SnapshotReceiver::receive(peer::SnapshotChunk&& chunk) {
  if (chunk.term < term_) return;
  if (!is_of_this_transfer(chunk)) begin(chunk);
  last_io_us_ = host_.monotonic_us();
  if (stage_ != Stage::kReceiving || chunk.offset != received_) return acknowledge();
  const uint64_t size = chunk.bytes.size();
  if (size == 0 || size > total_bytes_ - received_) {
    return fail(
        absl::InvalidArgumentError(base::concat("a chunk of ", size, " bytes at offset ",
                                                chunk.offset, " of a snapshot of ", total_bytes_)));
  }
  if (received_ - written_ + size > kMaxUnwrittenBytes) return;
  received_ += size;
  queue_.push_back(std::move(chunk.bytes));
  write_on();
}

void SnapshotReceiver::begin(const peer::SnapshotChunk& chunk) {
  abandon();
  stage_ = Stage::kReceiving;
  term_ = chunk.term;
  cut_ = chunk.cut;
  total_bytes_ = chunk.total_bytes;
  keyspace_only_ = chunk.keyspace_only;
  transfer_ = std::make_shared<Transfer>();
  queue_.clear();
  received_ = 0;
  written_ = 0;
  writing_ = false;
}

void SnapshotReceiver::write_on() {
  if (writing_ || queue_.empty()) return;
  writing_ = true;
  std::optional<storage::SpareSnapshot> spare = storage::SpareSnapshot();
  if (written_ == 0 && events_.take_spare != nullptr) spare = events_.take_spare();
  if (!spare.has_value()) {
    // Jobs end in order, so this empty one ends after the one that reserves the file.
    return run_on_lane([](Transfer&) { return absl::OkStatus(); },
                       [this] {
                         writing_ = false;
                         write_on();
                       });
  }
  transfer_->writing.swap(queue_);
  run_on_lane(
      [&files = host_.file_system(), directory = directory_, cut = cut_, total = total_bytes_,
       spare = *std::move(spare)](Transfer& transfer) {
        if (transfer.file == nullptr) {
          auto file = create_file(files, directory, cut, total, spare);
          if (!file.ok()) return file.status();
          transfer.file = *std::move(file);
        }
        for (const std::string& bytes : transfer.writing) {
          absl::Status status = transfer.file->write(transfer.file->bytes(), bytes);
          if (!status.ok()) return status;
        }
        return absl::OkStatus();
      },
      [this] {
        writing_ = false;
        for (const std::string& bytes : transfer_->writing) written_ += bytes.size();
        transfer_->writing.clear();
        acknowledge();
        if (written_ == total_bytes_) return verify();
        write_on();
      });
}

void SnapshotReceiver::verify() {
  stage_ = Stage::kVerifying;
  run_on_lane(
      [&files = host_.file_system(), identity = identity_](Transfer& transfer) {
        const auto report = transfer.file->finish(identity);
        return report.ok() ? transfer.open(files) : report.status();
      },
      [this] { stage_ = Stage::kVerified; });
}

void SnapshotReceiver::skip_load() {
  CHECK(verified());
  install();
}

// Nobody uses the new keyspace yet, so the background thread can build it without stopping the
// loop.
void SnapshotReceiver::load() {
  CHECK(verified());
  stage_ = Stage::kLoading;
  run_on_lane(
      [&host = host_, clock = events_.access_clock(), witness = at_witness_](Transfer& transfer) {
        // The allocator may take new pages while it still has those of the old keys.
        host.release_free_memory(/*may_wait=*/true);
        transfer.make_keyspace(clock, witness);
        return absl::OkStatus();
      },
      [this] { load_on(); });
}

void SnapshotReceiver::load_on() {
  run_on_lane([](Transfer& transfer) { return transfer.load_some(); },
              [this] {
                if (transfer_->loaded) return install();
                load_on();
              });
}

void SnapshotReceiver::install() {
  stage_ = Stage::kInstalled;
  const std::shared_ptr<Transfer> transfer = std::move(transfer_);
  transfer_ = nullptr;
  const peer::SnapshotAck ack{term_, cut_, total_bytes_, false};
  const Events events = events_;  // `installed` may destroy this
  Host& host = host_;
  events.installed(std::move(transfer->keyspace), transfer->reader->info(),
                   transfer->reader->path(), transfer->reader->file_bytes());
  events.acknowledge(ack);
  let_go(host, transfer);
}

void SnapshotReceiver::acknowledge() {
  // The last byte is acknowledged only when everything is done. Until then the leader asks again.
  const uint64_t offset =
      stage_ == Stage::kInstalled ? total_bytes_ : std::min(written_, total_bytes_ - 1);
  events_.acknowledge({term_, cut_, offset, false});
}

void SnapshotReceiver::fail(const absl::Status& status) {
  abandon();
  stage_ = Stage::kNone;
  events_.acknowledge({term_, cut_, 0, true});
  events_.failed(status);
}

}  // namespace kvorum::server
