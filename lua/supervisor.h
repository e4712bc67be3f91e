// Limits a script's time, memory and use of the C stack. It is the allocator and the count hook of
// one Lua state; library functions, which no hook interrupts, report their work to it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <lua.hpp>

#include "base/long_work.h"
#include "lua/interpreter.h"

namespace kvorum::lua {

class Supervisor {
 public:
  Supervisor(size_t memory_limit, std::function<bool()> may_continue);
  ~Supervisor();
  Supervisor(const Supervisor&) = delete;
  Supervisor& operator=(const Supervisor&) = delete;

  [[nodiscard]] static Supervisor& of(lua_State* state) {
    void* self = nullptr;
    lua_getallocf(state, &self);
    return *static_cast<Supervisor*>(self);
  }

  [[nodiscard]] lua_State* main_state() const { return state_; }
  [[nodiscard]] size_t memory_used() const { return used_bytes_; }
  void set_memory_limit(size_t bytes) { limit_bytes_ = bytes; }
  void collect_if_grown();

  // The limits hold between these two. `status` is Lua's; the run's results, which a stop replaces
  // by its message, lie above the stack index `base`.
  void begin_run();
  [[nodiscard]] Outcome end_run(int status, int base);
  [[nodiscard]] uint64_t run_number() const { return run_number_; }
  [[nodiscard]] uint64_t instructions_run() const { return instructions_run_; }

  // May collect garbage, and raises an error if the script has to stop.
  void count_work(lua_State* state, size_t instructions = 1) {
    unchecked_instructions_ += instructions;
    if (unchecked_instructions_ >= instructions_per_check_) check_limits(state);
  }
  [[noreturn]] void stop(lua_State* state, Outcome reason);
  // To be called by whatever catches errors.
  void raise_if_stopped(lua_State* state) {
    if (verdict_ != Outcome::kOk) stop(state, verdict_);
  }

  // lua_pcall() of a C function that leaks if an allocation fails. Stops the script beforehand
  // unless `at_most` more bytes can be granted.
  [[nodiscard]] int call_with_memory(lua_State* state, int arguments, int results, size_t at_most);

 private:
  friend class Nesting;
  friend class Reservation;

  static void* allocate(void* self, void* block, size_t old_size, size_t size);
  [[nodiscard]] bool may_grow(size_t bytes);
  [[nodiscard]] bool exceeds_hard_limit(size_t more) const {
    return (used_bytes_ + more) / 2 > limit_bytes_;
  }
  void check_limits(lua_State* state);
  void note_resized_block(size_t old_bytes, size_t bytes);
  // So many instructions work on about `bytes`, if each uses the largest block there is.
  [[nodiscard]] size_t instructions_for(size_t bytes) const;
  void check_after_instructions(size_t instructions);
  void collect_garbage(lua_State* state);

  const std::function<bool()> may_continue_;
  lua_State* const state_;
  lua_Alloc allocator_ = nullptr;  // LuaJIT's own, whose addresses fit into its values
  void* arena_ = nullptr;

  size_t limit_bytes_;
  size_t used_bytes_ = 0;
  size_t live_bytes_ = 0;  // as collect_if_grown() last found them
  // The number of allocated blocks by size: 4 to 8 KiB, 8 to 16 KiB, and so on.
  std::array<uint32_t, 16> large_blocks_{};
  uint64_t instructions_run_ = 0;
  uint64_t asked_at_instructions_ = 0;  // instructions_run_ when may_continue_ was last called
  size_t unchecked_instructions_ = 0;
  size_t instructions_per_check_ = 0;
  base::LongLoop allocations_;
  int nesting_ = 0;
  uint64_t run_number_ = 0;
  bool running_ = false;
  bool may_refuse_ = false;
  Outcome verdict_ = Outcome::kOk;
};

// Counts the work of converting an argument to a number: it may be a long string. For functions
// that take any number of arguments.
inline void count_conversion(lua_State* state, int argument) {
  const bool is_string = lua_type(state, argument) == LUA_TSTRING;
  Supervisor::of(state).count_work(state, is_string ? 1 + lua_objlen(state, argument) / 64 : 1);
}

// Held by every C function while it calls back into Lua. LuaJIT does not limit such recursion, and
// would overflow the thread's stack.
class Nesting {
 public:
  explicit Nesting(lua_State* state);
  ~Nesting() { --supervisor_.nesting_; }
  Nesting(const Nesting&) = delete;
  Nesting& operator=(const Nesting&) = delete;

 private:
  Supervisor& supervisor_;
};

// Counts memory that a library function is about to take from the C++ heap as the script's.
class Reservation {
 public:
  explicit Reservation(lua_State* state) : state_(state), supervisor_(Supervisor::of(state)) {}
  ~Reservation() { supervisor_.used_bytes_ -= bytes_; }
  Reservation(const Reservation&) = delete;
  Reservation& operator=(const Reservation&) = delete;

  void add(size_t bytes);

 private:
  lua_State* const state_;
  Supervisor& supervisor_;
  size_t bytes_ = 0;
};

}  // namespace kvorum::lua
