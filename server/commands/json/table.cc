// The rows of the JSON commands; command.h says what each column is.
#include "server/commands/command_help.h"
#include "server/commands/json/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace documents {
namespace {

using namespace command_flag;

constexpr Command kJsonDebugTable[] = {
    help_row("json.debug|help", "json", "8.0.0"),
    {"json.debug|memory", -3, kReadOnly, keys_at(2, 2, 1, "RO access"), json_debug_memory_command,
     "json", "8.0.0", "key path?", "The bytes of text of the values at a path"},
};

constexpr Command kJsonTable[] = {
    {"json.arrappend", -4, kWrite | kDenyOom, one_key("RW access update"), json_arrappend_command,
     "json", "8.0.0", "key path value*", "Append values to the arrays at a path"},
    {"json.arrindex", -4, kReadOnly, one_key("RO access"), json_arrindex_command, "json", "8.0.0",
     "key path value range{start<integer> stop<integer>?}?",
     "The first index of a value in the arrays at a path"},
    {"json.arrinsert", -5, kWrite | kDenyOom, one_key("RW access update"), json_arrinsert_command,
     "json", "8.0.0", "key path index<integer> value*", "Insert values into the arrays at a path"},
    {"json.arrlen", -2, kReadOnly, one_key("RO access"), json_arrlen_command, "json", "8.0.0",
     "key path?", "The lengths of the arrays at a path"},
    {"json.arrpop", -2, kWrite, one_key("RW access delete"), json_arrpop_command, "json", "8.0.0",
     "key place{path index<integer>?}?", "Remove and return an element of the arrays at a path"},
    {"json.arrtrim", 5, kWrite, one_key("RW access delete"), json_arrtrim_command, "json", "8.0.0",
     "key path start<integer> stop<integer>", "Keep only a range of the arrays at a path"},
    {"json.clear", -2, kWrite, one_key("RW access delete"), json_clear_command, "json", "8.0.0",
     "key path?", "Empty the arrays and objects at a path, and set numbers to 0"},
    container("json.debug", "json", "8.0.0", "How documents are stored", kJsonDebugTable),
    {"json.del", -2, kWrite, one_key("RW access delete"), json_del_command, "json", "8.0.0",
     "key path?", "Delete the values at a path"},
    {"json.forget", -2, kWrite, one_key("RW access delete"), json_del_command, "json", "8.0.0",
     "key path?", "Alias of JSON.DEL"},
    {"json.get", -2, kReadOnly, one_key("RO access"), json_get_command, "json", "8.0.0",
     "key indent<string>=INDENT? newline<string>=NEWLINE? space<string>=SPACE? NOESCAPE? path?*",
     "A document, or the values at paths, as JSON text"},
    {"json.merge", 4, kWrite | kDenyOom, one_key("RW access update"), json_merge_command, "json",
     "8.0.0", "key path value", "Apply a merge patch to the values at a path"},
    {"json.mget", -3, kReadOnly, keys_at(1, -2, 1, "RO access"), json_mget_command, "json", "8.0.0",
     "key* path", "The values at a path in several documents"},
    {"json.mset", -4, kWrite | kDenyOom, keys_at(1, -1, 3, "RW access update"), json_mset_command,
     "json", "8.0.0", "triplet{key path value}*", "Write values in several documents at once"},
    {"json.numincrby", 4, kWrite | kDenyOom, one_key("RW access update"), json_numincrby_command,
     "json", "8.0.0", "key path value<double>", "Add to the numbers at a path"},
    {"json.nummultby", 4, kWrite | kDenyOom, one_key("RW access update"), json_nummultby_command,
     "json", "8.0.0", "key path value<double>", "Multiply the numbers at a path"},
    {"json.numpowby", 4, kWrite | kDenyOom, one_key("RW access update"), json_numpowby_command,
     "json", "8.0.0", "key path value<double>", "Raise the numbers at a path to a power"},
    {"json.objkeys", -2, kReadOnly, one_key("RO access"), json_objkeys_command, "json", "8.0.0",
     "key path?", "The member names of the objects at a path"},
    {"json.objlen", -2, kReadOnly, one_key("RO access"), json_objlen_command, "json", "8.0.0",
     "key path?", "The number of members of the objects at a path"},
    {"json.resp", -2, kReadOnly, one_key("RO access"), json_resp_command, "json", "8.0.0",
     "key path?", "The values at a path as nested replies"},
    {"json.set", -4, kWrite | kDenyOom, one_key("RW access update"), json_set_command, "json",
     "8.0.0", "key path value condition(NX|XX)? width(BF16|FP16|FP32|FP64)=FPHA?",
     "Write a document, or the values at a path"},
    {"json.strappend", -3, kWrite | kDenyOom, one_key("RW access update"), json_strappend_command,
     "json", "8.0.0", "key path? value", "Append to the strings at a path"},
    {"json.strlen", -2, kReadOnly, one_key("RO access"), json_strlen_command, "json", "8.0.0",
     "key path?", "The lengths in bytes of the strings at a path"},
    {"json.toggle", 3, kWrite | kDenyOom, one_key("RW access update"), json_toggle_command, "json",
     "8.0.0", "key path", "Invert the booleans at a path"},
    {"json.type", -2, kReadOnly, one_key("RO access"), json_type_command, "json", "8.0.0",
     "key path?", "The types of the values at a path"},
};

}  // namespace
}  // namespace documents

std::span<const Command> json_commands() { return documents::kJsonTable; }

}  // namespace kvorum::server
