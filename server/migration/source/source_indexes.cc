#include "server/migration/source/source_indexes.h"

#include <utility>
#include <vector>

#include "base/long_work.h"
#include "resp/index_info.h"
#include "resp/request.h"
#include "server/engine/search/index_action.h"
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
      indexes_to_create_(in_copy.all.begin(), in_copy.all.end()),
      dictionaries_(in_copy.dictionaries),
      lacks_dictionaries_(in_copy.has_unreadable_dictionaries) {
  if (in_copy.state == storage::RdbIndexes::State::kRead) return;
  if (in_copy.state == storage::RdbIndexes::State::kUnreadable)
    obstacle_ =
        "the copy's indexes are in an unknown format, so aliases and synonyms may be missing";
  channel_.dial(address, {.max_depth = 8, .max_elements = 1 << 18, .max_bulk_bytes = 1 << 20});
}

void SourceIndexes::connected() {
  const Options& options = node_.options().values();
  std::string commands;
  awaits_login_ = write_login(options.master_user, options.master_auth, commands);
  resp::append_request(commands, {"FT._LIST"});
  channel_.send(std::move(commands));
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
    std::string commands;
    for (const resp::Reply& name : reply.elements) {
      asked_.push_back(name.text);
      resp::append_request(commands, {"FT.INFO", name.text});
    }
    if (!commands.empty()) channel_.send(std::move(commands));
  } else {
    if (failed) {
      info_errors_[asked_.front()] = reply.text;
    } else {
      indexes_to_create_.push_back(
          {.name = asked_.front(), .arguments = resp::read_index_info(reply).arguments});
    }
    asked_.pop_front();
  }
  if (asked_.empty()) channel_.hang_up();
}

void SourceIndexes::give_up(std::string_view reason) {
  channel_.hang_up();
  if (awaits_list_) obstacle_ = "FT._LIST cannot list the indexes: " + shown_text(reason);
  for (; !asked_.empty(); asked_.pop_front()) info_errors_[asked_.front()] = reason;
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
  } else if (!info_errors_.empty()) {
    const auto first = info_errors_.begin();
    SearchObstacles(node_).add(SearchObstacles::Subject::kIndex, first->first,
                               "is left out, as FT.INFO has failed: " + shown_text(first->second));
    info_errors_.erase(first);
  } else if (!indexes_to_create_.empty()) {
    create(indexes_to_create_.front(), session);
    indexes_to_create_.pop_front();
  } else if (std::exchange(lacks_dictionaries_, false)) {
    SearchObstacles(node_).add(SearchObstacles::Subject::kSource, "dictionaries",
                               "the copy's dictionaries are too large, or in an unknown format");
  } else if (!dictionaries_.empty()) {
    fill_dictionary(session);
  } else {
    return false;
  }
  if (node_.log().record_open()) session.seal();
  return true;
}

void SourceIndexes::create(const storage::RdbIndex& index, SourceSession& session) {
  const auto note = [&](std::string_view text) {
    SearchObstacles(node_).add(SearchObstacles::Subject::kIndex, index.name, text);
  };
  const auto run = [&](const std::vector<std::string_view>& words) {
    const std::string error = follow_index_command(node_, session, words);
    if (!error.empty()) note("is left out: " + error);
    if (node_.log().record_open()) session.seal();  // an error would abandon the record
  };
  std::vector<std::string_view> command = {"FT._CREATEIFNX", index.name};
  command.insert(command.end(), index.arguments.begin(), index.arguments.end());
  run(command);
  if (!index.unsupported.empty()) note(index.unsupported);
  if (node_.log().record_open()) session.seal();
  for (const auto& [group, words] : index.synonyms) {
    command = {"FT.SYNUPDATE", index.name, group, "SKIPINITIALSCAN"};
    command.append_range(words);
    run(command);
    base::keep_alive();
  }
  for (const std::string& alias : index.aliases) run({"FT._ALIASADDIFNX", alias, index.name});
}

void SourceIndexes::fill_dictionary(SourceSession& session) {
  const auto first = dictionaries_.extract(dictionaries_.begin());
  for_each_dictionary_command(first.key(), first.mapped(), [&](resp::Arguments command) {
    if (const std::string error = follow_index_command(node_, session, command); !error.empty()) {
      SearchObstacles(node_).add(SearchObstacles::Subject::kSource, "dictionaries",
                                 "a dictionary is not whole: " + error);
    }
    if (node_.log().record_open()) session.seal();
  });
}

}  // namespace kvorum::server
