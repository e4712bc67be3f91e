// The words of a text field with FOLD. They consist of letters, digits and marks, and are in
// Unicode's form NFKC with folded case. Latin and Greek letters lose their accents, so "L’Été"
// gives "l" and "ete". In other scripts a mark can make another word, so it stays. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "storage/search/words.h"

namespace kvorum::search {

void for_each_folded_word(std::string_view text, VisitWord visit);
// The same words, with a blank between them.
[[nodiscard]] std::string fold_words(std::string_view text);
// Stemmers go by accents, as in the Spanish ending "-ación". So a field with FOLD also has each
// word as it is written, in lower case and composed. Empty if that is the folded word.
// REQUIRES: both are from for_each_folded_word().
[[nodiscard]] std::string accented_form(std::string_view word, std::string_view source);
// For a term of such a field. Only stems lead to these forms: patterns and corrections skip them.
[[nodiscard]] bool is_accented_form(std::string_view term);

}  // namespace kvorum::search
