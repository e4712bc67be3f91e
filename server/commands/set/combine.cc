// Commands that combine sets: intersection, union and difference, to answer or to store.
#include <algorithm>
#include <climits>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/long_work.h"
#include "server/commands/collections.h"
#include "server/commands/set/handlers.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "storage/values/member_sieve.h"
#include "storage/values/tree.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::Elements;
using storage::Entry;
using storage::MemberSieve;
using storage::ValueType;

namespace {

// The sets that a command names. Valid until one of the keys changes.
class NamedSets {
 public:
  using Visit = absl::FunctionRef<void(std::string_view)>;

  explicit NamedSets(CommandContext& context) : context_(context) {}

  // A key that is not there is an empty set. False, with the error answered, if one has another
  // type.
  bool read(resp::Arguments keys);

  // These call `visit` for each member of the result, once, unless the command is refused.
  void intersect(Visit visit);
  void unite(Visit visit);
  void subtract(Visit visit);  // from the first set all others
  // The size of the result. The operation stops soon after `limit` members.
  uint64_t count(void (NamedSets::*operation)(Visit), uint64_t limit) {
    wanted_ = limit;
    (this->*operation)([this](std::string_view) { wanted_ -= wanted_ != 0 ? 1 : 0; });
    return limit - wanted_;
  }

 private:
  struct Set {
    Elements members;
    uint64_t size = 0;
  };

  // False if it was there, or there is no room.
  bool add(std::string_view name, storage::Tree& members) {
    loop_.step_over(name.size());
    const Elements::Place place = members.find(name);
    if (!place.at_end()) return false;
    row_.clear();
    storage::append_row({.name = name}, storage::RowTail::kNothing, row_);
    if (!context_.keys.has_room(0)) return false;
    members.insert(place, row_);
    return true;
  }
  storage::Tree empty_tree() const {
    return {Elements::Order::kHash, storage::RowTail::kNothing,
            context_.node.keyspace().hash_seed()};
  }

  CommandContext& context_;
  std::vector<Set> sets_;
  uint64_t wanted_ = UINT64_MAX;  // further members
  std::string row_;
  base::LongLoop loop_;
};

bool NamedSets::read(resp::Arguments keys) {
  for (const std::string_view key : keys) {
    loop_.step();
    const Entry* entry = context_.keys.lookup(key, Lookup::kRead);
    if (refuse_other_type(context_, entry, ValueType::kSet)) return false;
    const Elements members = elements_of(context_, entry, ValueType::kSet);
    sets_.push_back({members, members.size()});
  }
  return true;
}

void NamedSets::intersect(Visit visit) {
  // A member that is not in all sets is most likely missing in a small one.
  std::sort(sets_.begin(), sets_.end(), [this](const Set& a, const Set& b) {
    loop_.step();
    return a.size < b.size;
  });
  for (MemberSieve sieve(sets_[0].members, loop_); sieve.next_batch(wanted_);) {
    for (size_t i = 1; i < sets_.size() && !sieve.members().empty(); ++i) {
      sieve.keep_members_of(sets_[i].members);
    }
    for (const auto& member : sieve.members()) visit(member.name());
  }
}

void NamedSets::unite(Visit visit) {
  // Members of the largest set are looked up there. Only the others have to be remembered, and not
  // even these if there is one other set.
  std::iter_swap(sets_.begin(),
                 std::max_element(sets_.begin(), sets_.end(),
                                  [](const Set& a, const Set& b) { return a.size < b.size; }));
  const Elements& largest = sets_[0].members;
  for (auto place = largest.begin(); !place.at_end() && wanted_ != 0; place.next()) {
    loop_.step();
    visit(place.row().name);
  }
  storage::Tree seen = empty_tree();
  for (size_t i = 1; i < sets_.size(); ++i) {
    for (MemberSieve sieve(sets_[i].members, loop_); sieve.next_batch(wanted_);) {
      sieve.drop_members_of(largest);
      for (const auto& member : sieve.members()) {
        if (sets_.size() == 2 || add(member.name(), seen)) visit(member.name());
      }
    }
  }
}

void NamedSets::subtract(Visit visit) {
  const auto others = std::span(sets_).subspan(1);
  uint64_t excluded = 0;
  for (const Set& other : others) excluded += other.size;
  // Many small sets are first put into one, or each member would be looked up in all of them.
  storage::Tree joined = empty_tree();
  const bool join = others.size() > 1 && excluded < sets_[0].size * others.size() / 2;
  for (size_t i = 0; join && i < others.size(); ++i) {
    for (auto place = others[i].members.begin(); !place.at_end(); place.next()) {
      add(place.row().name, joined);
    }
  }
  for (MemberSieve sieve(sets_[0].members, loop_); sieve.next_batch(wanted_);) {
    if (join) sieve.drop_members_of(joined);
    for (size_t i = 0; !join && i < others.size() && !sieve.members().empty(); ++i) {
      sieve.drop_members_of(others[i].members);
    }
    for (const auto& member : sieve.members()) visit(member.name());
  }
}

using SetOperation = void (NamedSets::*)(NamedSets::Visit);

void reply_set(CommandContext& context, SetOperation operation) {
  NamedSets sets(context);
  if (!sets.read(context.arguments.subspan(1))) return;
  std::vector<std::string_view> members;
  (sets.*operation)([&](std::string_view name) { context.keys.append(members, name); });
  if (context.keys.refused()) return;
  context.reply.set(members.size());
  base::LongLoop loop;
  for (const std::string_view name : members) {
    context.reply.bulk(name);
    loop.step();
  }
}

void store_set(CommandContext& context, SetOperation operation, CollectionEvent event) {
  NamedSets sets(context);
  if (!sets.read(context.arguments.subspan(2))) return;
  NewCollection result(context, ValueType::kSet);
  (sets.*operation)([&result](std::string_view name) { result.add({.name = name}); });
  if (context.keys.refused()) return;
  result.store(context.arguments[1], event);
  context.reply.integer(static_cast<int64_t>(result.size()));
}

void count_set(CommandContext& context, SetOperation operation) {
  const resp::Arguments arguments = context.arguments;
  int64_t count = 0;
  if (!read_integer_between(context, arguments[1], 1, LONG_MAX, count,
                            "ERR numkeys should be greater than 0")) {
    return;
  }
  const size_t keys = static_cast<size_t>(count);
  if (keys > arguments.size() - 2) {
    return context.reply.error("ERR Number of keys can't be greater than number of args");
  }
  int64_t limit = 0;  // none
  for (size_t i = 2 + keys; i < arguments.size(); ++i) {
    // The exact number is a good estimate.
    if (operation == &NamedSets::unite && is_word(arguments[i], "APPROX")) continue;
    if (!is_word(arguments[i], "LIMIT") || i + 1 == arguments.size()) {
      return context.reply.error(kSyntaxError);
    }
    if (!read_integer_between(context, arguments[++i], 0, LONG_MAX, limit,
                              "ERR LIMIT can't be negative")) {
      return;
    }
  }
  NamedSets sets(context);
  if (!sets.read(arguments.subspan(2, keys))) return;
  const uint64_t most = limit == 0 ? UINT64_MAX : static_cast<uint64_t>(limit);
  context.reply.integer(static_cast<int64_t>(sets.count(operation, most)));
}

}  // namespace

// SINTER key [key ...]
void sinter_command(CommandContext& context) { reply_set(context, &NamedSets::intersect); }

// SINTERSTORE destination key [key ...]
void sinterstore_command(CommandContext& context) {
  store_set(context, &NamedSets::intersect, CollectionEvent::kSetIntersectionStore);
}

// SINTERCARD numkeys key [key ...] [LIMIT limit]
void sintercard_command(CommandContext& context) { count_set(context, &NamedSets::intersect); }

// SUNIONCARD numkeys key [key ...] [APPROX] [LIMIT limit]
void sunioncard_command(CommandContext& context) { count_set(context, &NamedSets::unite); }

// SDIFFCARD numkeys key [key ...] [LIMIT limit]
void sdiffcard_command(CommandContext& context) { count_set(context, &NamedSets::subtract); }

// SUNION key [key ...]
void sunion_command(CommandContext& context) { reply_set(context, &NamedSets::unite); }

// SUNIONSTORE destination key [key ...]
void sunionstore_command(CommandContext& context) {
  store_set(context, &NamedSets::unite, CollectionEvent::kSetUnionStore);
}

// SDIFF key [key ...]
void sdiff_command(CommandContext& context) { reply_set(context, &NamedSets::subtract); }

// SDIFFSTORE destination key [key ...]
void sdiffstore_command(CommandContext& context) {
  store_set(context, &NamedSets::subtract, CollectionEvent::kSetDifferenceStore);
}

}  // namespace kvorum::server
