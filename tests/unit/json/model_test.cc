// Random documents, paths and edits, compared with the same on nlohmann's trees.
#include <gtest/gtest.h>

#include <functional>
#include <nlohmann/json.hpp>
#include <random>

#include "base/text.h"
#include "storage/json/cbor.h"
#include "storage/json/editor.h"
#include "storage/json/merge.h"
#include "storage/json/syntax_error.h"
#include "storage/json/text.h"

namespace kvorum::json {
namespace {

using Tree = nlohmann::ordered_json;
using Nodes = std::vector<const Tree*>;

enum class Change { kReplace, kRemove, kAppend, kInsert, kTrim, kAddMember, kCount };

// A copy of the tree in which the chosen nodes are changed.
Tree changed(const Tree& node, const Nodes& nodes, Change change, const Tree& value) {
  const auto chosen = [&](const Tree& one) { return std::ranges::count(nodes, &one) > 0; };
  if (chosen(node) && change == Change::kReplace) return value;
  if (!node.is_structured()) return node;
  Tree copy(node.type());
  for (const auto& child : node.items()) {
    if (change == Change::kRemove && chosen(child.value())) continue;
    (node.is_array() ? copy[copy.size()] : copy[child.key()]) =
        changed(child.value(), nodes, change, value);
  }
  if (chosen(node) && node.is_object() && change == Change::kAddMember) copy["new"] = value;
  if (!chosen(node) || !node.is_array()) return copy;
  if (change == Change::kAppend) copy.push_back(value);
  if (change == Change::kInsert && !copy.empty()) copy.insert(copy.begin(), value);
  if (change == Change::kTrim) return copy.size() > 1 ? Tree::array({copy[1]}) : Tree::array();
  return copy;
}

std::optional<Edit> edit_of(std::string_view text, const Matches& matches, Change change,
                            std::string_view value) {
  Editor editor(text);
  if (change == Change::kRemove) editor.remove(outermost(matches));
  for (const Match& match : matches) {
    const Kind kind = kind_of(match.in(text));
    if (change == Change::kReplace) editor.replace(match, value);
    if (change == Change::kAddMember && kind == Kind::kObject)
      editor.add_member(match, "\"new\"", value);
    if (kind != Kind::kArray) continue;
    const size_t size = count_children(match.in(text));
    if (change == Change::kAppend) editor.append_to_array(match, value);
    if (change == Change::kInsert && size > 0)
      editor.insert_before(element_at(text, match, 0), value);
    if (change == Change::kTrim && size < 2) editor.replace(match, "[]");
    if (change == Change::kTrim && size > 1)
      editor.keep_range(match, element_at(text, match, 1), element_at(text, match, 1));
  }
  return editor.finish().value();
}

// As a reader of the log does, by verb, path and operand alone.
Tree replayed(Tree tree, const Edit& edit) {
  EXPECT_EQ(edit.path.find('\\'), std::string::npos);
  const Path path = parse_path(edit.path).value();
  Tree* node = &tree;
  for (const Step& step : path.steps) {
    const Selector& selector = step.selectors[0];
    node = selector.type == Selector::kName
               ? &(*node)[Tree::parse(selector.name).get<std::string>()]
               : &node->at(static_cast<size_t>(selector.start));
  }
  if (edit.verb == Edit::Verb::kDelete) {
    tree = changed(tree, {node}, Change::kRemove, {});
    EXPECT_FALSE(tree.empty());
    return tree;
  }
  if (edit.verb == Edit::Verb::kAppend) node = &(*node)[node->size()];
  *node = Tree::parse(edit.bytes.substr(edit.operand_offset));
  return tree;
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
    return names[below(below(2) == 0 ? 2 : 6)];
  }

  Tree tree(int depth) {
    const int choice = below(depth == 0 ? 5 : 16);
    if (choice < 5)
      return Tree::array({nullptr, true, below(5) - 1, below(3) + 0.5, name()})[choice];
    Tree node = choice % 2 == 0 ? Tree::array() : Tree::object();
    for (int i = below(5); i > 0; --i)
      (node.is_array() ? node[node.size()] : node[name()]) = tree(depth - 1);
    return node;
  }

  ModelSelector selector() {
    const int start = below(7) - 3, end = below(9) - 4, stride = 1 + below(2), choice = below(5);
    const std::string wanted = name();
    const std::string texts[] = {"*", Tree(wanted).dump(), base::concat("?(@<", end, "||@.a)"),
                                 base::concat(start), base::concat(start, ":", end, ":", stride)};
    const auto selects = [=](const Tree& parent, const std::string& key, const Tree& child) {
      if (choice < 2) return choice == 0 || key == wanted;
      if (choice == 2)
        return (child.is_number() && child.get<double>() < end) || child.contains("a");
      if (!parent.is_array()) return false;
      const int index = std::stoi(key), size = static_cast<int>(parent.size());
      if (choice == 3) return index == start || index == start + (start < 0 ? size : 0);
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
    std::string path = "$";
    Nodes nodes = {&document};
    for (int i = below(3) + (kind == Change::kRemove); i > 0; --i) nodes = step(nodes, path);
    SCOPED_TRACE(base::concat(text, " ", path, " ", static_cast<int>(kind)));
    const Matches matches = find_matches(text, parse_path(path).value().steps).value();
    ASSERT_EQ(matches.size(), nodes.size());
    for (size_t i = 0; i < nodes.size(); ++i) ASSERT_EQ(matches[i].in(text), nodes[i]->dump());

    std::string result = text;
    if (const std::optional<Edit> edit = edit_of(text, matches, kind, value.dump())) {
      edit->apply_to(result);
      ASSERT_EQ(replayed(document, *edit).dump(), result);
    }
    ASSERT_EQ(result, changed(document, nodes, kind, value).dump());
  }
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
    const auto edit = edit_of(text, find_matches(text, all.steps).value(), change(), "1");
    ASSERT_TRUE(!edit || edit->offset + edit->removed <= text.size());
  }
}

}  // namespace
}  // namespace kvorum::json
