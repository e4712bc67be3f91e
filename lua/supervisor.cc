#include "lua/supervisor.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/check.h"
#include "lua/stack.h"

namespace kvorum::lua {
namespace {

// Smaller blocks are never refused: the next instruction is a safer place to stop than the middle
// of LuaJIT's own bookkeeping.
constexpr size_t kRefusableBytes = size_t{64} << 10;
constexpr size_t kLargeBlockBytes = size_t{4} << 10;
// `s + s` may read four times this much, which takes about 100 ms.
constexpr size_t kBytesBetweenChecks = size_t{32} << 20;
constexpr int kMaxNesting = 200;  // as in Lua 5.1

const char* stop_message(Outcome reason) {
  return reason == Outcome::kOutOfMemory ? "not enough memory" : "the script was stopped";
}

}  // namespace

Supervisor::Supervisor(size_t memory_limit, std::function<bool()> may_continue)
    : may_continue_(std::move(may_continue)), state_(luaL_newstate()), limit_bytes_(memory_limit) {
  CHECK(state_ != nullptr);
  // Compiled loops call no hook.
  luaJIT_setmode(state_, 0, LUAJIT_MODE_ENGINE | LUAJIT_MODE_OFF);
  used_bytes_ = lua_gc(state_, LUA_GCCOUNT, 0) * size_t{1024} + lua_gc(state_, LUA_GCCOUNTB, 0);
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
  instructions_run_ = asked_at_instructions_ = unchecked_instructions_ = 0;
  check_after_instructions(instructions_for(kBytesBetweenChecks));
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
  check_after_instructions(1);  // if the error is caught, the next instruction raises it again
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
  if (result == nullptr && size != 0) return nullptr;
  supervisor.used_bytes_ += size - old_size;
  if (std::max(old_size, size) >= kLargeBlockBytes) supervisor.note_resized_block(old_size, size);
  return result;
}

void Supervisor::note_resized_block(size_t old_bytes, size_t bytes) {
  const auto count_of = [this](size_t size) -> uint32_t& {
    return large_blocks_[std::min<size_t>(std::bit_width(size / kLargeBlockBytes),
                                          large_blocks_.size()) -
                         1];
  };
  if (old_bytes >= kLargeBlockBytes) --count_of(old_bytes);
  if (bytes >= kLargeBlockBytes) ++count_of(bytes);
  if (running_ && instructions_for(kBytesBetweenChecks) < instructions_per_check_)
    check_after_instructions(1);
}

// An allocator cannot collect garbage. So it grants up to twice the limit, and the next instruction
// finds out how much of that is alive.
bool Supervisor::may_grow(size_t bytes) {
  if (used_bytes_ + bytes <= limit_bytes_ || !running_) return true;
  check_after_instructions(1);
  if (!may_refuse_ || bytes < kRefusableBytes || !exceeds_hard_limit(bytes)) return true;
  if (verdict_ == Outcome::kOk) verdict_ = Outcome::kOutOfMemory;
  return false;
}

void Supervisor::check_limits(lua_State* state) {
  if (!running_) return;
  instructions_run_ += std::exchange(unchecked_instructions_, 0);
  raise_if_stopped(state);
  if (used_bytes_ > limit_bytes_) collect_garbage(state);
  if (used_bytes_ > limit_bytes_) stop(state, Outcome::kOutOfMemory);
  base::keep_alive();
  const size_t next = instructions_for(kBytesBetweenChecks);
  const bool unchanged = next == instructions_per_check_;
  if (!unchanged) check_after_instructions(next);
  // Asking costs more than keep_alive() and is less urgent, so very frequent checks leave it out.
  constexpr size_t kChecksPerQuestion = 8, kMaxInstructionsUnasked = 256;
  const size_t between_questions =
      std::min(instructions_for(kChecksPerQuestion * kBytesBetweenChecks), kMaxInstructionsUnasked);
  if (unchanged && instructions_run_ - asked_at_instructions_ < between_questions) return;
  asked_at_instructions_ = instructions_run_;
  if (!may_continue_()) stop(state, Outcome::kStopped);
}

// One instruction can scan the largest table, or convert the longest string to a number twice
// (s + s). So the larger that is, the fewer instructions may run.
size_t Supervisor::instructions_for(size_t bytes) const {
  for (size_t i = large_blocks_.size(); i-- > 0;) {
    if (large_blocks_[i] > 0) return std::max<size_t>(bytes / kLargeBlockBytes >> i, 8);
  }
  return 10'000;
}

void Supervisor::check_after_instructions(size_t instructions) {
  instructions_per_check_ = instructions;
  const lua_Hook hook = [](lua_State* state, lua_Debug*) {
    Supervisor& supervisor = of(state);
    supervisor.count_work(state, supervisor.instructions_per_check_);
  };
  // In LuaJIT all coroutines share one hook and one counter.
  lua_sethook(state_, hook, LUA_MASKCOUNT, static_cast<int>(instructions));
}

// Only after the memory has doubled, so that the time is proportional to what scripts allocate.
void Supervisor::collect_if_grown() {
  constexpr size_t kHarmlessBytes = size_t{2} << 20;
  live_bytes_ = std::min(live_bytes_, used_bytes_);
  if (used_bytes_ <= std::min(limit_bytes_, 2 * live_bytes_ + kHarmlessBytes)) return;
  collect_garbage(state_);
  live_bytes_ = used_bytes_;
}

void Supervisor::collect_garbage(lua_State* state) {
  const bool could_refuse = std::exchange(may_refuse_, false);
  size_t before = 0;
  do {  // each cycle only halves LuaJIT's buffer for strings
    before = used_bytes_;
    lua_gc(state, LUA_GCCOLLECT, 0);
  } while (used_bytes_ < before - before / 16);
  may_refuse_ = could_refuse;
}

Nesting::Nesting(lua_State* state) : supervisor_(Supervisor::of(state)) {
  supervisor_.count_work(state);
  if (supervisor_.nesting_ == kMaxNesting) fail(state, "C stack overflow");
  ++supervisor_.nesting_;
}

void Reservation::add(size_t bytes) {
  if (!supervisor_.may_grow(bytes)) supervisor_.stop(state_, Outcome::kOutOfMemory);
  supervisor_.used_bytes_ += bytes;
  bytes_ += bytes;
}

}  // namespace kvorum::lua
