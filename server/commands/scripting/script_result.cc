#include "server/commands/scripting/script_result.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "server/commands/long_reply.h"
#include "server/commands/scripting/lua_values.h"
#include "server/engine/keys/key_access.h"

namespace kvorum::server {

namespace {

class ScriptResult {
 public:
  ScriptResult(lua_State* state, ScriptRun& run)
      : state_(state), run_(run), reply_(run.context().reply), room_(run.context()) {}
  ~ScriptResult() {
    if (collector_stopped_) lua_gc(state_, LUA_GCRESTART, 0);
  }

  // Pops the value. False: the command is refused.
  bool write(int depth) {
    if (!room_.make_room() || (++values_ % 4096 == 0 && !run_.may_continue())) return false;
    const int top = lua_gettop(state_);
    bool whole = true;
    if (!lua_istable(state_, top)) {
      write_scalar();
    } else if (depth >= kMaxDepth || !lua_checkstack(state_, 8)) {
      reply_.error("ERR reached lua stack limit");
    } else {
      whole = write_table(depth);
    }
    lua_settop(state_, top - 1);
    return whole;
  }

 private:
  static constexpr int kMaxDepth = 1000;

  bool has(std::string_view name, int type) { return push_field_of_type(state_, name, type); }

  // The string on top, up to a zero byte, on one line.
  std::string line() const {
    std::string text = lua_tostring(state_, -1);
    std::replace_if(
        text.begin(), text.end(), [](char c) { return c == '\r' || c == '\n'; }, ' ');
    return text;
  }

  void write_scalar() {
    switch (lua_type(state_, -1)) {
      case LUA_TSTRING:
        return reply_.bulk(text_at(state_, -1));
      case LUA_TNUMBER: {
        const double number = lua_tonumber(state_, -1);
        const bool fits = number >= -0x1p63 && number < 0x1p63;
        return reply_.integer(fits ? static_cast<int64_t>(number) : INT64_MIN);
      }
      case LUA_TBOOLEAN:
        if (run_.protocol() == resp::Protocol::kResp3)
          return reply_.boolean(lua_toboolean(state_, -1));
        if (lua_toboolean(state_, -1)) return reply_.integer(1);
    }
    reply_.null();
  }

  bool write_table(int depth) {
    if (has("err", LUA_TSTRING)) {
      reply_.error(lua_tostring(state_, -1));
      lua_pop(state_, 1);
      if (depth == 0 && has(kErrorCounted, LUA_TBOOLEAN))
        run_.context().session.activity.error_counted = true;
    } else if (has("ok", LUA_TSTRING)) {
      reply_.simple_string(line());
    } else if (has("double", LUA_TNUMBER)) {
      reply_.real(lua_tonumber(state_, -1));
    } else if (has("big_number", LUA_TSTRING)) {
      reply_.big_number(line());
    } else if (!write_verbatim()) {
      if (has("map", LUA_TTABLE)) return write_keys(/*with_values=*/true, depth);
      if (has("set", LUA_TTABLE)) return write_keys(/*with_values=*/false, depth);
      return write_array(depth);
    }
    return true;
  }

  // False if the table is no verbatim string.
  bool write_verbatim() {
    if (!has("verbatim_string", LUA_TTABLE)) return false;
    if (has("format", LUA_TSTRING)) {
      std::string format = line();
      format.resize(3, ' ');
      lua_pop(state_, 1);
      if (has("string", LUA_TSTRING)) {
        reply_.verbatim(format, text_at(state_, -1));
        return true;
      }
    }
    lua_pop(state_, 1);
    return false;
  }

  bool write_keys(bool with_values, int depth) {
    // Even an empty table takes long to scan if it once was large.
    base::keep_alive();
    if (!run_.may_continue()) return false;
    // A weak table must not lose keys after they are counted.
    if (lua_getmetatable(state_, -1)) {
      lua_pop(state_, 1);
      lua_gc(state_, LUA_GCSTOP, 0);
      collector_stopped_ = true;
    }
    size_t count = 0;
    for (lua_pushnil(state_); lua_next(state_, -2) != 0; lua_pop(state_, 1), loop_.step()) ++count;
    if (with_values) {
      reply_.map(count);
    } else {
      reply_.set(count);
    }
    for (lua_pushnil(state_); lua_next(state_, -2) != 0;) {
      lua_pushvalue(state_, -2);
      if (!write(depth + 1) || (with_values && !write(depth + 1))) return false;
      if (!with_values) lua_pop(state_, 1);
    }
    return true;
  }

  // It ends at the first nil.
  bool write_array(int depth) {
    int count = 0;
    for (;; ++count, loop_.step()) {
      lua_rawgeti(state_, -1, count + 1);
      const bool ends = lua_isnil(state_, -1);
      lua_pop(state_, 1);
      if (ends) break;
    }
    reply_.array(static_cast<size_t>(count));
    for (int i = 1; i <= count; ++i) {
      lua_rawgeti(state_, -1, i);
      if (!write(depth + 1)) return false;
    }
    return true;
  }

  lua_State* const state_;
  ScriptRun& run_;
  resp::ReplyWriter& reply_;
  LongReply room_;
  base::LongLoop loop_;
  uint64_t values_ = 0;
  bool collector_stopped_ = false;
};

}  // namespace

void write_script_result(lua_State* state, ScriptRun& run) { ScriptResult(state, run).write(0); }

}  // namespace kvorum::server
