#include "tests/simulation/model_module_types.h"

#include <nlohmann/json.hpp>

#include "base/text.h"
#include "storage/disk/sized_bytes.h"
#include "storage/json/path.h"
#include "storage/types/filter/filter_rows.h"
#include "tests/support/filter_model.h"

namespace kvorum::simulation {
namespace module_types {
namespace {

using Tree = nlohmann::ordered_json;
using Words = std::vector<std::string>;

std::string draw_document(Random& random) {
  const uint64_t size = random.one_in(4) ? 3 : random.one_in(3) ? 70 : 220;
  std::string list, map;
  for (uint64_t i = 0; i < size; ++i) {
    list += base::concat(R"(,{"n":)", i % 9, R"(,"s":"a note of some words"})");
    map += base::concat(",\"m", i, R"(":{"n":0,"s":"another note of words"})");
  }
  return base::concat(R"({"list":[0)", list, R"(],"text":"","map":{"first":1)", map, "}}");
}

std::string draw_json_value(Random& random) {
  if (random.one_in(10)) return base::concat("[\"", std::string(2500, 'v'), "\"]");
  return random.one_in(2) ? base::concat(random.below(2000)) : R"({"n":1,"s":"new"})";
}

// False, or an exception, if the command does not fit the tree.
bool change_tree(Tree& root, const json::Path& path, const Words& command) {
  Tree *node = &root, *parent = nullptr;
  const bool sets = command[0] == "JSON.SET";
  for (const json::Step& step : path.steps) {
    const json::Selector& selector = step.selectors[0];
    parent = node;
    if (selector.type != json::Selector::kName) {
      node = &node->at(static_cast<size_t>(selector.start));
    } else if (const std::string name = Tree::parse(selector.name);
               sets && &step == &path.steps.back()) {
      node = &(*node)[name];
    } else {
      node = &node->at(name);
    }
  }
  const auto insert_from = [&](size_t word, size_t place) {
    for (; word < command.size(); ++word)
      node->insert(node->begin() + static_cast<ptrdiff_t>(place++), Tree::parse(command[word]));
  };
  if (sets) {
    *node = Tree::parse(command.at(3));
  } else if (command[0] == "JSON.ARRAPPEND") {
    insert_from(3, node->size());
  } else if (command[0] == "JSON.ARRINSERT" && std::stoul(command.at(3)) <= node->size()) {
    insert_from(4, std::stoul(command[3]));
  } else if (command[0] == "JSON.STRAPPEND") {
    *node = node->get<std::string>() + Tree::parse(command.at(3)).get<std::string>();
  } else if (command[0] != "JSON.DEL" || parent == nullptr) {
    return false;
  } else if (const json::Selector& last = path.steps.back().selectors[0]; parent->is_object()) {
    parent->erase(Tree::parse(last.name).get<std::string>());
  } else {
    const int64_t end = last.type == json::Selector::kSlice ? last.end : last.start + 1;
    if (end > std::ssize(*parent)) return false;
    parent->erase(parent->begin() + last.start, parent->begin() + end);
  }
  return true;
}

void change_rows(std::string& rows, storage::FilterChange kind, std::string_view fields) {
  rows = storage::model_filter_rows(rows, static_cast<char>(kind) + std::string(fields));
}

// A full filter first grows by a layer, as in Redis.
bool add_item(std::string& rows, std::string_view item) {
  std::string_view rest = rows;
  const storage::FilterHeader header = *storage::take_header_row(rest);
  const storage::FilterLayer& last = header.layers.back();
  if (last.items >= last.capacity) {
    const auto layer = storage::FilterLayer::plan(last.capacity * header.expansion, last.error / 2);
    if (!header.scales() || !layer.has_value()) return false;
    std::string bytes;
    append_filter_layer(*layer, bytes);
    change_rows(rows, storage::FilterChange::kAddLayer, bytes);
  }
  std::string sized;
  storage::append_sized(item, sized);
  change_rows(rows, storage::FilterChange::kAddItems, sized);
  return true;
}

}  // namespace
}  // namespace module_types

std::vector<std::string> draw_document_command(Random& random, const std::string& key) {
  using namespace module_types;
  const auto member = [&] { return base::concat("m", random.below(240)); };
  const auto index = [&] { return base::concat(random.between(-60, 60)); };
  const std::string value = draw_json_value(random);
  switch (random.below(14)) {
    case 0:
      return {"JSON.ARRAPPEND", key, "$.list", value, "7"};
    case 1:
      return {"JSON.ARRINSERT", key, "$.list", index(), value};
    case 2:
      return {"JSON.ARRPOP", key, "$.list", index()};
    case 3:
      return {"JSON.ARRTRIM", key, "$.list", base::concat(random.below(4)), "-3"};
    case 4:
      return {"JSON.STRAPPEND", key, "$.text", R"("a \"word\"\n")"};
    case 5:
      return {"JSON.MSET", key, "$.map." + member(), value, key, "$.list[" + index() + "]", "1"};
    case 6:
      return {"JSON.MERGE", key, "$.map",
              base::concat("{\"", member(), "\":null,\"", member(), "\":", value, ",\"x", member(),
                           "\":1,\"y", member(), "\":2}")};
    case 7:
      return {"JSON.NUMINCRBY", key, base::concat("$.list[?(@.n==", random.below(9), ")].n"), "5"};
    case 8:
      return {"JSON.DEL", key, base::concat("$.map['", member(), "','m1','m2']")};
    case 9:
      return {"JSON.GET", key, "$.map." + member()};
    case 10:
      return {"JSON.DEL", key, random.one_in(5) ? "$" : "$.list[3:9]"};
    default:
      return {"JSON.SET", key, "$", draw_document(random), "NX"};
  }
}

std::vector<std::string> draw_filter_command(Random& random, const std::string& key) {
  const auto item = [&] { return base::concat(random.below(200)); };
  if (random.one_in(8)) return {"BF.LOADCHUNK", key, "4", base::concat("ab", random.below(10))};
  if (random.one_in(4)) return {"BF.MEXISTS", key, item(), item()};
  return {"BF.INSERT", key, "CAPACITY", "3", "ITEMS", item(), item(), item()};
}

bool change_model_document(std::string& text, const std::vector<std::string>& command) {
  using namespace module_types;
  const auto path = json::parse_path(command.size() > 2 ? command[2] : "");
  if (!path.ok()) return false;
  if (path->is_root() && (command[0] == "JSON.DEL" || command[0] == "JSON.SET")) {
    text = command[0] == "JSON.SET" && command.size() == 4 ? command[3] : "";
    return true;
  }
  try {
    Tree root = Tree::parse(text);
    if (!change_tree(root, *path, command)) return false;
    text = command[0] == "JSON.DEL" && root.empty() ? "" : root.dump();
    return true;
  } catch (const std::exception&) {
    return false;
  }
}

bool change_model_filter(std::string& rows, const std::vector<std::string>& command) {
  using namespace module_types;
  if (command[0] == "BF.MADD" && !rows.empty()) {
    return std::all_of(command.begin() + 2, command.end(),
                       [&](const std::string& item) { return add_item(rows, item); });
  }
  if (command[0] != "BF.LOADCHUNK" || command.size() != 4) return false;
  const uint64_t cursor = base::parse_integer<uint64_t>(command[2]).value_or(0);
  if (rows.empty()) {
    const auto header = storage::decode_filter_header(command[3]);
    if (cursor != 1 || !header.has_value()) return false;
    storage::append_header_row(*header, rows);
    rows = storage::model_filter_rows(rows);
    return true;
  }
  if (cursor <= command[3].size()) return false;
  std::string blocks;
  storage::append_block_rows({cursor - command[3].size() - 1, command[3]}, blocks);
  change_rows(rows, storage::FilterChange::kPutBlocks, blocks);
  return true;
}

}  // namespace kvorum::simulation
