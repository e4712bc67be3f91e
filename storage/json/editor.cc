#include "storage/json/editor.h"

#include "storage/json/limits.h"

namespace kvorum::json {

void Editor::replace(const Match& match, std::string_view value) {
  check_depth(match.depth, value);
  add({Verb::kSet, match.begin, match.begin, match.end}, {value});
}

void Editor::add_member(const Match& object, std::string_view name, std::string_view value) {
  check_depth(object.depth + 1, value);
  add({Verb::kAddMembers, object.begin, object.end - 1, object.end - 1},
      {comma_for(object), name, ":", value});
}

void Editor::add_members(const Match& object, std::string_view members, size_t count) {
  check_depth(object.depth + 1, members);
  add({Verb::kAddMembers, object.begin, object.end - 1, object.end - 1,
       static_cast<uint32_t>(count)},
      {members.empty() ? "" : comma_for(object), members});
}

void Editor::append_to_string(const Match& string, std::string_view quoted) {
  add({Verb::kExtendString, string.begin, string.end - 1, string.end - 1},
      {between(quoted, 1, quoted.size() - 1)});
}

void Editor::append_to_array(const Match& array, std::string_view values) {
  check_depth(array.depth + 1, values);
  add({Verb::kAppend, array.begin, array.end - 1, array.end - 1}, {comma_for(array), values});
}

void Editor::insert_before(const Match& element, std::string_view values) {
  check_depth(element.depth, values);
  add({Verb::kInsert, element.parent, element.begin, element.begin}, {values, ","});
}

void Editor::keep_range(const Match& array, size_t first, size_t last, size_t size) {
  if (first > 0) remove_elements(array, 0, first);
  if (last + 1 < size) remove_elements(array, last + 1, size);
}

void Editor::remove_elements(const Match& array, size_t first, size_t end) {
  remove_run(element_at(document_, array, first), element_at(document_, array, end - 1).end,
             end - first);
}

void Editor::remove(const Matches& matches) {
  for (size_t first = 0, next = 0; first < matches.size(); first = next) {
    ++next;
    while (next < matches.size() && matches[next].name_begin == matches[next - 1].end + 1) ++next;
    remove_run(matches[first], matches[next - 1].end, next - first);
  }
}

// One of the commas around them goes too.
void Editor::remove_run(const Match& first, size_t end, size_t count) {
  TextChange change = {Verb::kDelete, first.parent, first.name_begin, static_cast<uint32_t>(end),
                       static_cast<uint32_t>(count)};
  if (byte_at(document_.text, change.end) == ',') {
    ++change.end;
  } else if (byte_at(document_.text, change.begin - 1) == ',') {
    --change.begin;
  }
  add(change);
}

bool Editor::expect_text(size_t bytes) {
  if (ok() && new_bytes_.size() + bytes > kMaxTextBytes) fail(too_long_error());
  if (ok() && !may_grow(new_bytes_, bytes, may_allocate_)) fail(no_memory_error());
  return ok();
}

absl::StatusOr<Edits> Editor::finish(const EditRules& rules) {
  if (!ok()) return status_;
  if (changes_.empty()) return Edits();
  sort_and_drop_covered();
  return edits_of({document_, changes_, new_bytes_}, rules, may_allocate_);
}

void Editor::add(TextChange change, std::initializer_list<std::string_view> parts) {
  loop_.step();
  change.bytes_begin = static_cast<uint32_t>(new_bytes_.size());
  for (const std::string_view part : parts) {
    if (!expect_text(part.size())) return;
    base::append_long(new_bytes_, part);
  }
  change.bytes_end = static_cast<uint32_t>(new_bytes_.size());
  if (ok() && !may_grow(changes_, 1, may_allocate_)) fail(no_memory_error());
  if (ok()) changes_.push_back(change);
}

void Editor::check_depth(size_t depth, std::string_view values) {
  if (ok() && depth > 0 && depth + depth_of(values) > kMaxDepth) fail(too_deep_error());
}

std::string_view Editor::comma_for(const Match& container) const {
  return is_empty_container(container.in(document_.text)) ? "" : ",";
}

void Editor::sort_and_drop_covered() {
  // Where two begin at the same byte, the one that changes the outer value comes first.
  const auto earlier = [this](const TextChange& a, const TextChange& b) {
    loop_.step();
    return a.begin != b.begin ? a.begin < b.begin : a.subject < b.subject;
  };
  if (!std::ranges::is_sorted(changes_, earlier)) std::ranges::sort(changes_, earlier);
  size_t last = 0;
  for (const TextChange& change : changes_) {
    if (change.begin >= changes_[last].end && earlier(changes_[last], change))
      changes_[++last] = change;
  }
  changes_.resize(last + 1);
}

Match element_at(const Document& document, const Match& array, size_t index) {
  Children children(document, array.begin);
  static_cast<void>(children.find_number(index));
  return whole_child(array, children);
}

}  // namespace kvorum::json
