// Says in words how a reply of the source differs from that of the copy. The functions that compare
// return an empty text if there is no difference. Pure functions.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>

#include "resp/reply_reader.h"

namespace kvorum::compare {

// A longer value is truncated in the text of a difference.
inline constexpr size_t kShownValueBytes = 40;

// Any two errors are the same.
[[nodiscard]] bool is_same(const resp::Reply& one, const resp::Reply& other);
// Of a reply that is name, value, name, value … Null if it has no such name.
[[nodiscard]] const resp::Reply* find_field(const resp::Reply& fields, std::string_view name);

// "<what>: <source> at the source, <copy> in the copy". Does not compare the two texts.
[[nodiscard]] std::string contrast(std::string_view what, std::string_view source,
                                   std::string_view copy);
[[nodiscard]] std::string contrast(std::string_view what, const resp::Reply& source,
                                   const resp::Reply& copy);
// Leaves out the fields that one of the servers is too old to have.
[[nodiscard]] std::string contrast_fields(std::string_view what, const resp::Reply& source,
                                          const resp::Reply& copy,
                                          std::initializer_list<std::string_view> names);
// Of lists of groups, consumers or libraries, in any order.
[[nodiscard]] std::string contrast_lists(std::string_view what, std::string_view name_field,
                                         const resp::Reply& source, const resp::Reply& copy,
                                         std::initializer_list<std::string_view> names);
// Names the first place where two normalised JSON values differ. An empty text is a missing value.
[[nodiscard]] std::string contrast_json(const std::string& path, std::string_view source,
                                        std::string_view copy);

}  // namespace kvorum::compare
