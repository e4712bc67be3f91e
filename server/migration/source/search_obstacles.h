// What of the source's search has not come along: searches would get other results after the
// switch. It is one key of the system database (docs/internals/wal-format.md), so it changes with
// the data, and a new leader knows it. Belongs to the loop.
#pragma once

#include <string>
#include <string_view>

#include "server/engine/node.h"
#include "server/engine/options/settings.h"

namespace kvorum::server {

// The first few obstacles, in one line; empty: there are none.
[[nodiscard]] std::string describe_search_obstacles(const storage::Keyspace& keyspace);

// Lives for one change, which it adds to the open record, or opens one. REQUIRES: this node leads.
class SearchObstacles {
 public:
  enum class Subject : char {
    kIndex = 'i',   // its text says what is wrong with it
    kAlias = 'a',   // that could not be added; its text is its index
    kSource = 's',  // its text is a sentence about no single index
  };

  explicit SearchObstacles(Node& node);

  // False at an older format version. Then obstacles are only logged.
  [[nodiscard]] static bool can_be_stored(Node& node);

  // Null if there is none.
  [[nodiscard]] const std::string* find(Subject subject, std::string_view name) const;
  // An index keeps the text that it has first.
  void add(Subject subject, std::string_view name, std::string_view text);
  // An index takes its aliases along.
  void remove(Subject subject, std::string_view name);
  void clear();

 private:
  void store();

  Node& node_;
  SettingValues entries_;  // by the subject's letter and the name
};

}  // namespace kvorum::server
