// Commands that set, read and remove the expiry of hash fields. Named fields that are due are gone
// when the key has been looked up (KeyAccess).
#include <optional>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "base/long_work.h"
#include "server/commands/collections.h"
#include "server/commands/hash/field_arguments.h"
#include "server/commands/hash/handlers.h"
#include "server/commands/long_reply.h"
#include "server/commands/observe.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::Elements;
using storage::Entry;
using storage::ExpiryMs;
using storage::Row;
using storage::ValueType;

namespace {

// What is answered for each field.
constexpr int64_t kNoSuchField = -2;
constexpr int64_t kFieldHasNoExpiry = -1;
constexpr int64_t kFieldUnchanged = 0;
constexpr int64_t kFieldChanged = 1;
constexpr int64_t kFieldDeleted = 2;

constexpr ExpiryMs kLongAgoMs = -1;

// Gives fields of the command's hash one expiry: 0 removes theirs, a time that is past deletes
// them.
class FieldExpiryEdit {
 public:
  FieldExpiryEdit(CommandContext& context, const Entry* entry, ExpiryMs expiry_ms)
      : fields_(elements_of(context, entry, ValueType::kHash)),
        edit_(context, context.arguments[1], entry, ValueType::kHash),
        expiry_ms_(expiry_ms),
        deletes_(expiry_ms != 0 && expiry_ms <= context.node.clock().due_ms()) {
    changed_.reserve(context.arguments.size());
  }

  [[nodiscard]] bool deletes() const { return deletes_; }
  // The field with the changes so far, as a command may name it twice.
  std::optional<Row> find(std::string_view name) {
    loop_.step_over(name.size());
    const auto place = fields_.find(name);
    const bool changed = changed_.contains(name);
    if (place.at_end() || (changed && deletes_)) return std::nullopt;
    Row field = place.row();
    if (changed) field.expiry_ms = expiry_ms_;
    return field;
  }
  void change(std::string_view name) {
    if (!changed_.insert(name).second) return;
    if (deletes_) return edit_.take(name);
    edit_.expire(name, expiry_ms_);
  }
  void make() {
    edit_.make(deletes_          ? CollectionEvent::kHashDelete
               : expiry_ms_ == 0 ? CollectionEvent::kHashPersist
                                 : CollectionEvent::kHashExpire);
  }

 private:
  const Elements fields_;
  CollectionEdit edit_;
  const ExpiryMs expiry_ms_;
  const bool deletes_;
  absl::flat_hash_set<std::string_view> changed_;
  base::LongLoop loop_;
};

// No expiry counts as the latest one.
bool meets_field_condition(const FieldExpireArguments& wanted, ExpiryMs old_ms) {
  switch (wanted.condition) {
    case FieldCondition::kAlways:
      break;
    case FieldCondition::kWithout:
      return old_ms == 0;
    case FieldCondition::kWith:
      return old_ms != 0;
    case FieldCondition::kLater:
      return old_ms != 0 && wanted.expiry_ms > old_ms;
    case FieldCondition::kSooner:
      return old_ms == 0 || wanted.expiry_ms < old_ms;
  }
  return true;
}

void set_field_expiries(CommandContext& context, ExpiryForm form) {
  const Entry* entry = lookup_collection(context, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kHash)) return;
  FieldExpireArguments wanted;
  if (!read_field_expire_arguments(context, form, wanted)) return;
  FieldExpiryEdit edit(context, entry, wanted.expiry_ms);
  context.reply.array(wanted.names.size());
  for (const std::string_view name : wanted.names) {
    const std::optional<Row> field = edit.find(name);
    if (field && meets_field_condition(wanted, field->expiry_ms)) {
      edit.change(name);
      context.reply.integer(edit.deletes() ? kFieldDeleted : kFieldChanged);
    } else {
      context.reply.integer(field ? kFieldUnchanged : kNoSuchField);
    }
  }
  edit.make();
}

// Counted from `begin_ms`, and rounded up.
void reply_field_expiries(CommandContext& context, int64_t unit_ms, int64_t begin_ms) {
  const Entry* entry = lookup_collection(context, Lookup::kRead);
  if (refuse_other_type(context, entry, ValueType::kHash)) return;
  resp::Arguments names;
  if (!read_field_names(context, names)) return;
  const Elements fields = elements_of(context, entry, ValueType::kHash);
  context.reply.array(names.size());
  base::LongLoop loop;
  for (const std::string_view name : names) {
    loop.step_over(name.size());
    const auto field = fields.find(name);
    if (field.at_end() || field.row().expiry_ms == 0) {
      context.reply.integer(field.at_end() ? kNoSuchField : kFieldHasNoExpiry);
    } else {
      context.reply.integer(std::max<int64_t>(field.row().expiry_ms - begin_ms - 1, 0) / unit_ms +
                            1);
    }
  }
}

void get_and_expire_fields(CommandContext& context, const Entry* entry,
                           const FieldOptions& options) {
  FieldExpiryEdit edit(context, entry, options.expiry_ms.value_or(0));
  context.reply.array(options.fields.size());
  LongReply reply(context);
  for (const std::string_view name : options.fields) {
    if (!reply.make_room()) return;
    const std::optional<Row> field = edit.find(name);
    if (!field) {
      context.reply.null();
      continue;
    }
    context.reply.bulk(field->value);
    if (options.expiry_ms || (options.persist && field->expiry_ms != 0)) edit.change(name);
  }
  // Unlike HDEL, this spares a field that is on its way from another region: nobody has read that.
  edit.make();
}

// HSETEX has two events, and a change has room for one: so a second change follows the fields. It
// names none.
void follow_with_field_expiry(CommandContext& context, ExpiryMs expiry_ms) {
  std::string change;
  storage::begin_expire(expiry_ms, change);
  context.keys.change_collection({.kind = storage::EffectKind::kChange,
                                  .database = context.session.database,
                                  .type = ValueType::kHash,
                                  .event = CollectionEvent::kHashExpire,
                                  .key = context.arguments[1],
                                  .value = change});
}

// For a time that is past. It names them, as readers of the log do not have the hash.
void take_fields_just_set(CommandContext& context, const FieldOptions& options) {
  const Entry* entry = context.node.keyspace().find(context.session.database, context.arguments[1]);
  FieldExpiryEdit edit(context, entry, kLongAgoMs);
  for (size_t i = 0; i < options.fields.size(); i += 2) {
    if (edit.find(options.fields[i])) edit.change(options.fields[i]);
  }
  edit.make();
}

}  // namespace

// HEXPIRE key seconds [NX | XX | GT | LT] FIELDS numfields field [field ...]
void hexpire_command(CommandContext& context) { set_field_expiries(context, ExpiryForm::kSeconds); }

// HPEXPIRE key milliseconds [NX | XX | GT | LT] FIELDS numfields field [field ...]
void hpexpire_command(CommandContext& context) {
  set_field_expiries(context, ExpiryForm::kMilliseconds);
}

// HEXPIREAT key unix-time-seconds [NX | XX | GT | LT] FIELDS numfields field [field ...]
void hexpireat_command(CommandContext& context) {
  set_field_expiries(context, ExpiryForm::kUnixSeconds);
}

// HPEXPIREAT key unix-time-milliseconds [NX | XX | GT | LT] FIELDS numfields field [field ...]
void hpexpireat_command(CommandContext& context) {
  set_field_expiries(context, ExpiryForm::kUnixMilliseconds);
}

// HTTL key FIELDS numfields field [field ...]
void httl_command(CommandContext& context) {
  reply_field_expiries(context, kMillisecondsPerSecond, start_of_time_to_live(context));
}

// HPTTL key FIELDS numfields field [field ...]
void hpttl_command(CommandContext& context) {
  reply_field_expiries(context, 1, start_of_time_to_live(context));
}

// HEXPIRETIME key FIELDS numfields field [field ...]
void hexpiretime_command(CommandContext& context) {
  reply_field_expiries(context, kMillisecondsPerSecond, 0);
}

// HPEXPIRETIME key FIELDS numfields field [field ...]
void hpexpiretime_command(CommandContext& context) { reply_field_expiries(context, 1, 0); }

// HPERSIST key FIELDS numfields field [field ...]
void hpersist_command(CommandContext& context) {
  const Entry* entry = lookup_collection(context, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kHash)) return;
  resp::Arguments names;
  if (!read_field_names(context, names)) return;
  FieldExpiryEdit edit(context, entry, 0);
  context.reply.array(names.size());
  for (const std::string_view name : names) {
    const std::optional<Row> field = edit.find(name);
    if (field && field->expiry_ms != 0) {
      edit.change(name);
      context.reply.integer(kFieldChanged);
    } else {
      context.reply.integer(field ? kFieldHasNoExpiry : kNoSuchField);
    }
  }
  edit.make();
}

// HGETDEL key FIELDS numfields field [field ...]
void hgetdel_command(CommandContext& context) {
  const Entry* entry = lookup_collection(context, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kHash)) return;
  FieldOptions options;
  options.expiry_ms = kLongAgoMs;
  if (read_field_names(context, options.fields)) get_and_expire_fields(context, entry, options);
}

// HGETEX key [EX seconds | PX milliseconds | EXAT time | PXAT time | PERSIST]
//   FIELDS numfields field [field ...]
void hgetex_command(CommandContext& context) {
  const Entry* entry = lookup_collection(context, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kHash)) return;
  FieldOptions options;
  if (!read_field_options(context, /*sets=*/false, options)) return;
  get_and_expire_fields(context, entry, options);
}

// HSETEX key [NX | XX] [FNX | FXX] [EX seconds | PX milliseconds | EXAT time | PXAT time | KEEPTTL]
//   FIELDS numfields field value [field value ...]
void hsetex_command(CommandContext& context) {
  FieldOptions options;
  if (!read_field_options(context, /*sets=*/true, options)) return;
  const Entry* entry = lookup_collection(context, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kHash)) return;
  if (options.key_must_exist == (entry == nullptr)) return context.reply.integer(0);
  const Elements fields = elements_of(context, entry, ValueType::kHash);
  CollectionEdit edit(context, context.arguments[1], entry, ValueType::kHash);
  absl::flat_hash_set<std::string_view> added;
  added.reserve(options.fields.size() / 2);
  base::LongLoop loop;
  for (size_t i = 0; i < options.fields.size(); i += 2) {
    Row field{.name = options.fields[i],
              .value = options.fields[i + 1],
              .expiry_ms = options.expiry_ms.value_or(0)};
    loop.step_over(field.name.size() + field.value.size());
    const auto old = fields.find(field.name);
    const bool exists = !old.at_end();
    if (options.must_exist.value_or(exists) != exists) return context.reply.integer(0);
    if (options.keep_expiry && exists) field.expiry_ms = old.row().expiry_ms;
    edit.put(field, !exists && added.insert(field.name).second);
  }
  edit.make(CollectionEvent::kHashSet);
  if (context.keys.refused()) return;
  if (options.expiry_ms && *options.expiry_ms <= context.node.clock().due_ms()) {
    take_fields_just_set(context, options);
  } else if (options.expiry_ms) {
    follow_with_field_expiry(context, *options.expiry_ms);
  }
  context.reply.integer(1);
}

}  // namespace kvorum::server
