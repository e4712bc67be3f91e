#include "server/migration/source/source_indexes.h"

#include <utility>

#include "base/text.h"
#include "resp/index_info.h"
#include "resp/request.h"
#include "server/engine/shown_text.h"
#include "server/migration/source/index_commands.h"
#include "server/migration/source/search_obstacles.h"
#include "server/migration/source/source_probe.h"
#include "server/migration/source/source_wire.h"

namespace kvorum::server {

SourceIndexes::SourceIndexes(Node& node, const std::string& address,
                             const storage::RdbIndexes& in_copy)
    : node_(node),
      channel_(node.host(), LinkKind::kMigration, kSourceIndexesSlot, *this),
      heard_us_(node.clock().patience_us()),
      awaits_list_(in_copy.state != storage::RdbIndexes::State::kRead) {
  for (const storage::RdbIndex& each : in_copy.all) asked_.push_back({.in_copy = each});
  if (in_copy.state == storage::RdbIndexes::State::kUnreadable)
    obstacle_ = "the copy has aliases, synonyms and TEMPORARY in a format that is not known";
  if (!awaits_list_ && asked_.empty()) return;
  channel_.dial(address, {.max_depth = 8, .max_elements = 1 << 18, .max_bulk_bytes = 1 << 20});
}

void SourceIndexes::connected() {
  const Options& options = node_.options().values();
  std::string commands;
  awaits_login_ = write_login(options.master_user, options.master_auth, commands);
  if (awaits_list_) resp::append_request(commands, {"FT._LIST"});
  ask_for_definitions(std::move(commands));
}

void SourceIndexes::ask_for_definitions(std::string commands) {
  for (const Index& each : asked_) resp::append_request(commands, {"FT.INFO", each.in_copy.name});
  if (!commands.empty()) channel_.send(std::move(commands));
}

void SourceIndexes::received(std::string_view bytes) {
  heard_us_ = node_.clock().patience_us();
  const std::string error = channel_.read_replies(bytes, [this](auto& reply) { take(reply); });
  if (!error.empty()) give_up(error);
}

void SourceIndexes::take(const resp::Reply& reply) {
  const bool failed = reply.type == resp::Reply::Type::kError;
  if (std::exchange(awaits_login_, false)) return;  // if it has failed, the next reply says so
  if (awaits_list_) {
    // A source without search does not know FT._LIST. That is no error.
    if (failed && !reply.text.starts_with("ERR unknown command")) return give_up(reply.text);
    awaits_list_ = false;
    for (const resp::Reply& name : reply.elements)
      asked_.push_back({.in_copy = {.name = name.text}});
    ask_for_definitions({});
  } else {
    Index& index = answered_.emplace_back(std::move(asked_.front()));
    asked_.pop_front();
    if (failed) {
      index.error = reply.text;
    } else {
      index.definition = resp::read_index_info(reply).arguments;
    }
  }
  if (asked_.empty()) channel_.hang_up();
}

void SourceIndexes::give_up(std::string_view reason) {
  channel_.hang_up();
  if (awaits_list_) obstacle_ = "FT._LIST cannot list the indexes: " + shown_text(reason);
  for (; !asked_.empty(); asked_.pop_front())
    answered_.emplace_back(std::move(asked_.front())).error = reason;
}

bool SourceIndexes::poll_done() {
  constexpr int64_t kPatienceUs = 10'000'000;
  if (channel_.active() && node_.clock().patience_us() - heard_us_ > kPatienceUs)
    give_up("it does not answer");
  return !channel_.active();
}

bool SourceIndexes::create_next(SourceSession& session) {
  if (!obstacle_.empty()) {
    SearchObstacles(node_).add(SearchObstacles::Subject::kSource, "indexes", obstacle_);
    obstacle_.clear();
  } else if (!answered_.empty()) {
    create(answered_.front(), session);
    answered_.pop_front();
  } else {
    return false;
  }
  if (node_.log().record_open()) session.seal();
  return true;
}

void SourceIndexes::create(const Index& index, SourceSession& session) {
  const storage::RdbIndex& in_copy = index.in_copy;
  const auto note = [&](std::string_view text) {
    SearchObstacles(node_).add(SearchObstacles::Subject::kIndex, in_copy.name, text);
  };
  const auto run = [&](const std::vector<std::string_view>& command) {
    const std::string error = follow_index_command(node_, session, command);
    if (!error.empty()) note("is left out: " + error);
    if (node_.log().record_open()) session.seal();  // an error would abandon the record
  };
  if (index.definition.empty()) {
    note("is left out, as FT.INFO has failed: " + shown_text(index.error));
  } else {
    std::vector<std::string_view> command = {"FT._CREATEIFNX", in_copy.name};
    command.insert(command.end(), index.definition.begin(), index.definition.end());
    run(command);
  }
  if (in_copy.is_temporary) note("is TEMPORARY, and would never expire here");
  if (in_copy.has_synonyms) note("has synonyms");
  if (in_copy.has_phonetic_field) note("has a PHONETIC field");
  for (const std::string& alias : in_copy.aliases) run({"FT._ALIASADDIFNX", alias, in_copy.name});
}

}  // namespace kvorum::server
