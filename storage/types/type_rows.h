// The row of each type that has a folder here.
#pragma once

#include "storage/values/type_table.h"

namespace kvorum::storage {

extern const TypeRow kStreamType;
extern const TypeRow kDocumentType;
extern const TypeRow kFilterType;
extern const TypeRow kSuggestionsType;

}  // namespace kvorum::storage
