#include "lua/supervisor.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "lua/stack.h"

namespace kvorum::lua {
namespace {

// Smaller blocks are never refused: the next instruction is a safer place to stop than the middle
// of LuaJIT's own bookkeeping.
constexpr size_t kRefusableBytes = size_t{64} << 10;
constexpr int kMaxNesting = 200;  // as in Lua 5.1

const char* stop_message(Outcome reason) {
  return reason == Outcome::kOutOfMemory ? "not enough memory" : "the script was stopped";
}

}  // namespace

Supervisor::Supervisor(size_t memory_limit, std::function<bool()> may_continue)
    : may_continue_(std::move(may_continue)), state_(luaL_newstate()), limit_(memory_limit) {
  CHECK(state_ != nullptr);
  // Compiled loops call no hook.
  luaJIT_setmode(state_, 0, LUAJIT_MODE_ENGINE | LUAJIT_MODE_OFF);
  used_ = lua_gc(state_, LUA_GCCOUNT, 0) * size_t{1024} + lua_gc(state_, LUA_GCCOUNTB, 0);
  allocator_ = lua_getallocf(state_, &arena_);
  lua_setallocf(state_, allocate, this);
}

Supervisor::~Supervisor() {
  lua_setallocf(state_, allocator_, arena_);  // or LuaJIT would not release its arena
  lua_close(state_);
}

void Supervisor::begin_run() {
  CHECK(!running_);
  running_ = may_refuse_ = true;
  ++run_number_;
  schedule_check();
}

Outcome Supervisor::end_run(int status, int base) {
  running_ = may_refuse_ = false;
  Outcome outcome = std::exchange(verdict_, Outcome::kOk);
  if (outcome == Outcome::kOk) {
    if (status != LUA_ERRMEM) return status == 0 ? Outcome::kOk : Outcome::kError;
    outcome = Outcome::kOutOfMemory;
  }
  lua_settop(state_, base);
  if (outcome == Outcome::kOutOfMemory) collect_garbage(state_);
  lua_pushstring(state_, stop_message(outcome));
  return outcome;
}

void Supervisor::stop(lua_State* state, Outcome reason) {
  if (verdict_ == Outcome::kOk) verdict_ = reason;
  check_after(1);  // if the error is caught, the next instruction raises it again
  fail(state, "%s", stop_message(verdict_));
}

int Supervisor::call_with_memory(lua_State* state, int arguments, int results, size_t at_most) {
  if (exceeds_hard_limit(at_most)) stop(state, Outcome::kOutOfMemory);
  const bool before = std::exchange(may_refuse_, false);
  const int status = lua_pcall(state, arguments, results, 0);
  may_refuse_ = before;
  return status;
}

void* Supervisor::allocate(void* self, void* block, size_t old_size, size_t size) {
  Supervisor& supervisor = *static_cast<Supervisor*>(self);
  if (size > old_size && !supervisor.may_grow(size - old_size)) return nullptr;
  supervisor.allocations_.step_over(size);  // for the collector and for cjson's decoder
  void* const result = supervisor.allocator_(supervisor.arena_, block, old_size, size);
  if (result != nullptr || size == 0) supervisor.used_ += size - old_size;
  return result;
}

// An allocator cannot collect garbage. So it grants up to twice the limit, and the next instruction
// finds out how much of that is alive.
bool Supervisor::may_grow(size_t bytes) {
  if (used_ + bytes <= check_above_ || !running_) return true;
  check_after(1);
  if (!may_refuse_ || bytes < kRefusableBytes || !exceeds_hard_limit(bytes)) return true;
  if (verdict_ == Outcome::kOk) verdict_ = Outcome::kOutOfMemory;
  return false;
}

void Supervisor::check(lua_State* state) {
  if (!running_) return;
  raise_if_stopped(state);
  if (used_ > limit_) collect_garbage(state);
  if (used_ > limit_) stop(state, Outcome::kOutOfMemory);
  base::keep_alive();
  if (!may_continue_()) stop(state, Outcome::kStopped);
  schedule_check();
}

// One instruction can copy or compare the longest string there is. So the more memory is in use,
// the fewer instructions run between two checks.
void Supervisor::schedule_check() {
  check_above_ = std::min(limit_, 2 * used_ + base::kStretchBytes);
  check_after(std::clamp<size_t>((size_t{1} << 30) / used_, 8, 10'000));
}

void Supervisor::check_after(size_t instructions) {
  work_ = 0;
  interval_ = instructions;
  const lua_Hook hook = [](lua_State* state, lua_Debug*) { of(state).check(state); };
  // In LuaJIT all coroutines share one hook and one counter.
  lua_sethook(state_, hook, LUA_MASKCOUNT, static_cast<int>(instructions));
}

void Supervisor::collect_garbage(lua_State* state) {
  const bool refused = std::exchange(may_refuse_, false);
  size_t before = 0;
  do {  // each cycle only halves LuaJIT's buffer for strings
    before = used_;
    lua_gc(state, LUA_GCCOLLECT, 0);
  } while (used_ < before - before / 16);
  may_refuse_ = refused;
}

Nesting::Nesting(lua_State* state) : supervisor_(Supervisor::of(state)) {
  supervisor_.count_work(state);
  if (supervisor_.nesting_ == kMaxNesting) fail(state, "C stack overflow");
  ++supervisor_.nesting_;
}

void Reservation::add(size_t bytes) {
  if (!supervisor_.may_grow(bytes)) supervisor_.stop(state_, Outcome::kOutOfMemory);
  supervisor_.used_ += bytes;
  bytes_ += bytes;
}

}  // namespace kvorum::lua
