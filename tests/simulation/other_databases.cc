#include "tests/simulation/other_databases.h"

#include <cstdint>
#include <span>
#include <utility>

#include "tests/simulation/collection_commands.h"
#include "tests/simulation/model_module_types.h"

namespace kvorum::simulation {

namespace {

constexpr uint64_t kKeys = 6;
constexpr size_t kLongestPipeline = 6;
// More than fits into one message between nodes.
constexpr size_t kLongValueBytes = 150'000;

std::string draw_key(Random& random) { return "n" + std::to_string(random.below(kKeys)); }

std::string draw_database(Random& random, const Parameters& world) {
  return std::to_string(draw_other_database(random, world));
}

std::string draw_value(Random& random) {
  return std::string(random.one_in(20) ? kLongValueBytes : random.below(300), 'y');
}

CommandWords draw_write(Random& random, const Parameters& world, const std::string& database) {
  const std::string key = draw_key(random);
  switch (random.below(17)) {
    case 0:
      return {"SET", key, draw_value(random), "PX", std::to_string(random.between(1, 3000))};
    case 1:
      return {"COPY", key, draw_key(random), "DB", draw_database(random, world), "REPLACE"};
    case 2:
      return {"RENAME", key, draw_key(random)};
    case 3:
      return {"RENAMENX", key, draw_key(random)};
    case 4:
      return {"MOVE", key, draw_database(random, world)};
    case 5:
      return {"SWAPDB", database, draw_database(random, world)};
    case 6:
      return {random.one_in(4) ? "FLUSHDB" : "DBSIZE"};
    case 7:
      return {"SETRANGE", key, std::to_string(random.below(random.one_in(20) ? 100'000 : 5000)),
              "range"};
    case 8:
      return {"APPEND", key, draw_value(random)};
    case 9:
      return {"PEXPIRE", key, std::to_string(random.between(-10, 2000))};
    case 10:
      return {"PERSIST", key};
    case 11:
      return {"GETEX", key, "PX", std::to_string(random.between(1, 2000))};
    case 12:
      return {"GETDEL", key};
    case 13:
      return {"INCRBYFLOAT", "f" + key, "0.5"};
    case 14:
      return {"MSET", key, draw_value(random), draw_key(random), "z"};
    default:
      return {"SET", key, draw_value(random)};
  }
}

// Keys mostly have one type each, or many commands would be refused.
CommandWords draw_of_collection(Random& random, const Parameters& world, int64_t now_ms) {
  const std::span<const KindModel* const> kinds = world.collections;
  constexpr size_t kLongElement = 300;
  const KindModel& kind = *random.pick(kinds);
  const KindModel& other_kind = random.one_in(10) ? *random.pick(kinds) : kind;
  const std::string key = random.pick(keys_of(kind));
  const std::string other_key = random.pick(keys_of(other_kind));
  switch (random.below(24)) {
    case 0:
    case 1:
      return {"COPY", key, other_key, "DB", draw_database(random, world), "REPLACE"};
    case 2:
      return {"RENAME", key, other_key};
    case 3:
      return {"MOVE", key, draw_database(random, world)};
    case 4:
      return {"PEXPIRE", key, std::to_string(random.between(-10, 2000))};
    default:
      return draw_collection_command(random, kind, {key, other_key},
                                     {random.below(100), kLongElement, now_ms})
          .words;
  }
}

CommandWords draw_of_module_type(Random& random, const Parameters& world) {
  const bool of_filter = random.one_in(4);
  const auto draw = [&] {
    return (of_filter ? "filter" : "document") + std::to_string(random.below(2));
  };
  const std::string key = draw();
  switch (random.below(30)) {
    case 0:
      return {"COPY", key, draw(), "DB", draw_database(random, world), "REPLACE"};
    case 1:
      return {"RENAME", key, draw()};
    case 2:
      return {"PEXPIRE", key, std::to_string(random.between(-10, 4000))};
    default:
      return of_filter ? draw_filter_command(random, key) : draw_document_command(random, key);
  }
}

CommandWords draw_read(Random& random) {
  switch (random.below(8)) {
    case 0:
      return {"SCAN", "0", "COUNT", "3"};
    case 1:
      return {"KEYS", "*"};
    case 2:
      return {"RANDOMKEY"};
    case 3:
      return {"PUBLISH", "channel", "message"};
    case 4:
      return {"WAIT", std::to_string(random.below(4)), std::to_string(random.between(1, 100))};
    case 5:
      return {"PTTL", draw_key(random)};
    case 6:
      return {"STRLEN", draw_key(random)};
    default:
      return {"GET", draw_key(random)};
  }
}

}  // namespace

int draw_other_database(Random& random, const Parameters& world) {
  const auto database = static_cast<int>(random.between(1, 3));
  return database > 1 && world.seed % 4 < 2 && !world.begins_old()
             ? kHighOtherDatabases[database - 2]
             : database;
}

std::vector<CommandWords> draw_other_commands(Random& random, int database, const Parameters& world,
                                              int64_t now_ms) {
  const std::string here = std::to_string(database);
  std::vector<CommandWords> commands;
  const bool transaction = random.one_in(3);
  if (transaction) commands.push_back({"MULTI"});
  for (size_t count = 1 + random.below(kLongestPipeline); count > 0; --count) {
    if (world.has_module_types() && !random.one_in(4)) {
      commands.push_back(draw_of_module_type(random, world));
    } else if (!world.collections.empty() && random.one_in(2)) {
      commands.push_back(draw_of_collection(random, world, now_ms));
    } else {
      commands.push_back(random.one_in(4) ? draw_read(random) : draw_write(random, world, here));
    }
  }
  if (transaction) commands.push_back({"EXEC"});
  return commands;
}

}  // namespace kvorum::simulation
