#include "server/shell/process/signals.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <initializer_list>

#include "base/text.h"
#include "server/cluster/commands/handlers.h"
#include "server/engine/node.h"
#include "server/engine/persistence/shut_down.h"
#include "server/shell/process/system_host.h"
#include "storage/archive/store.h"

namespace kvorum::server {
namespace {

std::atomic<void (*)(int)> libuv_signal_handler{nullptr};
std::atomic<int> stop_signal_count{0};
std::atomic<storage::ArchiveStore*> store_to_cancel{nullptr};

void on_early_hang_up(int /*number*/) {
  const int saved_errno = errno;
  if (terminal_closed()) ::_exit(1);
  errno = saved_errno;
}

// The delay lets a loop that does run log the reason and remove the pid file.
void on_stop_signal(int number) {
  if (++stop_signal_count == 2) ::alarm(1);
  libuv_signal_handler.load()(number);
}

void on_cancel_signal(int /*number*/) {
  if (storage::ArchiveStore* store = store_to_cancel.exchange(nullptr)) {
    store->cancel();
    ::alarm(1);
  }
}

void on_stop_overdue(int /*number*/) { ::_exit(1); }

}  // namespace

void stop_for_signal(Node& node, int number) {
  const Options& options = node.options().values();
  const std::string words =
      base::lower(number == SIGINT ? options.shutdown_on_sigint : options.shutdown_on_sigterm);
  const auto has = [&words](std::string_view word) {
    return std::ranges::count(base::split(words, " "), word) != 0;
  };
  if (has("safe") && !has("force") && majority_needs_node(node)) {
    return node.host().log(LogLevel::kError,
                           "not stopping: without this node, too few voters are left for a "
                           "majority. Start the other voters, or send SHUTDOWN");
  }
  node.host().log(LogLevel::kInfo, base::concat("got signal ", number, ", stopping"));
  node.shut_down().begin(has("save") && node.loaded(), has("force"));
}

void ignore_reload_signals() {
  std::signal(SIGUSR1, SIG_IGN);
  std::signal(SIGHUP, on_early_hang_up);
}

void force_exit_at_second_signal() {
  std::signal(SIGALRM, on_stop_overdue);
  for (const int number : {SIGTERM, SIGINT}) {
    struct sigaction action {};
    ::sigaction(number, nullptr, &action);
    libuv_signal_handler.store(action.sa_handler);
    action.sa_handler = on_stop_signal;
    ::sigaction(number, &action, nullptr);
  }
}

void cancel_forced_exit() {
  ::alarm(0);
  stop_signal_count.store(1);
}

bool got_stop_signal() { return stop_signal_count.load() != 0; }

CancelAtStopSignal::CancelAtStopSignal(storage::ArchiveStore& store) {
  store_to_cancel.store(&store);
  std::signal(SIGALRM, on_stop_overdue);
  for (const int number : {SIGTERM, SIGINT}) std::signal(number, on_cancel_signal);
}

CancelAtStopSignal::~CancelAtStopSignal() {
  for (const int number : {SIGTERM, SIGINT}) std::signal(number, SIG_DFL);
  store_to_cancel.store(nullptr);
}

}  // namespace kvorum::server
