// MIGRATE: moves keys to another server, by its RESTORE.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "resp/request.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/gate_choice.h"
#include "server/engine/node.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/migration/commands/handlers.h"
#include "server/migration/core/migration.h"
#include "storage/rdb/dump_payload.h"
#include "storage/values/type_methods.h"

namespace kvorum::server {

namespace {

struct MigrateOptions {
  bool copy = false, replace = false;
  std::vector<std::string_view> login;  // the words of AUTH
  resp::Arguments keys;
};

bool read_migrate_options(CommandContext& context, MigrateOptions& options) {
  const resp::Arguments arguments = context.arguments;
  options.keys = arguments.subspan(3, 1);
  for (size_t i = 6; i < arguments.size(); ++i) {
    const size_t more = arguments.size() - 1 - i;
    if (is_word(arguments[i], "COPY")) {
      options.copy = true;
    } else if (is_word(arguments[i], "REPLACE")) {
      options.replace = true;
    } else if (is_word(arguments[i], "AUTH") && more >= 1) {
      options.login = {"AUTH", arguments[++i]};
    } else if (is_word(arguments[i], "AUTH2") && more >= 2) {
      options.login = {"AUTH", arguments[i + 1], arguments[i + 2]};
      i += 2;
    } else if (is_word(arguments[i], "KEYS")) {
      options.keys = arguments.subspan(i + 1);
      return arguments[3].empty() ||
             fail_with(context,
                       "ERR When using MIGRATE KEYS option, the key argument must be set to the "
                       "empty string");
    } else {
      return fail_with(context, kSyntaxError);
    }
  }
  return true;
}

// The keys are held as payloads, and once more as requests.
bool has_room_to_migrate(CommandContext& context, const MigrateOptions& options) {
  uint64_t bytes = 0;
  base::LongLoop loop;
  for (const std::string_view key : options.keys) {
    loop.step();
    if (const storage::Entry* entry = context.keys.keyspace().find(context.session.database, key))
      bytes += entry->memory_bytes();
  }
  return context.keys.has_room(2 * bytes);
}

void append_restore_request(Node& node, const storage::Entry& entry, std::string_view payload,
                            bool replace, std::string& out) {
  const int64_t left_ms = entry.expiry_ms() - node.clock().now_ms();
  const std::string lifetime =
      std::to_string(entry.expiry_ms() == 0 ? 0 : std::max<int64_t>(1, left_ms));
  std::vector<std::string_view> words = {"RESTORE", entry.key(), lifetime, payload};
  if (replace) words.emplace_back("REPLACE");
  resp::append_request(out, words);
}

void add_restores(CommandContext& context, const MigrateOptions& options,
                  KeyTransfer::Order& order) {
  base::LongLoop loop;
  for (const std::string_view key : options.keys) {
    loop.step();
    const storage::Entry* const entry = context.keys.lookup_whole(key, Lookup::kRead);
    if (entry == nullptr) continue;
    const std::string payload = storage::dump_entry(*entry, context.keys.keyspace().hash_seed());
    append_restore_request(context.node, *entry, payload, options.replace, order.restores);
    order.keys.emplace_back(key);
  }
  // Writes wait during the transfer, so the stream is still the one that was refused.
  order.restore_for_old_redis = [&node = context.node, database = context.session.database,
                                 replace = options.replace](const std::string& key) {
    std::string request;
    const storage::Entry* const entry = node.keyspace().find(database, key);
    const bool has_older_form = entry != nullptr && !storage::is_built_in(entry->type()) &&
                                storage::methods_of(entry->type()).write_rdb_note != nullptr;
    if (!has_older_form) return request;
    const std::string payload = storage::dump_value(entry->type(), entry->as<storage::LargeValue>(),
                                                    storage::RdbTarget::kOldRedis);
    append_restore_request(node, *entry, payload, replace, request);
    return request;
  };
}

}  // namespace

// MIGRATE host port key|"" destination-db timeout [COPY] [REPLACE] [AUTH password]
//         [AUTH2 username password] [KEYS key [key ...]]
void migrate_command(CommandContext& context) {
  constexpr int64_t kUsualTimeoutMs = 1000;
  const resp::Arguments arguments = context.arguments;
  MigrateOptions options;
  KeyTransfer::Order order;
  int64_t database = 0;
  if (!read_migrate_options(context, options) ||
      !read_integer(context, arguments[5], order.timeout_ms) ||
      !read_integer(context, arguments[4], database)) {
    return;
  }
  if (context.session.inside.any()) {
    return context.reply.error("ERR MIGRATE cannot wait for its target in a transaction or script");
  }
  if (!has_room_to_migrate(context, options)) return;
  add_restores(context, options, order);
  if (order.keys.empty()) return context.reply.simple_string("NOKEY");
  const std::optional<std::string> address = join_address(arguments[1], arguments[2]);
  if (!address) return context.reply.error(kTargetUnreachable);
  order.address = *address;
  if (order.timeout_ms <= 0) order.timeout_ms = kUsualTimeoutMs;
  if (!options.login.empty()) resp::append_request(order.preparation, options.login);
  resp::append_request(order.preparation, {"SELECT", arguments[4]});
  order.preparing_commands = options.login.empty() ? 1 : 2;
  order.database = context.session.database;
  order.keeps_keys = options.copy;

  Node& node = context.node;
  order.gate = confirmed_leader_gate(node);
  const auto transfer = migration_of(node).begin_transfer(std::move(order));
  auto blocked = std::make_unique<Blocked>();
  blocked->unblockable = false;
  blocked->try_finish = [&node, transfer](Session& session) {
    const std::optional<std::string>& error = transfer->outcome();
    if (!error.has_value()) return false;
    if (error->empty() || transfer->deletion().has_value())
      session.waits_for->gate = late_write_gate(node, session, transfer->deletion());
    if (error->empty()) {
      session.writer().ok();
    } else {
      session.writer().error(*error);
    }
    return true;
  };
  node.waits().block(context.session, std::move(blocked));
}

}  // namespace kvorum::server
