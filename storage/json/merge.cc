#include "storage/json/merge.h"

#include <utility>
#include <vector>

#include "base/text.h"
#include "storage/json/members.h"
#include "storage/json/scanner.h"

namespace kvorum::json {
namespace {

void append_merged(std::string& out, std::string_view target, std::string_view patch) {
  if (kind_of(patch) != Kind::kObject) return base::append_long(out, patch);
  out += '{';
  const size_t begin = out.size();
  base::LongLoop loop;
  // An empty `change` keeps the member as it is.
  const auto write = [&](std::string_view name, std::string_view old, std::string_view change) {
    loop.step();
    if (change == "null") return;
    if (out.size() > begin) out += ',';
    out.append(name) += ':';
    change.empty() ? base::append_long(out, old) : append_merged(out, old, change);
  };
  Members changes(patch);
  for (Children old(kind_of(target) == Kind::kObject ? target : "{}"); old.next();) {
    Members::Member* change = changes.find(old.name());
    // A change that has been used becomes null, so that the next loop skips it.
    write(old.name(), old.value(), change == nullptr ? "" : std::exchange(change->value, "null"));
  }
  for (const Members::Member& change : changes.in_order()) write(change.name, "", change.value);
  out += '}';
}

struct Patched {
  Match member;
  std::string_view patch;
};

// The object's members that are in `changes`, in its order. Their changes become null there.
std::vector<Patched> take_patched(const Document& document, const Match& object, Members& changes) {
  constexpr size_t kMostSeparateScans = 4;
  std::vector<Patched> patched;
  const auto take = [&](Children& member, Members::Member& change) {
    patched.push_back({whole_child(object, member), std::exchange(change.value, "null")});
  };
  Children member(document, object.begin);
  if (changes.in_order().size() > kMostSeparateScans && !member.has_name_table()) {
    while (member.next()) {
      if (Members::Member* change = changes.find(member.name())) take(member, *change);
    }
    return patched;
  }
  base::LongLoop loop;
  for (const Members::Member& change : changes.in_order()) {
    loop.step();
    member = Children(document, object.begin);
    if (member.find_name(change.name)) take(member, *changes.find(change.name));
  }
  std::ranges::sort(patched, [&loop](const Patched& a, const Patched& b) {
    loop.step();
    return a.member.begin < b.member.begin;
  });
  return patched;
}

void merge_members(Editor& editor, const Match& target, std::string_view patch) {
  const Document& document = editor.document();
  if (kind_of(patch) != Kind::kObject) return editor.replace(target, patch);
  if (kind_of(target.in(document.text)) != Kind::kObject)
    return editor.replace(target, merge_patch("", patch));
  Members changes(patch);
  Matches removed;
  for (const Patched& each : take_patched(document, target, changes)) {
    if (each.patch == "null") {
      removed.push_back(each.member);
    } else {
      merge_members(editor, each.member, each.patch);
    }
  }
  std::string added;
  size_t count = 0;
  for (const Members::Member& change : changes.in_order()) {
    if (change.value == "null") continue;
    if (count++ > 0) added += ',';
    added.append(change.name) += ':';
    append_merged(added, "", change.value);
  }
  // New members bring a comma along, so an old one has to stay before them.
  if (!removed.empty() && removed.size() == count_children(document, target.begin))
    return editor.replace(target, base::concat("{", added, "}"));
  editor.remove(removed);
  if (!added.empty()) editor.add_members(target, added, count);
}

}  // namespace

void merge_patch(Editor& editor, const Match& target, std::string_view patch) {
  merge_members(editor, target, patch);
  if (!editor.has_changes()) editor.add_members(target, "", 0);
}

std::string merge_patch(std::string_view target, std::string_view patch) {
  std::string merged;
  append_merged(merged, target, patch);
  return merged;
}

}  // namespace kvorum::json
