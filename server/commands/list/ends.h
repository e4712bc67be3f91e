// Taking elements from the ends of lists. For LPOP, LMPOP and LMOVE, and for their blocking forms,
// which ask again when a key has changed. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "server/commands/list/range.h"
#include "server/engine/command/command.h"
#include "storage/keyspace/entry.h"

namespace kvorum::server {

// A shared database logs the values that go, not their ranks: other regions may have pushed or
// popped meanwhile. REQUIRES: there are ranges, and a search for their values from that end finds
// them.
void remove_shared_values(CommandContext& context, std::string_view key,
                          const storage::Entry* entry, std::span<const ListRange> ranges,
                          ListEnd from, storage::CollectionEvent event);

struct ListPop {
  resp::Arguments keys = {};
  ListEnd end = ListEnd::kLeft;
  uint64_t count = 1;      // as many as there are, if there are fewer
  bool has_count = false;  // the elements are answered as an array, even a single one
  bool with_key = false;   // the reply names the key: for all but LPOP and RPOP
};

// Takes from the first key that is there, and answers. False if there is none: then nothing is
// answered. An error is an answer.
[[nodiscard]] bool pop_elements(CommandContext& context, const ListPop& pop);

// numkeys key [key ...] LEFT | RIGHT [COUNT count], from the argument `first` on: LMPOP has it at
// 1, BLMPOP at 2. False if it has replied with an error.
[[nodiscard]] bool read_list_pop(CommandContext& context, size_t first, ListPop& pop);

struct ListMove {
  std::string_view source = {};
  std::string_view destination = {};  // may be the source
  ListEnd from = ListEnd::kRight;
  ListEnd to = ListEnd::kLeft;
};

// Moves one element, and answers with it. Returns the same as pop_elements().
[[nodiscard]] bool move_element(CommandContext& context, const ListMove& move);

// source destination LEFT | RIGHT LEFT | RIGHT, as LMOVE and BLMOVE have them at 1. False if it has
// replied with an error.
[[nodiscard]] bool read_list_move(CommandContext& context, ListMove& move);

}  // namespace kvorum::server
