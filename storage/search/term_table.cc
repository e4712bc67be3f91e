#include "storage/search/term_table.h"

#include <array>
#include <bit>
#include <utility>

#include "base/check.h"
#include "base/prefetch.h"
#include "storage/values/digest.h"

namespace kvorum::search {

uint32_t TermTable::hash_of(std::string_view text) const {
  return static_cast<uint32_t>(storage::hash_key(text, hash_seed_));
}

// A bucket that does not exist yet is still a part of the one from which it will be split.
size_t TermTable::bucket_of(uint32_t hash) const {
  const size_t all = std::bit_ceil(buckets_.size()), bucket = hash & (all - 1);
  return bucket < buckets_.size() ? bucket : bucket - all / 2;
}

std::optional<TermNumber> TermTable::find(std::string_view text) const {
  if (size_ == 0) return std::nullopt;
  const uint32_t hash = hash_of(text);
  for (TermNumber number = buckets_[bucket_of(hash)]; number != kNone;) {
    const Term& term = terms_[number];
    if (term.text.hash == hash && term.view() == text) return number;
    number = term.next;
  }
  return std::nullopt;
}

void TermTable::prefetch(std::span<const std::string_view> texts) const {
  if (size_ == 0) return;
  struct Lookup {
    uint32_t hash;
    const TermNumber* link;
  };
  std::array<Lookup, kMaxPrefetched> lookups;
  size_t count = 0;
  for (const std::string_view text : texts) {
    const uint32_t hash = hash_of(text);
    lookups[count] = {hash, &buckets_[bucket_of(hash)]};
    base::prefetch(lookups[count++].link);
  }
  // Each round takes one step along the chains that have not reached their term.
  while (count != 0) {
    for (const Lookup& each : std::span(lookups).first(count)) {
      if (*each.link != kNone) base::prefetch_bytes(&terms_[*each.link], sizeof(Term));
    }
    for (const Lookup each : std::span(lookups).first(std::exchange(count, 0))) {
      if (*each.link == kNone) continue;
      const Term& term = terms_[*each.link];
      base::prefetch(term.view().data());
      lookups[count] = {each.hash, &term.next};
      count += term.text.hash == each.hash ? 0 : 1;
    }
  }
}

void TermTable::link(TermNumber number) {
  Term& term = terms_[number];
  term.next = std::exchange(buckets_[bucket_of(term.text.hash)], number);
}

void TermTable::add_bucket() {
  const size_t split = buckets_.size() - std::bit_floor(buckets_.size());
  buckets_.push_back(kNone);
  for (TermNumber number = std::exchange(buckets_[split], kNone); number != kNone;)
    link(std::exchange(number, terms_[number].next));
}

TermNumber TermTable::add(std::string_view text) {
  TermNumber number = first_free_;
  if (number == kNone) {
    number = static_cast<TermNumber>(terms_.size());
    CHECK(number < kFirstValueMark);
    terms_.push_back({});
    add_bucket();
  } else {
    first_free_ = terms_[number].next;
  }
  Text& own = terms_[number].text;
  own.splice(0, 0, text, array_bytes_);
  own.hash = hash_of(text);
  link(number);
  ++size_;
  return number;
}

void TermTable::remove(TermNumber number) {
  Term& term = terms_[number];
  CHECK(term.postings.size() == 0);
  TermNumber* link = &buckets_[bucket_of(term.text.hash)];
  while (*link != number) link = &terms_[*link].next;
  *link = std::exchange(term.next, std::exchange(first_free_, number));
  term.text.clear(array_bytes_);
  if (--size_ != 0) return;
  terms_ = PagedArray<Term>();
  buckets_ = PagedArray<TermNumber>();
  first_free_ = kNone;
}

bool TermTable::release(size_t max) {
  for (; max > 0 && !terms_.empty(); --max) {
    Term& term = terms_[terms_.size() - 1];
    if (term.postings.size() != 0) {
      term.postings.free_last_block(array_bytes_);
      continue;
    }
    term.text.clear(array_bytes_);
    terms_.pop_back();
    buckets_.pop_back();
  }
  return !terms_.empty();
}

bool TermTable::relocate_some(storage::Relocation& relocation) {
  constexpr int kBlocksPerStep = 64;
  for (int i = 0; i < kBlocksPerStep && relocated_terms_ < terms_.size(); ++i) {
    Term& term = terms_[relocated_terms_];
    if (relocated_blocks_ < term.postings.block_count()) {
      term.postings.relocate_block(relocated_blocks_++, relocation);
      continue;
    }
    term.text.relocate(relocation);
    buckets_.relocate_page_at(relocated_terms_, relocation);
    terms_.relocate_page_at(relocated_terms_++, relocation);
    relocated_blocks_ = 0;
  }
  if (relocated_terms_ < terms_.size()) return true;
  relocated_terms_ = relocated_blocks_ = 0;
  return false;
}

}  // namespace kvorum::search
