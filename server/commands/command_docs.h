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
#include "server/engine/command/command.h"
#include "server/engine/command/command_categories.h"
#include "server/engine/command/key_specs.h"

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

// A command, or a subcommand as "config|get"; any case, null if unknown.
const Command* find_full_command(std::string_view name);

// One element of COMMAND's reply.
void write_command_info(resp::ReplyWriter& reply, const Command& command);
// The name and the documentation, as they stand in the map of COMMAND DOCS.
void write_command_documentation(resp::ReplyWriter& reply, const Command& command);

}  // namespace kvorum::server
