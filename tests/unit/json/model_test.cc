// Random documents, paths and edits, compared with the same on nlohmann's trees.
#include <gtest/gtest.h>

#include <functional>
#include <nlohmann/json.hpp>
#include <random>

#include "base/text.h"
#include "storage/json/cbor.h"
#include "storage/json/editor.h"
#include "storage/json/index.h"
#include "storage/json/merge.h"
#include "storage/json/syntax_error.h"
#include "storage/json/text.h"

namespace kvorum::json {
namespace {

using Tree = nlohmann::ordered_json;
using Nodes = std::vector<const Tree*>;

enum class Change {
  kReplace,
  kRemove,
  kAppend,
  kInsert,
  kTrim,
  kAddMember,
  kExtend,
  kMerge,
  kCount
};

constexpr const char* kNewName = "new";

// A copy of the tree in which the chosen nodes are changed.
Tree changed(const Tree& node, const Nodes& nodes, Change change, const Tree& value) {
  const auto chosen = [&](const Tree& one) { return std::ranges::count(nodes, &one) > 0; };
  if (chosen(node) && change == Change::kReplace) return value;
  if (chosen(node) && change == Change::kMerge) {
    Tree merged = node;
    merged.merge_patch(value);
    return merged;
  }
  if (chosen(node) && change == Change::kExtend && node.is_string())
    return node.get<std::string>() + "\"x";
  if (!node.is_structured()) return node;
  Tree copy(node.type());
  for (const auto& child : node.items()) {
    if (change == Change::kRemove && chosen(child.value())) continue;
    (node.is_array() ? copy[copy.size()] : copy[child.key()]) =
        changed(child.value(), nodes, change, value);
  }
  if (chosen(node) && node.is_object() && change == Change::kAddMember) copy[kNewName] = value;
  if (!chosen(node) || !node.is_array()) return copy;
  if (change == Change::kAppend) copy.push_back(value);
  if (change == Change::kInsert && !copy.empty())
    copy.insert(copy.begin() + std::ssize(copy) / 2, value);
  if (change == Change::kTrim && !copy.empty()) {
    const auto size = std::ssize(copy);
    return Tree(Tree::array_t(copy.begin() + size / 4, copy.begin() + size * 3 / 4 + 1));
  }
  return copy;
}

Edits edits_for(const Document& document, const Matches& matches, Change change,
                std::string_view value) {
  Editor editor(document);
  if (change == Change::kRemove) editor.remove(outermost(matches));
  for (const Match& match : change == Change::kMerge ? outermost(matches) : matches) {
    const Kind kind = kind_of(match.in(document.text));
    if (change == Change::kReplace) editor.replace(match, value);
    if (change == Change::kMerge) merge_patch(editor, match, value);
    if (change == Change::kExtend && kind == Kind::kString)
      editor.append_to_string(match, R"("\"x")");
    if (change == Change::kAddMember && kind == Kind::kObject) {
      const std::string name = Tree(kNewName).dump();
      Children member(document, match.begin);
      member.find_name(name) ? editor.replace(whole_child(match, member), value)
                             : editor.add_member(match, name, value);
    }
    if (kind != Kind::kArray) continue;
    const size_t size = count_children(document, match.begin);
    if (change == Change::kAppend) editor.append_to_array(match, value);
    if (change == Change::kInsert && size > 0)
      editor.insert_before(element_at(document, match, size / 2), value);
    if (change == Change::kTrim && size > 0) editor.keep_range(match, size / 4, size * 3 / 4, size);
  }
  return editor.finish().value();
}

// Applies the edits to the text, and returns those that undo them.
Edits apply(const Edits& edits, std::string& text, Index* index = nullptr) {
  Edits undo;
  std::vector<Index::Change> changes;
  size_t shift = 0;
  for (const Edit& edit : edits) {
    changes.push_back({edit.offset, edit.removed, edit.bytes.size()});
    undo.push_back(
        {edit.offset + shift, edit.bytes.size(), text.substr(edit.offset + shift, edit.removed)});
    text.replace(edit.offset + shift, edit.removed, edit.bytes);
    shift += edit.bytes.size() - edit.removed;
  }
  EXPECT_TRUE(index == nullptr || index->follow(text, changes));
  return undo;
}

// As a reader of the log does, by verb, path and operand alone.
void replay(Tree& tree, const Edit& edit) {
  EXPECT_EQ(edit.path.find('\\'), std::string::npos);
  const Path path = parse_path(edit.path).value();
  const std::string operand = edit.bytes.substr(edit.operand_offset, edit.operand_size);
  Tree *node = &tree, *parent = nullptr;
  for (const Step& step : path.steps) {
    const Selector& selector = step.selectors[0];
    parent = node;
    node = selector.type == Selector::kName
               ? &(*node)[Tree::parse(selector.name).get<std::string>()]
               : &node->at(static_cast<size_t>(selector.start));
  }
  const Selector last = path.is_root() ? Selector() : path.steps.back().selectors[0];
  if (edit.verb == Verb::kSet) *node = Tree::parse(operand);
  if (edit.verb == Verb::kAppend) node->push_back(Tree::parse(operand));
  if (edit.verb == Verb::kInsert)
    parent->insert(parent->begin() + last.start, Tree::parse(operand));
  if (edit.verb == Verb::kAddMembers) node->update(Tree::parse("{" + operand + "}"));
  if (edit.verb == Verb::kExtendString)
    *node = node->get<std::string>() + Tree::parse('"' + operand + '"').get<std::string>();
  if (edit.verb != Verb::kDelete) return;
  if (last.type == Selector::kName) {
    parent->erase(Tree::parse(last.name).get<std::string>());
  } else {
    const int64_t end = last.type == Selector::kSlice ? last.end : last.start + 1;
    parent->erase(parent->begin() + last.start, parent->begin() + end);
  }
  EXPECT_FALSE(tree.empty()) << "Redis would delete the key";
}

std::string replayed(Tree tree, const Edits& edits) {
  for (auto edit = edits.rbegin(); edit != edits.rend(); ++edit) replay(tree, *edit);
  return tree.dump();
}

void add_with_descendants(const Tree& node, Nodes& out) {
  out.push_back(&node);
  if (!node.is_structured()) return;
  for (const Tree& child : node) add_with_descendants(child, out);
}

class JsonModel : public testing::Test {
 protected:
  struct ModelSelector {
    std::string text;
    std::function<bool(const Tree& parent, const std::string& key, const Tree& child)> selects;
  };

  int below(size_t count) { return static_cast<int>(random_() % count); }
  std::string name() {
    const char* const names[] = {"a", "b", "", "],{", "\"\\", "é\n"};
    if (wide && below(50) != 0) return base::concat("n", below(60));
    return names[below(below(2) == 0 ? 2 : 6)];
  }

  Tree tree(int depth) {
    const int choice = below(depth == 0 ? 5 : 16);
    if (choice < 5)
      return Tree::array({nullptr, true, below(5) - 1, below(3) + 0.5, name()})[choice];
    Tree node = choice % 2 == 0 ? Tree::array() : Tree::object();
    for (int i = below(wide && below(depth + 1) != 0 ? 24 : 5); i > 0; --i)
      (node.is_array() ? node[node.size()] : node[name()]) = tree(depth - 1);
    return node;
  }

  ModelSelector selector() {
    const int far = wide ? 3 : 1;
    const int start = below(7 * far) - 3 * far, end = below(9 * far) - 4 * far,
              stride = 1 + below(2), choice = below(5);
    const std::string wanted = name();
    const std::string texts[] = {"*", Tree(wanted).dump(), base::concat("?(@<", end, "||@.a)"),
                                 base::concat(start), base::concat(start, ":", end, ":", stride)};
    const auto selects = [=](const Tree& parent, const std::string& key, const Tree& child) {
      if (choice < 2) return choice == 0 || key == wanted;
      if (choice == 2)
        return (child.is_number() && child.get<double>() < end) || child.contains("a");
      if (!parent.is_array()) return false;
      const int index = std::stoi(key), size = static_cast<int>(parent.size());
      if (choice == 3) return index == std::max(0, start + (start < 0 ? size : 0));
      const int first = start < 0 ? std::max(0, start + size) : start;
      return index >= first && index < (end < 0 ? end + size : end) &&
             (index - first) % stride == 0;
    };
    return {texts[choice], selects};
  }

  // Adds a random step to the path, and returns what it selects below `nodes`.
  Nodes step(const Nodes& nodes, std::string& path) {
    const bool descends = below(3) == 0;
    std::vector<ModelSelector> selectors = {selector()};
    path += base::concat(descends ? "..[" : "[", selectors[0].text);
    if (below(3) == 0) path += "," + selectors.emplace_back(selector()).text;
    path += "]";
    Nodes parents, next;
    for (const Tree* node : nodes)
      descends ? add_with_descendants(*node, parents) : parents.push_back(node);
    for (const Tree* parent : parents) {
      if (!parent->is_structured()) continue;
      for (const ModelSelector& one : selectors) {
        for (const auto& child : parent->items()) {
          if (one.selects(*parent, child.key(), child.value())) next.push_back(&child.value());
        }
      }
    }
    return next;
  }

  std::string damaged(std::string text) {
    constexpr std::string_view kBytes = "[]{}\",:\\ 019.eE-+tudf\n\x01\xc3\xed\xa0";
    for (int i = below(3); i >= 0; --i) {
      const int at = below(text.size() + 1), removed = below(3), added = below(2);
      text.replace(at, removed, added, kBytes[below(kBytes.size())]);
    }
    return text;
  }
  Change change() { return static_cast<Change>(below(static_cast<size_t>(Change::kCount))); }

  // Returns a random path, and what it selects.
  Nodes select(const Tree& document, Change kind, std::string& path) {
    Nodes nodes = {&document};
    path = "$";
    for (int i = below(3) + (kind == Change::kRemove); i > 0; --i) nodes = step(nodes, path);
    return nodes;
  }

  bool wide = false;  // containers have dozens of children

 private:
  // --gtest_shuffle with --gtest_repeat tries other seeds.
  std::mt19937 random_{GTEST_FLAG_GET(shuffle)
                           ? static_cast<unsigned>(testing::UnitTest::GetInstance()->random_seed())
                           : 1};
};

TEST_F(JsonModel, PathsAndEditsAgree) {
  for (int round = 0; round < 4000; ++round) {
    const Tree document = tree(3), value = tree(1);
    const std::string text = document.dump();
    const Change kind = change();
    std::string path;
    const Nodes nodes = select(document, kind, path);
    SCOPED_TRACE(base::concat(text, " ", path, " ", static_cast<int>(kind)));
    const Matches matches = find_matches(text, parse_path(path).value().steps).value();
    ASSERT_EQ(matches.size(), nodes.size());
    for (size_t i = 0; i < nodes.size(); ++i) ASSERT_EQ(matches[i].in(text), nodes[i]->dump());

    std::string result = text;
    const Edits edits = edits_for(text, matches, kind, value.dump());
    apply(edits, result);
    ASSERT_EQ(replayed(document, edits), result);
    ASSERT_EQ(result, changed(document, nodes, kind, value).dump());
  }
}

// Each child of each container is found by its number and by its name.
void expect_index_is_right(const Document& document, size_t begin = 0) {
  ASSERT_EQ(document.value_end(begin), value_end(document.text, begin));
  Children scanned(document.text, begin);
  while (scanned.next()) {
    Children by_number(document, begin), by_name(document, begin);
    ASSERT_TRUE(by_number.find_number(scanned.count() - 1));
    ASSERT_EQ(by_number.begin(), scanned.begin());
    if (document.text[begin] == '{') {
      ASSERT_TRUE(by_name.find_name(scanned.name()));
      ASSERT_EQ(by_name.begin(), scanned.begin());
    }
    expect_index_is_right(document, scanned.begin());
  }
  ASSERT_EQ(count_children(document, begin), scanned.count());
}

TEST_F(JsonModel, AnIndexFollowsEditsAndTheirUndo) {
  wide = true;
  const auto memory = std::make_shared<IndexMemory>();
  size_t several = 0;
  for (int round = 0; round < 60; ++round) {
    Tree document = tree(2 + round % 2);
    std::string text = document.dump();
    const IndexSizes sizes = {size_t{40} << below(3), size_t{4} << below(4)};
    Index index(text, memory, sizes);
    for (int edit = 0; edit < 40 && text.size() < 30'000; ++edit) {
      const Change kind = change();
      const Tree value = tree(below(3));
      std::string path;
      const Nodes nodes = select(document, kind, path);
      SCOPED_TRACE(base::concat(text, " ", path, " ", static_cast<int>(kind), " ", value.dump()));
      const Matches matches = find_matches({text, &index}, parse_path(path).value().steps).value();
      ASSERT_EQ(matches.size(), nodes.size());
      const Edits edits = edits_for({text, &index}, matches, kind, value.dump());
      if (edits.empty() || edits[0].replaces_root() || edits.size() > 256) continue;
      several += edits.size() > 1;
      const Edits undo = apply(edits, text, &index);
      ASSERT_EQ(replayed(document, edits), text);
      ASSERT_EQ(changed(document, nodes, kind, value).dump(), text);
      if (below(2) == 0) apply(undo, text, &index);
      document = Tree::parse(text);
      ASSERT_NO_FATAL_FAILURE(expect_index_is_right({text, &index}));
    }
    ASSERT_EQ(memory->used_bytes, index.memory_bytes());
  }
  EXPECT_EQ(memory->used_bytes, 0u);
  EXPECT_GT(several, 50u);
}

TEST_F(JsonModel, TextCborMergeAndEqualityAgree) {
  for (int round = 0; round < 1000; ++round) {
    Tree document = tree(3);
    const Tree patch = tree(3);
    const std::string text = document.dump();
    ASSERT_EQ(normalize(document.dump(2, ' ', true)).value(), text);
    std::string cbor;
    Tree::to_cbor(document, cbor);
    ASSERT_EQ(text_of_cbor(cbor).value(), text);
    const std::string sorted = nlohmann::json::parse(text).dump();
    ASSERT_TRUE(equal_documents(text, sorted));
    if (const auto other = normalize(damaged(text)); other.ok()) {
      ASSERT_EQ(equal_documents(sorted, *other), nlohmann::json::parse(*other).dump() == sorted);
    }
    document.merge_patch(patch);
    ASSERT_EQ(merge_patch(text, patch.dump()), document.dump());
  }
}

TEST_F(JsonModel, DamagedTextIsRefusedAndCanBeScanned) {
  const Path all = parse_path("$..[*,-1,?(@>'a'||@==$[0])]").value();
  for (int round = 0; round < 5000; ++round) {
    std::string text = damaged(tree(2).dump(-1, ' ', round % 2 == 0));
    SCOPED_TRACE(text);
    const auto normal = normalize(text);
    ASSERT_EQ(normal.ok(), Tree::accept(text));
    ASSERT_EQ(normal.status(), find_syntax_error(text));
    ASSERT_TRUE(!normal.ok() || Tree::parse(*normal) == Tree::parse(text));
    Index index(text, std::make_shared<IndexMemory>(), {8, 2});
    const Document document(text, round % 3 == 0 ? nullptr : &index);
    for (const Edit& edit :
         edits_for(document, find_matches(document, all.steps).value(), change(), "1"))
      ASSERT_LE(edit.offset + edit.removed, text.size());
  }
}

}  // namespace
}  // namespace kvorum::json
