// What COMMAND DOCS, COMMAND INFO and HELP tell about a command: all of it follows from its row.
// The arguments are written compactly there (Command::arguments).
//
// Arguments are separated by blanks, alternatives of a `oneof` by '|':
//
//   arguments   = argument { " " argument }
//   argument    = name [ "<" type ">" ] [ "(" alternatives ")" | "{" arguments "}" ] { suffix }
//               | "'" token "'" …                a bare token: name is the token in lower case
//   name        = [a-z0-9_:/-]+
//   type        = string | integer | double | key | pattern | unix-time | pure-token
//   alternatives = argument { "|" argument }     one of them: type oneof
//   "{" … "}"                                    all of them, together: type block
//   suffix      = "=" token       written before the value; without a type: type pure-token
//               | "?"             optional
//               | "*"             may be repeated
//               | "+"             may be repeated, the token each time
//   token       = [A-Z0-9-]+ | "'" anything but "'" "'"
//
// Without type and token the type is string, but that of "key" is key. A word in capitals is a pure
// token whose name is its lower case: "NX" is "nx=NX". SET, for an example:
//
//   key value condition(NX|XX)? GET? expiration(seconds<integer>=EX|milliseconds<integer>=PX|…|
//   KEEPTTL)?
//
// Thread: any; parsed anew at each call.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "resp/reply_writer.h"
#include "server/engine/session/command.h"

namespace kvorum::server {

struct ArgumentDocumentation {
  std::string name;
  std::string_view type;
  bool has_token = false;  // the token may be empty
  std::string_view token;
  bool optional = false, multiple = false, multiple_token = false;
  std::vector<ArgumentDocumentation> arguments;  // of a oneof or block
};

// kInvalidArgument, with the place, if the text does not follow the grammar.
absl::StatusOr<std::vector<ArgumentDocumentation>> parse_argument_documentation(
    std::string_view text);

// The arguments as a reader types them: "(YES|NO) [PREFIX prefix [PREFIX prefix ...]]".
std::string argument_syntax(const std::vector<ArgumentDocumentation>& arguments);

// One place where keys stand, in COMMAND INFO's terms: from argument `first` to the one `last`
// places after it (negative: counted from the end). If they are `counted`, the argument `first`
// says how many come behind it. `first` 0: options say where they are.
struct KeySpec {
  std::vector<std::string_view> flags;
  int first = 0, last = 0, step = 0;
  bool counted = false;
  std::string_view keyword = {};  // the key follows this word, which is at `first` or later
  int limit = 0;                  // 2: only the first half of the range are keys
};
std::vector<KeySpec> key_specs(const KeyRange& keys);

// Every ACL category, in Redis' order.
std::span<const std::string_view> all_categories();
// Those of a command: what its flags say, and its group's or its own.
std::vector<std::string_view> categories(const Command& command);
// Any case; false for a category that does not exist.
bool has_category(const Command& command, std::string_view category);

// A command, or a subcommand as "config|get"; any case, null if unknown.
const Command* find_full_command(std::string_view name);

// One element of COMMAND's reply.
void write_command_info(resp::ReplyWriter& reply, const Command& command);
// The name and the documentation, as they stand in the map of COMMAND DOCS.
void write_command_documentation(resp::ReplyWriter& reply, const Command& command);

}  // namespace kvorum::server
