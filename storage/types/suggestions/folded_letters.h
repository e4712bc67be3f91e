// The letters of a suggestion, without their case. A byte that belongs to no UTF-8 letter counts as
// one, and stays as it is. Pure, any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace kvorum::storage {

// Appends one letter for each of the text, so "ß" becomes "s" as in Redis. Returns their number.
size_t append_folded_letters(std::string_view text, std::string& out);
// The first `count` letters, or all if there are fewer.
[[nodiscard]] std::string_view first_letters(std::string_view text, size_t count);

}  // namespace kvorum::storage
