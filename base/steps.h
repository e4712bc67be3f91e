// Work that pauses until its caller asks for more, such as a writer whose buffer is full. A
// function that returns Steps is a coroutine: `co_await std::suspend_always()` pauses it, and
// `co_await` on other Steps runs those, with their pauses. One thread at a time.
#pragma once

#include <coroutine>
#include <cstdlib>
#include <utility>

namespace kvorum::base {

class [[nodiscard]] Steps {
 public:
  // The names in here, and the three await_ methods, are prescribed by the language.
  struct promise_type {  // NOLINT(readability-identifier-naming)
    Steps get_return_object() { return Steps(Handle::from_promise(*this)); }
    std::suspend_always initial_suspend() noexcept { return {}; }
    std::suspend_always final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::abort(); }

    Steps* awaited = nullptr;
  };
  using Handle = std::coroutine_handle<promise_type>;

  // Work that is done already. It needs no allocation.
  Steps() = default;
  Steps(Steps&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  Steps& operator=(Steps&& other) noexcept {
    std::swap(handle_, other.handle_);
    return *this;
  }
  ~Steps() {
    if (handle_) handle_.destroy();
  }

  // Works until the next pause. False: the work is done. Nothing runs before the first call.
  bool advance() {
    if (!handle_ || handle_.done()) return false;
    Steps*& awaited = handle_.promise().awaited;
    if (awaited != nullptr && awaited->advance()) return true;
    awaited = nullptr;
    handle_.resume();
    return !handle_.done();
  }

  bool await_ready() { return !advance(); }
  void await_suspend(Handle caller) { caller.promise().awaited = this; }
  void await_resume() {}

 private:
  explicit Steps(Handle handle) : handle_(handle) {}

  Handle handle_;
};

}  // namespace kvorum::base
