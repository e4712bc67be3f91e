#include "storage/json/editor.h"

#include "storage/json/limits.h"
#include "storage/json/location.h"

namespace kvorum::json {

void Editor::replace(const Match& match, std::string_view value) {
  check_depth(match.depth, value);
  add({match.begin, match.begin, match.end}, {value});
}

void Editor::add_member(const Match& object, std::string_view name, std::string_view value) {
  check_depth(object.depth + 1, value);
  const Meaning meaning = is_portable_name(name) ? Meaning::kAddsMember : Meaning::kOther;
  add({object.begin, object.end - 1, object.end - 1, meaning},
      {comma_for(object), name, ":", value});
}

void Editor::append_to_string(const Match& string, std::string_view quoted) {
  add({string.begin, string.end - 1, string.end}, {quoted.substr(1)});
}

void Editor::append_to_array(const Match& array, std::string_view values) {
  check_depth(array.depth + 1, values);
  add({array.begin, array.end - 1, array.end - 1, Meaning::kAppends}, {comma_for(array), values});
}

void Editor::insert_before(const Match& element, std::string_view values) {
  check_depth(element.depth, values);
  add({element.parent, element.begin, element.begin}, {values, ","});
}

void Editor::keep_range(const Match& array, const Match& first, const Match& last) {
  if (array.begin + 1 < first.begin) add({array.begin, array.begin + 1, first.begin});
  if (last.end + 1 < array.end) add({array.begin, last.end, array.end - 1});
}

void Editor::remove(const Matches& matches) {
  for (size_t i = 0; i < matches.size();) {
    const Match& first = matches[i];
    Splice splice = {first.parent, first.name_begin, first.end, Meaning::kRemovesChild,
                     first.begin};
    // Neighbours are removed together, with one of the commas around them.
    for (++i; i < matches.size() && matches[i].name_begin == splice.end + 1; ++i) {
      splice.end = matches[i].end;
      splice.meaning = Meaning::kOther;
    }
    if (byte_at(document_, splice.end) == ',') {
      ++splice.end;
    } else if (byte_at(document_, splice.begin - 1) == ',') {
      --splice.begin;
    } else if (first.depth == 1) {
      splice.meaning = Meaning::kOther;  // a JSON.DEL that empties the root would delete the key
    }
    add(splice);
  }
}

bool Editor::expect_text(size_t bytes) {
  if (ok() && new_bytes_.size() + bytes > kMaxTextBytes) fail(too_long_error());
  if (ok() && !may_grow(new_bytes_, bytes, may_allocate_)) fail(no_memory_error());
  return ok();
}

absl::StatusOr<std::optional<Edit>> Editor::finish() {
  if (!ok()) return status_;
  if (splices_.empty()) return std::optional<Edit>();
  sort_and_drop_covered();
  size_t size = document_.size();
  for (const Splice& splice : splices_) {
    size = size + (splice.bytes_end - splice.bytes_begin) - (splice.end - splice.begin);
  }
  if (size > kMaxTextBytes) return too_long_error();
  std::optional<Edit> edit = splices_.size() == 1 ? short_edit(splices_[0]) : std::nullopt;
  if (!edit) edit = edit_of_ancestor(size);
  if (!edit) return no_memory_error();
  return edit;
}

void Editor::add(Splice splice, std::initializer_list<std::string_view> parts) {
  loop_.step();
  splice.bytes_begin = static_cast<uint32_t>(new_bytes_.size());
  for (const std::string_view part : parts) {
    if (!expect_text(part.size())) return;
    base::append_long(new_bytes_, part);
  }
  splice.bytes_end = static_cast<uint32_t>(new_bytes_.size());
  if (ok() && !may_grow(splices_, 1, may_allocate_)) fail(no_memory_error());
  if (ok()) splices_.push_back(splice);
}

void Editor::check_depth(size_t depth, std::string_view values) {
  if (ok() && depth > 0 && depth + depth_of(values) > kMaxDepth) fail(too_deep_error());
}

std::string_view Editor::comma_for(const Match& container) const {
  return is_empty_container(container.in(document_)) ? "" : ",";
}

void Editor::sort_and_drop_covered() {
  // Where two begin at the same byte, the one that changes the outer value comes first.
  const auto earlier = [this](const Splice& a, const Splice& b) {
    loop_.step();
    return a.begin != b.begin ? a.begin < b.begin : a.subject < b.subject;
  };
  if (!std::ranges::is_sorted(splices_, earlier)) std::ranges::sort(splices_, earlier);
  size_t last = 0;
  for (const Splice& splice : splices_) {
    if (splice.begin >= splices_[last].end && earlier(splices_[last], splice))
      splices_[++last] = splice;
  }
  splices_.resize(last + 1);
}

std::optional<Edit> Editor::short_edit(const Splice& splice) const {
  if (splice.meaning == Meaning::kOther) return std::nullopt;
  const bool removes = splice.meaning == Meaning::kRemovesChild;
  const size_t named = removes ? splice.child : splice.subject;
  Location location = common_ancestor(document_, named, named);
  if (location.begin != named) return std::nullopt;

  const std::string_view bytes = between(new_bytes_, splice.bytes_begin, splice.bytes_end);
  Edit edit = {.offset = splice.begin,
               .removed = splice.end - splice.begin,
               .bytes = base::copy_of_long(bytes),
               .verb = removes ? Edit::Verb::kDelete : Edit::Verb::kAppend,
               .path = std::move(location.path),
               .operand_offset = bytes.starts_with(',') ? 1u : 0u};
  if (splice.meaning == Meaning::kAddsMember) {
    const size_t colon = string_end(bytes, edit.operand_offset);
    append_name_to_path(edit.path, between(bytes, edit.operand_offset, colon));
    edit.verb = Edit::Verb::kSet;
    edit.operand_offset = colon + 1;
  }
  return edit;
}

std::optional<Edit> Editor::edit_of_ancestor(size_t new_document_bytes) const {
  const auto [first, last] = std::ranges::minmax_element(splices_, {}, &Splice::subject);
  Location ancestor = common_ancestor(document_, first->subject, last->subject);
  size_t at = std::min(ancestor.begin, document_.size());
  const size_t end = at == 0 ? document_.size() : value_end(document_, at);
  Edit edit = {.offset = at, .removed = end - at, .path = std::move(ancestor.path)};
  const size_t bytes =
      new_document_bytes - std::min(new_document_bytes, document_.size() - edit.removed);
  if (!may_allocate_(bytes)) return std::nullopt;
  edit.bytes.reserve(bytes);
  for (const Splice& splice : splices_) {
    base::append_long(edit.bytes, between(document_, at, splice.begin));
    base::append_long(edit.bytes, between(new_bytes_, splice.bytes_begin, splice.bytes_end));
    at = splice.end;
  }
  base::append_long(edit.bytes, between(document_, at, end));
  return edit;
}

Match element_at(std::string_view document, const Match& array, int64_t index) {
  Children children(document, array.begin);
  while (children.next() && index > 0) --index;
  Match element = begin_of_child(array, children);
  element.end = static_cast<uint32_t>(children.end());
  return element;
}

}  // namespace kvorum::json
