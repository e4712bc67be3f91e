#include "server/shell/net/name_lookups.h"

#include <pthread.h>
#include <signal.h>

#include <cstring>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "base/check.h"
#include "server/shell/net/threads/doorbell.h"

namespace kvorum::server {

// Shared with the threads, which may live longer than this object and the loop.
struct NameLookups::Inbox {
  struct Answer {
    Name name;
    int error;
    Addresses addresses;
  };

  Doorbell arrived;
  std::mutex mutex;
  std::vector<Answer> answers;  // guarded by mutex

  void add(Answer answer) {
    const std::lock_guard lock(mutex);
    answers.push_back(std::move(answer));
    arrived.ring();
  }
};

namespace {

NameLookups::Addresses addresses_of(const addrinfo* found) {
  NameLookups::Addresses addresses;
  for (; found != nullptr; found = found->ai_next) {
    if (found->ai_family != AF_INET && found->ai_family != AF_INET6) continue;
    std::memcpy(&addresses.emplace_back(), found->ai_addr, found->ai_addrlen);
  }
  return addresses;
}

}  // namespace

NameLookups::NameLookups(uv_loop_t* loop, Resolver resolve)
    : resolve_(resolve), inbox_(std::make_shared<Inbox>()) {
  const absl::Status status = inbox_->arrived.open(loop, [this] { deliver(); });
  CHECK(status.ok()) << "no eventfd for look-ups";
}

NameLookups::~NameLookups() = default;

size_t NameLookups::look_up(const std::string& host, const std::string& port, Done done) {
  Name name{host, port};
  const bool under_way = queries_.contains(name);
  queries_[name].push_back({++newest_query_, std::move(done)});
  if (!under_way) ask(name);
  return newest_query_;
}

void NameLookups::ask(const Name& name) {
  const auto work = [inbox = inbox_, resolve = resolve_, name] {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    hints.ai_flags = AI_NUMERICSERV;
    addrinfo* found = nullptr;
    const int error = resolve(name.first.c_str(), name.second.c_str(), &hints, &found);
    inbox->add({name, error, addresses_of(error == 0 ? found : nullptr)});
    if (error == 0) freeaddrinfo(found);
  };
  // Signals are handled by the main thread.
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  try {
    std::thread(work).detach();
  } catch (const std::system_error&) {  // thrown when there can be no more threads
    inbox_->add({name, EAI_AGAIN, {}});
  }
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

void NameLookups::forget(size_t query) {
  for (auto& [name, waiting] : queries_) {
    std::erase_if(waiting, [query](const Query& each) { return each.number == query; });
  }
}

void NameLookups::deliver() {
  std::vector<Inbox::Answer> answers;
  {
    const std::lock_guard lock(inbox_->mutex);
    answers.swap(inbox_->answers);
  }
  for (const Inbox::Answer& answer : answers) {
    const auto waiting = queries_.extract(answer.name);
    for (const Query& query : waiting.mapped()) query.done(answer.error, answer.addresses);
  }
}

void NameLookups::close() {
  if (!std::exchange(closed_, true)) inbox_->arrived.close();
}

}  // namespace kvorum::server
