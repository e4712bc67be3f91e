#include "storage/search/posting_list.h"

#include "base/check.h"

namespace kvorum::search {

void PostingList::put(Posting posting, size_t& total_bytes) {
  if (size() == 0 || posting.document > blocks_.items().back().last)
    return append(posting, total_bytes);
  const size_t block_at = count_before(blocks_.items(), posting.document);
  Block& block = blocks_.items()[block_at];
  const size_t at = count_below(block.items(), posting.document);
  if (block.items()[at].document == posting.document) {
    block.items()[at] = posting;
  } else if (block.size() < kBlockPostings) {
    block.insert(at, posting, total_bytes);
    ++blocks_.postings;
  } else {
    divide_block(block_at, total_bytes);
    put(posting, total_bytes);
  }
}

// A build adds the documents in their order, and so leaves full blocks.
void PostingList::append(Posting posting, size_t& total_bytes) {
  if (size() == 0 || blocks_.items().back().size() == kBlockPostings)
    blocks_.insert(blocks_.size(), Block(), total_bytes);
  Block& block = blocks_.items().back();
  block.insert(block.size(), posting, total_bytes);
  block.last = posting.document;
  ++blocks_.postings;
}

void PostingList::divide_block(size_t at, size_t& total_bytes) {
  constexpr size_t kHalf = kBlockPostings / 2;
  Block& lower = blocks_.items()[at];
  Block upper;
  upper.splice(0, 0, lower.items().subspan(kHalf), total_bytes);
  upper.last = lower.last;
  lower.splice(kHalf, kHalf, {}, total_bytes);
  lower.last = lower.items().back().document;
  blocks_.insert(at + 1, upper, total_bytes);
}

void PostingList::erase(DocumentNumber document, size_t& total_bytes) {
  const size_t block_at = count_before(blocks_.items(), document);
  CHECK(block_at < blocks_.size()) << "an extract and its index differ";
  Block& block = blocks_.items()[block_at];
  const size_t at = count_below(block.items(), document);
  CHECK(block.items()[at].document == document) << "an extract and its index differ";
  block.erase(at, total_bytes);
  --blocks_.postings;
  if (block.size() == 0) return blocks_.erase(block_at, total_bytes);
  block.last = block.items().back().document;
}

// Long lists are those of common terms, so the upper steps of a search in them are in the cache.
void PostingList::prefetch_blocks() const {
  constexpr size_t kMostBlocks = 16;
  const std::span<const Block> last = blocks_.items().last(std::min(block_count(), kMostBlocks));
  base::prefetch_bytes(last.data(), last.size_bytes());
}

void PostingList::prefetch_postings(DocumentNumber document) const {
  if (size() == 0) return;
  const std::span<const Block> blocks = blocks_.items();
  if (document > blocks.back().last) return base::prefetch(&blocks.back().items().back());
  blocks[count_before(blocks, document)].prefetch();
}

void PostingList::free_last_block(size_t& total_bytes) {
  Block& block = blocks_.items().back();
  blocks_.postings -= block.size();
  block.clear(total_bytes);
  blocks_.erase(blocks_.size() - 1, total_bytes);
}

void PostingList::relocate_block(size_t at, storage::Relocation& relocation) {
  if (at == 0) blocks_.relocate(relocation);
  blocks_.items()[at].relocate(relocation);
}

}  // namespace kvorum::search
