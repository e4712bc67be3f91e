// The rows of the commands on Bloom filters; command.h says what each column is.
#include "server/commands/bloom/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr uint64_t kFilterWrite = kWrite | kDenyOom;

constexpr Command kBloomTable[] = {
    {"bf.add", 3, kFilterWrite, one_key("RW insert"), bf_add_command, "bloom", "8.0.0", "key item",
     "Add an item to a Bloom filter"},
    {"bf.card", 2, kReadOnly | kFast, one_key("RO access"), bf_card_command, "bloom", "8.0.0",
     "key", "How many items a filter has taken as new"},
    {"bf.debug", 2, kReadOnly | kFast, one_key("RO access"), bf_debug_command, "bloom", "8.0.0",
     "key", "The sizes of each layer of a filter"},
    {"bf.exists", 3, kReadOnly | kFast, one_key("RO access"), bf_exists_command, "bloom", "8.0.0",
     "key item", "Whether an item may have been added"},
    {"bf.info", -2, kReadOnly | kFast, one_key("RO access"), bf_info_command, "bloom", "8.0.0",
     "key field(CAPACITY|SIZE|FILTERS|ITEMS|EXPANSION)?",
     "The capacity, size and counts of a filter"},
    {"bf.insert", -4, kFilterWrite, one_key("RW insert"), bf_insert_command, "bloom", "8.0.0",
     "key capacity<integer>=CAPACITY? error<double>=ERROR? expansion<integer>=EXPANSION? NOCREATE? "
     "NONSCALING? ITEMS item*",
     "Add items, with the sizes for a filter that is new"},
    {"bf.loadchunk", 4, kFilterWrite, one_key("RW update"), bf_loadchunk_command, "bloom", "8.0.0",
     "key iterator<integer> data", "Load a part of a filter from BF.SCANDUMP"},
    {"bf.madd", -3, kFilterWrite, one_key("RW insert"), bf_madd_command, "bloom", "8.0.0",
     "key item*", "Add several items to a Bloom filter"},
    {"bf.mexists", -3, kReadOnly | kFast, one_key("RO access"), bf_mexists_command, "bloom",
     "8.0.0", "key item*", "Whether each of several items may have been added"},
    {"bf.reserve", -4, kFilterWrite, one_key("RW insert"), bf_reserve_command, "bloom", "8.0.0",
     "key error-rate<double> capacity<integer> expansion<integer>=EXPANSION? NONSCALING?",
     "Make an empty filter for an error rate and a capacity"},
    {"bf.scandump", 3, kReadOnly | kFast, one_key("RO access"), bf_scandump_command, "bloom",
     "8.0.0", "key iterator<integer>", "Read a filter part by part, to copy it"},
};

}  // namespace

std::span<const Command> bloom_commands() { return kBloomTable; }

}  // namespace kvorum::server
