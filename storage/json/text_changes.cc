#include "storage/json/text_changes.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "storage/json/location.h"

namespace kvorum::json {
namespace {

// Each further edit becomes a command, with a name and a key, and takes memory until it is logged.
constexpr size_t kBytesOfAnEdit = 64;
// A replica takes some tenths of a second for that.
constexpr size_t kMostMovedBytes = size_t{2} << 30;

std::string_view bytes_of(const TextChanges& changes, const TextChange& change) {
  return between(changes.new_bytes, change.bytes_begin, change.bytes_end);
}

// Makes an edit for each change, as long as they fit into the room.
class SeparateEdits {
 public:
  SeparateEdits(const TextChanges& changes, Locator& locator, size_t room,
                const MayAllocate& may_allocate)
      : changes_(changes),
        text_(changes.document.text),
        locator_(locator),
        room_(room),
        may_allocate_(may_allocate) {}

  // Empty if they do not fit, or a path is not portable.
  Edits make() {
    base::LongLoop loop;
    for (const TextChange& change : changes_.all) {
      loop.step(16);
      if (!add_change(change)) return {};
    }
    return std::move(edits_);
  }

 private:
  // A reader of the log gets so many commands, and each moves the text behind it.
  bool add(Edit edit, size_t commands = 1) {
    const size_t bytes = edit.bytes.size() + commands * (edit.path.size() + kBytesOfAnEdit) -
                         (edits_.empty() ? kBytesOfAnEdit : 0);
    if (edit.bytes.size() != edit.removed) moved_ += commands * (text_.size() - edit.offset);
    if (moved_ > kMostMovedBytes) return false;
    if (bytes > room_ || !may_grow(edits_, 1, may_allocate_)) return false;
    room_ -= bytes;
    edits_.push_back(std::move(edit));
    return true;
  }

  bool add_change(const TextChange& change) {
    const bool of_elements = change.verb == Verb::kInsert ||
                             (change.verb == Verb::kDelete && text_[change.subject] == '[');
    const size_t named = of_elements ? first_child_of(change) : change.subject;
    const bool scans_once = changes_.all.size() == 1 && changes_.document.index == nullptr;
    Location location =
        scans_once ? locate_value(text_, named) : locator_.common_ancestor(named, named);
    if (location.begin != named) return false;
    if (change.verb == Verb::kDelete && !of_elements) return remove_members(change, location.path);

    const std::string_view bytes = bytes_of(changes_, change);
    if (!may_allocate_(bytes.size() + location.path.size())) return false;
    Edit edit = {change.begin, change.end - change.begin, base::copy_of_long(bytes), change.verb,
                 std::move(location.path)};
    const bool adds_at_end = change.verb == Verb::kAppend || change.verb == Verb::kAddMembers;
    if (adds_at_end && bytes.starts_with(',')) edit.operand_offset = 1;
    if (change.verb == Verb::kAddMembers && !name_members(edit)) return false;
    edit.operand_size = bytes.size() - edit.operand_offset - (change.verb == Verb::kInsert ? 1 : 0);
    if (change.verb == Verb::kAddMembers)
      return add(std::move(edit), std::max<size_t>(change.children, 1));
    if (change.children > 1)
      edit.path.insert(edit.path.size() - 1, base::concat(":", location.number + change.children));
    return add(std::move(edit));
  }

  size_t first_child_of(const TextChange& change) const {
    return change.begin + (byte_at(text_, change.begin) == ',' ? 1 : 0);
  }

  // A single one is a JSON.SET of its own.
  static bool name_members(Edit& edit) {
    const std::string_view bytes = edit.bytes;
    base::LongLoop loop;
    for (size_t at = edit.operand_offset; at < bytes.size(); loop.step()) {
      const size_t colon = string_end(bytes, at), end = value_end(bytes, colon + 1);
      const std::string_view name = between(bytes, at, colon);
      if (!is_portable_name(name)) return false;
      if (at == edit.operand_offset && end == bytes.size() && colon < end) {
        append_name_to_path(edit.path, name);
        edit.verb = Verb::kSet;
        edit.operand_offset = colon + 1;
      }
      at = end + 1;
    }
    return true;
  }

  // Each takes the comma on the same side, so the text is valid after each of them.
  bool remove_members(const TextChange& change, const std::string& object_path) {
    const size_t comma_after = byte_at(text_, change.end - 1) == ',' ? 1 : 0;
    Children member(changes_.document, change.subject);
    member.go_before({.offset = first_child_of(change)});
    size_t at = change.begin;
    while (member.count() < change.children && member.next()) {
      if (!is_portable_name(member.name())) return false;
      const size_t end = member.end() + comma_after;
      Edit edit = {.offset = at, .removed = end - at, .verb = Verb::kDelete, .path = object_path};
      append_name_to_path(edit.path, member.name());
      if (!add(std::move(edit))) return false;
      at = end;
    }
    return at == change.end;
  }

  const TextChanges& changes_;
  const std::string_view text_;
  Locator& locator_;
  size_t room_;
  size_t moved_ = 0;
  const MayAllocate& may_allocate_;
  Edits edits_;
};

// The value at this location with all changes, which is `size` long.
Edit set_of(const TextChanges& changes, Location location, size_t size) {
  Edit edit = {.offset = location.begin,
               .removed = location.end - location.begin,
               .path = std::move(location.path)};
  edit.bytes.reserve(size);
  size_t at = location.begin;
  for (const TextChange& change : changes.all) {
    base::append_long(edit.bytes, between(changes.document.text, at, change.begin));
    base::append_long(edit.bytes, bytes_of(changes, change));
    at = change.end;
  }
  base::append_long(edit.bytes, between(changes.document.text, at, location.end));
  edit.operand_size = edit.bytes.size();
  return edit;
}

}  // namespace

absl::StatusOr<Edits> edits_of(const TextChanges& changes, const EditRules& rules,
                               const MayAllocate& may_allocate) {
  const size_t old_size = changes.document.text.size();
  size_t size = old_size;
  for (const TextChange& change : changes.all)
    size = size + (change.bytes_end - change.bytes_begin) - (change.end - change.begin);
  if (size > kMaxTextBytes) return too_long_error();

  Edits edits;
  Location ancestor = {.end = old_size};
  Locator locator(changes.document);
  const bool is_whole = size <= rules.whole_bytes;
  const bool is_single = changes.all.size() == 1 && changes.all[0].children <= 1;
  if (!is_whole && is_single) {
    edits = SeparateEdits(changes, locator, SIZE_MAX, may_allocate).make();
    if (!edits.empty()) return edits;
  }
  if (!is_whole) {
    const auto [first, last] = std::ranges::minmax_element(changes.all, {}, &TextChange::subject);
    ancestor = locator.common_ancestor(first->subject, last->subject);
  }
  const size_t set_size = size - std::min(size, old_size - (ancestor.end - ancestor.begin));
  if (!is_whole && !is_single) {
    edits = SeparateEdits(changes, locator, set_size + ancestor.path.size(), may_allocate).make();
    if (!edits.empty()) return edits;
  }
  if (!may_allocate(set_size)) return no_memory_error();
  edits.push_back(set_of(changes, std::move(ancestor), set_size));
  return edits;
}

}  // namespace kvorum::json
