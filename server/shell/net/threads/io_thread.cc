#include "server/shell/net/threads/io_thread.h"

#include <pthread.h>
#include <sched.h>

#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/shell/net/threads/served_socket.h"

namespace kvorum::server {

namespace {

// If no core is free, a thread that the loop wakes would preempt the loop before it has posted to
// the other threads. With SCHED_BATCH the thread preempts nobody, and keeps its share of the
// processor. A policy that the operator has chosen stays, and a failure only costs speed.
void wake_without_preempting() {
  const sched_param no_priority{};
  if (sched_getscheduler(0) == SCHED_OTHER) sched_setscheduler(0, SCHED_BATCH, &no_priority);
}

}  // namespace

absl::StatusOr<std::unique_ptr<IoThread>> IoThread::start(size_t number, Mailbox<Report>& reports) {
  std::unique_ptr<IoThread> thread(new IoThread(reports));
  if (absl::Status status = thread->open(number); !status.ok()) return status;
  return thread;
}

absl::Status IoThread::open(size_t number) {
  if (const int error = uv_loop_init(&loop_)) return absl::UnavailableError(uv_strerror(error));
  has_loop_ = true;
  absl::Status status = orders_.bell().open(&loop_, [this] { carry_out_orders(); });
  if (!status.ok()) return status;
  uv_prepare_init(&loop_, &before_poll_);
  before_poll_.data = this;
  uv_prepare_start(&before_poll_,
                   [](uv_prepare_t* handle) { static_cast<IoThread*>(handle->data)->end_turn(); });
  uv_idle_init(&loop_, &looking_again_);
  const auto run = [](void* thread) {
    auto* self = static_cast<IoThread*>(thread);
    wake_without_preempting();
    uv_run(&self->loop_, UV_RUN_DEFAULT);
    self->reports_.post(self->outgoing_);
  };
  if (const int error = uv_thread_create(&thread_, run, this)) {
    close_handles();
    uv_run(&loop_, UV_RUN_DEFAULT);
    return absl::UnavailableError(uv_strerror(error));
  }
  has_thread_ = true;
  pthread_setname_np(thread_, base::concat("kvorum-io-", number).c_str());
  return absl::OkStatus();
}

IoThread::~IoThread() {
  if (has_thread_) {
    Mail<Order> last;
    last.letters.push_back({nullptr, Order::Kind::kStopThread});
    orders_.post(last);
    CHECK_EQ(uv_thread_join(&thread_), 0);
  }
  if (has_loop_) CHECK_EQ(uv_loop_close(&loop_), 0);
}

void IoThread::report(const Report& report) {
  outgoing_.letters.push_back(report);
  reported_in_turn_ = true;
  if (outgoing_.is_full()) waiting_bytes_ = reports_.post(outgoing_);
}

// A wake-up costs the loop more than a few commands do. So the thread polls again without blocking,
// and posts its reports when a poll finds nothing new, or when the mail is full.
void IoThread::end_turn() {
  if (std::exchange(reported_in_turn_, false) && !outgoing_.empty()) {
    uv_idle_start(&looking_again_, [](uv_idle_t*) {});
    return;
  }
  uv_idle_stop(&looking_again_);
  if (!outgoing_.empty()) waiting_bytes_ = reports_.post(outgoing_);
}

void IoThread::carry_out_orders() {
  waiting_bytes_ = 0;
  orders_.take(incoming_);
  std::string_view bytes = incoming_.bytes;
  for (const Order& order : incoming_.letters) {
    if (order.kind == Order::Kind::kStopThread) {
      close_handles();
    } else if (order.kind == Order::Kind::kWrite) {
      order.socket->write(bytes.substr(0, order.number));
      bytes.remove_prefix(order.number);
    } else {
      order.socket->carry_out(order);
    }
  }
  incoming_.clear();
}

void IoThread::close_handles() {
  orders_.bell().close();
  uv_close(reinterpret_cast<uv_handle_t*>(&before_poll_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&looking_again_), nullptr);
}

}  // namespace kvorum::server
