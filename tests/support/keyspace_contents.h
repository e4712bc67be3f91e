// A keyspace as plain maps: what the effects of a log make of it, as simply as possible.
#pragma once

#include <map>
#include <string>

#include "storage/disk/types.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::storage {

struct ModelEntry {
  std::string value;  // of a collection: collection_model.h, model_rows()
  ValueType type = ValueType::kString;
  bool raw = false;
  ExpiryMs expiry_ms = 0;
  Stamp stamp;
  bool operator==(const ModelEntry&) const = default;
};
using ModelDatabase = std::map<std::string, ModelEntry>;

// By the number of the table. One that is missing is empty.
struct ModelContents {
  ModelDatabase& operator[](size_t table) { return tables[static_cast<int>(table)]; }
  const ModelDatabase& operator[](size_t table) const;
  bool operator==(const ModelContents& other) const;

  std::map<int, ModelDatabase> tables;
};

// What the keyspace must do, as simply as possible.
void apply_to_model(const Effect& effect, Stamp stamp, ModelContents& contents);

// Everything in the keyspace.
ModelContents contents_of(const Keyspace& keyspace);

}  // namespace kvorum::storage
