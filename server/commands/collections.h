// What the commands of hashes, lists, sets and sorted sets share: reading elements, and changing
// them with one record, the same events and the same encodings as Redis. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "server/engine/arguments.h"
#include "server/engine/command/command.h"
#include "server/engine/keys/key_access.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/shared_change.h"
#include "storage/values/collection.h"
#include "storage/values/range_changes.h"

namespace kvorum::server {

// Looks up the first argument. Of a hash, a command with kWholeHash may read all fields, any other
// only those that its further arguments name.
[[nodiscard]] inline const storage::Entry* lookup_collection(CommandContext& context, Lookup mode) {
  const std::string_view key = context.arguments[1];
  return context.command.flags & command_flag::kWholeHash
             ? context.keys.lookup_whole(key, mode)
             : context.keys.lookup_fields(key, mode, context.arguments.subspan(2));
}
// Looks up the first argument for a command of this type. False, after replying with an error, if
// the key holds another type. `entry` is null if there is no key.
[[nodiscard]] inline bool find_collection(CommandContext& context, storage::ValueType type,
                                          Lookup mode, const storage::Entry*& entry) {
  entry = type == storage::ValueType::kHash ? lookup_collection(context, mode)
                                            : context.keys.lookup(context.arguments[1], mode);
  return !refuse_other_type(context, entry, type);
}
// The elements of a collection, none if `entry` is null. Valid until the key changes.
[[nodiscard]] storage::Elements elements_of(const CommandContext& context,
                                            const storage::Entry* entry, storage::ValueType type);
// The same, to look names up.
[[nodiscard]] storage::ElementsByName elements_by_name(const CommandContext& context,
                                                       const storage::Entry* entry,
                                                       storage::ValueType type);

// Calls `visit` once for each of the names that is among the elements, or is not, as `present`
// says. Returns how often.
int64_t for_each_named(const storage::ElementsByName& elements, resp::Arguments names, bool present,
                       absl::FunctionRef<void(std::string_view)> visit);

// A value has to fit into a block of a snapshot, and a change into the record and the memory. True:
// the command is refused. `inserted_rows`: new rows that go between the old ones.
[[nodiscard]] bool refuse_too_large(CommandContext& context, uint64_t value_bytes,
                                    uint64_t record_bytes, uint64_t inserted_rows = 0);
// The same for a change that only removes.
[[nodiscard]] bool refuse_long_removal(CommandContext& context, uint64_t record_bytes);
// True if a removal that would take so many bytes to name has to be logged as a range
// (range_changes.h). Shorter ones keep their names, which consumers of CHANGES can use.
[[nodiscard]] bool must_log_range(const CommandContext& context, uint64_t bytes);

// Redis has one encoding for small collections and one for the others; OBJECT ENCODING shows which.
// This notes what is added to a collection, and says whether it is too large for the first.
class EncodingLimits {
 public:
  void add(const storage::Row& row, storage::ValueType type);
  // `size`: how many elements the collection has in all.
  [[nodiscard]] bool exceeded(const CommandContext& context, storage::ValueType type,
                              uint64_t size) const;

 private:
  size_t longest_ = 0;
  bool all_integers_ = true;
};

// Whether scores of -0 have to become 0 before they are stored: Redis's encoding for small sorted
// sets has no -0. `outgrown`: see EncodingLimits.
[[nodiscard]] bool drops_signs_of_zeros(storage::ValueType type, bool outgrown);

// One change of one key, put together and then made. What is not there comes into being, and a
// collection without elements goes.
class CollectionEdit {
 public:
  // `entry`: what the key holds, of this type; null: nothing.
  CollectionEdit(CommandContext& context, std::string_view key, const storage::Entry* entry,
                 storage::ValueType type)
      : context_(context), key_(key), entry_(entry), type_(type) {}

  // An element of a hash, a set or a sorted set. `added`: there is none with its name yet.
  void put(const storage::Row& row, bool added);
  void take(std::string_view name);
  // Saves the memory that a change takes while it grows.
  void expect_names(resp::Arguments names);
  // Each of these is a whole edit. Of a sorted set, `count` members go from `rank` on.
  void take_range(uint64_t rank, uint64_t count);
  void take_equal(const storage::EqualElements& equal);
  // A field of a hash gets an expiry, the same for all of this edit; 0: none.
  void expire(std::string_view name, storage::ExpiryMs expiry_ms);
  // In a list: `removed` elements go from `rank` on, and what push() adds comes there.
  void exchange(uint64_t rank, uint64_t removed);
  void push(std::string_view element);

  [[nodiscard]] bool empty() const { return change_.empty(); }
  // Makes the change and reports it, unless there is none. An edit is made once, and has either
  // elements that come or names that go.
  void make(storage::CollectionEvent event);
  // The same for a command that puts (SADD) or takes all these names, whatever is there. The edit
  // has those that make a difference here; a shared database logs all.
  void make_naming(storage::CollectionEvent event, resp::Arguments names) {
    context_.keys.shared() ? share_names(event, names) : make(event);
  }
  // In place of make() in a shared database: `meant` is the change that all regions apply, even if
  // this edit is empty. Here it must have the same result as the edit.
  void make_shared(storage::CollectionEvent event, storage::ChangeKind kind, std::string& meant);
  // The same if the edit itself is what is meant.
  void make_shared(storage::CollectionEvent event, storage::ChangeKind kind) {
    make_shared(event, kind, change_);
  }

 private:
  [[nodiscard]] bool undo_fits(bool takes) const;
  void share_names(storage::CollectionEvent event, resp::Arguments names);
  [[nodiscard]] bool outgrows() const;

  CommandContext& context_;
  const std::string_view key_;
  const storage::Entry* const entry_;
  const storage::ValueType type_;
  std::string change_;
  uint64_t added_ = 0;
  uint64_t expiry_bytes_ = 0;  // by which expire() may let the rows grow
  EncodingLimits limits_;
};

// A whole new value for a key, put together and then stored in the place of what the key held, as
// SUNIONSTORE and SORT … STORE do.
class NewCollection {
 public:
  NewCollection(CommandContext& context, storage::ValueType type)
      : context_(context), type_(type) {}

  // REQUIRES: no other element has this name, except in a list.
  void add(const storage::Row& row);
  [[nodiscard]] uint64_t size() const { return size_; }
  // Makes the change and reports it. Without elements, the key is deleted. What was read of the key
  // is no longer valid.
  void store(std::string_view key, storage::CollectionEvent event);

 private:
  CommandContext& context_;
  const storage::ValueType type_;
  std::string rows_;
  uint64_t size_ = 0;
  EncodingLimits limits_;
};

// HLEN, LLEN, SCARD and ZCARD key
void reply_size(CommandContext& context, storage::ValueType type);

// HDEL, SREM and ZREM key name [name ...]
void remove_named(CommandContext& context, storage::ValueType type, storage::CollectionEvent event);

// HSCAN, SSCAN and ZSCAN key cursor [MATCH pattern] [COUNT count]. What Redis holds in one piece is
// answered at once, whatever the count.
void scan_elements(CommandContext& context, storage::ValueType type);

// Calls `visit` with `count` ranks below `size` that all differ: each choice is as likely as any
// other. Ends early if the reply or the memory has no room. REQUIRES: count <= size.
void visit_random_ranks(CommandContext& context, uint64_t size, uint64_t count,
                        absl::FunctionRef<void(uint64_t)> visit);

// HRANDFIELD, SRANDMEMBER and ZRANDMEMBER key [count [with_word]]; an empty word: there is none.
void reply_random_elements(CommandContext& context, storage::ValueType type,
                           std::string_view with_word);

}  // namespace kvorum::server
