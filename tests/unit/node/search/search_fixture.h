// A node with search indexes, and the keys that its queries find.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/engine/search/index_upkeep.h"
#include "tests/unit/node/scripted_fixture.h"

namespace kvorum::server {

class SearchFixture : public ScriptedFixture {
 protected:
  using Words = std::vector<std::string>;

  // As run(), but the command may wait for an index, or take several slices.
  std::string run_waiting(const Words& words) {
    if (client == nullptr) client = &connect();
    while (execute(*client, words) != Execution::kDone) {
      tick();
      settle();
    }
    return late_reply(*client);
  }
  std::string late_reply(Session& session) {
    for (settle(); session.waits_for != nullptr; settle(), ++waited_ticks_) tick();
    return take(session);
  }

  // The keys in the index "i" that match, in the reply's order with blanks between; or the error.
  std::string find(const std::string& query, std::string_view options = "DIALECT 2") {
    Words words = {"FT.SEARCH", "i", query, "NOCONTENT", "LIMIT", "0", "100000"};
    for (const std::string_view word : base::split(options, " ")) words.emplace_back(word);
    const std::string reply = run_waiting(words);
    if (reply.starts_with('-')) return reply.substr(0, reply.size() - 2);
    std::string keys;
    for (const std::string_view line : base::split(reply, "\r\n")) {
      if (line.find_first_of("*:$") != 0) keys += base::concat(keys.empty() ? "" : " ", line);
    }
    return keys;
  }
  // The same, sorted by name.
  std::string find_set(const std::string& query, std::string_view options = "DIALECT 2") {
    std::string found = find(query, options);
    if (found.starts_with('-')) return found;
    std::vector<std::string_view> keys = base::split(found, " ");
    std::ranges::sort(keys);
    std::string sorted;
    for (const std::string_view key : keys) sorted += base::concat(sorted.empty() ? "" : " ", key);
    return sorted;
  }
  // A value of FT.INFO that is one line.
  std::string info(std::string_view name) {
    std::string reply = run_waiting({"FT.INFO", "i"});
    const std::vector<std::string_view> lines = base::split(reply, "\r\n");
    auto line = std::ranges::find(lines, base::concat("+", name));
    if (line == lines.end()) return reply;
    ++line;
    return std::string(line->starts_with('$') ? *++line : line->substr(1));
  }
  size_t index_bytes() {
    node->index_upkeep().refresh();
    return node->index_upkeep().indexes().memory_bytes();
  }

  int waited_ticks_ = 0;  // in late_reply()
};

}  // namespace kvorum::server
