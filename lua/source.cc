#include "lua/source.h"

#include <algorithm>
#include <cctype>
#include <utility>
#include <vector>

#include "lua/buffer.h"

namespace kvorum::lua {
namespace {

bool is_name_byte(unsigned char byte) { return std::isalnum(byte) || byte == '_' || byte >= 0x80; }

// A tail call removes the caller's frame in LuaJIT even if it calls C, and with it the line that an
// error should name. These functions have at most one result, so parentheses around the call
// prevent that and change nothing else.
bool needs_callers_line(std::string_view name) {
  return name.starts_with("redis.") || name == "error" || name == "cjson.encode" ||
         name == "cjson.decode" || name == "cmsgpack.pack" || name == "struct.pack";
}

// A table with exactly one slot for each argument, so that its length is the one in Lua 5.1 even if
// some are nil. LuaJIT's {...} has a spare slot, and often ends at a nil.
template <bool kWithCount>
int pack_varargs(lua_State* state) {
  const int count = lua_gettop(state);
  Supervisor::of(state).count_work(state, count);
  lua_createtable(state, count, kWithCount ? 1 : 0);
  lua_insert(state, 1);
  for (int i = count; i > 0; --i) lua_rawseti(state, 1, i);
  if (kWithCount) {
    lua_pushinteger(state, count);
    lua_setfield(state, 1, "n");
  }
  return 1;
}

class Rewriter {
 public:
  Rewriter(std::string_view source, Buffer& out) : rest_(source), out_(out) {}

  void run() {
    out_.add(' ');  // at the very start LuaJIT would skip a line with '#', or a byte order mark
    while (!rest_.empty()) {
      if (std::isspace(peek(0))) {
        copy(span_spaces(0));
      } else if (rest_.starts_with("--")) {
        copy(2);
        if (!long_bracket()) copy(span(0, [](char c) { return c != '\n' && c != '\r'; }));
      } else {
        token();
      }
    }
  }

 private:
  enum class Token {
    kBeforeValue,  // a '{' after it is not the argument of a call, as it is in f{...}
    kDots,
    kVarargList,
    kOther,
  };

  void token() {
    const Token previous = std::exchange(last_token_, Token::kOther);
    const unsigned char next = peek(0);
    if (next == '"' || next == '\'') return quoted_string();
    if (std::isdigit(next)) return number();
    if (is_name_byte(next)) return name();
    if (next == '(') return open_parenthesis(previous);
    if (next == ')') return close_parenthesis(previous);
    if (previous == Token::kBeforeValue && vararg_list()) return;
    if (!long_bracket()) punctuation();
  }

  unsigned char peek(size_t at) const { return at < rest_.size() ? rest_[at] : 0; }

  template <class Accepts>
  size_t span(size_t from, Accepts accepts) {
    for (; from < rest_.size() && accepts(peek(from)); ++from) loop_.step();
    return from;
  }
  size_t span_spaces(size_t from) {
    return span(from, [](unsigned char c) { return std::isspace(c); });
  }
  size_t span_dotted_name(size_t from) {
    return span(from, [](char c) { return is_name_byte(c) || c == '.'; });
  }

  void copy(size_t bytes) {
    out_.add(rest_.substr(0, bytes));
    rest_.remove_prefix(std::min(bytes, rest_.size()));
  }

  // Lua 5.1 drops the backslash of an escape that it does not know, as in "\." and "\x41".
  void quoted_string() {
    const char quote = rest_.front();
    copy(1);
    while (true) {
      copy(span(0, [quote](char c) { return c != quote && c != '\\'; }));
      if (peek(0) != '\\') return copy(1);
      constexpr std::string_view kEscapes = "abfnrtv\\\"'\n\r0123456789";
      if (kEscapes.find(static_cast<char>(peek(1))) == kEscapes.npos) {
        rest_.remove_prefix(1);
      } else {
        copy(2);
      }
    }
  }

  bool long_bracket() {
    if (peek(0) != '[') return false;
    const auto is_equals = [](char c) { return c == '='; };
    const size_t level = span(1, is_equals);
    if (peek(level) != '[') return false;
    do {
      copy(span(1, [](char c) { return c != ']'; }));
    } while (!rest_.empty() && (span(1, is_equals) != level || peek(level) != ']'));
    copy(level + 1);
    return true;
  }

  // 1LL, 1LLU and 1i would load LuaJIT's foreign function interface. Make them malformed numbers.
  void number() {
    const size_t size = span_dotted_name(0);
    const int last = std::tolower(peek(size - 1));
    copy(size);
    if (last == 'l' || last == 'u' || last == 'i') out_.add('_');
  }

  void name() {
    const size_t size = span(0, is_name_byte);
    const bool returns = rest_.substr(0, size) == "return";
    if (rest_.substr(0, size) == "function") in_function_head_ = true;
    copy(size);
    if (!returns) return;
    last_token_ = Token::kBeforeValue;
    copy(span_spaces(0));
    if (!is_name_byte(peek(0))) return;
    const size_t end = span_dotted_name(0);
    const std::string_view callee = rest_.substr(0, end);
    if (peek(end) != '(' || !needs_callers_line(callee) || callee.find("..") != callee.npos) return;
    out_.add('(');
    open_calls_.push_back(depth_);
  }

  // Turns {...} into a call of pack_varargs().
  bool vararg_list() {
    if (peek(0) != '{') return false;
    const size_t dots = span_spaces(1);
    if (rest_.substr(dots, 3) != "...") return false;
    const size_t end = span_spaces(dots + 3);
    if (peek(end) != '}') return false;
    out_.add("('').__list(");
    out_.add(rest_.substr(1, end - 1));
    out_.add(')');
    rest_.remove_prefix(end + 1);
    last_token_ = Token::kVarargList;
    return true;
  }

  void punctuation() {
    if (rest_.starts_with("...")) {
      last_token_ = Token::kDots;
      return copy(3);
    }
    if (std::string_view("=,#{").find(rest_.front()) != rest_.npos)
      last_token_ = Token::kBeforeValue;
    copy(1);
  }

  void open_parenthesis(Token previous) {
    if (previous == Token::kVarargList) out_.add(';');  // a new statement, not a call of the list
    copy(1);
    ++depth_;
    last_token_ = Token::kBeforeValue;
  }

  void close_parenthesis(Token previous) {
    copy(1);
    // In Lua 5.1 a function with ... also finds these arguments in the table `arg`.
    if (std::exchange(in_function_head_, false) && previous == Token::kDots)
      out_.add("local arg=('').__arg(...);");
    --depth_;
    if (open_calls_.empty() || open_calls_.back() != depth_) return;
    open_calls_.pop_back();
    out_.add(')');
  }

  std::string_view rest_;
  Buffer& out_;
  base::LongLoop loop_;
  Token last_token_ = Token::kOther;
  bool in_function_head_ = false;  // between `function` and the end of its parameters
  ptrdiff_t depth_ = 0;            // of parentheses
  std::vector<ptrdiff_t> open_calls_;
};

struct SourceReader {
  std::string_view source;
  Buffer rewritten;
  size_t position = 0;
};

// Runs under the parser's protection. The pieces are small because some input takes the parser
// quadratic time.
const char* read_source(lua_State* state, void* data, size_t* size) {
  SourceReader& reader = *static_cast<SourceReader*>(data);
  if (reader.position == 0) Rewriter(reader.source, reader.rewritten).run();
  const std::string_view piece = reader.rewritten.view().substr(reader.position, 256);
  Supervisor::of(state).count_work(state, piece.size());
  reader.position += piece.size();
  *size = piece.size();
  return piece.data();
}

}  // namespace

int load_source(lua_State* state, std::string_view source, const char* chunk_name) {
  SourceReader reader{source, Buffer(state)};
  return lua_loadx(state, read_source, &reader, chunk_name, "t");
}

void push_source_helpers(lua_State* state) {
  lua_newtable(state);
  set_functions(state, {{"__arg", pack_varargs<true>}, {"__list", pack_varargs<false>}});
}

}  // namespace kvorum::lua
