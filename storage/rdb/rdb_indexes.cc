// The list is a count, and for each index: its name, flags, fields, the rule for its keys, stop
// words and synonyms if the flags say so, its idle time, and its aliases. The layout of the fields
// changes with each version. Every part says what it is, so they are passed over up to the rule.
#include "storage/rdb/rdb_indexes.h"

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "storage/rdb/rdb_module.h"
#include "storage/rdb/rdb_skip.h"

namespace kvorum::storage {
namespace {

struct IndexListPart {
  uint64_t kind = rdb_module::kEnd;
  uint64_t number = 0;
  std::string text = {};
};

class IndexListParser {
 public:
  IndexListParser(std::span<const IndexListPart> parts, uint64_t version)
      : rest_(parts), version_(version) {}

  std::optional<std::vector<RdbIndex>> parse() {
    std::vector<RdbIndex> all;
    for (uint64_t left = number(); ok_ && left > 0; --left) all.push_back(index());
    if (!ok_ || !rest_.empty()) return std::nullopt;
    return all;
  }

 private:
  // Null, and no longer ok_, if the next part is of another kind.
  const IndexListPart* take(uint64_t kind) {
    ok_ = ok_ && !rest_.empty() && rest_.front().kind == kind;
    if (!ok_) return nullptr;
    const IndexListPart* part = &rest_.front();
    rest_ = rest_.subspan(1);
    return part;
  }
  uint64_t number() {
    const IndexListPart* part = take(rdb_module::kUnsigned);
    return part == nullptr ? 0 : part->number;
  }
  std::string_view text() {
    const IndexListPart* part = take(rdb_module::kString);
    std::string_view found = part == nullptr ? std::string_view() : std::string_view(part->text);
    if (found.ends_with('\0')) found.remove_suffix(1);
    return found;
  }
  std::vector<std::string> texts() {
    std::vector<std::string> all;
    for (uint64_t left = number(); ok_ && left > 0; --left) all.emplace_back(text());
    return all;
  }

  // The type of the keys, their prefixes, four optional texts, a score and a language.
  void skip_rule() {
    constexpr uint64_t kWithIndexAll = 24;
    const std::string_view type = text();
    ok_ = ok_ && (type == "HASH" || type == "JSON");
    texts();
    for (int i = 0; i < 4; ++i) {
      const uint64_t present = number();
      ok_ = ok_ && present <= 1;
      if (present == 1) text();
    }
    take(rdb_module::kDouble);
    number();
    if (version_ >= kWithIndexAll) number();
  }

  void skip_fields_and_rule() {
    if (!ok_) return;
    for (std::span<const IndexListPart> from = rest_; !from.empty(); from = from.subspan(1)) {
      rest_ = from;
      ok_ = true;
      skip_rule();
      if (ok_) return;
    }
    ok_ = false;
  }

  RdbIndex index() {
    constexpr uint64_t kStopWords = 0x8, kSynonyms = 0x100, kTemporary = 0x200, kPhonetic = 0x400;
    RdbIndex found{.name = std::string(text())};
    const uint64_t flags = number();
    found.is_temporary = (flags & kTemporary) != 0;
    found.has_synonyms = (flags & kSynonyms) != 0;
    found.has_phonetic_field = (flags & kPhonetic) != 0;
    skip_fields_and_rule();
    if ((flags & kStopWords) != 0) texts();
    for (uint64_t left = found.has_synonyms ? number() : 0; ok_ && left > 0; --left) {
      text();
      texts();
    }
    number();
    found.aliases = texts();
    return found;
  }

  std::span<const IndexListPart> rest_;
  const uint64_t version_;
  bool ok_ = true;
};

bool take_index_list_part(RdbInput& input, IndexListPart& part) {
  if (!input.take_length(part.kind)) return false;
  switch (part.kind) {
    case rdb_module::kEnd:
      return true;
    case rdb_module::kSigned:
    case rdb_module::kUnsigned:
      return input.take_length(part.number);
    case rdb_module::kFloat:
      return input.skip(sizeof(float));
    case rdb_module::kDouble:
      return input.skip(sizeof(double));
    case rdb_module::kString: {
      std::string_view text;
      if (!input.take_string(text)) return false;
      part.text = text;
      return true;
    }
    default:
      return input.refuse("a module's value with a part of an unknown type");
  }
}

}  // namespace

bool take_module_data(RdbInput& input, RdbIndexes& indexes) {
  constexpr uint64_t kVersionBits = 1023, kIndexListId = rdb_module::id_of("ft_index0", 0);
  constexpr size_t kMostBytes = size_t{64} << 20;
  // After the id: whether it is to be loaded before the keys or after them.
  uint64_t id = 0, ignored = 0;
  if (!input.take_length(id) || !input.take_length(ignored) || !input.take_length(ignored))
    return false;
  if ((id & ~kVersionBits) != kIndexListId) return skip_module_parts(input);
  indexes = {.state = RdbIndexes::State::kUnreadable};
  std::vector<IndexListPart> parts;
  for (size_t bytes = 0; bytes < kMostBytes;) {
    IndexListPart part;
    if (!take_index_list_part(input, part)) return false;
    if (part.kind == rdb_module::kEnd) {
      if (auto all = IndexListParser(parts, id & kVersionBits).parse())
        indexes = {.state = RdbIndexes::State::kRead, .all = *std::move(all)};
      return true;
    }
    bytes += sizeof(part) + part.text.size();
    parts.push_back(std::move(part));
  }
  return skip_module_parts(input);
}

}  // namespace kvorum::storage
