// The rows of the commands on bits of strings; command.h says what each column is.
#include "server/commands/bitmap/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr Command kBitmapTable[] = {
    {"bitcount", -2, kReadOnly, one_key("RO access"), bitcount_command, "bitmap", "2.6.0",
     "key range{start<integer> end-unit-block{end<integer> unit(BYTE|BIT)?}?}?",
     "How many bits are set"},
    {"bitfield", -2, kWrite | kDenyOom, one_key("RW access update variable_flags"),
     bitfield_command, "bitmap", "3.2.0",
     "key operation(encoding_offset{encoding offset<integer>}=GET|"
     "write{wrap_sat_fail(WRAP|SAT|FAIL)=OVERFLOW? "
     "write_operation(encoding_offset_value{encoding offset<integer> value<integer>}=SET|"
     "encoding_offset_increment{encoding offset<integer> increment<integer>}=INCRBY)})?*",
     "Read, write and count with integers of any width"},
    {"bitfield_ro", -2, kReadOnly | kFast, one_key("RO access"), bitfield_ro_command, "bitmap",
     "6.0.0", "key encoding_offset{encoding offset<integer>}=GET?+", "Read integers of any width"},
    {"bitop", -4, kWrite | kDenyOom | kSharable, keys_at(2, -1, 1, "OW update;RO access"),
     bitop_command, "bitmap", "2.6.0",
     "operation(AND|OR|XOR|NOT|DIFF|DIFF1|ANDOR|ONE) destkey<key> key*",
     "Combine strings bit by bit"},
    {"bitpos", -3, kReadOnly, one_key("RO access"), bitpos_command, "bitmap", "2.8.7",
     "key bit<integer> "
     "index{start<integer> end_index{end<integer> index_unit(BYTE|BIT)?}?}?",
     "Where the first bit is that is set, or clear"},
    {"getbit", 3, kReadOnly | kFast, one_key("RO access"), getbit_command, "bitmap", "2.2.0",
     "key offset<integer>", "One bit"},
    {"setbit", 4, kWrite | kDenyOom | kSharable, one_key("RW access update"), setbit_command,
     "bitmap", "2.2.0", "key offset<integer> value<integer>", "Set or clear one bit"},
};

}  // namespace

std::span<const Command> bitmap_commands() { return kBitmapTable; }

}  // namespace kvorum::server
