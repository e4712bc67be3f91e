#include "server/engine/command/command_categories.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/text.h"

namespace kvorum::server {

namespace {

// In Redis' order.
constexpr std::string_view kCategories[] = {
    "keyspace",   "read",        "write",     "set",         "sortedset", "list",
    "hash",       "string",      "bitmap",    "hyperloglog", "geo",       "stream",
    "pubsub",     "admin",       "fast",      "slow",        "blocking",  "dangerous",
    "connection", "transaction", "scripting", "json",        "bloom",     "search"};

constexpr std::pair<uint64_t, std::string_view> kFlagCategories[] = {
    {command_flag::kWrite, "write"},      {command_flag::kReadOnly, "read"},
    {command_flag::kAdmin, "admin"},      {command_flag::kAdmin, "dangerous"},
    {command_flag::kPubSub, "pubsub"},    {command_flag::kFast, "fast"},
    {command_flag::kBlocking, "blocking"}};

// The ACL category of a group's commands; empty: none. For pubsub it follows from a flag.
std::string_view category_of_group(std::string_view group) {
  if (group == "generic") return "keyspace";
  if (group == "transactions") return "transaction";
  if (group == "sorted-set") return "sortedset";
  return group == "pubsub" ? "" : group;
}

}  // namespace

uint64_t shown_flags(const Command& command) {
  using namespace command_flag;
  if (command.flags & (kOfScripts | kSetsUsers)) return command.flags & ~(kWrite | kReadOnly);
  if ((command.flags & kAdmin) || command.group == "cluster") return command.flags & ~kReadOnly;
  return command.flags & kScript ? command.flags & ~kWrite : command.flags;
}

std::span<const std::string_view> all_categories() { return kCategories; }

bool has_category(const Command& command, std::string_view category) {
  const std::string wanted = base::lower(category);
  if (std::find(std::begin(kCategories), std::end(kCategories), wanted) == std::end(kCategories)) {
    return false;
  }
  if (wanted == "slow") return (command.flags & command_flag::kFast) == 0;
  if (command.flags & command_flag::kScript) return wanted == "scripting";
  // MEMBER ADD and its like make records, but `+@write` must not allow them.
  const uint64_t flags = command.flags & command_flag::kOfMembers
                             ? command.flags & command_flag::kAdmin
                             : shown_flags(command);
  for (const auto& [flag, name] : kFlagCategories) {
    if ((flags & flag) != 0 && name == wanted) return true;
  }
  const auto own = base::split(command.own_categories, " ");
  if (!own.empty()) return std::find(own.begin(), own.end(), wanted) != own.end();
  return command.handler != nullptr && category_of_group(command.group) == wanted;
}

std::vector<std::string_view> categories(const Command& command) {
  std::vector<std::string_view> found;
  for (const std::string_view category : kCategories) {
    if (has_category(command, category)) found.push_back(category);
  }
  return found;
}

}  // namespace kvorum::server
