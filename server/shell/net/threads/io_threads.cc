#include "server/shell/net/threads/io_threads.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "server/shell/net/threads/thread_transport.h"

namespace kvorum::server {

namespace {

// Sockets that no longer count as clients, and that their threads have not closed yet.
constexpr size_t kClosingFiles = 16;

}  // namespace

absl::Status IoThreads::use(size_t threads) {
  absl::Status status = threads > 0 && !open_ ? open() : absl::OkStatus();
  while (status.ok() && workers_.size() < threads) {
    absl::StatusOr<std::unique_ptr<IoThread>> thread =
        IoThread::start(workers_.size() + 1, reports_);
    status = thread.status();
    if (status.ok()) workers_.emplace_back(std::make_unique<Worker>())->thread = *std::move(thread);
  }
  in_use_ = std::min(threads, workers_.size());
  return status;
}

bool IoThreads::end_unused() {
  if (closing_ != 0 || workers_.size() <= in_use_) return false;
  const size_t before = workers_.size();
  const auto spare = workers_.begin() + static_cast<ptrdiff_t>(in_use_);
  const auto unused = [](const auto& worker) { return worker->connections == 0; };
  workers_.erase(std::remove_if(spare, workers_.end(), unused), workers_.end());
  return workers_.size() < before;
}

absl::Status IoThreads::open() {
  absl::Status status = hang_ups_.open();
  if (status.ok()) status = reports_.bell().open(loop_, [this] { take_reports(/*at_once=*/true); });
  if (!status.ok()) return status;
  uv_idle_init(loop_, &calling_due_);
  calling_due_.data = this;
  open_ = true;
  return status;
}

void IoThreads::set_client_memory_limit(size_t bytes) {
  client_memory_limit_ = bytes == 0 ? SIZE_MAX : bytes;
  update_share_and_pool();
}

// The threads' copies count towards maxmemory-clients, and must not get clients evicted. An eighth
// of it is divided into equal shares. Another eighth is a pool for clients that need more.
void IoThreads::update_share_and_pool() {
  const size_t eighth = client_memory_limit_ / 8;
  share_bytes_ = std::clamp(eighth / (connections_ + 1), kLeastShareBytes, kMostShareBytes);
  pool_bytes_ = std::min(eighth, kMaxPoolBytes);
}

size_t IoThreads::open_files(size_t threads) {
  constexpr size_t kOfTheLoop = 2;  // its doorbell, and hang_ups_
  return threads == 0 ? 0 : kOfTheLoop + kClosingFiles + threads * IoThread::kOpenFiles;
}

size_t IoThreads::excess_closing(size_t leaving) const {
  return closing_ + leaving - std::min(closing_ + leaving, kClosingFiles);
}

void IoThreads::close() {
  if (!open_) return;
  CHECK_EQ(connections_, size_t{0});
  post();
  workers_.clear();
  in_use_ = 0;
  collect_now();  // the transports delete themselves
  reports_.bell().close();
  uv_close(reinterpret_cast<uv_handle_t*>(&calling_due_), nullptr);
}

IoThreadFigures IoThreads::figures() const {
  IoThreadFigures figures = figures_;
  figures.active = connections_ > 0;
  return figures;
}

void IoThreads::count_prefetch(size_t keys) {
  if (connections_ == 0) return;
  ++figures_.prefetch_batches;
  figures_.prefetched_keys += keys;
}

IoThreads::Worker& IoThreads::add_connection() {
  Worker& worker = **std::ranges::min_element(std::span(workers_).first(in_use_), {},
                                              [](const auto& each) { return each->connections; });
  ++worker.connections;
  ++connections_;
  update_share_and_pool();
  return worker;
}

void IoThreads::connection_closes(Worker& worker) {
  --worker.connections;
  --connections_;
  ++closing_;
  update_share_and_pool();
}

// --- Mail.

void IoThreads::post() {
  for (const std::unique_ptr<Worker>& worker : workers_) worker->post();
}

void IoThreads::take_reports(bool at_once) {
  if (!open_) return;
  read_reports(at_once);
  reports_.take(taken_);
  next_report_ = next_byte_ = next_mark_ = 0;
  read_reports(at_once);
}

void IoThreads::read_reports(bool at_once) {
  while (next_report_ < taken_.letters.size()) {
    const Report report = taken_.letters[next_report_++];
    if (report.kind == Report::Kind::kInput) {
      const std::string_view bytes(taken_.bytes.data() + next_byte_, report.bytes);
      const std::span marks(taken_.marks.data() + next_mark_, report.marks);
      next_byte_ += report.bytes;
      next_mark_ += report.marks;
      ++figures_.reads;
      report.transport->take_input(bytes, {report.first_command, marks}, at_once);
    } else if (report.kind == Report::Kind::kClosed) {
      --closing_;
      report.transport->closed();
    } else {
      report.transport->take_report(report.kind, at_once);
    }
  }
}

void IoThreads::call_later(ThreadTransport& transport) {
  due_.push_back(&transport);
  uv_idle_start(&calling_due_,
                [](uv_idle_t* handle) { static_cast<IoThreads*>(handle->data)->call_due(); });
}

void IoThreads::forget_due(ThreadTransport& transport) { std::erase(due_, &transport); }

void IoThreads::call_due() {
  // Those that become due meanwhile wait for the next turn.
  for (size_t left = due_.size(); left > 0 && !due_.empty(); --left) {
    ThreadTransport* transport = due_.front();
    due_.pop_front();
    transport->call_due_events();
  }
  if (due_.empty()) uv_idle_stop(&calling_due_);
}

}  // namespace kvorum::server
