// The data that a consumer builds from the commands of the change stream. Commands do what they do
// in Redis; none of the server's is called. Of a stream it knows only the type and the expiry.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "tests/support/collection_model.h"
#include "tests/support/keyspace_contents.h"

namespace kvorum::simulation {

class ChangeModel {
 public:
  using Command = std::vector<std::string>;

  // Returns why Redis would refuse the command, or nothing. REQUIRES: it is not empty.
  [[nodiscard]] std::string apply(size_t database, const std::string& key, const Command& command);

  // For what the stream does not tell.
  void copy_key(const storage::ModelContents& contents, size_t database, const std::string& key);
  void copy_all(const storage::ModelContents& contents);

  [[nodiscard]] bool agrees_on(const storage::ModelContents& contents, size_t database,
                               const std::string& key) const;
  // Names a key of the clients' databases that differs; empty: none does.
  [[nodiscard]] std::string difference(const storage::ModelContents& contents) const;

 private:
  struct Value {
    storage::ValueType type = storage::ValueType::kString;
    std::string text = {};
    storage::ModelCollection elements = {};
    storage::ExpiryMs expiry_ms = 0;
  };
  using Database = std::map<std::string, Value>;

  bool apply_to_databases(size_t database, const Command& command);
  bool carry(size_t database, const Command& command);
  static bool apply_to_key(Database& database, const std::string& key, const Command& command);

  mutable std::map<size_t, Database> databases_;  // a look adds an empty one
};

}  // namespace kvorum::simulation
